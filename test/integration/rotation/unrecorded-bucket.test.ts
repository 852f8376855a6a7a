import assert from "node:assert/strict";
import { s3Client } from "../../../tools/local/stores/clients";
import { rowOf, runStatus, useLongLivedStatusDrivers } from "../../support/cli/status";
import { withEnvironment } from "../../support/environment";
import { assertCode } from "../../support/errors";
import type { Declaration } from "../../support/sequences/executors/executor";
import { useSimulatedStack } from "../../support/simulated-stack";

describe("components whose bucket has lost its record, on MinIO and an API server with a simulated engine [DATA-018]", () => {
  const { driver, store, cluster, secrets, state, up, failingUp, killedUp } = useSimulatedStack("minio");
  useLongLivedStatusDrivers();
  const namespace = "staging";
  const confirmed = (bucket = "photos") => ({
    variables: { ...store().variables, ...cluster().variables, PULUMI_COSI_ACCEPT_BUCKET: bucket },
  });

  async function loseRecord(Bucket = "photos"): Promise<void> {
    await s3Client(store().server).deleteBucketTagging({ Bucket });
    await store().seed(Bucket);
  }

  async function withUnreadableTags(run: () => Promise<string>): Promise<string> {
    const proxy = store().proxy ?? assert.fail();
    const answer = proxy.answer.bind(proxy);
    const denied = { status: 403, headers: {}, body: "<Error><Code>AccessDenied</Code></Error>" };
    proxy.answer = (request) => (request.url.includes("tagging") ? Promise.resolve(denied) : answer(request));
    return run().finally(() => (proxy.answer = answer));
  }

  /** What the key in a Secret can do. */
  async function rights(secret: string, bucket = "photos"): Promise<string> {
    const data = (await secrets()).get(`${namespace}/${secret}`) ?? assert.fail(`No Secret ${secret}`);
    const key = {
      accessKeyId: data["AWS_ACCESS_KEY_ID"] ?? data["accessKeyID"] ?? "",
      secretAccessKey: data["AWS_SECRET_ACCESS_KEY"] ?? data["accessSecretKey"] ?? "",
    };
    return (await store().rights(key, bucket)).filter((right) => ["read", "write"].includes(right)).join();
  }

  async function assertStops(program: readonly Declaration[]): Promise<void> {
    const [before, accounts] = [await secrets(), await store().accounts()];
    assertCode(
      await failingUp(program),
      "RecordMissing",
      "may be someone else's",
      "PULUMI_COSI_ACCEPT_BUCKET=",
    );
    assert.deepEqual([await secrets(), await store().accounts()], [before, accounts]);
  }

  it("stops a wider key of an AppBucket until the bucket is confirmed, which status then accepts", async () => {
    const photos = (accessMode: string) => [
      { type: "AppBucket", name: "photos", args: { driver, namespace, bucketName: "photos", accessMode } },
    ];
    const status = async () => {
      const resources = await state();
      return withEnvironment({ ...store().variables, ...cluster().variables }, () => runStatus(resources));
    };
    await up(photos("ro"));
    await loseRecord();
    await assertStops(photos("rw"));
    assert.equal(rowOf(await status(), "photos")["STATUS"], "bucket record missing");
    await up(photos("rw"), confirmed());
    assert.equal(await rights("photos"), "read,write");
    const { code, out } = await status();
    assert.equal(code, 0, out);
    assert.match(out, /Bucket photos was confirmed as this stack's/);
  });

  function claims(claim: string, className: string, rotation?: object): Declaration[] {
    const declare = (type: string, name: string, args: object) => ({
      type: `objectstorage.${type}`,
      name,
      args,
    });
    return [
      declare("BucketClass", "gold", { driver, deletionPolicy: "Retain" }),
      ...["ro", "rw"].map((accessMode) =>
        declare("BucketAccessClass", accessMode, {
          driver,
          authenticationType: "Key",
          parameters: { accessMode },
        }),
      ),
      ...["photos", "videos"].map((name) =>
        declare("BucketClaim", name, {
          namespace,
          bucketClass: { $resource: "gold" },
          protocols: ["S3"],
          bucketName: name,
        }),
      ),
      declare("BucketAccess", "app", {
        namespace,
        bucketClaim: { $resource: claim },
        bucketAccessClass: { $resource: className },
        credentialsSecretName: "app",
        extraKeys: ["aws-environment"],
        rotation,
      }),
    ];
  }

  it("replaces a BucketAccess object only if its next key gains nothing on that bucket", async () => {
    await up(claims("photos", "rw", { trigger: 1 }));
    await loseRecord();
    assertCode(await up(claims("photos", "rw", { trigger: 2 })), "RecordMissing", "keys can open it");
    await up(claims("photos", "ro"));
    await assertStops(claims("photos", "rw"));
    assert.equal(await rights("app"), "read");

    await up(claims("videos", "rw"));
    await assertStops(claims("photos", "ro"));
    await up(claims("photos", "rw"), confirmed());
    assert.equal(await rights("app"), "read,write");
  });

  it("stops a new expiry of an ObjectBucketClaim, and rotates its key", async () => {
    const claim = (trigger: number, settings?: object) => [
      {
        type: "objectbucket.StorageClass",
        name: "gold",
        args: { driver, allowedAdditionalConfig: ["bucketLifecycle"] },
      },
      {
        type: "objectbucket.ObjectBucketClaim",
        name: "photos",
        args: {
          namespace,
          storageClass: { $resource: "gold" },
          bucketName: "photos",
          rotation: { trigger },
          settings,
        },
      },
    ];
    const expiry = { lifecycleRules: [{ id: "old", expirationDays: 1 }] };
    await up(claim(1));
    await loseRecord();
    assertCode(await up(claim(2)), "RecordMissing", "keys can open it");
    await assertStops(claim(2, expiry));
    assert.equal((await store().view("photos")).documents.lifecycle, undefined);
    await up(claim(2, expiry), confirmed());
    assert.match((await store().view("photos")).documents.lifecycle ?? "", /<Days>1</);
    assert.equal(await rights("photos"), "read,write");
    // The clean-up between two tests does not know these kinds.
    await up([]);
  });

  const replacedClaims: Record<string, Declaration[]> = {
    BucketClaim: [
      { type: "objectstorage.BucketClass", name: "gold", args: { driver } },
      { type: "objectstorage.BucketAccessClass", name: "keys", args: { driver, authenticationType: "Key" } },
      {
        type: "objectstorage.BucketClaim",
        name: "photos",
        args: { namespace, bucketClass: { $resource: "gold" }, protocols: ["S3"] },
      },
      {
        type: "objectstorage.BucketAccess",
        name: "app",
        args: {
          namespace,
          bucketClaim: { $resource: "photos" },
          bucketAccessClass: { $resource: "keys" },
          credentialsSecretName: "photos",
          extraKeys: ["aws-environment"],
        },
      },
    ],
    ObjectBucketClaim: [
      { type: "objectbucket.StorageClass", name: "gold", args: { driver } },
      {
        type: "objectbucket.ObjectBucketClaim",
        name: "photos",
        args: { namespace, storageClass: { $resource: "gold" }, generateBucketName: "photos" },
      },
    ],
    "claim with a chosen name": [
      { type: "objectbucket.StorageClass", name: "gold", args: { driver } },
      {
        type: "objectbucket.ObjectBucketClaim",
        name: "photos",
        args: { namespace, storageClass: { $resource: "gold" }, bucketName: "photos" },
      },
    ],
  };

  for (const [kind, program] of Object.entries(replacedClaims)) {
    it(`grants no key after --replace of the bucket of a ${kind}, until the bucket is confirmed`, async () => {
      const replace = { replace: "cosi:Bucket::photos" };
      await up(program);
      const [bucket = ""] = await store().buckets();
      await loseRecord(bucket);
      const advice = `PULUMI_COSI_ACCEPT_BUCKET=${bucket}`;
      assertCode(await failingUp(program, replace), "RecordMissing", "is already revoked", advice);
      for (const repeat of [{}, replace])
        assertCode(await failingUp(program, repeat), "RecordMissing", advice);
      await failingUp(program, { ...replace, exportFails: true });
      assert.deepEqual(await store().accounts(), []);

      await up(program, confirmed(bucket));
      assert.equal(await rights("photos", bucket), "read,write");
      // The second replacement shows that the first has kept the confirmation.
      await up(program, replace);
      await up(program, replace);
      assert.equal(await rights("photos", bucket), "read,write");
      await up([]);
    });
  }

  it("finishes an interrupted first create whose bucket has lost its record since", async () => {
    const program = replacedClaims["BucketClaim"] ?? [];
    await killedUp(program, { killAfter: 1 });
    const [bucket = ""] = await store().buckets();
    await loseRecord(bucket);
    await up(program);
    assert.equal(await rights("photos", bucket), "read,write");
  });

  it("retains a Delete bucket of February 2020, and revokes the key that came with it", async () => {
    const february = {
      type: "Driver",
      name: "february",
      args: { command: ["cosi-driver-s3"], contract: "cosi-2020-02", driverName: "s3.pulumi-cosi.dev" },
    };
    const args = { driver: { $resource: "february" }, name: "photos", deletionPolicy: "Delete" };
    await up([february, { type: "Bucket", name: "photos", args }]);
    await loseRecord();
    assert.equal((await store().accounts()).length, 1);
    assertCode(await up([february]), "RecordMissing", "It is retained");
    assert.deepEqual([await store().buckets(), await store().accounts()], [["photos"], []]);
  });

  it("replaces a BucketAccessRequest of July 2020 only with a narrower one", async () => {
    const declare = (type: string, name: string, args: object) => ({
      type: `cosi20200708.${type}`,
      name,
      args,
    });
    const july = { driver: { $resource: "july" }, protocol: "s3" };
    const program = (className: string) => [
      {
        type: "Driver",
        name: "july",
        args: {
          command: ["cosi-driver-s3"],
          contract: "cosi-2020-07",
          driverName: "staging-other/s3.pulumi-cosi.dev",
        },
      },
      declare("BucketClass", "gold", { ...july, additionalPermittedNamespaces: [] }),
      ...["ro", "rw"].map((accessMode) =>
        declare("BucketAccessClass", accessMode, { ...july, parameters: { accessMode } }),
      ),
      declare("BucketRequest", "photos", { namespace, bucketClass: { $resource: "gold" }, protocol: "s3" }),
      declare("BucketAccessRequest", "app", {
        namespace,
        bucketRequest: { $resource: "photos" },
        bucketAccessClass: { $resource: className },
        accessSecretName: "app",
      }),
    ];
    await up(program("rw"));
    const [bucket = ""] = await store().buckets();
    await loseRecord(bucket);
    await up(program("ro"));
    await assertStops(program("rw"));
    assertCode(await withUnreadableTags(() => failingUp(program("rw"))), "DriverCallFailed");
    assert.equal(await rights("app", bucket), "read");
    await up(program("ro"), confirmed(bucket));
    await up(program("rw"));
    assert.equal(await rights("app", bucket), "read,write");
    await up([]);
  });
});
