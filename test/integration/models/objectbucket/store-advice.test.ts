import assert from "node:assert/strict";
import { assertCode } from "../../../support/errors";
import { s3Request } from "../../../support/sequences/stores/s3-request";
import { printedEntries } from "../../../support/resume-data";
import { seedObjects } from "../../../support/sequences/stores/test-store";
import { useSimulatedStack } from "../../../support/simulated-stack";

const bucketLifecycle = JSON.stringify({
  Rules: [{ ID: "old", Status: "Enabled", Filter: { Prefix: "tmp/" }, Expiration: { Days: 7 } }],
});
const bucketPolicy = JSON.stringify({
  Version: "2012-10-17",
  Statement: [{ Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::photos/*" }],
});

describe("an ObjectBucketClaim at a real store, with a simulated engine", function () {
  this.timeout(180_000);
  const stack = useSimulatedStack("minio");
  const { driver } = stack;
  const allowedAdditionalConfig = ["maxSize", "bucketLifecycle", "bucketPolicy"];
  const storageClass = (args: object = {}) => ({
    type: "objectbucket.StorageClass",
    name: "gold",
    args: { driver, allowedAdditionalConfig, reclaimPolicy: "Delete", ...args },
  });
  const program = (args: object, ofClass?: object) => [
    storageClass(ofClass),
    {
      type: "objectbucket.ObjectBucketClaim",
      name: "photos",
      args: { namespace: "staging", storageClass: { $resource: "gold" }, bucketName: "photos", ...args },
    },
  ];
  const configured = (additionalConfig?: object, ofClass?: object) => program({ additionalConfig }, ofClass);
  const documents = async () => (await stack.store().view("photos")).documents;
  /** True if the claim's key can write more than 1 KiB. */
  async function acceptsLargeObject(): Promise<boolean> {
    const secret = (await stack.secrets()).get("staging/photos") ?? {};
    const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: secretAccessKey = "" } = secret;
    const login = { ...stack.store().server, accessKeyId, secretAccessKey };
    return (await s3Request(login, "PUT", "/photos/large", "x".repeat(4096), {})).status === 200;
  }

  // The clean-up between two tests does not know these kinds.
  afterEach(async () => {
    for (const bucket of await stack.store().buckets()) await stack.store().emptyBucket(bucket);
    await stack.up([], { command: "destroy" });
  });

  it("turns off the setting of each key that is removed from additionalConfig, and keeps the key [OBC-076]", async () => {
    await stack.up(configured({ maxSize: "1Ki", bucketLifecycle, bucketPolicy }));
    const secrets = await stack.secrets();
    assert.match((await documents()).lifecycle ?? "", /<Days>7</);
    assert.equal(await acceptsLargeObject(), false);

    assert.doesNotMatch(await stack.up(configured()), /warning/);
    const { lifecycle, policy } = await documents();
    assert.deepEqual([lifecycle, policy, await acceptsLargeObject()], [undefined, undefined, true]);
    assert.deepEqual(await stack.secrets(), secrets);
    // The fault would fail the first create, update or delete.
    await stack.up(configured(), { stepFault: { at: 1 } });
  });

  it("keeps the setting of a removed key that the class also sets, beside a secret value [OBC-076]", async () => {
    const ofClass = { parameters: { maxSize: "1Ki" } };
    const secret = { bucketPolicy: { $secret: bucketPolicy } };
    await stack.up(configured({ maxSize: "1Ki", bucketLifecycle, ...secret }, ofClass));
    await stack.up(configured(secret, ofClass));
    const { lifecycle, policy = "" } = await documents();
    assert.deepEqual(
      [lifecycle, policy.includes("GetObject"), await acceptsLargeObject()],
      [undefined, true, false],
    );
  });

  it("returns to the objects of a removed, retained claim without an edit of its class", async () => {
    const retaining = { reclaimPolicy: "Retain" };
    const generated = program({ bucketName: undefined, generateBucketName: "photos" }, retaining);
    await stack.up(generated);
    const [bucket = ""] = await stack.store().buckets();
    await stack.store().seed(bucket);
    const output = await stack.up([storageClass(retaining)]);
    assert.doesNotMatch(output, /StorageClass/);
    await stack.up(generated, { resumeData: printedEntries(output) });
    const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: secretAccessKey = "" } =
      (await stack.secrets()).get("staging/photos") ?? {};
    assert.ok((await stack.store().rights({ accessKeyId, secretAccessKey }, bucket)).includes("read"));
    assert.deepEqual(
      [await stack.store().buckets(), (await stack.store().view(bucket)).objects],
      [[bucket], seedObjects],
    );
  });

  it("deletes the objects of a removed claim once it is declared again with the setting", async () => {
    await stack.up(program({}));
    await stack.store().seed("photos");
    assertCode(
      await stack.failingUp([storageClass()]),
      "DriverCallFailed",
      'Declare it again in the program. To keep the data, set reclaimPolicy to "Retain". To delete the data, set settings.emptyOnDelete to true.',
    );
    await stack.up(program({ settings: { emptyOnDelete: true } }));
    assert.equal(await acceptsLargeObject(), true);
    await stack.up([storageClass()]);
    assert.deepEqual([await stack.store().buckets(), await stack.store().accounts()], [[], []]);
  });
});
