import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { lastErrorAnnotation, objectBucketClaimKind } from "../../../../provider/models/objectbucket/kinds";
import { answers } from "../../../support/cosi-v1alpha1";
import { assertSucceeded, type RunResult } from "../../../support/program-stack";
import { ClaimHarness, type ClaimProgram } from "../../../support/models/objectbucket/claim-harness";

describe("a credential in a driver's error message (object bucket claims)", function () {
  this.timeout(180_000);
  let harness: ClaimHarness;

  before(async () => {
    harness = await ClaimHarness.start();
  });

  after(() => harness.stop());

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

  async function create(name: string): Promise<{ stack: ClaimProgram; secretKey: string }> {
    const stack = await harness.stack(name);
    assertSucceeded(await stack.up());
    return { stack, secretKey: String(stack.outputs("access")["accessSecretKey"]) };
  }
  const locked = (secretKey: string) => ({
    code: status.PERMISSION_DENIED,
    message: `the store said: key ${secretKey} is locked`,
  });

  it("is masked in the claim and the error when a later run revokes [OBC-099]", async () => {
    const { stack, secretKey } = await create("revoked");
    harness.driver.reject("revoke", locked(secretKey));
    const stopped = await stack.destroy();
    assert.equal(stopped.stoppedAt, "access");
    await assertMasked("revoked", stopped, secretKey);
    assertSucceeded(await stack.destroy());
  });

  it("is masked in the claim and the error for the delete after the revoke [OBC-099]", async () => {
    const { stack, secretKey } = await create("deleted");
    harness.driver.reject("delete", locked(secretKey));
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

  after(() => harness.stop());

  const lastError = async (name: string): Promise<string | undefined> =>
    (await harness.claimObject(name))?.metadata.annotations?.[lastErrorAnnotation];

  /** A claim whose changed settings the driver rejected. */
  async function refused(name: string): Promise<ClaimProgram> {
    const stack = await harness.stack(name, settings("5"));
    assertSucceeded(await stack.up());
    harness.driver.reject("create", { code: status.INVALID_ARGUMENT, message: "too many" });
    stack.edit(settings("10"));
    assert.equal((await stack.up()).stoppedAt, "bucket");
    assert.match((await lastError(name)) ?? "", /too many/);
    assert.equal((await harness.claim(name))?.phase, "Bound");
    return stack;
  }
  const settings = (maxObjects: string) => ({
    claim: { configChange: "resend", additionalConfig: { maxObjects } },
  });

  it("is cleared when the rejected settings are accepted or reverted [OBC-099]", async () => {
    for (const [name, maxObjects] of [
      ["taken", "10"],
      ["taken-back", "5"],
    ] as const) {
      const stack = await refused(name);
      const bucket = (await harness.claim(name))?.bucketName ?? "";
      harness.driver.reject("create", answers.created(bucket));
      stack.edit(settings(maxObjects));
      assertSucceeded(await stack.up());
      assert.equal(await lastError(name), undefined);
      assertSucceeded(await stack.destroy());
    }
  });

  it("is cleared when a rotation's old account is revoked on the second attempt [OBC-099]", async () => {
    const name = "rotated";
    const stack = await harness.stack(name, { claim: { rotation: { trigger: 1 } } });
    assertSucceeded(await stack.up());
    harness.driver.reject("revoke", locked);
    assert.match((await stack.edit({ claim: { rotation: { trigger: 2 } } }).up()).message, /locked/);
    assert.match((await lastError(name)) ?? "", /locked/);
    assertSucceeded(await stack.up());
    assert.equal(await lastError(name), undefined);
    assert.equal((await harness.claim(name))?.phase, "Bound");
  });

  it("is reported on refresh and cleared by the next up [OBC-099]", async () => {
    const stack = await harness.stack("stale");
    assertSucceeded(await stack.up());
    await harness.cluster.client.patch(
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
