import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { bucketAccessProvider as accessProvider, secretProvider } from "../../../support/providers";
import { lastErrorAnnotation, objectBucketClaimKind } from "../../../../provider/models/objectbucket/kinds";
import { answers } from "../../../support/cosi-v1alpha1";
import { assertSucceeded, SmallStack, type RunResult } from "../../../support/faults/small-stack";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { ClaimHarness } from "../../../support/models/objectbucket/claim-harness";
import { claimProgram } from "../../../support/models/objectbucket/claim-program";
import { beginRun, closeConnections } from "../../../support/run";

describe("a credential in a driver's error message (object bucket claims)", function () {
  this.timeout(180_000);
  let harness: ClaimHarness;

  before(async () => {
    harness = await ClaimHarness.start();
  });

  after(async () => {
    await closeConnections();
    await harness.workflow.stop();
  });

  /** Asserts that the claim and the user's error both contain the message, but not the secret key. */
  async function assertMasked(name: string, { message }: RunResult, secretKey: string): Promise<void> {
    const annotations = (await harness.claimObject(name))?.metadata.annotations ?? {};
    for (const text of [message, annotations[lastErrorAnnotation] ?? ""]) {
      assert.match(text, /the store said: key \[secret\] is locked/);
      assert.ok(text.includes(`${harness.namespace}/${name}`), text);
    }
    const objects = JSON.stringify([await harness.claimObject(name), await harness.objectBucketObject(name)]);
    assert.ok(secretKey !== "" && !`${message}${objects}`.includes(secretKey));
  }

  async function create(name: string): Promise<{ stack: SmallStack; secretKey: string }> {
    const stack = harness.stack(name);
    assertSucceeded(await stack.up());
    return { stack, secretKey: String(stack.outputs("access")["accessSecretKey"]) };
  }
  const locked = (secretKey: string) => ({
    code: status.PERMISSION_DENIED,
    message: `the store said: key ${secretKey} is locked`,
  });

  it("is masked in the claim and the error when a later run revokes [OBC-099]", async () => {
    const { stack, secretKey } = await create("revoked");
    // The process of the next run has not seen the grant.
    beginRun();
    harness.workflow.driver.reject("revoke", locked(secretKey));
    const stopped = await stack.destroy();
    assert.equal(stopped.stoppedAt, "access");
    await assertMasked("revoked", stopped, secretKey);
    assertSucceeded(await stack.destroy());
  });

  it("is masked in the claim and the error for the delete after the revoke [OBC-099]", async () => {
    const { stack, secretKey } = await create("deleted");
    beginRun();
    harness.workflow.driver.reject("delete", locked(secretKey));
    const stopped = await stack.destroy();
    assert.equal(stopped.stoppedAt, "bucket");
    await assertMasked("deleted", stopped, secretKey);
    assertSucceeded(await stack.destroy());
  });
});

describe("the last error of a bound claim (object bucket claims)", function () {
  this.timeout(180_000);
  let harness: ClaimHarness;
  const locked = { code: status.PERMISSION_DENIED, message: "locked" };

  before(async () => {
    harness = await ClaimHarness.start();
  });

  after(async () => {
    await closeConnections();
    await harness.workflow.stop();
  });

  const lastError = async (name: string): Promise<string | undefined> =>
    (await harness.claimObject(name))?.metadata.annotations?.[lastErrorAnnotation];

  /** A claim whose changed settings the driver rejected. */
  async function refused(name: string): Promise<SmallStack> {
    const stack = harness.stack(name, settings("5"));
    assertSucceeded(await stack.up());
    harness.workflow.driver.reject("create", { code: status.INVALID_ARGUMENT, message: "too many" });
    const edited = harness.edited(stack, name, settings("10"));
    assert.equal((await edited.up()).stoppedAt, "bucket");
    assert.match((await lastError(name)) ?? "", /too many/);
    assert.equal((await harness.claim(name))?.phase, "Bound");
    return edited;
  }
  const settings = (maxObjects: string) => ({
    inputs: { configChange: "resend", additionalConfig: { maxObjects } },
    bucket: { parametersChange: "resend" },
  });

  it("is cleared when the rejected settings are accepted or reverted [OBC-099]", async () => {
    for (const [name, maxObjects] of [
      ["taken", "10"],
      ["taken-back", "5"],
    ] as const) {
      const stack = await refused(name);
      const bucket = (await harness.claim(name))?.bucketName ?? "";
      harness.workflow.driver.reject("create", answers.created(bucket));
      const mended = harness.edited(stack, name, settings(maxObjects));
      assertSucceeded(await mended.up());
      assert.equal(await lastError(name), undefined);
      assertSucceeded(await mended.destroy());
    }
  });

  it("is cleared when a rotation's old account is revoked on the second attempt [OBC-099]", async () => {
    const name = "rotated";
    const program = (trigger: number) =>
      new Map(
        claimProgram(harness.place, name, { access: { rotation: { trigger } } }).map((one) => [
          one.name,
          one,
        ]),
      );
    const stack = new SmallStack([...program(1).values()]);
    assertSucceeded(await stack.up());
    const old = stack.outputs("access");
    const inputsOf = (resource: string, access: Properties): Properties =>
      program(2)
        .get(resource)
        ?.inputs(
          (of) => (of === "access" ? access : stack.outputs(of)),
          (of) => stack.id(of),
        ) ?? {};
    const accesses = new Lifecycle(accessProvider);
    beginRun();
    const { inputs } = await accesses.check(old, inputsOf("access", old));
    assert.deepEqual((await accesses.diff(old, inputs)).replaces, ["rotation"]);
    const { outputs: fresh } = await accesses.create(inputsOf("access", old));
    await new Lifecycle(secretProvider).update(stack.outputs("secret"), inputsOf("secret", fresh));
    harness.workflow.driver.reject("revoke", locked);
    await assert.rejects(accesses.delete(old), /locked/);
    assert.match((await lastError(name)) ?? "", /locked/);
    beginRun();
    await accesses.delete(old);
    assert.equal(await lastError(name), undefined);
    assert.equal((await harness.claim(name))?.phase, "Bound");
  });

  it("is reported on refresh and cleared by the next up [OBC-099]", async () => {
    const stack = harness.stack("stale");
    assertSucceeded(await stack.up());
    await harness.workflow.cluster.client.patch(
      objectBucketClaimKind,
      { namespace: harness.namespace, name: "stale" },
      { metadata: { annotations: { [lastErrorAnnotation]: "of an earlier run" } } },
    );
    assertSucceeded(await stack.refresh());
    assert.match(String(stack.outputs("binding")["drift"]), /Bound .*last-error/);
    assertSucceeded(await stack.up());
    assert.equal(await lastError("stale"), undefined);
    assertSucceeded(await stack.destroy());
  });
});
