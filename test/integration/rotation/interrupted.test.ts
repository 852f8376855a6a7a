import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { changeMetadata } from "../../../provider/kubernetes/metadata";
import { accountsChange, accountsOf } from "../../../provider/lifecycle/account-record";
import { bucketAccessKind, finalizers } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { accessLifecycle } from "../../../provider/resources/model-registry";
import type { CallStage } from "../../support/call-script";
import { answers, s3Secrets } from "../../support/cosi-v1alpha1";
import { withEnvironment } from "../../support/environment";
import { errorWith } from "../../support/errors";
import type { Answer } from "../../support/fake-driver";
import { newNamespace } from "../../support/kubernetes/shared-cluster";
import { Lifecycle, type Properties } from "../../support/lifecycle";
import {
  assertFailed,
  EditableClaim,
  untilSecret,
  urnEnds,
  withoutRetries,
} from "../../support/models/objectstorage/editable-claim";
import { ObjectStorageFixture } from "../../support/models/objectstorage/fixture";
import { accessTo, claimedBucket, finalizersOf } from "../../support/models/objectstorage/objects";
import type { DriverCall } from "../../support/models/objectstorage/storing-driver";
import { assertSucceeded, type RunOptions, type RunResult } from "../../support/program-stack";
import { bucketAccessProvider } from "../../support/providers";
import { beginRun, closeConnections, ctx } from "../../support/run";

const denied = { code: status.PERMISSION_DENIED, message: "not yours" };
const down = { code: status.UNAVAILABLE, message: "down" };
const gone = { code: status.NOT_FOUND, message: "no such account" };

/** Stops a run before it deletes an entry of the access. */
const untilDelete = (at = 1): RunOptions => ({ stepFault: { at, file: "bucket-access/", on: "delete" } });

describe("an interrupted rotation, on a real API server with a simulated engine", () => {
  let fixture: ObjectStorageFixture;
  let claim: EditableClaim;
  /** Outputs of the access before its rotation. */
  let old: Properties;

  before(async () => {
    fixture = await ObjectStorageFixture.start();
    fixture.driver.mintsKeyPerGrant = true;
  });
  after(async () => {
    await closeConnections();
    await fixture.stop();
  });

  async function deploy(access: object = {}): Promise<void> {
    fixture.reset();
    claim = await EditableClaim.deploy(fixture, {
      driver: withoutRetries,
      access: { rotation: { trigger: 1 }, ...access },
    });
    old = claim.stack.outputs("access");
    fixture.driver.forget();
  }

  const setTrigger = (trigger: number, more: object = {}) =>
    claim.edit({ access: { rotation: { trigger }, ...more } });
  const live = () => [...fixture.driver.accounts.keys()];
  const recorded = async () =>
    accountsOf(await claim.get("access")).map(({ account, state }) => [account, state]);

  /** Replaces the driver's responses to an RPC during one run. At the stage `done`, the call takes effect. */
  async function responding(
    stage: CallStage,
    rpc: DriverCall["rpc"],
    answer: Answer,
    run = () => claim.stack.up(),
  ): Promise<RunResult> {
    const stop = fixture.driver.on(stage, (call) => Promise.resolve(call.rpc === rpc ? answer : undefined));
    return run().finally(stop);
  }

  /** Rotates until an injected fault stops the run. @returns The new account. */
  async function rotate(trigger: number, until: RunOptions, more?: object): Promise<string> {
    assert.match((await setTrigger(trigger, more).stack.up(until)).message, /the injected fault/);
    return live().at(-1) ?? "";
  }

  /** Rotates with a grant that takes effect but loses its response. The state keeps the failed entry. */
  async function loseResponse(): Promise<void> {
    setTrigger(2);
    assertFailed(await responding("done", "grant", down), "DriverCallFailed", "UNAVAILABLE");
  }

  /** Discards what an action writes to the state, as a kill does. */
  async function unsaved<Result>(action: () => Promise<Result>): Promise<Result> {
    const restore = claim.stack.backUp();
    return action().finally(restore);
  }

  /** A destroy deletes the entries of one resource in any order. */
  async function destroyFirst(first: "old" | "new"): Promise<void> {
    claim.stack.editState((entries) => {
      const [fresh, replaced, ...others] = entries.filter(({ urn }) => urn.endsWith(urnEnds.access));
      assert.ok(fresh !== undefined && replaced?.isPendingDelete === true && others.length === 0);
      if (first === "old") return entries;
      return entries.map((entry) => (entry === fresh ? replaced : entry === replaced ? fresh : entry));
    });
    await destroyAll();
  }

  async function destroyAll(): Promise<void> {
    await claim.destroy();
    assert.deepEqual(live(), []);
  }

  async function assertSecretWorks(): Promise<void> {
    assert.ok(fixture.driver.liveKeys().includes(await claim.keyInSecret()), "the Secret's key is revoked");
  }

  async function assertInUse(accountID: unknown): Promise<void> {
    assert.deepEqual(await claim.status("access"), { accountID, accessGranted: true });
    await assertSecretWorks();
  }

  /** Asserts that the Secret has the only key. */
  async function assertOnly(accountID: unknown): Promise<void> {
    assert.deepEqual([live(), fixture.driver.liveKeys().length], [[accountID], 1]);
    await assertInUse(accountID);
  }

  describe("from a granted account", () => {
    beforeEach(() => deploy());

    it("records both accounts with timestamps, and revokes the old one after the Secret has the new key", async () => {
      assert.deepEqual(await recorded(), [[old["accountId"], "active"]]);
      let beforeRevoke: unknown;
      const stop = fixture.driver.on("received", async ({ rpc }) => {
        if (rpc === "revoke") beforeRevoke = [await recorded(), live().length, await claim.keyInSecret()];
        return undefined;
      });
      await setTrigger(2).up().finally(stop);
      const { accountId, accessKeyId } = claim.stack.outputs("access");
      const both = [
        [old["accountId"], "retiring"],
        [accountId, "active"],
      ];
      assert.deepEqual(beforeRevoke, [both, 2, accessKeyId]);
      assert.deepEqual(fixture.driver.rpcs(), ["grant", "revoke"]);
      await assertOnly(accountId);
      const accounts = accountsOf(await claim.get("access"));
      assert.deepEqual(accounts.map(({ state }) => state).sort(), ["active", "revoked"]);
      for (const { since } of accounts) assert.ok(Date.parse(since) <= Date.now());
      assert.deepEqual(await claim.finalizers("access"), [finalizers.access]);
      assertSucceeded(await claim.stack.refresh());
      assert.equal(claim.stack.outputs("access")["drift"], undefined);
      await destroyAll();
    });

    it("converges on one account if killed between the grant and the state write, and the old one works until then", async () => {
      await unsaved(() => rotate(2, untilSecret));
      const [, lost] = fixture.driver.liveKeys();
      const fresh = await rotate(2, untilSecret);
      await assertSecretWorks();
      await claim.up();
      await assertOnly(fresh);
      assert.notEqual(await claim.keyInSecret(), lost);
    });

    it("leaves nothing after destroy if killed before the grant", async () => {
      setTrigger(2);
      assertFailed(await unsaved(() => responding("received", "grant", down)), "DriverCallFailed");
      await destroyAll();
    });

    it("leaves nothing after destroy if killed after the grant", async () => {
      await unsaved(() => rotate(2, untilSecret));
      await destroyAll();
    });

    it("is undone by a refresh and an up if it was killed and the trigger is reverted", async () => {
      const lost = await unsaved(() => rotate(2, untilSecret));
      assertSucceeded(await claim.stack.refresh());
      assert.match(String(claim.stack.outputs("access")["drift"]), /status\.accountID is/);
      await setTrigger(1).up();
      await assertOnly(old["accountId"]);
      assert.equal(claim.stack.outputs("access")["checksum"], old["checksum"]);
      assert.deepEqual(await recorded(), [
        [lost, "revoked"],
        [old["accountId"], "active"],
      ]);
    });

    it("keeps the old account working if the new grant is rejected or its outcome is unknown", async () => {
      setTrigger(2);
      assertFailed(await responding("received", "grant", denied), "DriverCallFailed", "not yours");
      assert.deepEqual(await recorded(), [[old["accountId"], "active"]]);
      await assertOnly(old["accountId"]);
      assert.deepEqual(await claim.finalizers("access"), [finalizers.access]);

      assertFailed(await responding("received", "grant", down), "DriverCallFailed", "UNAVAILABLE");
      await assertOnly(old["accountId"]);
      fixture.driver.forget();
      await claim.up();
      assert.deepEqual(fixture.driver.rpcs(), ["grant", "revoke"]);
      await assertOnly(claim.stack.outputs("access")["accountId"]);
    });

    it("retries a rejected revoke, and treats a killed run's revoke as complete", async () => {
      setTrigger(2);
      assertFailed(await responding("received", "revoke", denied), "DriverCallFailed", "not yours");
      assertFailed(await responding("received", "revoke", gone), "RevokeNotFound", "no such account");
      await unsaved(() => claim.up());
      assertSucceeded(await responding("received", "revoke", gone));
      await assertOnly(claim.stack.outputs("access")["accountId"]);
    });

    for (const first of ["old", "new"] as const) {
      it(`leaves nothing if it is unfinished and a destroy deletes the ${first} entry first`, async () => {
        await rotate(2, untilSecret);
        await destroyFirst(first);
      });
    }

    it("keeps a new account that has the old key until the access is deleted", async () => {
      const oldKey = {
        accessKeyID: String(old["accessKeyId"]),
        accessSecretKey: String(old["accessSecretKey"]),
      };
      const stop = fixture.driver.on("done", ({ rpc, request }) =>
        Promise.resolve(
          rpc === "grant" ? answers.granted(request.name, { ...s3Secrets(), ...oldKey }) : undefined,
        ),
      );
      const attempts = [await setTrigger(2).stack.up(), await claim.stack.up()];
      stop();
      for (const attempt of attempts) assertFailed(attempt, "KeyStillValid");
      await setTrigger(1).up({ refresh: true });
      assert.equal(live().length, 2);
      await assertInUse(old["accountId"]);
      await destroyAll();
    });

    describe("with a --target that skips the Secret", () => {
      // The simulated engine always includes the dependents of a target.
      async function assertOldEntryIsKept(): Promise<void> {
        beginRun();
        await assert.rejects(
          withEnvironment({ KUBECONFIG: fixture.api.kubeconfig }, () =>
            new Lifecycle(bucketAccessProvider).delete(old),
          ),
          errorWith("SecretNotRotated"),
        );
        await assertSecretWorks();
      }

      it("does not revoke the old account until the Secret has the new key", async () => {
        const fresh = await rotate(2, untilSecret);
        await assertOldEntryIsKept();
        await claim.up();
        await assertOnly(fresh);
      });

      it("does not revoke the old account while the new grant is pending", async () => {
        await loseResponse();
        await assertOldEntryIsKept();
        await assertInUse(old["accountId"]);
        await destroyFirst("old");
      });
    });

    it("revokes the account when another change deletes it first, despite an earlier lost rotation", async () => {
      await unsaved(loseResponse);
      await setTrigger(1, { protocol: "S3" }).up();
      await assertOnly(`ba-${await claim.uid("access")}`);
    });

    it("publishes no revoked key if a destroy is interrupted after the old entry, with or without a refresh before the up", async () => {
      await rotate(2, untilDelete());
      assert.match((await claim.stack.destroy(untilDelete(2))).message, /the injected fault/);
      assertFailed(await claim.stack.up(), "CredentialsRevoked", /`pulumi up --refresh/);
      await claim.up({ refresh: true });
      await assertSecretWorks();
    });

    it("keeps the account in use with a replacementTrigger, which skips the diff, even if the grant is rejected", async () => {
      const { program } = claim.stack;
      const upWith = (replacementTrigger: number, options?: RunOptions) => {
        claim.stack.program = `pulumi.runtime.registerStackTransformation(({ type, props, opts }) =>
          type.endsWith("/cosi:BucketAccess") ? { props, opts: { ...opts, replacementTrigger: ${replacementTrigger} } } : undefined);
          ${program}`;
        return claim.stack.up(options);
      };
      assertSucceeded(await upWith(1));
      const result = await responding("received", "grant", denied, () => upWith(2));
      assertFailed(result, "DriverCallFailed", "not yours");
      assert.deepEqual(fixture.driver.rpcs(), ["grant"]);
      await assertSecretWorks();
      assertSucceeded(await upWith(1, { refresh: true }));
      await assertOnly(old["accountId"]);
      assert.deepEqual(await recorded(), [[old["accountId"], "active"]]);
    });

    describe("after a --replace has revoked the key, and its grant was rejected", () => {
      const replace = { replace: urnEnds.access };
      beforeEach(async () => {
        const result = await responding("received", "grant", denied, () => claim.stack.up(replace));
        assertFailed(result, "DriverCallFailed", "not yours", "Run pulumi up to grant one");
        assert.deepEqual(fixture.driver.rpcs(), ["revoke", "grant"]);
      });

      for (const [command, options] of Object.entries({
        up: {},
        "up --refresh": { refresh: true },
        "up --replace": replace,
      })) {
        it(`grants again in ${command}`, async () => {
          await claim.up(options);
          await assertOnly(old["accountId"]);
        });
      }

      it("leaves nothing in a destroy", destroyAll);
    });

    it("keeps the account in use when deleting one whose grant failed before a newer trigger", async () => {
      await loseResponse();
      const fresh = await rotate(3, untilDelete());
      const stop = fixture.driver.on("received", ({ rpc, request }) =>
        Promise.resolve(rpc === "revoke" && request.accountId !== old["accountId"] ? down : undefined),
      );
      assertFailed(await claim.stack.up().finally(stop), "DriverCallFailed", "UNAVAILABLE");
      fixture.driver.forget();
      await rotate(3, { refresh: true, ...untilDelete() });
      assert.deepEqual(fixture.driver.rpcs(), []);
      await claim.up();
      await assertOnly(fresh);
    });

    it("keeps the account in use when deletions that the state did not record are repeated", async () => {
      await rotate(2, untilSecret);
      const third = await rotate(3, untilDelete());
      await unsaved(() => claim.up());
      await assertOnly(third);
      assertSucceeded(await responding("received", "revoke", gone));
      await assertOnly(third);
    });

    it("leaves nothing after destroy if the old entry was removed from the state", async () => {
      await rotate(2, untilDelete());
      claim.stack.editState((entries) => entries.filter(({ isPendingDelete }) => isPendingDelete !== true));
      await destroyAll();
    });

    it("leaves nothing after destroy if the old entry was deleted first", async () => {
      assertSucceeded(await claim.stack.destroy({ targets: [urnEnds.access] }));
      await setTrigger(2).up();
      await assertSecretWorks();
      await destroyAll();
    });

    it("grants again if a state from before the rotation is imported, refreshed and applied", async () => {
      await unsaved(() => setTrigger(2).up());
      await setTrigger(1).up({ refresh: true });
      await assertSecretWorks();
    });

    it("does not orphan a key granted in a killed run when the next grant is rejected", async () => {
      await unsaved(loseResponse);
      assert.equal(live().length, 2);
      assertFailed(await responding("received", "grant", denied), "DriverCallFailed", "not yours");
      await assertSecretWorks();
      await destroyFirst("new");
    });

    it("reports the old account as active if the new one was lost and its replacement is rejected", async () => {
      await unsaved(() => rotate(2, untilSecret));
      assertFailed(await responding("received", "grant", denied), "DriverCallFailed", "not yours");
      await assertOnly(old["accountId"]);
      assert.deepEqual(
        (await recorded()).filter(([, state]) => state !== "revoked"),
        [[old["accountId"], "active"]],
      );
    });
  });

  describe("from a pre-existing account", () => {
    const existingAccount = {
      accountId: "by-hand",
      accessKeyId: "AKBYHAND",
      accessSecretKey: "secret-made-by-hand",
    };
    beforeEach(() => deploy({ existingAccount }));

    for (const first of ["old", "new"] as const) {
      it(`never revokes that account if a destroy deletes the ${first} entry first`, async () => {
        await rotate(2, untilSecret, { existingAccount });
        await destroyFirst(first);
        assert.ok(fixture.driver.requests().revoke.every(({ accountId }) => accountId !== "by-hand"));
      });
    }

    it("never revokes that account if its run was killed before saving state and the program then requests a new account", async () => {
      for (const label of ["Secret", "access"]) claim.stack.forget(label);
      await setTrigger(1).up();
      assert.deepEqual(fixture.driver.rpcs(), ["grant"]);
      await assertOnly(claim.stack.outputs("access")["accountId"]);
      assert.ok(!accountsOf(await claim.get("access")).some(({ adopted }) => adopted === true));
    });
  });

  it("releases the object when both accounts are revoked concurrently", async () => {
    const { cluster } = fixture;
    const objects = await accessTo(cluster, await claimedBucket(cluster, await newNamespace(cluster)), "rw");
    for (let round = 0; round < 10; round += 1) {
      await changeMetadata(cluster.client, bucketAccessKind, objects.access, () => ({
        ...accountsChange([
          { name: "a", account: "a", state: "retiring", since: "2026-01-01T00:00:00Z" },
          { name: "b", account: "b", state: "active", since: "2026-01-01T00:00:00Z" },
        ]),
        finalizers: [finalizers.access],
      }));
      beginRun();
      await Promise.all(
        ["a", "b"].map((name) => accessLifecycle(ctx, objects).revoked({ name, accountId: name })),
      );
      assert.deepEqual(await finalizersOf(cluster, bucketAccessKind, objects.access), [], `round ${round}`);
    }
  });
});
