import assert from "node:assert/strict";
import { secretKind } from "../../../../provider/kubernetes/object";
import { s3Client } from "../../../../tools/local/stores/clients";
import { header, useAppBucketStacks } from "../../../support/apps/app-bucket-stacks";
import type { Stack } from "../../../support/stack";
import { assertDenied, assertWorks, objectPermissions } from "../../../support/stores/probes";

describe("an AppBucket with a second workload, with the Pulumi CLI", function () {
  this.timeout(900_000);
  const { env, createStack, keyIn, findingsOf } = useAppBucketStacks("shop", "ops");
  const program = (place: string) => `${header}
const photos = new cosi.AppBucket("photos", { ${place}, driver, bucketName: "shop-photos", deletionPolicy: "Delete" });
const logs = new cosi.AppBucket("logs", { namespace: "shop", driver, settings: { versioning: false } });
new cosi.AppBucketAccess("backup", {
  namespace: "ops", bucket: logs, additionalBuckets: [{ bucket: photos, accessMode: "ro", variable: "SOURCE_BUCKET_NAME" }],
});
`;
  let stack: Stack;

  before(async () => {
    stack = await createStack(program('namespace: "shop"'));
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

  it("keeps the bucket, its data and its key under a new namespace and Secret name", async () => {
    const before = await keyIn("shop", "photos");
    stack.write(program('namespace: "ops", secretName: "moved"'));
    assert.deepEqual(await findingsOf(stack), [
      "credential-minted Secret photos ops/moved",
      "credential-revoked Secret photos shop/photos",
    ]);
    await stack.up();
    assert.deepEqual(await keyIn("ops", "moved"), before);
    assert.deepEqual(await objectPermissions(before), ["list", "get", "put", "delete"]);
    assert.equal(await env().client.get(secretKind, { namespace: "shop", name: "photos" }), undefined);
  });
});
