// provider/resources/bucket-access/adopted-key-trial.test.ts has the responses that a real store does not give on demand.
import assert from "node:assert/strict";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { garageCall } from "../../../tools/local/stores/garage";
import { assertCode } from "../../support/errors";
import type { Invocation } from "../../support/sequences/executors/executor";
import { s3Input } from "../../support/sequences/model/declarations";
import { TestStore } from "../../support/sequences/stores/test-store";
import { useSimulatedStack } from "../../support/simulated-stack";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

interface Key {
  readonly accountId: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

const pasted = (key: Key) => `existingAccount: ${JSON.stringify(key)}`;
const mistyped = (key: Key): Key => ({ ...key, secretAccessKey: "a-mistyped-secret" });
const unknown = {
  accountId: "unknown",
  accessKeyId: `GK${"0".repeat(24)}`,
  secretAccessKey: "a-made-up-secret",
};

const app = (args = "", name = "photos") =>
  `new cosi.AppBucket("${name}", { namespace, driver, existingBucketId: "photos", ${args} });`;
const claim = (args = "", secretName = "photos") => `
  const { BucketClass, BucketClaim, BucketAccessClass, BucketAccess } = cosi.objectstorage;
  const bucketClaim = new BucketClaim("claim", { namespace, protocols: ["S3"], bucketName: "claimed", bucketClass: new BucketClass("gold", { driver }) });
  const bucketAccessClass = new BucketAccessClass("keys", { driver, authenticationType: "Key" });
  new BucketAccess("access", { namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "${secretName}", extraKeys: ["aws-environment"], ${args} });`;

function useStackWithKeys(backend: "minio" | "garage") {
  const stack = useSimulatedStack(backend);
  const run = (
    update: typeof stack.up,
    body: string,
    { variables, ...options }: Partial<Invocation> = {},
  ) => {
    const source = `const cosi = require("pulumi-cosi"); const namespace = "staging";
      const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"], retryBudgetSeconds: 0.05 });
      ${body}`;
    return update([], {
      program: [{ type: "Script", name: "program", args: { source } }],
      variables: { ...stack.store().variables, ...stack.cluster().variables, ...variables },
      skipPreview: true,
      ...options,
    });
  };
  const secret = async () => (await stack.secrets()).get("staging/photos") ?? {};
  async function secretWorks(bucket = "photos"): Promise<boolean> {
    const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: secretAccessKey = "" } =
      await secret();
    await stack.store().seed(bucket);
    return (await stack.store().rights({ accessKeyId, secretAccessKey }, bucket)).length > 0;
  }
  beforeEach(async () => {
    await stack.store().createBucket("photos");
  });
  return {
    stack,
    secret,
    secretWorks,
    up: (body: string, options?: Partial<Invocation>) => run(stack.up, body, options),
    newKey: async (accountId: string, bucket = "photos"): Promise<Key> => {
      const administrator = administratorOf(stack.store().server);
      const id = backend === "garage" ? await administrator.createBucket(`for-${accountId}`) : bucket;
      const { accessKeyId, secretAccessKey } = await administrator.createUser(accountId, id);
      return { accountId, accessKeyId, secretAccessKey };
    },
    /** Runs an update that must stop, and leave every Secret and account as it is. */
    assertStops: async (body: string, options?: Partial<Invocation>): Promise<void> => {
      const observe = async () => [await stack.secrets(), await stack.store().accounts()];
      const before = await observe();
      const output = await run(stack.failingUp, body, options);
      assertCode(
        output.slice(output.indexOf("error: ")),
        "KeyRejected",
        "PULUMI_COSI_VERIFY_CREDENTIALS=false",
      );
      assert.doesNotMatch(output, /a-mistyped-secret|a-made-up-secret/);
      assert.deepEqual(await observe(), before);
    },
  };
}

describe("a key in existingAccount that MinIO rejects [DATA-014] [DATA-015]", function () {
  this.timeout(120_000);
  const { stack, up, secret, secretWorks, newKey, assertStops } = useStackWithKeys("minio");

  it("leaves the working key in the Secret, also in a retry, until the key is corrected", async () => {
    const [first, second] = [await newKey("first"), await newKey("second")];
    assert.doesNotMatch(await up(app(pasted(first))), /warning/);
    for (const wrong of [
      mistyped(first),
      mistyped(first),
      unknown,
      { ...mistyped(first), waitForPods: true },
    ])
      await assertStops(app(pasted(wrong)));
    assert.doesNotMatch(await up(app(pasted(first))), /warning/);
    await up(app(pasted(second)));
    assert.deepEqual([(await secret())["AWS_ACCESS_KEY_ID"], await secretWorks()], ["second", true]);
  });

  it("does not replace a key of the driver, even under --replace or after a rename", async () => {
    await up(app());
    await assertStops(app(pasted(unknown)));
    await assertStops(app(pasted(unknown)), { replace: "cosi:BucketAccess::photos" });
    await assertStops(app(`secretName: "photos", ${pasted(unknown)}`, "renamed"));
    await up(app());
    assert.ok(await secretWorks());
  });

  it("stops the replacement of a claim's access before it deletes the Secret and the old key", async () => {
    await up(claim());
    await assertStops(claim(pasted(unknown)));
    await assertStops(claim(pasted(unknown), "another-secret"));
    await up(claim());
    assert.ok(await secretWorks("claimed"));
    const key = await newKey("own", "claimed");
    await up(claim(pasted(key)));
    await assertStops(claim(pasted(mistyped(key))));
    assert.deepEqual([await stack.store().accounts(), await secretWorks("claimed")], [["own"], true]);
  });

  it("stops a replacement that an option makes delete first", async () => {
    const core = (args: string) =>
      `new cosi.BucketAccess("photos", { bucket: new cosi.Bucket("photos", { driver, existingBucketId: "photos" }), ${args} }, { deleteBeforeReplace: true });`;
    await up(core(""));
    await assertStops(core(pasted(unknown)));
  });

  it("does not overwrite another key with adoptSecret, whatever its entries are called", async () => {
    const key = await newKey("own");
    await stack.cluster().createSecret("staging", "photos", { ID: "own", SECRET: key.secretAccessKey });
    const adopting = (given: Key) =>
      app(
        `adoptSecret: true, secretKeys: { ID: "accessKeyId", SECRET: "secretAccessKey" }, ${pasted(given)}`,
      );
    await assertStops(adopting(mistyped(key)));
    await assertStops(adopting(mistyped(key)));
    await up("");
    await assertStops(adopting(unknown));
    assert.doesNotMatch(await up(adopting(key)), /KeyRejected/);
    assert.equal((await secret())["SECRET"], key.secretAccessKey);
  });

  it("stops a first deployment, unless the Driver has verifyCredentials: false", async () => {
    await assertStops(app(pasted(unknown)));
    const trusting = `new cosi.Driver("trusting", { command: ["cosi-driver-s3"], verifyCredentials: false })`;
    await up(app(pasted(unknown)).replace("driver,", `driver: ${trusting},`));
    assert.equal((await secret())["AWS_SECRET_ACCESS_KEY"], unknown.secretAccessKey);
  });

  it("stops a malformed key ID, for which the store has another error", async () => {
    const key = await newKey("own");
    await up(app(pasted(key)));
    const malformed = app(pasted({ ...key, accessKeyId: "own,own" }));
    await assertStops(malformed);
    await assertStops(malformed, { replace: "cosi:BucketAccess::photos" });
    assert.ok(await secretWorks());
  });

  it("stops an unchanged key that the store rejects when the access gets another bucket", async () => {
    const access = (bucket: string, key: Key) => `
      const [photos, scans] = ["photos", "scans"].map((id) => new cosi.AppBucket("of-" + id, { namespace, driver, existingBucketId: id }));
      new cosi.AppBucketAccess("photos", { namespace, bucket: ${bucket}, ${pasted(key)} });`;
    await stack.store().createBucket("scans");
    const key = await newKey("own");
    await up(access("photos", key));
    await stack.store().deleteAccount("own");
    await assertStops(access("scans", key));
    await up(access("scans", await newKey("other", "scans")));
    assert.ok(await secretWorks("scans"));
  });

  it("replaces a leaked key with the variable that the error names, and then stops no later update", async () => {
    await up(app(pasted(await newKey("leaked"))));
    await up(app(pasted(unknown)), { variables: { PULUMI_COSI_VERIFY_CREDENTIALS: "false" } });
    assert.equal((await secret())["AWS_ACCESS_KEY_ID"], unknown.accessKeyId);
    const moved = app(`secretName: "moved", pathStyle: true, ${pasted(unknown)}`);
    assert.doesNotMatch(
      (await up(moved, { refresh: true })) + (await up(moved, { command: "destroy" })),
      /KeyRej/,
    );
  });

  it("stops after the old key was deleted too, and passes a narrow key", async () => {
    await up(app(pasted(await newKey("old"))));
    await stack.store().deleteAccount("old");
    await assertStops(app(pasted(unknown)));
    assert.doesNotMatch(await up(app(pasted(await newKey("narrow", "elsewhere")))), /KeyRejected/);
    await assertStops(app(pasted(unknown)));
  });
});

describe("a key in existingAccount that Garage rejects [DATA-014]", function () {
  this.timeout(120_000);
  const { stack, up, secret, secretWorks, newKey, assertStops } = useStackWithKeys("garage");

  it("stops the move of an unchanged key from MinIO, until the key is one of Garage", async function () {
    const minio = await skipIfUnavailable(
      this,
      "minio",
      TestStore.start("minio", () => Promise.resolve(stack.cluster().issuer)),
    );
    try {
      await minio.createBucket("photos");
      const administrator = administratorOf(minio.server);
      const key = { accountId: "own", ...(await administrator.createUser("own", "photos")) };
      const access = (driver: string, given: Key) =>
        `const old = new cosi.Driver("old", { s3: ${JSON.stringify(s3Input(minio))} });
        ${app(pasted(given)).replace("driver,", `driver: ${driver},`)}`;
      await up(access("old", key));
      const move = { leaveData: { photos: "photos" } };
      await assertStops(access("driver", key), move);
      const garage = administratorOf(stack.store().server);
      const { id } = await garageCall<{ id: string }>(
        stack.store().server.admin ?? assert.fail(),
        "GetBucketInfo?globalAlias=photos",
      );
      await up(access("driver", { accountId: "new", ...(await garage.createUser("new", id)) }), move);
      assert.ok(await secretWorks());
    } finally {
      await minio.server.stop();
    }
  });

  it("stops an unchanged key that can list its old bucket and is denied on the new one, and passes one that lists neither", async () => {
    const key = await newKey("own");
    const access = (bucket: string) => `
      const buckets = ["for-own", "photos", "scans"].map((id) => new cosi.AppBucket("of-" + id, { namespace, driver, existingBucketId: id }));
      new cosi.AppBucketAccess("photos", { namespace, bucket: buckets[${["for-own", "photos", "scans"].indexOf(bucket)}], ${pasted(key)} });`;
    await stack.store().createBucket("scans");
    await up(access("for-own"));
    await assertStops(access("photos"));
    assert.ok(await secretWorks("for-own"));
    await up(access("photos"), { variables: { PULUMI_COSI_VERIFY_CREDENTIALS: "false" } });
    assert.doesNotMatch(await up(access("scans")), /KeyRejected/);
  });

  it("is told from a key that may not list, although both get AccessDenied", async () => {
    const narrow = await newKey("narrow");
    assert.doesNotMatch(await up(app(pasted(narrow))), /warning/);
    for (const wrong of [mistyped(narrow), unknown]) await assertStops(app(pasted(wrong)));
    assert.equal((await secret())["AWS_SECRET_ACCESS_KEY"], narrow.secretAccessKey);
  });
});
