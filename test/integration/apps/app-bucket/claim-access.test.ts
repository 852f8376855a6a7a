import assert from "node:assert/strict";
import { assertCode } from "../../../support/errors";
import { printedMove } from "../../../support/leave-data";
import { useMemoryStack } from "../../../support/memory-stack";
import type { Declaration } from "../../../support/sequences/executors/executor";
import { seedObjects } from "../../../support/sequences/stores/test-store";
import { useSimulatedStack } from "../../../support/simulated-stack";

const driver = { $resource: "driver" };
const declare = (type: string, name: string, args: object): Declaration => ({ type, name, args });
const claim = (parameters = {}, args = {}) => [
  declare("objectbucket.StorageClass", "gold", { driver, parameters }),
  declare("objectbucket.ObjectBucketClaim", "photos", {
    namespace: "staging",
    storageClass: { $resource: "gold" },
    bucketName: "photos",
    ...args,
  }),
];
const reader = (args = {}) =>
  declare("AppBucketAccess", "reader", { bucket: { $resource: "photos" }, ...args });

/** What the key in a Secret can do in the claim's bucket. */
async function rightsOf(stack: ReturnType<typeof useMemoryStack | typeof useSimulatedStack>, name: string) {
  const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: secretAccessKey = "" } =
    (await stack.secrets()).get(name) ?? assert.fail(`there is no Secret ${name}`);
  return stack.store().rights({ accessKeyId, secretAccessKey }, "photos");
}

describe("an AppBucketAccess for an ObjectBucketClaim, on MinIO", function () {
  this.timeout(120_000);
  const stack = useSimulatedStack("minio");

  it("gets a read-only key beside the claim's, and loses it without a change to the claim", async () => {
    await stack.up(claim());
    await stack.store().seed("photos");
    const own = (await stack.secrets()).get("staging/photos");
    await stack.up([...claim(), reader({ accessMode: "ro" })]);
    assert.equal((await stack.secrets()).get("staging/reader")?.["BUCKET_NAME"], "photos");
    assert.deepEqual(await rightsOf(stack, "staging/reader"), ["read", "outside"]);
    assert.ok((await rightsOf(stack, "staging/photos")).includes("write"));

    await stack.up(claim());
    assert.deepEqual(await stack.store().accounts(), [own?.["AWS_ACCESS_KEY_ID"]]);
    assert.deepEqual((await stack.secrets()).get("staging/photos"), own);
    assert.deepEqual((await stack.store().view("photos")).objects, seedObjects);
  });
});

describe("an AppBucketAccess for a claim, on fake servers", () => {
  const stack = useMemoryStack();

  it("keeps its key when the claim's rotates, and ends with the claim", async () => {
    const program = (trigger: number) => [
      ...claim({}, { rotation: { trigger } }),
      reader({ accessMode: "ro" }),
    ];
    await stack.up(program(1));
    const before = await stack.secrets();
    await stack.up(program(2));
    const after = await stack.secrets();
    assert.deepEqual(after.get("staging/reader"), before.get("staging/reader"));
    assert.notDeepEqual(after.get("staging/photos"), before.get("staging/photos"));
    await stack.up([]);
    assert.deepEqual([await stack.store().accounts(), await stack.store().buckets()], [[], ["photos"]]);
  });

  it("follows the claim to a new bucket only if the old one is left on purpose", async () => {
    const program = (bucketName: string) => [...claim({}, { bucketName }), reader({ accessMode: "ro" })];
    const bucket = async () => (await stack.secrets()).get("staging/reader")?.["BUCKET_NAME"];
    await stack.up(program("photos"));
    await stack.store().seed("photos");
    const output = await stack.failingUp(program("videos"));
    assert.equal(await bucket(), "photos");
    assert.deepEqual(await rightsOf(stack, "staging/reader"), ["read", "outside"]);
    await stack.up(program("videos"), { leaveData: printedMove(output) });
    assert.equal(await bucket(), "videos");
    assert.equal((await stack.store().accounts()).length, 2);
    assert.deepEqual((await stack.store().view("photos")).objects, seedObjects);
  });

  it("has the limits of the claim's class, except those that it sets itself", async () => {
    const limited = claim({ prefix: "data/", allowDelete: "false" });
    await stack.up([...limited, reader()]);
    await stack.store().seed("photos");
    assert.deepEqual(await rightsOf(stack, "staging/reader"), ["read", "write"]);
    await stack.up([...limited, reader({ allowDelete: true })]);
    assert.deepEqual(await rightsOf(stack, "staging/reader"), ["read", "write", "delete"]);
  });

  it("has the mode of a read-only class, and cannot exceed it", async () => {
    const readOnly = claim({ accessMode: "ro" });
    await stack.up([...readOnly, reader()]);
    await stack.store().seed("photos");
    const output = await stack.failingUp([...readOnly, reader({ accessMode: "rw" })]);
    assertCode(output, "InvalidArgument", 'accessMode must be "ro"');
    assert.deepEqual(await rightsOf(stack, "staging/reader"), ["read", "outside"]);
  });

  it("rejects an operator's claim", async () => {
    const args = { namespace: "staging", mode: "controller", storageClassName: "rook", bucketName: "photos" };
    const program = [declare("objectbucket.ObjectBucketClaim", "photos", args), reader()];
    assertCode(
      await stack.failingUp(program, { previewOnly: true }),
      "UnsupportedBySource",
      "one key per claim",
    );
  });

  it("names BucketAccess for a COSI claim", async () => {
    const args = { namespace: "staging", bucketClass: { $resource: "gold" }, protocols: ["S3"] };
    const output = await stack.failingUp([
      declare("objectstorage.BucketClass", "gold", { driver }),
      declare("objectstorage.BucketClaim", "photos", args),
      reader(),
    ]);
    assertCode(output, "InvalidArgument", "declare a cosi.objectstorage.BucketAccess instead");
  });
});
