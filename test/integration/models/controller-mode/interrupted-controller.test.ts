import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { fieldAt, stringAt } from "../../../../provider/kubernetes/fields";
import { changeMetadata } from "../../../../provider/kubernetes/metadata";
import { secretKind } from "../../../../provider/kubernetes/object";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
  finalizers,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { createProvider as accessProvider } from "../../../../provider/resources/controller/bucket-access";
import { createProvider as claimProvider } from "../../../../provider/resources/controller/bucket-claim";
import { errorText } from "../../../../provider/util/error-text";
import { readRecord } from "../../../../provider/util/values";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { s3Client } from "../../../../tools/local/stores/clients";
import { assertCode, errorWith } from "../../../support/errors";
import { failedResource, Lifecycle, wire, type Properties } from "../../../support/lifecycle";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import type { Write } from "../../../support/models/controller-mode/stand-in-controller";
import { beginRun, ctx, inCurrentRun } from "../../../support/run";
import { assertDenied, assertWorks } from "../../../support/stores/probes";

const claims = new Lifecycle(inCurrentRun(claimProvider));
const accesses = new Lifecycle(inCurrentRun(accessProvider));
const brief = { timeoutSeconds: 0.05 };

describe("controller mode after the stand-in controller or sidecar stopped between two writes", function () {
  this.timeout(120_000);
  let env: ControllerEnvironment, namespace: string, kubeconfig: string, team: string, lines: string[];
  let count = 0;

  function nextRun(): void {
    beginRun();
    lines = [];
    ctx.log.redirect((line) => lines.push(line));
  }
  before(async () => {
    env = await startControllerEnvironment();
  });
  after(() => env.stop());
  beforeEach(async () => {
    namespace = `team-${++count}`;
    await env.cluster.createNamespace(namespace);
    kubeconfig = team = await env.namespacedUser(namespace);
    env.controller.drops = () => false;
    env.controller.release = "v0.2.2";
    await env.controller.restart();
    await env.controller.setBehavior("normal");
    nextRun();
  });
  // Each restart begins a pass for every object, and a pass for an earlier test's object could meet the next stop.
  afterEach(async () => {
    await env.controller.setBehavior("stuck");
    for (const kind of [bucketAccessKind, bucketClaimKind]) {
      for (const { metadata } of await env.client.list(kind, { namespace })) {
        await env.client.delete(kind, metadata);
        await changeMetadata(env.client, kind, metadata, () => ({ finalizers: [] }));
      }
    }
  });

  const inputs = (name: string, spec: Properties, more: Properties): Properties => ({
    mode: "controller",
    kubernetes: { kubeconfig, stackId: "5f0e7a52-6a0f-4f6e-9a59-0d8b5b8d3c11" },
    owner: "org/shop/test",
    resource: `Component::${name}`,
    namespace,
    name,
    timeoutSeconds: 60,
    spec,
    ...more,
  });
  const claim = (more = {}) => inputs("photos", { bucketClassName: "gold", protocols: ["S3"] }, more);
  const access = ({ uid }: Properties, more = {}) =>
    inputs(
      "rw",
      { bucketClaimName: "photos", bucketAccessClassName: "keys", credentialsSecretName: "creds" },
      { claimUid: uid, ...more },
    );
  const live = (kind = bucketClaimKind, name = "photos") => env.client.get(kind, { namespace, name });
  const bucketOf = ({ uid }: Properties) =>
    (env.controller.release === "d904c62" ? "gold" : "bucket-") + String(uid);
  const isAtStore = async (state: Properties) =>
    (await s3Client(env.store).listBuckets({})).Buckets?.some(({ Name }) => Name === bucketOf(state));
  async function until(isDone: () => unknown): Promise<void> {
    while (!(await isDone())) await pause(20);
  }

  /** Leaves a failed create in the state, and lets the other program do all that it can. */
  async function interrupt(write: Write, resource: Lifecycle, news: Properties): Promise<Properties> {
    await env.controller.setBehavior("stuck");
    const { properties } = await failedResource(resource.create({ ...news, ...brief }));
    env.controller.stopBefore(write);
    await env.controller.setBehavior("normal");
    assert.ok(env.controller.hasStopped);
    nextRun();
    return { ...wire(properties), timeoutSeconds: 60 };
  }

  async function timeout(operation: Promise<unknown>, ...causes: (string | RegExp)[]): Promise<string> {
    const error = await operation.then(
      () => assert.fail("The operation succeeded."),
      (reason: unknown) => reason,
    );
    assertCode(error, "ControllerTimeout", ...causes);
    nextRun();
    return errorText(error);
  }

  /** Runs the kubectl commands of a message as an administrator. */
  async function follow(message: string): Promise<void> {
    const commands = message.match(/kubectl .*$/gm) ?? assert.fail(`No command in: ${message}`);
    for (const command of commands) {
      const [, verb, resource, name = "", scope, isStatus, json = "{}"] =
        /^kubectl (\w+) (\w+)(?: generic)? (\S+)(?: -n (\S+))?( --subresource=status)?(?: --type=merge -p '(.*)')?$/.exec(
          command,
        ) ?? assert.fail(command);
      const kinds = [bucketClaimKind, bucketAccessKind, bucketKind, secretKind];
      const kind = kinds.find((one) => one.kind.toLowerCase() === resource) ?? assert.fail(command);
      const metadata = { ...(scope && { namespace: scope }), name };
      if (verb === "create") await env.client.create(kind, { metadata });
      else if (verb === "delete") await env.client.delete(kind, metadata);
      else if (isStatus)
        await env.client.patchStatus(kind, metadata, readRecord(fieldAt(JSON.parse(json), "status")));
      else await env.client.patch(kind, metadata, JSON.parse(json));
    }
  }

  /** The same claim gets a key that works, and its deletion leaves nothing. */
  async function assertRecovers(state: Properties, more = {}): Promise<void> {
    const ready = await claims.update(state, claim(more));
    assert.equal(ready["uid"], state["uid"]);
    assert.deepEqual((await live())?.metadata.finalizers, [finalizers.claim]);
    assert.deepEqual((await claims.read(ready)).outputs["drift"], []);
    const { outputs: account } = await accesses.create(access(ready, more));
    await assertWorks(await env.key(namespace, "creds"));
    nextRun();
    await accesses.delete(account);
    await claims.delete(ready);
    assert.equal(await isAtStore(state), false);
    assert.doesNotMatch(lines.join(), /remain/);
  }

  describe("an update of the claim", () => {
    for (const [write, cause] of [
      ["Bucket", "no COSI controller has processed"],
      ["create", "its sidecar is not running"],
      ["claim ready", "its sidecar is not running"],
      ["Bucket finalizer", "its sidecar is not running"],
      ["Bucket status", "its sidecar is not running"],
    ] as const) {
      it(`explains a stop before "${write}", and finishes after the restart [OS1-085]`, async () => {
        await env.bindClusterReader(namespace);
        const state = await interrupt(write, claims, claim());
        await timeout(claims.update(state, claim({ ...brief, repairStatus: false })), cause);
        await env.controller.restart();
        await assertRecovers(state);
      });
    }

    it("blames the controller if it stopped after it had overwritten the status", async () => {
      env.controller.stopBefore("claim finalizer");
      await env.controller.setBehavior("racing");
      const { properties } = await failedResource(claims.create(claim(brief)));
      await until(() => env.controller.hasStopped);
      await timeout(
        claims.update(wire(properties), claim(brief)),
        "the controller has not finished the claim",
      );
      await env.bindClusterReader(namespace);
      await env.controller.restart();
      await assertRecovers(wire(properties));
    });

    async function skippedClaim(): Promise<Properties> {
      const state = await interrupt("claim status", claims, claim());
      await env.controller.restart();
      assert.deepEqual(fieldAt(await live(), "status"), { bucketReady: true });
      return state;
    }

    it("resets a ready status without a Bucket's name, also if the controller drops that change", async () => {
      kubeconfig = env.cluster.plane.kubeconfig;
      const state = await skippedClaim();
      env.controller.drops = (object) =>
        stringAt(object, "metadata", "annotations", "pulumi-cosi/repair")?.endsWith("/0") === true;
      await assertRecovers(state);
    });

    it("leaves a new claim alone while the controller may only be slow, and records the proof at the timeout", async () => {
      kubeconfig = env.cluster.plane.kubeconfig;
      env.controller.stopBefore("claim status");
      const failed = failedResource(claims.create(claim({ timeoutSeconds: 3 })));
      await until(async () => fieldAt(await live(), "status"));
      const state = wire((await failed).properties);
      assert.deepEqual(fieldAt(await live(), "status"), { bucketReady: true });
      await env.client.patchStatus(bucketClaimKind, { namespace, name: "photos" }, { bucketReady: false });
      await env.controller.restart();
      // This user may not read the Bucket, so only the annotation proves that the bucket exists.
      kubeconfig = team;
      await assertRecovers(state);
    });

    it("resets the status of a new claim once it has been idle", async () => {
      kubeconfig = env.cluster.plane.kubeconfig;
      env.controller.stopBefore("claim status");
      const created = claims.create(claim({ timeoutSeconds: 100 }));
      await until(async () => fieldAt(await live(), "status"));
      await env.controller.restart();
      assert.equal((await created).outputs["ready"], true);
    });

    it("waits for its timeout with the documented Role, and prints the reset for an administrator", async () => {
      const state = await skippedClaim();
      // Long enough for the first attempt to repair.
      const update = claims.update(state, claim({ timeoutSeconds: 2.5 }));
      const output = lines;
      await follow(await timeout(update, "never processes the claim again"));
      assert.doesNotMatch(output.join(), /cannot repair/);
      await assertRecovers(state);
    });

    it("is repaired after the administrator's reset if the controller names the Bucket after its class", async () => {
      env.controller.release = "d904c62";
      await env.bindClusterReader(namespace);
      await env.controller.setBehavior("racing");
      const state = wire((await failedResource(claims.create(claim(brief)))).properties);
      await until(async () => fieldAt(await live(), "status"));
      await env.controller.endOfPass(String(state["uid"]));
      await follow(await timeout(claims.update(state, claim(brief)), "never processes the claim again"));
      await assertRecovers(state);
    });

    it("writes nothing with repairStatus: false, and prints commands that work", async () => {
      kubeconfig = env.cluster.plane.kubeconfig;
      const manual = { repairStatus: false };
      const state = await skippedClaim();
      const before = await live();
      const message = await timeout(claims.update(state, claim({ ...manual, timeoutSeconds: 2.5 })));
      assert.deepEqual(await live(), before);
      await follow(message);
      await until(async () => (await live())?.metadata.finalizers);
      // A pass that has read the claim before the administrator's patch would overwrite it.
      await env.controller.setBehavior("stuck");
      await env.controller.endOfPass(String(state["uid"]));
      await follow(await timeout(claims.update(state, claim({ ...manual, ...brief })), "overwrote"));
      await env.controller.setBehavior("normal");
      await assertRecovers(state, manual);
    });

    it("adds the missing finalizer with the documented Role", async () => {
      const state = await interrupt("claim finalizer", claims, claim());
      await env.controller.restart();
      await assertRecovers(state);
    });

    it("prints the missing finalizer with repairStatus: false", async () => {
      const state = await interrupt("claim finalizer", claims, claim());
      await env.controller.restart();
      await follow(
        await timeout(
          claims.update(state, claim({ repairStatus: false, ...brief })),
          "has not added its finalizer",
        ),
      );
      await assertRecovers(state, { repairStatus: false });
    });
  });

  describe("the deletion of the claim", () => {
    for (const write of ["claim status", "claim finalizer", "claim ready", "Bucket finalizer"] as const) {
      for (const mayRead of [true, false]) {
        it(`names the Bucket after a stop before "${write}", ${mayRead ? "with" : "without"} the ClusterRole`, async () => {
          if (mayRead) await env.bindClusterReader(namespace);
          const state = await interrupt(write, claims, claim());
          const deleted = claims.delete({ ...state, ...brief });
          // With the finalizer, the claim waits for the sidecar.
          if (write === "claim status" || write === "claim finalizer") await deleted;
          else await assert.rejects(deleted, errorWith("ControllerTimeout"));
          assert.equal(await isAtStore(state), true);
          assert.match(lines.join("\n"), new RegExp(`^warning.*Bucket ${bucketOf(state)} .*remain`, "m"));
        });
      }
    }

    for (const mayRead of [true, false]) {
      it(`names a Bucket that has the name of its class, ${mayRead ? "with" : "without"} the ClusterRole`, async () => {
        env.controller.release = "d904c62";
        if (mayRead) await env.bindClusterReader(namespace);
        const state = await interrupt("claim status", claims, claim());
        await claims.delete(state);
        assert.equal(await isAtStore(state), true);
        const names = (mayRead ? "" : `bucket-${String(state["uid"])} or `) + bucketOf(state);
        assert.match(lines.join("\n"), new RegExp(`^warning.*Bucket ${names} .*remain`, "m"));
      });
    }

    it("names no Bucket if it can see that none exists", async () => {
      await env.bindClusterReader(namespace);
      await claims.delete(await interrupt("Bucket", claims, claim()));
      assert.deepEqual(lines, []);
    });

    for (const [write, cause] of [
      ["Bucket finalizer", "missed the Bucket's deletion"],
      ["Bucket status", "before it recorded the bucket's ID"],
    ] as const) {
      it(`prints the command that ends it if the sidecar stopped before "${write}" [OS1-086]`, async () => {
        const state = await interrupt(write, claims, claim());
        await timeout(claims.delete({ ...state, ...brief }));
        await until(async () => {
          const bucket = await env.client.get(bucketKind, { name: bucketOf(state) });
          return bucket === undefined || bucket.metadata.deletionTimestamp !== undefined;
        });
        await timeout(claims.delete({ ...state, ...brief }), cause, bucketOf(state));
        await env.controller.restart();
        await env.bindClusterReader(namespace);
        await follow(await timeout(claims.delete({ ...state, ...brief }), cause, "at the store"));
        await claims.delete(state);
        assert.equal(await live(), undefined);
      });
    }

    for (const write of ["delete Bucket", "delete", "release claim"] as const) {
      it(`finishes after a stop before "${write}"`, async () => {
        const { outputs: state } = await claims.create(claim());
        nextRun();
        env.controller.stopBefore(write);
        await timeout(claims.delete({ ...state, ...brief }), "controller or sidecar is not running");
        await until(() => env.controller.hasStopped);
        await env.controller.restart();
        await claims.delete(state);
        assert.deepEqual([await live(), await isAtStore(state)], [undefined, false]);
      });
    }
  });

  describe("an access", () => {
    let bucket: Properties, users: string[];
    beforeEach(async () => {
      bucket = (await claims.create(claim())).outputs;
      users = await administratorOf(env.store).users();
      nextRun();
    });
    async function assertGone(key: Awaited<ReturnType<typeof env.key>>): Promise<void> {
      await assertDenied(key);
      // A repeated grant replaces the key, so the account is the better witness.
      assert.deepEqual(await administratorOf(env.store).users(), users);
      assert.deepEqual(
        [await live(bucketAccessKind, "rw"), await live(secretKind, "creds")],
        [undefined, undefined],
      );
    }

    for (const write of ["grant", "Secret"] as const) {
      it(`is granted after a stop before "${write}"`, async () => {
        const state = await interrupt(write, accesses, access(bucket));
        await timeout(accesses.update(state, access(bucket, brief)), /sidecar is (not )?running/);
        await env.controller.restart();
        await accesses.update(state, access(bucket));
        await assertWorks(await env.key(namespace, "creds"));
      });
    }

    for (const write of ["access finalizer", "access status"] as const) {
      it(`warns that the key may be stale after a long stop before "${write}", with advice that works`, async () => {
        const state = await interrupt(write, accesses, access(bucket));
        await timeout(accesses.update(state, access(bucket, brief)), "has issued a key but not recorded it");
        await env.controller.restart();
        // Dates the status as if the sidecar had been down for five minutes.
        const time = new Date(Date.now() + 300_000).toISOString();
        const entry = {
          manager: "sidecar",
          operation: "Update",
          subresource: "status",
          time,
          fieldsType: "FieldsV1",
        };
        const managedFields = [
          { ...entry, apiVersion: bucketAccessKind.apiVersion, fieldsV1: { "f:status": {} } },
        ];
        await env.client.patch(bucketAccessKind, { namespace, name: "rw" }, { metadata: { managedFields } });
        const granted = await accesses.update(state, access(bucket));
        await assertDenied(await env.key(namespace, "creds"));
        await follow(lines.join("\n"));
        await until(async () => (await live(bucketAccessKind, "rw")) === undefined);
        nextRun();
        assert.deepEqual((await accesses.read(granted)).outputs, {});
        await accesses.create(access(bucket));
        await assertWorks(await env.key(namespace, "creds"));
        assert.doesNotMatch(lines.join(), /replaced that key/);
      });
    }

    it("names the account that may remain if the sidecar stopped before the Secret", async () => {
      const state = await interrupt("Secret", accesses, access(bucket));
      await accesses.delete(state);
      assert.match(lines.join(), new RegExp(`requested as ba-${String(state["uid"])} may remain`));
    });

    for (const write of ["access finalizer", "access status"] as const) {
      it(`is deleted only once its key can be revoked, after a stop before "${write}"`, async () => {
        const state = await interrupt(write, accesses, access(bucket));
        const key = await env.key(namespace, "creds");
        await timeout(accesses.delete({ ...state, ...brief }), "has issued a key but not recorded it");
        await env.controller.restart();
        await accesses.delete(state);
        await assertGone(key);
      });
    }

    for (const isTerminating of [false, true]) {
      it(`prints how to revoke an unrecorded key by hand${isTerminating ? " if someone has deleted the access" : ""}`, async () => {
        const state = await interrupt("access status", accesses, access(bucket));
        const key = await env.key(namespace, "creds");
        if (isTerminating) await env.client.delete(bucketAccessKind, { namespace, name: "rw" });
        const message = await timeout(accesses.delete({ ...state, ...brief }));
        const [, name = "?"] = /requested as (\S+)/.exec(message) ?? [];
        const user = (await administratorOf(env.store).users()).find((one) =>
          one.includes(name.slice(0, 16)),
        );
        await env.driver.client.revoke(key.bucket, user ?? assert.fail(message));
        await follow(message);
        await accesses.delete(state);
        await assertGone(key);
      });
    }

    for (const write of ["revoke", "release Secret", "delete Secret", "release access"] as const) {
      it(`is revoked after a stop before "${write}" [OS1-086]`, async () => {
        const { outputs: state } = await accesses.create(access(bucket));
        const key = await env.key(namespace, "creds");
        nextRun();
        env.controller.stopBefore(write);
        await timeout(accesses.delete({ ...state, ...brief }), /sidecar is (not )?running/);
        await until(() => env.controller.hasStopped);
        await env.controller.restart();
        if (write === "release access")
          await follow(await timeout(accesses.delete({ ...state, ...brief }), "Secret creds was deleted"));
        await accesses.delete(state);
        await assertGone(key);
      });
    }
  });
});
