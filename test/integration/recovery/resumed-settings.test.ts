// A return to retained data has the result of an update. retained-data.test.ts has the return itself.
import assert from "node:assert/strict";
import { mock } from "node:test";
import { adminClient } from "../../../tools/local/stores/clients";
import { queryAs } from "../../support/drivers/postgres-query";
import { ScriptStack } from "../../support/recovery/advice/script-stack";
import { bucket, database, type Server } from "../../support/recovery/advice/servers";
import { printedEntries } from "../../support/resume-data";
import { bucketPolicy } from "../../support/sequences/model/settings";
import type { StoreRequest } from "../../support/sequences/stores/store-proxy";
import { expiringObjects, isPublic, seedObjects } from "../../support/sequences/stores/test-store";
import { useSimulatedStack } from "../../support/simulated-stack";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const json = JSON.stringify;
const expiry = { lifecycleRules: [{ id: "old", expirationDays: 1 }] };
const bucketLifecycle = json({
  Rules: [{ Status: "Enabled", Filter: { Prefix: "" }, Expiration: { Days: 1 } }],
});
const publicPolicy = bucketPolicy("photos", "Public", "Allow", "s3:GetObject");
const quick = { skipPreview: true };

const core = (args: object) => `new cosi.Bucket("photos", { driver, name: "photos", ...${json(args)} });`;
const app = (args: object) =>
  `new cosi.AppBucket("photos", { driver, namespace, bucketName: "photos", ...${json(args)} });`;
const bucketClaim = (parameters: object, args: object = {}) => `
  const bucketClass = new cosi.objectstorage.BucketClass("gold", { driver, parameters: ${json(parameters)} });
  new cosi.objectstorage.BucketClaim("photos", {
    namespace, bucketClass, protocols: ["S3"], bucketName: "photos", ...${json(args)}
  });`;
const objectBucketClaim = (parameters: object, additionalConfig?: object) => `
  const storageClass = new cosi.objectbucket.StorageClass("gold", {
    driver, parameters: ${json(parameters)}, allowedAdditionalConfig: ["bucketLifecycle", "bucketPolicy", "maxSize"]
  });
  new cosi.objectbucket.ObjectBucketClaim("photos", {
    namespace, storageClass, reclaimPolicy: "Retain", bucketName: "photos", ...${json({ additionalConfig })}
  });`;

function useStore(backend: "minio" | "garage") {
  const world = useSimulatedStack(backend);
  const view = () => world.store().view("photos");
  const stacks: ScriptStack[] = [];
  // Nothing else deletes a StorageClass from the shared cluster.
  afterEach(async () => {
    for (const stack of stacks.splice(0)) await stack.destroy(quick);
  });
  return {
    world,
    view,
    /** Whether the bucket is public, and whether its objects expire. */
    hazards: () => view().then((found) => [isPublic(found), expiringObjects(found).length > 0]),
    deployed: async (program: string): Promise<ScriptStack> => {
      const variables = { ...world.store().variables, ...world.cluster().variables };
      const stack = new ScriptStack(await world.createStack("staging"), bucket.driver, variables);
      if (program.includes("StorageClass")) stacks.push(stack);
      await stack.up(program, quick);
      // On Garage, the listing gives the administrator access to a new bucket.
      await world.store().buckets();
      await world.store().seed("photos");
      return stack;
    },
  };
}

/** Destroys the stack, and returns the options of the update that returns to its data. */
async function destroy(stack: ScriptStack, options = {}) {
  return { ...quick, resumeData: printedEntries(await stack.destroy({ ...quick, ...options })) };
}

describe("the settings of data that a resource returns to [DATA-013] [DATA-020]", () => {
  describe("on MinIO", () => {
    const { world, view, hazards, deployed } = useStore("minio");
    const hazardous = { settings: { ...expiry, publicRead: true, versioning: true } };

    for (const [title, before, after] of [
      ["an AppBucket", app(hazardous), app({})],
      ["a BucketClaim", bucketClaim({}, hazardous), bucketClaim({})],
      [
        "a Bucket's parameters",
        core({ parameters: { bucketLifecycle, bucketPolicy: publicPolicy } }),
        core({}),
      ],
      [
        "additionalConfig",
        objectBucketClaim({}, { bucketLifecycle, bucketPolicy: publicPolicy }),
        objectBucketClaim({}),
      ],
    ] as const) {
      it(`lack the expiry and the public access that ${title} dropped while the stack was destroyed`, async () => {
        const stack = await deployed(before);
        const options = await destroy(stack);
        assert.deepEqual(await hazards(), [true, true]);
        assert.doesNotMatch(await stack.up(after, options), /warning/);
        assert.deepEqual([await hazards(), (await view()).objects], [[false, false], seedObjects]);
      });
    }

    it("keep what is still declared or does no harm, if the resource was only removed", async () => {
      const stack = await deployed(core(hazardous));
      await stack.up("", quick);
      const output = await stack.up(core({ settings: expiry }), quick);
      assert.doesNotMatch(output, /warning/);
      assert.match(output, /Removing settings\.policy from the retained bucket photos\./);
      assert.deepEqual(await hazards(), [false, true]);
      assert.match((await view()).documents.versioning ?? "", /Enabled/);
    });

    it("stay with PULUMI_COSI_KEEP_SETTINGS, also in a later create that finds the release's list", async () => {
      const stack = await deployed(core(hazardous));
      const options = await destroy(stack);
      const variables = { PULUMI_COSI_KEEP_SETTINGS: "videos, photos" };
      const kept = /warning: .* keeps settings\.lifecycleRules, settings\.policy:/;
      assert.match(await stack.up(core({}), { ...options, variables }), kept);
      assert.deepEqual(await hazards(), [true, true]);
      assert.match(await stack.up(core({}), { ...options, replace: "cosi:Bucket::photos" }), kept);
      assert.deepEqual(await hazards(), [true, true]);
    });

    for (const when of ["after the release", "before a refresh"]) {
      it(`keep a policy that was replaced by hand ${when}, with a warning`, async () => {
        const policy = bucketPolicy("photos", "ByHand", "Deny", "s3:DeleteObject");
        const stack = await deployed(core(hazardous));
        if (when === "before a refresh") await world.store().configure("photos", { policy });
        const options = await destroy(stack, { refresh: when === "before a refresh" });
        if (when === "after the release") await world.store().configure("photos", { policy });
        assert.match(
          await stack.up(core({}), options),
          /warning: .* does not declare\. It keeps settings\.policy:/,
        );
        assert.match((await view()).documents.policy ?? "", /ByHand/);
        assert.deepEqual(await hazards(), [false, false]);
      });
    }

    function denyPolicy(method: string | undefined) {
      const { proxy = assert.fail() } = world.store();
      const answer = proxy.answer.bind(proxy);
      const denied = { status: 403, headers: {}, body: "<Error><Code>AccessDenied</Code></Error>" };
      return mock.method(proxy, "answer", (sent: StoreRequest) =>
        sent.method === method && sent.url.includes("policy") ? Promise.resolve(denied) : answer(sent),
      );
    }

    it("lack a dropped setting after a return that has failed, also if a destroy follows", async () => {
      const stack = await deployed(core({ settings: { publicRead: true } }));
      for (const [deniedMethod, destroys] of [
        [undefined, false],
        ["GET", false],
        ["GET", true],
        ["DELETE", false],
        ["DELETE", true],
      ] as const) {
        const options = await destroy(stack);
        const denial = denyPolicy(deniedMethod);
        const fault = deniedMethod === undefined && { outage: { at: 1, losesReply: true } };
        await stack.fails(core({}), { ...options, ...fault }).finally(() => {
          denial.mock.restore();
        });
        if (destroys) await destroy(stack);
        assert.deepEqual(await hazards(), [true, false]);
        await stack.up(core({}), options);
        assert.deepEqual(await hazards(), [false, false], `${deniedMethod} ${destroys}`);
        await stack.up(core({ settings: { publicRead: true } }), quick);
      }
    });

    it("stay if PULUMI_COSI_KEEP_SETTINGS is first set in the retry of a denied removal", async () => {
      const stack = await deployed(core({ settings: { publicRead: true } }));
      const options = await destroy(stack);
      const denial = denyPolicy("DELETE");
      await stack.fails(core({}), options).finally(() => {
        denial.mock.restore();
      });
      const variables = { PULUMI_COSI_KEEP_SETTINGS: "photos" };
      assert.match(
        await stack.up(core({}), { ...options, variables }),
        /warning: .* keeps settings\.policy:/,
      );
      await stack.up(core({}), options);
      assert.deepEqual(await hazards(), [true, false]);
    });

    it("are left out of the record of a bucket without room for them, which keeps all other tags", async () => {
      const tags = Object.fromEntries(Array.from({ length: 43 }, (_, index) => [`tag-${index}`, "x"]));
      const stack = await deployed(core({ settings: { tags, publicRead: true } }));
      const options = await destroy(stack);
      const { tagging = "" } = (await view()).documents;
      assert.equal(tagging.match(/<Tag>/g)?.length, 50);
      assert.match(tagging, /Released.*cosi-origin.*cosi-released-at.*cosi-resource/);
      assert.match(
        await stack.up(core({ settings: { tags } }), options),
        /warning: .* keeps settings\.policy:/,
      );
    });

    const gained = { bucketLifecycle, bucketPolicy: publicPolicy, versioning: "true", objectLock: "true" };
    const differs =
      /warning: .* differs from its class in bucketLifecycle, bucketPolicy, objectLock, versioning\./;

    it("lack what the class of a BucketClaim has gained, also after a refresh and --replace", async () => {
      const stack = await deployed(bucketClaim({}));
      const options = await destroy(stack);
      const program = bucketClaim(gained, { settings: { tags: { team: "shop" } } });
      assert.match(await stack.up(program, options), differs);
      assert.doesNotMatch(await stack.up(program, { ...options, refresh: true }), /warning/);
      await stack.up(program, { ...options, replace: "cosi:Bucket::photos" });
      const { objects, documents } = await view();
      assert.deepEqual([objects, await hazards()], [seedObjects, [false, false]]);
      assert.doesNotMatch(documents.versioning ?? "", /Enabled/);
      assert.match(documents.tagging ?? "", /team/);
    });

    it("lack what a class has gained while its claim was removed", async () => {
      const stack = await deployed(bucketClaim({}));
      await stack.up(bucketClaim(gained).split("new cosi.objectstorage.BucketClaim")[0] ?? "", quick);
      assert.match(await stack.up(bucketClaim(gained), quick), differs);
      assert.deepEqual(await hazards(), [false, false]);
    });

    it("keep what a class once set, and warn only if the class has lost it", async () => {
      const once = { bucketLifecycle, versioning: "true" };
      const stack = await deployed(bucketClaim(once));
      assert.doesNotMatch(await stack.up(bucketClaim(once), await destroy(stack)), /warning/);
      const output = await stack.up(bucketClaim({}), await destroy(stack));
      assert.match(output, /differs from its class in versioning\..* keeps settings\.lifecycleRules:/s);
      assert.deepEqual(await hazards(), [false, true]);
    });

    const quota = async () => {
      const { server } = world.store();
      const text = await adminClient(server, "minio")("GET", "get-bucket-quota", { bucket: "photos" });
      return (JSON.parse(text) as { size: number }).size;
    };

    it("have the additionalConfig of an ObjectBucketClaim, whose change does not apply its class either", async () => {
      const stack = await deployed(objectBucketClaim({}));
      const options = await destroy(stack);
      const parameters = { bucketLifecycle, versioning: "true", bucketMaxSize: "1Mi" };
      await stack.up(objectBucketClaim(parameters, { bucketPolicy: publicPolicy, maxSize: "2Mi" }), options);
      assert.deepEqual([await hazards(), await quota()], [[true, false], 2 * 2 ** 20]);
      await stack.up(objectBucketClaim(parameters, { maxSize: "3Mi" }), options);
      assert.deepEqual([await hazards(), await quota()], [[false, false], 3 * 2 ** 20]);
    });

    it("keep the quota of a class as the limit for that of its claim", async () => {
      const program = (maxSize: string) => objectBucketClaim({ bucketMaxSize: "2Mi" }, { maxSize });
      const stack = await deployed(program("1Mi"));
      await stack.up(program("3Mi"), await destroy(stack));
      assert.equal(await quota(), 2 * 2 ** 20);
    });

    it("stop a Bucket with other immutable parameters until it declares the printed ones", async () => {
      const stack = await deployed(core({ parameters: { versioning: "true" } }));
      const options = await destroy(stack);
      const error = await stack.fails(core({}), options);
      const [, key = "", value] =
        /DataNotResumable.* parameters: (\w+)=(\w+).* keep the entry/.exec(error) ?? [];
      await stack.up(core({ parameters: { [key]: value } }), options);
      assert.deepEqual([await stack.ids(), (await view()).objects], [["photos"], seedObjects]);
    });

    describe("and PostgreSQL", () => {
      let server: Server | undefined;
      before(async function () {
        server = await skipIfUnavailable(this, "PostgreSQL", database.start());
      });
      after(() => server?.stop());

      const newStack = async () =>
        new ScriptStack(await world.createStack("staging"), database.driver, {
          ...server?.variables,
          ...world.cluster().variables,
        });
      const login = async () => (await world.secrets()).get("staging/shop") ?? {};
      const request = (parameters: object) => `
      const { DeploymentAccess, DeploymentAccessClass, DeploymentClass, DeploymentRequest } = cosi.deployment;
      const deploymentClass = new DeploymentClass("databases", { driver, parameters: ${json(parameters)} });
      const deploymentAccessClass = new DeploymentAccessClass("logins", { driver, authenticationType: "Key" });
      const deploymentRequest = new DeploymentRequest("shop", { namespace, deploymentClass });
      new DeploymentAccess("shop", { namespace, deploymentRequest, deploymentAccessClass, credentialsSecretName: "shop" });`;

      it("are those of the class that a DeploymentRequest first had, also after a refresh", async () => {
        const stack = await newStack();
        await stack.up(request({ connectionLimit: "20" }), quick);
        await database.write(await login());
        const options = await destroy(stack);
        const program = request({
          locale: "C",
          extensions: "pgcrypto",
          onDelete: "drop",
          ownsDatabase: "true",
        });
        assert.match(
          await stack.up(program, options),
          /differs from its class in connectionLimit, extensions, locale, onDelete, ownsDatabase\./,
        );
        assert.doesNotMatch(await stack.up(program, { ...options, refresh: true }), /warning/);
        const facts = `SELECT datconnlimit AS limit, pg_has_role(datdba, 'USAGE') AS owns,
          EXISTS (SELECT FROM pg_extension WHERE extname = 'pgcrypto') AS installed,
          shobj_description(datdba, 'pg_authid') LIKE '%drop%' AS drops
        FROM pg_database WHERE datname = current_database()`;
        assert.deepEqual(await queryAs(await login(), facts), [
          { limit: 20, owns: false, installed: false, drops: false },
        ]);
        assert.ok(await database.hasData(await login()));
      });

      it("stop an AppDatabase with other immutable parameters, and then lack its dropped settings", async () => {
        const program = (args: object) =>
          `new cosi.AppDatabase("shop", { driver, namespace, ...${json(args)} });`;
        const stack = await newStack();
        await stack.up(program({ parameters: { locale: "C" }, connectionLimit: 20 }), quick);
        const options = await destroy(stack);
        const error = await stack.fails(program({}), options);
        const [, key = "", value] =
          /DataNotResumable.* parameters: (\w+)=(\w+).* keep the entry/.exec(error) ?? [];
        await stack.up(program({ parameters: { [key]: value } }), options);
        const limit = "SELECT datconnlimit AS limit FROM pg_database WHERE datname = current_database()";
        assert.deepEqual(await queryAs(await login(), limit), [{ limit: -1 }]);
      });
    });
  });

  describe("on Garage", () => {
    const { hazards, deployed } = useStore("garage");

    it("lack a dropped expiry, and that of the class", async () => {
      const stack = await deployed(objectBucketClaim({}, { bucketLifecycle }));
      const options = await destroy(stack);
      assert.deepEqual(await hazards(), [false, true]);
      await stack.up(objectBucketClaim({ bucketLifecycle: bucketLifecycle.replace(":1", ":2") }), options);
      assert.deepEqual(await hazards(), [false, false]);
    });
  });
});
