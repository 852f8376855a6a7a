import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import type { Review } from "../../../../cli/review/review";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { secretKind } from "../../../../provider/kubernetes/object";
import { withoutNodes } from "../../../../tools/demo/without-nodes";
import { setEndpoint, storeCredentials } from "../../../../tools/local/example-store";
import { driverEnvironment } from "../../../../tools/local/store-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { s3Client } from "../../../../tools/local/stores/clients";
import { graph } from "../../../cli/graph/terminal";
import { reviewOf } from "../../../support/cli/review";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import { quickProgram } from "../../../support/programs/program";
import { assertCode } from "../../../support/errors";
import { Stack } from "../../../support/stack";
import { assertDenied, assertWorks, inventory, objectPermissions } from "../../../support/stores/probes";
import { violationsIn, writePolicyPack } from "../../programs/policy-pack/policy-pack";

const header = `
import * as k8s from "@pulumi/kubernetes";
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
`;

const pack = `import { cosiPolicyPack } from "pulumi-cosi/policy";
cosiPolicyPack("storage", { config: {
  "cosi-no-delete-in-production": { productionStacks: ["*"] },
  "cosi-credentials-in-named-namespaces": { deniedNamespaces: ["ops"] },
} });
`;

describe("AppBucket with the Pulumi CLI", function () {
  this.timeout(900_000);
  let env: ControllerEnvironment;
  const stacks: Stack[] = [];

  before(async () => {
    env = await startControllerEnvironment();
    for (const namespace of ["shop", "ops", "team", "mixed"]) await env.cluster.createNamespace(namespace);
  });
  after(async () => {
    for (const stack of stacks) await stack.remove();
    await env.stop();
  });

  async function createStack(source: string, variables: Record<string, string> = {}): Promise<Stack> {
    const all = { ...env.cluster.variables, ...driverEnvironment(env.store), ...quickProgram, ...variables };
    const stack = await Stack.create({ source }, all);
    stacks.push(stack);
    return stack;
  }

  async function variablesIn(namespace: string, name: string): Promise<Record<string, string>> {
    return decoded(secretFormat, await env.cluster.get(secretKind, name, namespace));
  }

  /** What a workload knows from its Secret. */
  async function keyIn(namespace: string, name: string, bucketVariable = "BUCKET_NAME") {
    const variables = await variablesIn(namespace, name);
    const read = (variable: string) => variables[variable] ?? assert.fail(`${name} has no ${variable}`);
    return {
      bucket: read(bucketVariable),
      endpoint: read("AWS_ENDPOINT_URL_S3"),
      region: read("AWS_REGION"),
      accessKeyId: read("AWS_ACCESS_KEY_ID"),
      secretAccessKey: read("AWS_SECRET_ACCESS_KEY"),
    };
  }

  async function findingsOf(stack: Stack): Promise<string[]> {
    const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    return findings
      .map(({ category, resource, secret }) => `${category} ${resource} ${secret ?? ""}`.trim())
      .sort();
  }

  const storeContents = () => inventory(administratorOf(env.store));

  it("restarts the example's Deployment on rotation, with rights only on Secrets and Deployments", async () => {
    const deployment = { apiVersion: "apps/v1", kind: "Deployment", plural: "deployments" };
    const verbs = ["get", "create", "patch", "delete"];
    const KUBECONFIG = await env.namespacedUser("team");
    const role = { apiVersion: "rbac.authorization.k8s.io/v1", kind: "Role", plural: "roles" };
    await env.client.patch(
      role,
      { namespace: "team", name: "team" },
      {
        rules: [
          { apiGroups: [""], resources: ["secrets"], verbs },
          { apiGroups: ["apps"], resources: ["deployments"], verbs: [...verbs, "list", "watch"] },
        ],
      },
    );
    const example = fs
      .readFileSync(path.join(__dirname, "../../../../examples/app-bucket/index.ts"), "utf8")
      .replace(/new k8s.core.v1.Namespace.*/, '"team";');
    const template = async () => {
      const [web] = await env.client.list(deployment, { namespace: "team" });
      return fieldAt(web, "spec", "template");
    };
    const empty = await storeContents();
    const stack = await createStack(withoutNodes + example, { KUBECONFIG, ...storeCredentials(env.store) });
    await setEndpoint(stack, env.store);
    await stack.up();
    const [first, before] = [await keyIn("team", "photos"), await template()];
    assert.match(first.bucket, /^photos-/);
    await assertWorks(first);
    assert.match(JSON.stringify(before), /"envFrom":\[\{"secretRef":\{"name":"photos"\}\}\]/);

    stack.write(withoutNodes + example.replace("deletionPolicy", "rotation: { trigger: 1 }, deletionPolicy"));
    assert.deepEqual(await findingsOf(stack), ["credential-rotated BucketAccess photos team/photos"]);
    await stack.up();
    await assertWorks(await keyIn("team", "photos"));
    await assertDenied(first);
    assert.notDeepEqual(fieldAt(await template(), "metadata"), fieldAt(before, "metadata"));

    await stack.succeed(["destroy", "--yes", "--skip-preview", "--run-program"]);
    assert.deepEqual(await env.client.list(secretKind, { namespace: "team" }), []);
    assert.deepEqual(await storeContents(), empty);
  });

  describe("from a driver, with a second workload", () => {
    const program = (photos: string, options = "") => `${header}
const photos = new cosi.AppBucket(${photos}, driver, bucketName: "shop-photos", deletionPolicy: "Delete" }, { ${options} });
const logs = new cosi.AppBucket("logs", { namespace: "shop", driver, settings: { versioning: false } });
new cosi.AppBucketAccess("backup", {
  namespace: "ops", bucket: logs, additionalBuckets: [{ bucket: photos, accessMode: "ro", variable: "SOURCE_BUCKET_NAME" }],
});
`;
    let stack: Stack;

    before(async () => {
      stack = await createStack(program('"photos", { namespace: "shop"'));
      await stack.up();
      const key = await keyIn("shop", "photos");
      await s3Client(key).putObject({ Bucket: key.bucket, Key: "seed", Body: "kept" });
    });

    it("gives each key the declared rights", async () => {
      assert.deepEqual(await objectPermissions(await keyIn("ops", "backup", "SOURCE_BUCKET_NAME")), [
        "list",
        "get",
      ]);
      await assertWorks(await keyIn("ops", "backup", "BUCKET_NAME_LOGS"));
      await assertDenied({ ...(await keyIn("shop", "logs")), bucket: "shop-photos" });
    });

    it("is drawn by graph and checked by the policy pack", async () => {
      const { out } = await graph(["-"], (await stack.state()).text);
      assert.match(out, /"bucket shop-photos<br\/>.*DELETES the bucket/);
      assert.match(out, /"Secret backup/);
      const folder = path.join(stack.environment.folder, "pack");
      const result = await stack.run(["preview", "--policy-pack", writePolicyPack(folder, pack)]);
      assert.deepEqual(
        violationsIn(result).map((line) => line.replace(/ \S+dynamic\S+:(\w+):/, " $1")),
        [
          "mandatory cosi-credentials-in-named-namespaces Secret backup",
          "mandatory cosi-max-buckets-per-access BucketAccess backup",
          "mandatory cosi-no-delete-in-production Bucket photos",
        ],
        result.text,
      );
    });

    it("has an empty preview after a refresh and a rename with an alias", async () => {
      stack.write(program('"pictures", { namespace: "shop"', 'aliases: [{ name: "photos" }]'));
      await stack.succeed(["refresh", "--yes", "--skip-preview", "--expect-no-changes"]);
      assert.deepEqual(await stack.plannedSteps(), []);
    });

    it("keeps the bucket, its data and its key under a new namespace and Secret name", async () => {
      const before = await keyIn("shop", "photos");
      stack.write(program('"photos", { namespace: "ops", secretName: "moved"'));
      assert.deepEqual(await findingsOf(stack), [
        "credential-minted Secret photos ops/moved",
        "credential-revoked Secret photos shop/photos",
      ]);
      await stack.up();
      assert.deepEqual(await keyIn("ops", "moved"), before);
      assert.deepEqual(await objectPermissions(before), ["list", "get", "put", "delete"]);
      assert.equal(await env.client.get(secretKind, { namespace: "shop", name: "photos" }), undefined);
    });
  });

  describe("from each source", () => {
    const sources = {
      direct: 'driver, deletionPolicy: "Delete"',
      claim: 'bucketClassName: "gold", bucketAccessClassName: "keys"',
      operator: 'storageClassName: "gold"',
    };
    const program = (chosen: Partial<typeof sources> = {}, suffix = "", more = "") => `${header}
${Object.entries({ ...sources, ...chosen })
  .map(([name, source]) => {
    const options = `{ aliases: ${suffix === "" ? "[]" : `[{ name: "${name}" }]`} }`;
    return `const ${name} = new cosi.AppBucket("${name}${suffix}", { namespace: "mixed", ${source} }, ${options});`;
  })
  .join("\n")}
new cosi.AppBucketAccess("second", { bucket: claim, ${more} });
`;
    let stack: Stack;
    let empty: Awaited<ReturnType<typeof storeContents>>;

    before(async () => {
      empty = await storeContents();
      stack = await createStack(program());
      await stack.up();
    });

    it("writes the same variables, with a working key", async () => {
      const expected = Object.keys(await variablesIn("mixed", "direct"));
      for (const name of [...Object.keys(sources), "second"]) {
        assert.deepEqual(Object.keys(await variablesIn("mixed", name)), expected);
        await assertWorks(await keyIn("mixed", name));
      }
      const [claim, second] = [await keyIn("mixed", "claim"), await keyIn("mixed", "second")];
      assert.equal(second.bucket, claim.bucket);
      assert.notEqual(second.accessKeyId, claim.accessKeyId);
      assert.match((await keyIn("mixed", "operator")).bucket, /^operator-/);
    });

    it("is drawn with its claims", async () => {
      const { out } = await graph(["-"], (await stack.state()).text);
      assert.match(out, /"BucketClaim claim<br\/>controller mode.*class gold.*DELETES the bucket/);
      assert.match(out, /"ObjectBucketClaim operator-obc<br\/>controller mode/);
      assert.match(out, /"BucketAccess second.*class keys.*revokes the account/);
    });

    it("has an empty preview after a rename with an alias", async () => {
      stack.write(program({}, "-renamed"));
      assert.deepEqual(await stack.plannedSteps(), []);
    });

    it("rejects a change of source in the preview", async () => {
      for (const [name, other] of [
        ["direct", "operator"],
        ["operator", "claim"],
        ["claim", "direct"],
      ] as const) {
        stack.write(program({ [name]: sources[other] }));
        assertCode(await stack.fail(["preview"]), "SourceChanged", `AppBucket ${name} was created with`);
      }
    });

    it("rotates a key of the COSI controller", async () => {
      const before = await keyIn("mixed", "second");
      stack.write(program({}, "", "rotation: { trigger: 1 }"));
      assert.deepEqual(await findingsOf(stack), ["credential-rotated BucketAccess second mixed/second"]);
      await stack.up();
      await assertWorks(await keyIn("mixed", "second"));
      await assertDenied(before);
    });

    it("leaves nothing after destroy", async () => {
      await stack.destroy();
      assert.deepEqual(await storeContents(), empty);
      for (const name of [...Object.keys(sources), "second"])
        assert.equal(await env.client.get(secretKind, { namespace: "mixed", name }), undefined);
    });
  });
});
