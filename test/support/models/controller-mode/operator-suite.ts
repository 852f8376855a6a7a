import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { stringAt } from "../../../../provider/kubernetes/fields";
import type {
  KubernetesKind,
  KubernetesObject,
  ObjectReference,
} from "../../../../provider/kubernetes/object";
import { waitForObject } from "../../../../provider/kubernetes/wait";
import {
  objectBucketClaimKind,
  objectBucketKind,
  storageClassKind,
} from "../../../../provider/models/objectbucket/kinds";
import { createProvider } from "../../../../provider/resources/controller/object-bucket-claim";
import { errorText } from "../../../../provider/util/error-text";
import { s3Client } from "../../../../tools/local/stores/clients";
import { assertCode, errorWith } from "../../errors";
import { leavingData, failedResource, Lifecycle, wire, type Properties } from "../../lifecycle";
import { beginRun, ctx, inCurrentRun } from "../../run";
import { assertDenied, assertWorks } from "../../stores/probes";
import { startControllerEnvironment, type ControllerEnvironment } from "./environment";
import { operatorProvisioner } from "./stand-in-operator";

const claims = new Lifecycle(inCurrentRun(createProvider));
const stackId = "5f0e7a52-6a0f-4f6e-9a59-0d8b5b8d3c11";
const brief = { timeoutSeconds: 0.3 };

/** The ways in which a bucket operator loses data. Each test also shows the fault that the provider guards against. */
export function describeOperator(operator: "stand-in" | "real"): void {
  describe(`ObjectBucketClaims with the ${operator} operator`, function () {
    this.timeout(120_000);
    let env: ControllerEnvironment;
    let namespace: string;
    let kubeconfig: string;
    let count = 0;
    let lines: string[];

    before(async () => {
      env = await startControllerEnvironment({ operator });
    });
    after(() => env.stop());
    beforeEach(async () => {
      namespace = `team${++count}`;
      kubeconfig = env.cluster.plane.kubeconfig;
      await env.cluster.createNamespace(namespace);
      nextRun();
    });

    function nextRun(): void {
      beginRun();
      lines = [];
      ctx.log.redirect((line) => lines.push(line));
    }
    const claim = (spec: Properties = {}, more: Properties = {}): Properties => ({
      mode: "controller",
      kubernetes: { kubeconfig, stackId },
      owner: "org/shop/test",
      resource: `Component::${stringAt(more, "name") ?? "logs"}`,
      namespace,
      name: "logs",
      timeoutSeconds: 60,
      spec: {
        storageClassName: "gold",
        ...("bucketName" in spec ? {} : { generateBucketName: "logs" }),
        ...spec,
      },
      ...more,
    });
    const create = async (inputs: Properties) => (await claims.create(inputs)).outputs;
    /** The run that created a claim would not delete it. */
    function remove(state: Properties): Promise<void> {
      nextRun();
      return claims.delete(state);
    }
    const refresh = async (state: Properties) => (await claims.read(state)).outputs;
    const assertWarned = (...parts: string[]) => {
      assert.ok(
        lines.some((line) => parts.every((part) => line.includes(part))),
        `No warning has ${parts.join(", ")}:\n${lines.join("\n")}`,
      );
    };
    const keyOf = (state: Properties) => ({
      ...env.store,
      bucket: String(state["bucketName"]),
      accessKeyId: stringAt(state, "credentials", "accessKeyId") ?? "",
      secretAccessKey: stringAt(state, "credentials", "accessSecretKey") ?? "",
    });
    const fill = (bucket: unknown) =>
      s3Client(env.store).putObject({ Bucket: String(bucket), Key: "data", Body: "data" });
    async function hasData(bucket: unknown): Promise<boolean> {
      const s3 = s3Client(env.store);
      if (!(await s3.listBuckets({})).Buckets?.some(({ Name }) => Name === bucket)) return false;
      return (await s3.listObjectsV2({ Bucket: String(bucket) })).Contents?.[0]?.Key === "data";
    }
    async function until(
      kind: KubernetesKind,
      reference: ObjectReference,
      done: (live: KubernetesObject | undefined) => boolean,
    ): Promise<void> {
      assert.ok(done(await waitForObject(env.client, kind, reference, done, Date.now() + 60_000)));
    }
    /** Replaces the class of this test, whose fields are immutable. */
    async function setClass(reclaimPolicy: string, parameters = {}): Promise<Properties> {
      const metadata = { name: namespace };
      await env.client.delete(storageClassKind, metadata);
      const fields = { provisioner: operatorProvisioner, reclaimPolicy, parameters };
      await env.client.create(storageClassKind, { metadata, ...fields });
      return { storageClassName: namespace };
    }
    const objectBucket = () => ({ name: `obc-${namespace}-logs` });
    const setPolicy = (reclaimPolicy: string) =>
      env.client.patch(objectBucketKind, objectBucket(), { spec: { reclaimPolicy } });

    it("rejects the bucket of a claim in another class of the same store [OBC-113] [DATA-011]", async () => {
      const bucketName = `kept-${namespace}`;
      const other = await create(claim({ storageClassName: "safe", bucketName }, { name: "other" }));
      await fill(bucketName);
      nextRun();
      await assert.rejects(
        create(claim({ bucketName })),
        errorWith("ForeignObject", `obc-${namespace}-other`),
      );
      assert.equal(await env.client.get(objectBucketClaimKind, { namespace, name: "logs" }), undefined);

      kubeconfig = await env.namespacedUser(namespace);
      await assert.rejects(
        create(claim({ bucketName })),
        errorWith("DataProtected", bucketName, "cluster-reader.yaml", "protectData: false"),
      );
      assert.equal(await env.client.get(objectBucketClaimKind, { namespace, name: "logs" }), undefined);
      await assertWorks(keyOf(other));

      const state = await create(claim({ bucketName }, { protectData: false }));
      assertWarned(
        "skipped the check",
        bucketName,
        "may not list objectbuckets",
        "deletes it with this claim",
      );
      await assertDenied(keyOf(other));
      await assert.rejects(
        remove({ ...state, kubernetes: other["kubernetes"] }),
        errorWith("ObjectConflict", `obc-${namespace}-other`, "kubectl patch objectbucket"),
      );
      assert.ok(await hasData(bucketName));
      await remove(state);
      assertWarned("skipped the check of the deletion policy", "may not get objectbuckets");
      assert.ok(!(await hasData(bucketName)));
    });

    it("accepts a bucket name that it cannot check if the class has the policy Retain", async () => {
      kubeconfig = await env.namespacedUser(namespace);
      const spec = { storageClassName: "safe", bucketName: `retained-${namespace}` };
      await assertWorks(keyOf(await create(claim(spec, { classPolicy: "Retain" }))));
      assertWarned("skipped the check", spec.bucketName);
    });

    it("skips no check with the shipped ClusterRole [DATA-011]", async () => {
      const bucketName = `taken-${namespace}`;
      await create(claim({ storageClassName: "safe", bucketName }, { name: "other" }));
      nextRun();
      kubeconfig = await env.namespacedUser(namespace);
      await env.bindClusterReader(namespace);
      await assert.rejects(
        create(claim({ bucketName })),
        errorWith("ForeignObject", `obc-${namespace}-other`),
      );
      const state = await create(claim({ bucketName: `free-${namespace}` }));
      assert.equal(state["deletionPolicy"], "Delete");
      assert.doesNotMatch(lines.join(), /skipped/);
    });

    it("does not warn an AppBucket of the hyphen in its claim's name", async () => {
      kubeconfig = await env.namespacedUser(namespace);
      await create(claim({}, { name: "logs-obc", resource: "cosi:index:AppBucket::logs" }));
      assert.doesNotMatch(lines.join(), /deletes/);
    });

    it("lets only one claim of an update have a bucket name, unless their stores differ", async () => {
      const bucketName = `twice-${namespace}`;
      const first = { ...(await setClass("Retain", { objectStoreName: "east" })), bucketName };
      const results = await Promise.allSettled(["a", "b"].map((name) => create(claim(first, { name }))));
      const rejected = results.flatMap((result) => (result.status === "rejected" ? [result] : []));
      assert.equal(rejected.length, 1);
      assertCode(rejected[0]?.reason, "ForeignObject", bucketName);
      const metadata = { name: `${namespace}-west` };
      const parameters = { objectStoreName: "west" };
      await env.client.create(storageClassKind, { metadata, provisioner: operatorProvisioner, parameters });
      assert.equal((await create(claim({ storageClassName: metadata.name, bucketName })))["ready"], true);
    });

    it("warns that a bucket from outside Kubernetes is taken over and deleted [DATA-013]", async () => {
      const bucketName = `outside-${namespace}`;
      await s3Client(env.store).createBucket({ Bucket: bucketName });
      await fill(bucketName);
      for (const harmless of [claim(), claim({ bucketName }, { classPolicy: "Retain" })])
        await claims.check({}, harmless);
      await claims.check(claim({ bucketName }), claim({ bucketName }));
      assert.equal(lines.length, 0);
      await claims.check({}, claim({ bucketName }));
      assertWarned(bucketName, "Rook takes it over and will delete it");
      await remove(await create(claim({ bucketName })));
      assert.ok(!(await hasData(bucketName)));
    });

    describe("if another claim has the same ObjectBucket name", () => {
      const name = "a-logs";
      let other: Properties;
      beforeEach(async () => {
        await env.cluster.createNamespace(`${namespace}-a`);
        other = await create(claim({}, { namespace: `${namespace}-a` }));
        await fill(other["bucketName"]);
        nextRun();
      });
      /** Creates the claim as a team that cannot check the name. */
      async function createPending(spec = {}): Promise<Properties> {
        kubeconfig = await env.namespacedUser(namespace);
        const error = await failedResource(
          create(claim(spec, { name, protectData: !("bucketName" in spec), ...brief })),
        );
        assertWarned("skipped the check", `obc-${namespace}-a-logs`, "deletes the other claim's bucket");
        await until(objectBucketClaimKind, { namespace, name }, (live) => Boolean(live?.metadata.finalizers));
        nextRun();
        return { ...wire(error.properties), timeoutSeconds: 60 };
      }

      it("rejects the create and the delete, with advice that keeps the other bucket [DATA-011]", async () => {
        const belongs = errorWith("ForeignObject", `claim ${namespace}-a/logs`);
        await assert.rejects(create(claim({}, { name })), belongs);
        const { failures } = await claims.check({}, claim({}, { namespace: `${namespace}-a` }));
        assert.match(failures.join(), /ObjectBucket .* is declared by both/);
        nextRun();
        const state = await createPending();
        await assert.rejects(remove({ ...state, kubernetes: other["kubernetes"] }), belongs);
        await assert.rejects(remove(state), errorWith("ForeignObject", "probably", "finalizers"));
        const metadata = { finalizers: ["example.com/backup"] };
        await env.client.patch(objectBucketClaimKind, { namespace, name }, { metadata });
        await assert.rejects(remove(state), errorWith("ForeignObject"));
        // The real operator restores the finalizer when it retries, which must not make the deletion unsafe.
        do {
          await env.client.patch(
            objectBucketClaimKind,
            { namespace, name },
            { metadata: { finalizers: null } },
          );
        } while (
          await remove(state).then(
            () => false,
            () => true,
          )
        );
        assert.equal(await env.client.get(objectBucketClaimKind, { namespace, name }), undefined);
        assert.ok(await hasData(other["bucketName"]));
        await assertWorks(keyOf(other));
      });

      it("warns if it can see no evidence, and the operator deletes the other bucket", async () => {
        await remove(await createPending({ bucketName: `own-${namespace}` }));
        assertWarned("skipped the check", "never bound", "the operator deletes its bucket");
        assert.ok(!(await hasData(other["bucketName"])));
      });
    });

    it("does not count Retain on the ObjectBucket alone, which the operator resets [DATA-011]", async () => {
      const created = await create(claim());
      await fill(created["bucketName"]);
      await setPolicy("Retain");
      const refreshed = await refresh(created);
      assert.equal(refreshed["deletionPolicy"], "Delete");
      assertWarned("set the class's reclaimPolicy to Retain too");
      const state = await claims.update(refreshed, claim({ additionalConfig: { maxObjects: "5" } }));
      const live = await env.client.get(objectBucketKind, objectBucket());
      assert.equal(stringAt(live, "spec", "reclaimPolicy"), "Delete");
      // An earlier release stored Retain.
      const stale = { ...state, deletionPolicy: "Retain" };
      await assert.rejects(remove(stale), errorWith("DataProtected", "state says Retain", "its class"));
      assert.ok(await hasData(created["bucketName"]));
      const accepted = await refresh(stale);
      assertWarned("was Retain and is now Delete");
      await remove(accepted);
      assertWarned(`The controller deletes bucket ${String(created["bucketName"])}`);
      assert.ok(!(await hasData(created["bucketName"])));
    });

    it("says what else to set when the class changes to Retain, and then keeps the data", async () => {
      const spec = await setClass("Delete");
      const created = await create(claim(spec, { classPolicy: "Delete" }));
      await fill(created["bucketName"]);
      await setClass("Retain");
      const advice = [`kubectl patch objectbucket ${objectBucket().name}`, '"reclaimPolicy":"Retain"'];
      const retaining = claim(spec, { classPolicy: "Retain" });
      assert.equal((await claims.diff(created, retaining)).changes, false);
      assertWarned(...advice);
      nextRun();
      assert.equal((await refresh(created))["deletionPolicy"], "Delete");
      assertWarned(...advice);

      await setPolicy("Retain");
      nextRun();
      const state = await refresh(created);
      assert.deepEqual([state["deletionPolicy"], lines], ["Retain", []]);
      const { inputs: deleting } = await claims.check(retaining, claim(spec, { classPolicy: "Delete" }));
      assert.equal((await claims.diff(state, deleting)).changes, true);
      await remove(state);
      assertWarned(`The controller retains bucket ${String(created["bucketName"])}`);
      await assertDenied(keyOf(state));
      assert.ok(await hasData(created["bucketName"]));
    });

    describe("when a claim moves", () => {
      /** Replaces a claim in a new run, in the order of the engine's calls. */
      async function replace(state: Properties, inputs: Properties): Promise<Properties> {
        nextRun();
        const checked = await claims.check(state, inputs);
        assert.equal((await claims.diff(state, checked.inputs)).deleteBeforeReplace, true);
        await claims.check({}, inputs);
        await claims.delete(state);
        return create(inputs);
      }
      const moved = (spec: Properties) => claim(spec, { name: "moved", resource: "Component::logs" });
      const advisedName = (message: string) =>
        /set bucketName: "(.+?)" instead of generateBucketName/.exec(message)?.[1] ?? assert.fail(message);
      async function assertHasData(state: Properties): Promise<void> {
        assert.ok(await hasData(state["bucketName"]));
        await assertWorks(keyOf(state));
      }

      it("says how to take the data along under Delete, and does not stop once the bucket is kept", async () => {
        const spec = await setClass("Delete");
        const created = await create(claim(spec));
        await fill(created["bucketName"]);
        const error = await replace(created, moved(spec)).then(() => assert.fail(), errorText);
        assertCode(
          error,
          "DataProtected",
          "Revert the change to name,",
          `recreate StorageClass ${namespace} with the reclaimPolicy Retain`,
          `kubectl patch objectbucket ${objectBucket().name} --type=merge -p '{"spec":{"reclaimPolicy":"Retain"}}'`,
          "`pulumi refresh`",
        );
        await setClass("Retain");
        await setPolicy("Retain");
        nextRun();
        const state = await replace(
          await refresh(created),
          moved({ ...spec, bucketName: advisedName(error) }),
        );
        assert.doesNotMatch(lines.join(), /takes it over/);
        await assertHasData(state);
      });

      it("stops under Retain, and says how to get the bucket back after a configured move [DATA-019]", async () => {
        const spec = { storageClassName: "safe" };
        const created = await create(claim(spec));
        await fill(created["bucketName"]);
        const error = await replace(created, moved(spec)).then(() => assert.fail(), errorText);
        assertCode(
          error,
          "DataLeftBehind",
          "The change to name",
          "revert the change",
          "keep its StorageClass",
        );
        await assertHasData(created);
        const empty = await leavingData(() => replace(created, moved(spec)));
        assert.ok(!(await hasData(empty["bucketName"])));
        const [, bucketName = assert.fail(error)] = /set bucketName: "(.+?)", and remove/.exec(error) ?? [];
        await assertHasData(await leavingData(() => replace(empty, moved({ ...spec, bucketName }))));
      });

      it("stops if the same bucketName goes to another class, which may be another store [DATA-019]", async () => {
        const bucketName = `named-${namespace}`;
        const state = await create(claim({ storageClassName: "safe", bucketName }));
        nextRun();
        await assert.rejects(
          claims.diff(state, moved({ bucketName })),
          errorWith("DataLeftBehind", "storageClassName", "keep its StorageClass"),
        );
      });

      it("does not stop if the class names the bucket", async () => {
        const bucketName = `shared-${namespace}`;
        await s3Client(env.store).createBucket({ Bucket: bucketName });
        await fill(bucketName);
        const spec = await setClass("Delete", { bucketName });
        const state = await replace(await create(claim({}, { spec })), { ...moved({}), spec });
        await assertHasData(state);
      });
    });

    it("replaces a claim of a brownfield class, whose bucket is never deleted", async () => {
      const bucketName = `archive-${namespace}`;
      await s3Client(env.store).createBucket({ Bucket: bucketName });
      await fill(bucketName);
      const state = await create(claim(await setClass("Delete", { bucketName })));
      nextRun();
      assert.deepEqual((await leavingData(() => claims.diff(state, claim()))).replaces, ["spec"]);
      await claims.delete(state);
      await assertDenied(keyOf(state));
      assert.ok(await hasData(bucketName));
    });

    it("fails and reports drift while the operator rejects additionalConfig [DATA-012]", async () => {
      const configured = (additionalConfig: object, more = {}) => claim({ additionalConfig }, more);
      const created = await create(configured({ maxObjects: "10", maxSize: "1G" }));
      const applied = () => env.provisioner.applied.get(String(created["bucketName"]));
      const rejected = configured({ maxObjects: "20", bucketMaxSize: "1G" }, brief);
      const error = await failedResource(claims.update(created, rejected));
      assertCode(error, "ControllerTimeout", "rejects additionalConfig");
      assert.deepEqual(applied(), { maxObjects: "10", maxSize: "1G" });
      const state = await refresh(wire(error.properties));
      assert.deepEqual(state["drift"], ["the operator has not applied additionalConfig"]);

      // The operator cannot parse an empty quota.
      const fixed = await claims.update(state, configured({ maxObjects: "30", maxSize: "" }));
      assert.deepEqual([applied(), (await refresh(fixed))["drift"]], [{ maxObjects: "30" }, []]);

      kubeconfig = await env.namespacedUser(namespace);
      await claims.update(fixed, configured({ bucketMaxSize: "1G" }));
      assertWarned("skipped the check that the operator applied additionalConfig", "may have rejected");
    });

    for (const rights of ["cluster-wide", "namespaced"]) {
      it(`returns the new key after bucketOwner changes, with ${rights} rights [DATA-014]`, async () => {
        if (rights === "namespaced") kubeconfig = await env.namespacedUser(namespace);
        const created = await create(claim());
        env.provisioner.beforeProvision = () => pause(200);
        const state = await claims.update(created, claim({ additionalConfig: { bucketOwner: namespace } }));
        env.provisioner.beforeProvision = () => Promise.resolve();
        assert.notEqual(state["checksum"], created["checksum"]);
        await assertWorks(keyOf(state));
        await assertDenied(keyOf(created));
      });
    }

    it("restores a label that the operator overwrites, so that a refresh shows no drift", async () => {
      const state = await create(claim({}, { labels: { "bucket-provisioner": "ours" } }));
      assertWarned("overwrote the label bucket-provisioner");
      assert.deepEqual((await refresh(state))["drift"], []);
    });
  });
}
