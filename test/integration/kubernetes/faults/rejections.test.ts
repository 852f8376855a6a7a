import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { revokeSentAnnotation } from "../../../../provider/lifecycle/pending-operation";
import { bucketAccessKind } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { assertCode } from "../../../support/errors";
import type { Rejection } from "../../../support/faults/api-proxy";
import { ObjectStorageFixture } from "../../../support/models/objectstorage/fixture";
import { isWrite, writesOf, type Write } from "../../../support/faults/recorded-writes";
import { assertSucceeded, type RunResult, type ProgramStack } from "../../../support/program-stack";
import { conflict, forbidden, textOf } from "../../../support/faults/write-faults";

const upWrites = writesOf("objectstorage greenfield", "up");
const destroyWrites = writesOf("objectstorage greenfield", "destroy");

/** Error responses that are never retried. */
const finalRefusals: readonly Rejection[] = [
  forbidden,
  {
    code: 422,
    reason: "Invalid",
    message: "it is invalid: spec.owner: Required value: every object has an owner",
  },
  {
    code: 400,
    reason: "BadRequest",
    message: 'admission webhook "policy.example.com" denied the request: nothing is changed on Fridays',
  },
];

/** Only the handling of a conflict depends on the write, so the writes take turns with the other responses. */
const refusalsOf = (index: number) => [conflict, finalRefusals[index % finalRefusals.length] ?? forbidden];

describe("an API server that rejects a write (objectstorage.k8s.io/v1alpha1)", function () {
  this.timeout(300_000);
  let fixture: ObjectStorageFixture;

  before(async () => {
    fixture = await ObjectStorageFixture.start();
  });

  after(async () => {
    await fixture.stop();
  });

  beforeEach(() => {
    fixture.reset();
  });

  /** Rejects every further attempt of a write. */
  function refuse({ stack }: { stack: ProgramStack }, write: Write, refusal: Rejection): void {
    fixture.api.at = (point) =>
      point.stage === "before" && isWrite(write, point, stack) ? refusal : undefined;
  }

  it("a rejected write stops up with the server's message before the next RPC, and a rerun resumes", async () => {
    const claim = await fixture.stack();
    for (const [index, write] of upWrites.entries()) {
      for (const refusal of refusalsOf(index)) {
        refuse(claim, write, refusal);
        assertRefused(await claim.stack.up(), write, refusal);
        assert.deepEqual(fixture.driver.rpcs(), write.sent, `${write.what}, ${refusal.code}`);
      }
    }
    fixture.api.at = () => undefined;
    assertSucceeded(await claim.stack.up());
    assert.deepEqual(fixture.driver.rpcs(), ["create", "grant"]);
    await fixture.assertBound(claim);
  });

  it("a rejected write stops destroy with the server's message before the next RPC, and a rerun resumes", async () => {
    const claim = await fixture.stack();
    assertSucceeded(await claim.stack.up());
    // Simulates a driver that is not idempotent, contrary to the contract.
    const off = fixture.driver.on("received", ({ rpc, request }) =>
      Promise.resolve(
        rpc === "revoke" && !fixture.driver.accounts.has(request.accountId)
          ? { code: status.NOT_FOUND, message: "there is no such account" }
          : undefined,
      ),
    );
    for (const [index, write] of destroyWrites.entries()) {
      for (const refusal of refusalsOf(index)) {
        fixture.driver.forget();
        refuse(claim, write, refusal);
        assertRefused(await claim.stack.destroy(), write, refusal);
        // An earlier run's RPCs may be repeated, but no later RPC may be sent.
        const sent = fixture.driver.rpcs();
        assert.ok(
          sent.every((rpc) => write.sent.includes(rpc)),
          `${write.what}, ${refusal.code}: ${sent.join()}`,
        );
      }
    }
    fixture.api.at = () => undefined;
    assertSucceeded(await claim.stack.destroy());
    off();
    await fixture.assertNothingLeft(claim);
  });

  it("on destroy, after the revoke: up publishes no revoked key, and up with a refresh grants a new one", async () => {
    const claim = await fixture.stack();
    assertSucceeded(await claim.stack.up());
    for (const write of destroyWrites.filter(
      ({ stopsAt, sent }) => stopsAt === "access" && sent.length > 0,
    )) {
      refuse(claim, write, forbidden);
      assertRefused(await claim.stack.destroy(), write, forbidden);
      assert.deepEqual(fixture.driver.liveKeys(), []);
      fixture.api.at = () => undefined;
      const { stoppedAt, message } = await claim.stack.up();
      assert.equal(stoppedAt, "Secret", write.what);
      assert.match(message, /\[CredentialsRevoked\].*`pulumi up --refresh`/);
      assertSucceeded(await claim.stack.refresh());
      assertSucceeded(await claim.stack.up());
      await fixture.assertBound(claim);
    }
    assertSucceeded(await claim.stack.destroy());
    await fixture.assertNothingLeft(claim);
  });

  it("of the status after a rejected grant: destroy leaves nothing", async () => {
    const claim = await fixture.stack();
    fixture.driver.reject("grant", { code: status.PERMISSION_DENIED, message: "no keys for you" });
    fixture.api.at = ({ stage, path }) =>
      stage === "before" && path.endsWith("/rw/status") ? forbidden : undefined;
    assert.match(
      (await claim.stack.up()).message,
      /^\[DriverCallFailed\] no keys.*\nDriverGrantBucketAccess: PERMISSION_DENIED/,
    );
    fixture.api.at = () => undefined;
    assertSucceeded(await claim.stack.destroy());
    await fixture.assertNothingLeft(claim);
  });

  it("that removes a finalizer after a rejected RPC: destroy completes without an RPC", async () => {
    for (const [rpc, object] of [
      ["create", /\/buckets\/\S+ /],
      ["grant", /\/rw /],
    ] as const) {
      fixture.reset();
      const claim = await fixture.stack();
      fixture.driver.reject(rpc, { code: status.PERMISSION_DENIED, message: "not yours" });
      fixture.api.at = (point) =>
        point.stage === "before" && object.test(textOf(point)) && point.body.includes(`"finalizers":[]`)
          ? forbidden
          : undefined;
      assertCode(
        (await claim.stack.up()).message,
        "DriverCallFailed",
        "not yours",
        "as failed",
        "pulumi destroy",
      );
      fixture.api.at = () => undefined;
      fixture.driver.forget();
      assertSucceeded(await claim.stack.refresh());
      assertSucceeded(await claim.stack.destroy());
      assert.ok(!fixture.driver.rpcs().includes(rpc), fixture.driver.rpcs().join());
      await fixture.assertNothingLeft(claim);
    }
  });

  it("of the status before a revoke: the revoke is not recorded as sent", async () => {
    const claim = await fixture.stack();
    assertSucceeded(await claim.stack.up());
    const access = { namespace: claim.namespace, name: "rw" };
    const { client } = fixture.cluster;
    fixture.api.at = async ({ stage, method, path }) => {
      if (stage === "before" && path.endsWith("/rw/status")) return forbidden;
      // Another client marks the access as granted after the Secret is deleted.
      if (stage === "after" && method === "DELETE") {
        await client.patchStatus(bucketAccessKind, access, { accessGranted: true });
      }
      return undefined;
    };
    await client.patchStatus(bucketAccessKind, access, { accessGranted: false });
    assert.equal((await claim.stack.destroy()).stoppedAt, "access");
    assert.deepEqual(fixture.driver.rpcs(), ["create", "grant"]);
    const { annotations = {} } = (await client.get(bucketAccessKind, access))?.metadata ?? {};
    assert.equal(annotations[revokeSentAnnotation], undefined);
  });

  it("with the Secret's values in its message: the run prints none of them", async () => {
    const claim = await fixture.stack();
    let quoted: readonly string[] = [];
    fixture.api.at = ({ stage, method, path, body }) => {
      if (stage === "after" || method !== "POST" || !path.endsWith("/secrets")) return undefined;
      const base64 = /"BucketInfo":"([^"]+)"/.exec(body)?.[1] ?? assert.fail("the Secret has the key");
      quoted = [base64, Buffer.from(base64, "base64").toString()];
      return { ...forbidden, message: `nobody may write ${quoted.join(" or ")} here` };
    };
    const { message } = await claim.stack.up();
    assert.match(message, /: 403 Forbidden: nobody may write \[secret\] or \[secret\] here\. /);
    for (const value of quoted) assert.ok(!message.includes(value), message);
  });

  it("on destroy, before the revoke: up restores the access without an RPC", async () => {
    const claim = await fixture.stack();
    assertSucceeded(await claim.stack.up());
    for (const write of destroyWrites.filter(({ sent }) => sent.length === 0)) {
      refuse(claim, write, forbidden);
      assertRefused(await claim.stack.destroy(), write, forbidden);
      fixture.api.at = () => undefined;
      assertSucceeded(await claim.stack.up());
      assert.deepEqual(fixture.driver.rpcs(), ["create", "grant"]);
      await fixture.assertBound(claim);
    }
    assertSucceeded(await claim.stack.destroy());
    await fixture.assertNothingLeft(claim);
  });
});

function assertRefused({ stoppedAt, message }: RunResult, { stopsAt }: Write, refusal: Rejection): void {
  assert.equal(stoppedAt, stopsAt, message);
  assert.ok(message.includes(`: ${refusal.code} ${refusal.reason}: ${refusal.message}`), message);
  assert.match(
    message,
    /(patch|patch status of|create|delete) (Bucket|BucketClaim|BucketAccess|Secret) \S+: /,
  );
  assert.match(message, /^\[KubernetesRejected\] /);
  // After a successful driver call, a note on the resource follows the advice.
  assert.match(message, /run (the command|pulumi up) again\.($| .*its objects could not be written)/);
}
