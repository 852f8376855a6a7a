import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import {
  bucketAccessKind,
  bucketKind,
  finalizers,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { accountsOf } from "../../../provider/lifecycle/account-record";
import { answers, s3Secrets } from "../../support/cosi-v1alpha1";
import { errorWith } from "../../support/errors";
import { failedResource, wire, type Properties } from "../../support/lifecycle";
import { beginRun } from "../../support/run";
import {
  lifecycles,
  Steps,
  type AccessSteps,
  type ClaimSteps,
} from "../../support/models/objectstorage/steps";
import { Workflow } from "../../support/models/objectstorage/workflow";
import { finalizersOf, statusOf } from "../../support/models/objectstorage/objects";

const { access: accesses, secret: secrets } = lifecycles;

describe("the rotation of an access, step by step, on a real API server", function () {
  this.timeout(120_000);
  let flow: Workflow;
  let steps: Steps;
  let asked: AccessSteps;
  /** Outputs of the access before its rotation. */
  let old: Properties;
  let secret: Properties;
  let bucket: ClaimSteps["bucket"];
  let count = 0;

  before(async () => {
    flow = await Workflow.start();
    steps = new Steps(flow);
    await steps.classes();
  });
  after(() => flow.stop());

  beforeEach(async () => {
    beginRun();
    flow.driver.mintsKeyPerGrant = true;
    flow.driver.accounts.clear();
    flow.driver.forget();
    count += 1;
    const claimed = await steps.claim(`rotated-${count}`);
    bucket = claimed.bucket;
    const created = (await lifecycles.bucket.create(claimed.inputs)).outputs;
    asked = await steps.access(`rotated-${count}-rw`, claimed, {
      ...created,
      driver: { ...wire(created["driver"]), retryBudgetSeconds: 0.5 },
    });
    old = (await accesses.create(inputs(1))).outputs;
    secret = (await secrets.create(asked.secret)).outputs;
    flow.driver.forget();
  });

  const inputs = (trigger: number): Properties => ({ ...asked.inputs, rotation: { trigger } });
  /** Runs the program again, up to the point where the engine chooses a step. */
  const nextRun = async (state: Properties, trigger: number) => {
    beginRun();
    return accesses.diff(state, (await accesses.check(state, inputs(trigger))).inputs);
  };
  /** Makes the driver fail until the returned function is called. */
  const takeDown = () =>
    flow.driver.on("received", () => Promise.resolve({ code: status.UNAVAILABLE, message: "down" }));
  const object = async () => {
    const found = await flow.cluster.client.get(bucketAccessKind, asked.access);
    assert.ok(found !== undefined);
    return found;
  };
  /** The accounts recorded on the object. */
  const told = async () => accountsOf(await object()).map(({ account, state }) => [account, state]);
  const liveAccounts = () => [...flow.driver.accounts.keys()];
  const nothingIsLeft = async () => {
    assert.deepEqual(liveAccounts(), []);
    assert.deepEqual(await finalizersOf(flow.cluster, bucketAccessKind, asked.access), []);
  };

  it("leaves one account with one key, and records both accounts on the object with timestamps", async () => {
    assert.deepEqual(await told(), [[old["accountId"], "active"]]);
    assert.deepEqual((await nextRun(old, 2)).replaces, ["rotation"]);
    const created = (await accesses.create(inputs(2))).outputs;
    assert.deepEqual(await told(), [
      [old["accountId"], "retiring"],
      [created["accountId"], "active"],
    ]);
    secret = await secrets.update(secret, { ...asked.secret, data: { BucketInfo: '{"n":2}' } });
    assert.equal(flow.driver.liveKeys().length, 2);

    await accesses.delete(old);
    assert.deepEqual(flow.driver.rpcs(), ["grant", "revoke"]);
    assert.deepEqual(liveAccounts(), [created["accountId"]]);
    assert.equal(flow.driver.liveKeys().length, 1);
    const accounts = accountsOf(await object());
    assert.deepEqual(accounts.map(({ state }) => state).sort(), ["active", "revoked"]);
    for (const { since } of accounts) assert.ok(Date.parse(since) <= Date.now());
    const after = { accountID: created["accountId"], accessGranted: true };
    assert.deepEqual(await statusOf(flow.cluster, bucketAccessKind, asked.access), after);
    assert.deepEqual(await finalizersOf(flow.cluster, bucketAccessKind, asked.access), [finalizers.access]);
    assert.deepEqual((await accesses.read(created)).outputs["drift"], null);

    beginRun();
    await secrets.delete(secret);
    await accesses.delete(created);
    await nothingIsLeft();
  });

  it("converges on one account if killed between the grant and the state write, and the old one works until then", async () => {
    await nextRun(old, 2);
    await accesses.create(inputs(2));
    const [, lost] = flow.driver.liveKeys();

    assert.deepEqual((await nextRun(old, 2)).replaces, ["rotation"]);
    const created = (await accesses.create(inputs(2))).outputs;
    assert.ok(liveAccounts().includes(String(old["accountId"])));
    await secrets.update(secret, asked.secret);
    await accesses.delete(old);
    assert.deepEqual(liveAccounts(), [created["accountId"]]);
    assert.equal(flow.driver.liveKeys().length, 1);
    assert.notEqual(flow.driver.liveKeys()[0], lost, "the key that nobody has is revoked");
  });

  it("leaves nothing after destroy if killed before or after the grant", async () => {
    for (const granted of [false, true]) {
      await nextRun(old, 2);
      if (granted) await accesses.create(inputs(2));
      else {
        const back = takeDown();
        await failedResource(accesses.create(inputs(2)));
        back();
      }
      // Neither is in the state.
      beginRun();
      await secrets.delete(secret);
      await accesses.delete(old);
      await nothingIsLeft();
      beginRun();
      old = (await accesses.create(inputs(1))).outputs;
      secret = (await secrets.create(asked.secret)).outputs;
    }
  });

  it("is undone by a refresh and an up if it was killed and the trigger is reverted", async () => {
    await nextRun(old, 2);
    const created = (await accesses.create(inputs(2))).outputs;
    beginRun();
    const seen = (await accesses.read(old)).outputs;
    assert.match(String(seen["drift"]), /status\.accountID is/);
    assert.deepEqual((await nextRun(seen, 1)).changes, true);
    const kept = await accesses.update(seen, inputs(1));
    assert.deepEqual(liveAccounts(), [old["accountId"]]);
    assert.equal(kept["checksum"], old["checksum"]);
    assert.deepEqual(await told(), [
      [created["accountId"], "revoked"],
      [old["accountId"], "active"],
    ]);
  });

  it("keeps the old account working if the new grant is rejected or its outcome is unknown", async () => {
    await nextRun(old, 2);
    flow.driver.reject("grant", { code: status.PERMISSION_DENIED, message: "not now" });
    await assert.rejects(accesses.create(inputs(2)), errorWith("DriverCallFailed", "not now"));
    assert.deepEqual(await told(), [[old["accountId"], "active"]]);
    const granted = { accountID: old["accountId"], accessGranted: true };
    assert.deepEqual(await statusOf(flow.cluster, bucketAccessKind, asked.access), granted);
    assert.deepEqual(await finalizersOf(flow.cluster, bucketAccessKind, asked.access), [finalizers.access]);

    await nextRun(old, 2);
    const back = takeDown();
    const failed = wire((await failedResource(accesses.create(inputs(2)))).properties);
    back();
    flow.driver.forget();
    assert.deepEqual(await statusOf(flow.cluster, bucketAccessKind, asked.access), granted);
    // The engine has marked the old entry for deletion and makes no other calls for it.
    beginRun();
    const created = await accesses.update(failed, inputs(2));
    assert.deepEqual(flow.driver.rpcs(), ["grant"]);
    await secrets.update(secret, asked.secret);
    await accesses.delete(old);
    assert.deepEqual(liveAccounts(), [created["accountId"]]);
  });

  it("treats a killed run's revoke as complete, and retries a rejected one", async () => {
    await nextRun(old, 2);
    const created = (await accesses.create(inputs(2))).outputs;
    await secrets.update(secret, asked.secret);
    flow.driver.reject("revoke", { code: status.PERMISSION_DENIED, message: "not yours" });
    await assert.rejects(
      accesses.delete(old),
      errorWith("DriverCallFailed", "PERMISSION_DENIED", "not yours"),
    );
    beginRun();
    flow.driver.reject("revoke", { code: status.NOT_FOUND, message: "no such account" });
    await assert.rejects(accesses.delete(old), errorWith("RevokeNotFound", "no such account"));
    beginRun();
    await accesses.delete(old);
    assert.deepEqual(liveAccounts(), [created["accountId"]]);
    // Killed before the state was written: the account is revoked, and the object records this.
    beginRun();
    flow.driver.reject("revoke", { code: status.NOT_FOUND, message: "no such account" });
    await accesses.delete(old);
  });

  it("leaves nothing if it is unfinished and both accounts in the state are deleted, in either order", async () => {
    for (const order of ["old first", "new first"]) {
      await nextRun(old, 2);
      const created = (await accesses.create(inputs(2))).outputs;
      beginRun();
      await secrets.delete(secret);
      for (const outputs of order === "old first" ? [old, created] : [created, old])
        await accesses.delete(outputs);
      await nothingIsLeft();
      const onBucket = await finalizersOf(flow.cluster, bucketKind, bucket);
      assert.ok(onBucket?.includes(finalizers.bucketInUse) === false, "the Bucket is free");
      beginRun();
      old = (await accesses.create(inputs(1))).outputs;
      secret = (await secrets.create(asked.secret)).outputs;
    }
  });

  it("keeps a new account that has the old key until the access is deleted", async () => {
    const credentials = {
      accessKeyID: String(old["accessKeyId"]),
      accessSecretKey: String(old["accessSecretKey"]),
    };
    const back = flow.driver.on("done", ({ rpc, request }) =>
      Promise.resolve(
        rpc === "grant" ? answers.granted(request.name, { ...s3Secrets(), ...credentials }) : undefined,
      ),
    );
    for (const trigger of [2, 2]) {
      await nextRun(old, trigger);
      await assert.rejects(accesses.create(inputs(trigger)), errorWith("KeyStillValid"));
    }
    back();
    await nextRun(old, 1);
    const reverted = await accesses.update(old, inputs(1));
    assert.equal(liveAccounts().length, 2);
    const restored = { accountID: old["accountId"], accessGranted: true };
    assert.deepEqual(await statusOf(flow.cluster, bucketAccessKind, asked.access), restored);

    beginRun();
    await secrets.delete(secret);
    await accesses.delete(reverted);
    await nothingIsLeft();
  });
});
