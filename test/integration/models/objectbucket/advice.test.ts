import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { objectBucketNameOf, type ObjectBucketNaming } from "../../../../provider/models/objectbucket/names";
import { assertCode } from "../../../support/errors";
import { assertSucceeded } from "../../../support/faults/small-stack";
import { Lifecycle } from "../../../support/lifecycle";
import { ClaimHarness } from "../../../support/models/objectbucket/claim-harness";
import { claimProgram } from "../../../support/models/objectbucket/claim-program";
import { beginRun } from "../../../support/run";
import { claimProvider as provider } from "../../../support/providers";

describe("following the advice in the errors of an ObjectBucketClaim", function () {
  this.timeout(120_000);
  let harness: ClaimHarness;

  before(async () => {
    harness = await ClaimHarness.start();
  });
  after(() => harness.workflow.stop());

  it("binds a bucket whose name is taken, without an edit of its class", async () => {
    const taken = () => {
      harness.workflow.driver.reject("create", { code: status.ALREADY_EXISTS, message: "taken" });
    };
    const inputs = { bucketName: "legacy", generateBucketName: undefined };
    taken();
    const failed = harness.stack("taken", { inputs });
    const { message } = await failed.up();
    assertCode(message, "BucketAlreadyExists", 'set onExistingBucket to "adopt"');
    assert.doesNotMatch(message, /existingBucketId|nameAsId|StorageClass/);
    assertSucceeded(await failed.destroy());

    taken();
    const stack = harness.stack("taken", {
      inputs: { ...inputs, takesBucket: true },
      bucket: { nameAsId: true, deletionPolicy: "Retain" },
    });
    assertSucceeded(await stack.up());
    assert.equal((await harness.claim("taken"))?.bucketName, "legacy");
    assertSucceeded(await stack.destroy());
  });

  it("removes a claim whose driver cannot delete buckets, by reclaimPolicy", async () => {
    const stack = harness.stack("stuck");
    assertSucceeded(await stack.up());
    harness.workflow.driver.reject("delete", { code: status.UNIMPLEMENTED, message: "no" });
    assertCode(
      (await stack.destroy()).message,
      "DriverCallFailed",
      "UNIMPLEMENTED",
      'reclaimPolicy to "Retain"',
      "pulumi up",
    );

    harness.workflow.driver.forget();
    const edited = harness.edited(stack, "stuck", {
      inputs: { reclaimPolicy: "Retain" },
      bucket: { deletionPolicy: "Retain" },
    });
    assertSucceeded(await edited.up());
    assertSucceeded(await edited.destroy());
    assert.deepEqual(harness.workflow.driver.rpcs(), ["grant", "revoke"]);
    assert.deepEqual(await harness.remainingObjects("stuck"), []);
  });

  it("separates two claims whose ObjectBuckets have one name, by objectBucketNaming", async () => {
    const check = async (namespace: string, name: string, naming: ObjectBucketNaming): Promise<string> => {
      const inputs = { objectBucketName: objectBucketNameOf({ namespace, name }, naming) };
      const [claim] = claimProgram({ ...harness.place, namespace }, name, { inputs });
      assert.ok(claim);
      return (
        await new Lifecycle(provider).check(
          {},
          claim.inputs(() => ({}), String),
        )
      ).failures.join();
    };
    beginRun();
    assert.equal(await check("a-b", "c", "plain"), "");
    assert.match(
      await check("a", "b-c", "plain"),
      /^\[DuplicateName\].*obc-a-b-c.*Set objectBucketNaming to "hashed"/,
    );
    assert.equal(await check("a", "b-c", "hashed"), "");
  });
});
