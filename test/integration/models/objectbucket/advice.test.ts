import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { assertCode } from "../../../support/errors";
import { assertSucceeded } from "../../../support/program-stack";
import { ClaimHarness } from "../../../support/models/objectbucket/claim-harness";

describe("following the advice in the errors of an ObjectBucketClaim", function () {
  this.timeout(120_000);
  let harness: ClaimHarness;

  before(async () => {
    harness = await ClaimHarness.start();
  });
  after(() => harness.stop());

  it("binds a bucket whose name is taken, without an edit of its class", async () => {
    const taken = () => {
      harness.driver.reject("create", { code: status.ALREADY_EXISTS, message: "taken" });
    };
    taken();
    const stack = await harness.stack("taken", { claim: { bucketName: "legacy" } });
    const { message } = await stack.up();
    assertCode(message, "BucketAlreadyExists", 'set onExistingBucket to "adopt"');
    assert.doesNotMatch(message, /existingBucketId|nameAsId|StorageClass/);

    taken();
    stack.edit({ claim: { bucketName: "legacy", onExistingBucket: "adopt" } });
    assertSucceeded(await stack.up());
    assert.equal((await harness.claim("taken"))?.bucketName, "legacy");
    assertSucceeded(await stack.destroy());
  });

  it("removes a claim whose driver cannot delete buckets, by reclaimPolicy", async () => {
    const stack = await harness.stack("stuck");
    assertSucceeded(await stack.up());
    harness.driver.reject("delete", { code: status.UNIMPLEMENTED, message: "no" });
    assertCode(
      (await stack.destroy()).message,
      "DriverCallFailed",
      "UNIMPLEMENTED",
      'reclaimPolicy to "Retain"',
      "pulumi up",
    );

    harness.driver.forget();
    stack.edit({ claim: { reclaimPolicy: "Retain" } });
    assertSucceeded(await stack.up());
    assertSucceeded(await stack.destroy());
    assert.deepEqual(harness.driver.rpcs(), ["grant", "revoke"]);
    assert.deepEqual(await harness.remainingObjects("stuck"), []);
  });

  it("separates two claims whose ObjectBuckets have one name, by objectBucketNaming", async () => {
    const [claim, second] = [
      { namespace: "a-b", name: "c" },
      { namespace: "a", name: "b-c" },
    ];
    const stack = await harness.stack("first", { claim, second });
    assertCode(
      (await stack.preview()).message,
      "DuplicateName",
      /obc-a-b-c.*Set objectBucketNaming to "hashed"/,
    );
    assertSucceeded(
      await stack.edit({ claim, second: { ...second, objectBucketNaming: "hashed" } }).preview(),
    );
  });
});
