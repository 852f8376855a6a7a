import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { fieldAt, stringAt } from "../../../../provider/kubernetes/fields";
import {
  configMapKind,
  podKind,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import { waitForObject } from "../../../../provider/kubernetes/wait";
import { objectBucketClaimKind, storageClassKind } from "../../../../provider/models/objectbucket/kinds";
import {
  bucketAccessClassKind,
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
  finalizers,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { createProvider as accessProvider } from "../../../../provider/resources/controller/bucket-access";
import { createProvider as claimProvider } from "../../../../provider/resources/controller/bucket-claim";
import { classDigest } from "../../../../provider/resources/controller/class-digest";
import { createProvider as obcProvider } from "../../../../provider/resources/controller/object-bucket-claim";
import { createProvider as configMapProvider } from "../../../../provider/resources/kubernetes/config-map";
import { createProvider as lookupProvider } from "../../../../provider/resources/kubernetes/lookup";
import { createProvider as secretProvider } from "../../../../provider/resources/kubernetes/secret";
import { errorText } from "../../../../provider/util/error-text";
import { isSecretOutput, readRecord, secretOutput } from "../../../../provider/util/values";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import { operatorProvisioner } from "../../../support/models/controller-mode/stand-in-operator";
import { assertCode, errorWith } from "../../../support/errors";
import { ApiProxy } from "../../../support/faults/api-proxy";
import { deniedText, deny, requireOwnerEntry } from "../../../support/faults/denying-policy";
import { emulateKubectl, kubectlCommands } from "../../../support/faults/kubectl";
import { withoutSetupWait } from "../../../support/kubernetes/setup-wait";
import { leavingData, failedResource, Lifecycle, wire, type Properties } from "../../../support/lifecycle";
import { beginRun, ctx, inCurrentRun } from "../../../support/run";
import { assertDenied, assertWorks } from "../../../support/stores/probes";

const claims = new Lifecycle(inCurrentRun(claimProvider));
const accesses = new Lifecycle(inCurrentRun(accessProvider));
const obcs = new Lifecycle(inCurrentRun(obcProvider));
const lookups = new Lifecycle(inCurrentRun(lookupProvider));
const secrets = new Lifecycle(inCurrentRun(secretProvider));
const configMaps = new Lifecycle(inCurrentRun(configMapProvider));
const stackId = "5f0e7a52-6a0f-4f6e-9a59-0d8b5b8d3c11";
const ownerReferences = [
  { apiVersion: bucketClaimKind.apiVersion, kind: "BucketClaim", name: "photos", uid: "uid" },
];
const brief = { timeoutSeconds: 0.05 };

describe("controller mode with a stand-in controller", function () {
  this.timeout(120_000);
  let env: ControllerEnvironment;
  let namespace: string;
  let kubeconfig: string;
  let count = 0;
  let lines: string[];

  function nextRun(): void {
    beginRun();
    ctx.log.redirect((line) => lines.push(line));
  }
  before(async () => {
    env = await startControllerEnvironment();
  });
  after(() => env.stop());
  beforeEach(async () => {
    namespace = `team-${++count}`;
    kubeconfig = env.cluster.plane.kubeconfig;
    lines = [];
    await env.cluster.createNamespace(namespace);
    env.controller.beforeFinalizer = () => Promise.resolve();
    env.controller.drops = () => false;
    await env.controller.setBehavior("normal");
    nextRun();
  });

  const inputs = (name: string, spec: Properties, more: Properties): Properties => ({
    mode: "controller",
    kubernetes: { kubeconfig, stackId },
    owner: "org/shop/test",
    resource: `Component::${name}`,
    namespace,
    name,
    timeoutSeconds: 30,
    spec,
    ...more,
  });
  const claim = (more = {}, bucketClassName = "gold") =>
    inputs("photos", { bucketClassName, protocols: ["S3"] }, more);
  const access = (more = {}, bucketAccessClassName = "keys") =>
    inputs(
      "rw",
      { bucketClaimName: "photos", bucketAccessClassName, credentialsSecretName: "creds" },
      { claimUid: "uid", ...more },
    );
  const obc = (more = {}, spec = {}) =>
    inputs("logs", { storageClassName: "gold", generateBucketName: "logs", ...spec }, more);
  const calls = () =>
    env.controller.calls
      .filter((call) => call.includes(` ${namespace}/`))
      .map((call) => call.replace(`${namespace}/`, ""));
  const liveClaim = () => env.cluster.get(bucketClaimKind, "photos", namespace);
  async function create(resource: Lifecycle, news: Properties): Promise<Properties> {
    const { outputs } = await resource.create(news);
    // A user who may not read Buckets cannot wait for the sidecar's last write, which would undo a test's own edit.
    await env.controller.endOfPass(String(outputs["uid"]));
    nextRun();
    return outputs;
  }
  /** Repeats an operation that times out until the controller's Event has arrived. */
  async function timeoutWith(reason: RegExp, operation: () => Promise<unknown>) {
    for (;;) {
      const error = await failedResource(operation());
      assertCode(error, "ControllerTimeout");
      if (reason.test(error.message)) return error;
    }
  }

  it("keeps a claim that a reverted rename may delete while the state is unknown [DATA-016]", async () => {
    const bucket = await create(claims, claim());
    ctx.state.resources = () => Promise.resolve(undefined);
    const aliased = {
      stack: "org/shop/test",
      urn: "Component::images",
      aliases: ["Component::photos"],
      namesNewData: true,
    };
    await claims.create(claim({ name: "images", resource: aliased.urn, aliased }));
    await assert.rejects(claims.delete(bucket), errorWith("DataProtected", "pulumi stack export"));
    assert.equal((await liveClaim()).metadata.deletionTimestamp, undefined);
  });

  it("waits for a slow controller and writes only the claim and the access [OS1-082] [OS1-083]", async () => {
    const proxy = await ApiProxy.start(env.cluster.plane, env.store.folder);
    try {
      kubeconfig = proxy.kubeconfig;
      await env.controller.setBehavior("slow");
      const bucket = await create(claims, claim());
      const { outputs, raw } = await accesses.create(access());
      const key = await env.key(namespace, "creds");
      await assertWorks(key);
      assert.equal(bucket["bucketId"], key.bucket);
      assert.equal(stringAt(outputs, "credentials", "accessSecretKey"), key.secretAccessKey);
      assert.ok(isSecretOutput(raw["credentials"]));
      nextRun();
      await accesses.delete(outputs);
      await assertDenied(key);
      await claims.delete(bucket);
      assert.deepEqual(calls(), ["create photos", "grant rw", "revoke rw", "delete photos"]);
      assert.deepEqual(
        proxy.writes.map(({ method, path }) => `${method} ${path.split(`${namespace}/`)[1] ?? path}`),
        [
          "POST bucketclaims",
          "POST bucketaccesses",
          "DELETE bucketaccesses/rw",
          "DELETE bucketclaims/photos",
        ],
      );
    } finally {
      await proxy.stop();
    }
  });

  it("keeps more watches open than the client has pooled connections", async () => {
    const client = await ctx.clusters.connect({ kubeconfig });
    const metadata = { namespace, name: "signal" };
    const watches = Array.from({ length: 40 }, () =>
      client.watch(configMapKind, metadata, 60_000)[Symbol.asyncIterator](),
    );
    const next = () =>
      Promise.all(watches.map(async (watch) => stringAt(await watch.next(), "value", "metadata", "name")));
    assert.deepEqual(new Set(await next()), new Set([null]));
    const created = next();
    await client.create(configMapKind, { metadata });
    assert.deepEqual(new Set(await created), new Set(["signal"]));
    for (const watch of watches) await watch.return?.();
  });

  it("works with rights in one namespace, and counts the unreadable policy as Delete [OS1-087]", async () => {
    kubeconfig = await env.namespacedUser(namespace);
    const bucket = await create(claims, claim({}, "safe"));
    const account = await create(accesses, access());
    await assert.rejects(claims.diff(bucket, claim()), errorWith("DataProtected", "cannot be read"));
    await accesses.delete(account);
    await claims.delete(bucket);
    assert.deepEqual(calls(), ["create photos", "grant rw", "revoke rw"]);
    assert.match(lines.pop() ?? "", /^The controller may delete bucket bucket-.* of BucketClaim .*photos/);
    assert.deepEqual(
      lines
        .filter((line) => line.startsWith("warning"))
        .map((line) => /skipped the check (.*), because you may not (.*?)\./.exec(line)?.slice(1)),
      [
        ["of BucketClass safe", "get bucketclasses"],
        ["of BucketAccessClass keys", "get bucketaccessclasses"],
        ["of the deletion policy", "get buckets"],
      ],
    );
  });

  it("reports the same name at the store with any rights, although the driver's ID differs", async () => {
    const admin = { kubeconfig, stackId };
    kubeconfig = await env.namespacedUser(namespace);
    const state = await create(claims, claim({}, "safe"));
    const name = String(state["bucketName"]);
    assert.equal(state["storeBucketName"], name);
    const refresh = async (olds: Properties, kubernetes = state["kubernetes"]) =>
      (await claims.read({ ...olds, kubernetes })).outputs;
    // Release 0.3.0 recorded no name.
    const older = { ...state, storeBucketName: undefined };
    for (const bucketID of [`us-ord/${name}`, `ecs-${name}`]) {
      await env.client.patchStatus(bucketKind, { name }, { bucketID });
      for (const olds of [state, older]) {
        const seen = await refresh(await refresh(olds, admin));
        assert.deepEqual([seen["bucketId"], seen["storeBucketName"]], [bucketID, name]);
      }
    }
    assert.equal((await refresh({ ...older, bucketId: "renamed" }))["storeBucketName"], "renamed");
  });

  it("polls without the watch permission, and warns that ObjectBuckets are unreadable [OBC-007] [OBC-108] [OBC-113]", async () => {
    kubeconfig = await env.namespacedUser(namespace, ["get"]);
    await obcs.delete(await create(obcs, obc({ protectData: false }, { bucketName: "named-logs" })));
    assert.deepEqual(calls(), ["create logs", "delete logs"]);
    assert.equal(lines.filter((line) => /skipped.*named-logs/.test(line)).length, 1);
  });

  it("explains a timeout and continues in the next update [OS1-085]", async () => {
    await env.controller.setBehavior("failing");
    const error = await timeoutWith(/"bucketReady":false.*FailedCreateBucket.*sidecar/s, () =>
      claims.create(claim(brief)),
    );
    assertCode(
      error,
      "ControllerTimeout",
      '"bucketReady":false',
      env.driverName,
      "the store is full",
      "sidecar",
    );
    await env.controller.setBehavior("normal");
    nextRun();
    const state = await claims.update(wire(error.properties), claim());
    assert.deepEqual([state["uid"], state["ready"], calls()], [error.id, true, ["create photos"]]);
  });

  describe("a claim whose status the controller overwrites", () => {
    const annotation = "pulumi-cosi/repair";
    const marks = (live: KubernetesObject | undefined) => [
      stringAt(live, "metadata", "annotations", annotation),
      stringAt(live, "spec", "existingBucketName"),
    ];
    const until = async (done: (live: KubernetesObject | undefined) => boolean) => {
      const reference = { namespace, name: "photos" };
      assert.ok(done(await waitForObject(env.client, bucketClaimKind, reference, done, Date.now() + 30_000)));
    };
    const strand = () =>
      env.client.patchStatus(bucketClaimKind, { namespace, name: "photos" }, { bucketReady: false });
    async function assertRepaired(state: Properties): Promise<void> {
      const live = await liveClaim();
      assert.deepEqual([fieldAt(live, "status", "bucketReady"), ...marks(live)], [true, null, null]);
      assert.deepEqual(live.metadata.finalizers, [finalizers.claim]);
      assert.deepEqual((await claims.read(state)).outputs["drift"], []);
    }
    beforeEach(async () => {
      kubeconfig = await env.namespacedUser(namespace);
      await env.controller.setBehavior("racing");
    });

    for (const [className, deletes] of [
      ["gold", ["delete photos"]],
      ["safe", []],
    ] as const) {
      it(`is repaired with rights in one namespace, and its class ${className} still applies`, async () => {
        const state = await create(claims, claim({}, className));
        await assertRepaired(state);
        await claims.delete(state);
        assert.deepEqual(calls(), ["create photos", ...deletes]);
        assert.equal(await env.client.get(bucketKind, { name: String(state["bucketName"]) }), undefined);
      });
    }

    it("is not repaired if its bucket could not be created", async () => {
      await env.controller.setBehavior("failing");
      // Long enough for the first retry.
      const error = await failedResource(claims.create(claim({ timeoutSeconds: 2.5 })));
      assertCode(error, "ControllerTimeout", "cannot create the bucket", "may not get buckets");
      assert.deepEqual(marks(await liveClaim()), [null, null]);
    });

    it("is repaired only once it has the finalizer, and again if the controller drops the change", async () => {
      const seen: unknown[] = [];
      env.controller.beforeFinalizer = async ({ metadata }) => {
        if (metadata.finalizers !== undefined) return;
        // Longer than the first retry. A write at this point would make upstream's pass fail.
        await pause(2500);
        seen.push(...marks(await liveClaim()));
      };
      env.controller.drops = (live) => marks(live)[0]?.endsWith("/1") === true;
      await assertRepaired(await create(claims, claim()));
      assert.deepEqual(seen, [null, null]);
    });

    it("is not ready without the finalizer, unless an earlier run has accepted it", async () => {
      const state = await create(claims, claim());
      await env.client.patch(
        bucketClaimKind,
        { namespace, name: "photos" },
        { metadata: { finalizers: null } },
      );
      assert.deepEqual((await claims.read(state)).outputs["drift"], []);
      await assert.rejects(
        claims.update({ ...state, ready: false }, claim({ ...brief, repairStatus: false })),
        errorWith("ControllerTimeout", "leaks the bucket", finalizers.claim),
      );
      nextRun();
      await claims.delete(state);
      assert.match(lines.join(), /lacks the controller's finalizer/);
    });

    const isRebound = (live: KubernetesObject | undefined) => marks(live)[1] !== null;
    const isOverwritten = (live: KubernetesObject | undefined) =>
      fieldAt(live, "status", "bucketReady") === false;
    for (const [point, isReached] of Object.entries({
      "has seen the status overwritten": isOverwritten,
      "has changed the spec": isRebound,
    })) {
      it(`is repaired by the next run if the first one ends after it ${point}`, async () => {
        const proxy = await ApiProxy.start(env.cluster.plane, env.store.folder);
        const held = Promise.withResolvers<undefined>();
        if (isReached === isOverwritten) env.controller.beforeFinalizer = () => held.promise;
        else env.controller.drops = isReached;
        // The first run loses the cluster for good, and its state is discarded.
        const killed = claims.create(claim({ kubernetes: { kubeconfig: proxy.kubeconfig, stackId } }));
        killed.catch(() => undefined);
        await until(isReached);
        await proxy.stop();
        held.resolve(undefined);
        const { resourceVersion } = (await liveClaim()).metadata;
        env.controller.drops = (live) =>
          isReached === isRebound && live.metadata.resourceVersion === resourceVersion;
        nextRun();
        await assertRepaired(await create(claims, claim()));
        assert.deepEqual(calls(), ["create photos"]);
      });
    }

    /** Leaves a claim that is not in the state, and that the controller has processed while nobody was watching. */
    async function interruptFirstRun(behavior: "racing" | "failing"): Promise<void> {
      await env.controller.setBehavior("stuck");
      await failedResource(claims.create(claim(brief)));
      await env.controller.setBehavior(behavior);
      await env.client.patch(
        bucketClaimKind,
        { namespace, name: "photos" },
        { metadata: { labels: { wake: "up" } } },
      );
      await until((live) => live?.metadata.finalizers !== undefined);
      assert.equal(fieldAt(await liveClaim(), "status", "bucketReady"), false);
      nextRun();
    }

    it("is repaired by the next run if the first one ends before it sees any status", async () => {
      await interruptFirstRun("racing");
      const state = await create(claims, claim());
      await assertRepaired(state);
      await create(accesses, access({ claimUid: state["uid"] }));
      await assertWorks(await env.key(namespace, "creds"));
      assert.deepEqual(calls(), ["create photos", "grant rw"]);
    });

    it("fails at its access if the bucket of an interrupted run could not be created", async () => {
      await interruptFirstRun("failing");
      const state = await create(claims, claim());
      assert.match(lines.join(), /skipped the check that the buckets of an interrupted run exist/);
      await assert.rejects(
        accesses.create(access({ ...brief, claimUid: state["uid"] })),
        errorWith("ControllerTimeout", "cannot create the bucket"),
      );
    });

    it("is not repaired after an interrupted run if the shipped ClusterRole shows an unready Bucket", async () => {
      await env.bindClusterReader(namespace);
      await interruptFirstRun("failing");
      const error = await failedResource(claims.create(claim({ timeoutSeconds: 2.5 })));
      assertCode(error, "ControllerTimeout", "cannot create the bucket");
      assert.deepEqual(marks(await liveClaim()), [null, null]);
      assert.doesNotMatch(lines.join(), /skipped/);
    });

    it("is left alone with repairStatus: false, and later repaired with the printed proof", async () => {
      const error = await failedResource(claims.create(claim({ timeoutSeconds: 1, repairStatus: false })));
      await until((live) => live?.metadata.finalizers !== undefined);
      await assert.rejects(
        accesses.create(access({ timeoutSeconds: 0.2, claimUid: error.id, repairStatus: false })),
        errorWith("ControllerTimeout", "overwrote the claim's status", "repairStatus"),
      );
      nextRun();
      // This run has not seen the claim ready, and may not read the Bucket.
      const { message } = await failedResource(claims.update(wire(error.properties), claim(brief)));
      assert.deepEqual(marks(await liveClaim()), [null, null]);
      const [, proof = ""] = /kubectl annotate .* pulumi-cosi\/repair=(\S+)/.exec(message) ?? [];
      const annotations = { [annotation]: proof };
      await env.client.patch(bucketClaimKind, { namespace, name: "photos" }, { metadata: { annotations } });
      await assertRepaired(await claims.update(wire(error.properties), claim()));
    });

    it("announces no repair that cannot start, and prints the administrator's command instead", async () => {
      const state = await create(claims, claim());
      const command = /an administrator runs: kubectl patch bucketclaim photos .*"bucketReady":true/;
      const assertNotAnnounced = async (cause: string) => {
        const { message } = await failedResource(claims.update(state, claim(brief)));
        assertCode(message, "ControllerTimeout", cause, command);
        assert.doesNotMatch(message, /is repairing|repairs it/);
      };
      await env.controller.setBehavior("stuck");
      const reference = { namespace, name: "photos" };
      const status = { bucketReady: false, bucketName: "named-by-another-controller" };
      await env.client.patchStatus(bucketClaimKind, reference, status);
      await assertNotAnnounced("Pulumi repairs only");
      await env.client.patchStatus(bucketClaimKind, reference, { bucketName: state["bucketName"] });
      const violator = { metadata: { namespace, name: "unlabelled" }, spec: { protocols: ["S3"] } };
      const lift = await requireOwnerEntry(env.client, bucketClaimKind, violator);
      await assertNotAnnounced(deniedText).finally(lift);
    });

    it("is repaired if a readable Bucket is ready", async () => {
      kubeconfig = env.cluster.plane.kubeconfig;
      const state = await create(claims, claim());
      await strand();
      await assertRepaired(await claims.update({ ...state, ready: false }, claim()));
    });

    it("is repaired by its access, or after a refresh, if it was ready before", async () => {
      const state = await create(claims, claim());
      await strand();
      await create(accesses, access({ claimUid: state["uid"] }));
      await assertWorks(await env.key(namespace, "creds"));
      await assertRepaired(state);
      await strand();
      await assertRepaired(await claims.update((await claims.read(state)).outputs, claim()));
    });
  });

  it("explains the timeout of an ObjectBucketClaim and continues [OBC-110]", async () => {
    await env.controller.setBehavior("failing");
    const error = await timeoutWith(/Pending.*ProvisioningFailed/s, () => obcs.create(obc(brief)));
    assertCode(error, "ControllerTimeout", "Pending", "rook-ceph.ceph.rook.io/bucket");
    await env.controller.setBehavior("normal");
    assert.equal((await obcs.update(wire(error.properties), obc()))["uid"], error.id);
  });

  it("reports a stuck deletion and keeps the finalizers [OS1-086] [OBC-112]", async () => {
    await create(claims, claim());
    const account = await create(accesses, access());
    const logs = await create(obcs, obc());
    await env.controller.setBehavior("stuck");
    await assert.rejects(
      obcs.delete({ ...logs, ...brief }),
      errorWith("ControllerTimeout", "objectbucket.io/finalizer", "Bound"),
    );
    await env.controller.setBehavior("normal");
    await obcs.delete(logs);
    await env.client.patch(secretKind, { namespace, name: "creds" }, { metadata: { finalizers: [] } });
    await env.client.delete(secretKind, { namespace, name: "creds" });
    await assert.rejects(
      accesses.delete({ ...account, ...brief }),
      errorWith("ControllerTimeout", finalizers.access, "Secret creds"),
    );
    assert.deepEqual((await env.cluster.get(bucketAccessKind, "rw", namespace)).metadata.finalizers, [
      finalizers.access,
    ]);
  });

  it("does not delete a claim that still has an access", async () => {
    const bucket = await create(claims, claim());
    await create(accesses, access());
    await assert.rejects(claims.delete(bucket), errorWith("ObjectConflict", "BucketAccess rw"));
    assert.equal((await liveClaim()).metadata.deletionTimestamp, undefined);
  });

  it("warns while an access differs from its edited class [DATA-014]", async () => {
    const accessClass = async (parameters: object) => {
      const terms = { authenticationType: "Key", parameters };
      const metadata = { name: namespace };
      await env.client.delete(bucketAccessClassKind, metadata);
      await env.client.create(bucketAccessClassKind, { metadata, driverName, ...terms });
      return classDigest(terms);
    };
    const driverName = stringAt(await env.client.get(bucketAccessClassKind, { name: "keys" }), "driverName");
    const original = await accessClass({ accessMode: "rw" });
    await create(claims, claim());
    let state = await create(accesses, access({}, namespace));
    const preview = async (more = {}) => {
      lines = [];
      nextRun();
      const { inputs: news } = await accesses.check(state, access(more, namespace));
      assert.equal((await accesses.diff(state, news)).changes, false);
      return lines.join().includes(`differs from its class ${namespace}`);
    };
    assert.equal(await preview({ declaredClass: original }), false);
    assert.equal(await preview({ declaredClass: await accessClass({ accessMode: "ro" }) }), true);
    // A class that the program only names is compared by a refresh.
    state = (await accesses.read(state)).outputs;
    assert.equal(await preview(), true);
    await accessClass({ accessMode: "rw" });
    state = (await accesses.read(state)).outputs;
    assert.equal(await preview(), false);
  });

  it("stores the rights of the class as a secret", async () => {
    await create(claims, claim());
    const { raw } = await accesses.create(access());
    assert.deepEqual(raw["__grantedRights"], secretOutput("{}"));
  });

  it("rejects a missing class, another driver's class, a foreign Secret and a bound Bucket before writing", async () => {
    await assert.rejects(claims.create(claim(brief, "glod")), errorWith("ClassNotFound", "glod"));
    const { bucketName } = await create(claims, claim());
    await env.client.create(bucketAccessClassKind, {
      metadata: { name: "other" },
      driverName: "other.example.com",
      authenticationType: "Key",
    });
    await assert.rejects(
      accesses.create(access({}, "other")),
      errorWith("ClassDriverMismatch", "other.example.com"),
    );
    await env.client.create(secretKind, { metadata: { namespace, name: "creds" } });
    await assert.rejects(accesses.create(access()), errorWith("ForeignObject", "creds"));
    await assert.rejects(
      claims.create(inputs("second", { existingBucketName: bucketName, protocols: ["S3"] }, {})),
      errorWith("ForeignObject", `${namespace}/photos`),
    );
    assert.deepEqual(await env.client.list(bucketAccessKind, { namespace }), []);
    assert.equal((await env.client.list(bucketClaimKind, { namespace })).length, 1);
  });

  describe("a Secret name that is taken", () => {
    const second = (more = {}) => ({ ...access(more), name: "second", resource: "Component::second" });
    async function rejection(operation: Promise<unknown>, ...parts: (string | RegExp)[]): Promise<string> {
      const message = await operation.then(() => assert.fail("The operation succeeded."), errorText);
      assertCode(message, "ForeignObject", ...parts);
      nextRun();
      return message;
    }
    async function assertKept(operation: Promise<unknown>, reason: string): Promise<void> {
      assert.doesNotMatch(await rejection(operation, reason), /kubectl|delete it first/);
    }

    it("names the access or claim that uses it, in any model and mode", async () => {
      await create(claims, claim());
      await create(accesses, access());
      await create(obcs, obc());
      const user = `because BucketAccess ${namespace}/rw uses it`;
      await assertKept(accesses.create(second()), user);
      await assertKept(obcs.create(obc({ name: "creds" })), user);
      const owner = { ...bucketAccessKind, name: "direct", uid: "uid" };
      const direct = { kubernetes: { kubeconfig }, namespace, name: "creds", owner, data: {} };
      await assertKept(secrets.create(direct), user);

      const withSecret = (name: string) =>
        accesses.create(second({ spec: { ...readRecord(access()["spec"]), credentialsSecretName: name } }));
      await assertKept(withSecret("logs"), "because ObjectBucketClaim logs owns it");
      const annotations = {
        "pulumi-cosi/owner": "org/shop/prod",
        "pulumi-cosi/resource": "AppBucket::files",
      };
      await env.client.create(secretKind, { metadata: { namespace, name: "files", annotations } });
      await assertKept(withSecret("files"), "AppBucket::files of the stack org/shop/prod uses it");

      // A restore from a backup has dropped the owners.
      for (const kind of [secretKind, configMapKind])
        await env.client.patch(kind, { namespace, name: "logs" }, { metadata: { ownerReferences: null } });
      const ofClaim = `because ObjectBucketClaim ${namespace}/logs uses it`;
      await assertKept(withSecret("logs"), ofClaim);
      const other = { ...objectBucketClaimKind, name: "other", uid: "uid" };
      await assertKept(configMaps.create({ ...direct, name: "logs", owner: other }), ofClaim);
      await assertWorks(await env.key(namespace, "creds"));
    });

    it("is freed by the printed commands, which need a successful list of the accesses", async () => {
      await create(claims, claim());
      const metadata = { namespace, name: "creds", finalizers: [finalizers.secret] };
      await env.client.create(secretKind, { metadata });
      const proxy = await ApiProxy.start(env.cluster.plane, env.store.folder);
      try {
        kubeconfig = proxy.kubeconfig;
        proxy.atRead = (path) => {
          if (/bucketaccesses($|\?)/.test(path)) throw new Error("This closes the connection.");
        };
        await assertKept(accesses.create(access()), "the request to list bucketaccesses failed");
      } finally {
        await proxy.stop();
      }
      kubeconfig = await env.namespacedUser(namespace, ["get"]);
      await assertKept(accesses.create(access()), "you may not list bucketaccesses");

      // This Role has no rights on the kinds of the other models.
      namespace += "-listing";
      await env.cluster.createNamespace(namespace);
      kubeconfig = await env.namespacedUser(namespace);
      await create(claims, claim());
      await env.client.create(secretKind, { metadata: { ...metadata, namespace } });
      for (const command of kubectlCommands(await rejection(accesses.create(access()))))
        await emulateKubectl(env.client, [secretKind], command);
      await create(accesses, access());
      await assertWorks(await env.key(namespace, "creds"));
    });
  });

  it("replaces a Delete claim only after protectData: false was applied", async () => {
    const state = await create(claims, claim());
    const changed = claim({ protectData: false }, "safe");
    await assert.rejects(claims.diff(state, changed), errorWith("DataProtected", "spec.bucketClassName"));
    const unprotected = await claims.update(state, claim({ protectData: false }));
    nextRun();
    assert.deepEqual(await claims.diff(unprotected, changed), {
      changes: true,
      replaces: ["spec"],
      deleteBeforeReplace: true,
    });
    await claims.delete(unprotected);
    assert.deepEqual(calls(), ["create photos", "delete photos"]);
  });

  it("checks the live policy before a replacement deletes the claim", async () => {
    const state = await create(claims, claim({}, "safe"));
    await env.client.patch(
      bucketKind,
      { name: String(state["bucketName"]) },
      { spec: { deletionPolicy: "Delete" } },
    );
    assert.deepEqual((await leavingData(() => claims.diff(state, claim()))).replaces, ["spec"]);
    await assert.rejects(claims.delete(state), errorWith("DataProtected"));
  });

  it("keeps a claim whose forced replacement is the same object", async () => {
    const state = await create(claims, claim());
    await claims.create(claim());
    await claims.delete(state);
    assert.deepEqual(calls(), ["create photos"]);
  });

  for (const [kind, resource, program] of [
    ["BucketClaim", claims, claim],
    ["ObjectBucketClaim", obcs, obc],
  ] as const) {
    const renamed = { resource: "Component::pictures", name: "pictures", isDefaultName: true };

    it(`rejects the forced replacement of a renamed ${kind}, with advice that works`, async () => {
      const state = await create(resource, program());
      await resource.check({}, program(renamed));
      await assert.rejects(
        resource.delete(state),
        errorWith("DataProtected", `name: "${String(state["name"])}"`),
      );

      nextRun();
      const named = program({ resource: renamed.resource, protectData: false });
      await resource.check({}, named);
      await resource.delete(state);
      const unprotected = await create(resource, named);
      assert.equal(unprotected["uid"], state["uid"]);

      await resource.check({}, program({ ...renamed, protectData: false }));
      await resource.delete(unprotected);
      assert.equal(calls().at(-1), `delete ${String(state["name"])}`);
    });

    it(`deletes a removed ${kind} in an update that adds another`, async () => {
      const state = await create(resource, program());
      await resource.create(program(renamed));
      await resource.delete(state);
      assert.equal(calls().at(-1), `delete ${String(state["name"])}`);
    });
  }

  it("revokes the accesses of a replaced claim only if the claim is deleted", async () => {
    const state = await create(claims, claim({}, "safe"));
    const account = await create(accesses, access());
    const { unknownValue } = pulumi.runtime;
    const plan = () => accesses.diff(account, access({ claimUid: unknownValue, spec: unknownValue }));
    await claims.check({}, claim({ name: "pictures" }));
    await assert.rejects(plan(), errorWith("DataProtected", "photos"));
    nextRun();
    await claims.check({}, claim());
    assert.equal((await plan()).changes, false);
    await leavingData(() => claims.diff(state, claim()));
    assert.deepEqual((await plan()).replaces, ["claimUid"]);
  });

  it("does not silently recreate a deleted claim", async () => {
    const state = await create(claims, claim());
    await claims.delete(state);
    const { outputs: lost } = await claims.read(state);
    await assert.rejects(claims.update(lost, claim()), errorWith("ObjectMissing", String(state["bucketId"])));
    assert.deepEqual((await claims.diff(lost, claim({ protectData: false }))).replaces, ["uid"]);
  });

  it("keeps the old key until its replacement is granted", async () => {
    await create(claims, claim());
    const first = await create(accesses, access());
    const oldKey = await env.key(namespace, "creds");
    const rotated = access({ rotation: { trigger: "1" } });
    await accesses.check(first, rotated);
    assert.deepEqual(await accesses.diff(first, rotated), {
      changes: true,
      replaces: ["rotation"],
      deleteBeforeReplace: false,
    });
    await env.controller.setBehavior("failing");
    const error = await timeoutWith(/FailedGrantAccess/, () => accesses.create({ ...rotated, ...brief }));
    await assert.rejects(accesses.delete(first), errorWith("RotationIncomplete"));
    await env.controller.setBehavior("normal");
    nextRun();
    const second = await accesses.update(wire(error.properties), rotated);
    await assertWorks(oldKey);
    await accesses.delete(first);
    await assertDenied(oldKey);
    await assertWorks(await env.key(namespace, String(second["secretName"])));
    assert.notEqual(second["checksum"], first["checksum"]);

    const scheduled = access({ rotation: { trigger: "1", everyDays: 30 } });
    assert.deepEqual((await accesses.diff(second, scheduled)).replaces, []);
    assert.deepEqual(
      (await accesses.diff({ ...second, grantedAt: "2020-01-01T00:00:00Z" }, scheduled)).replaces,
      ["rotation"],
    );
  });

  it("keeps old keys for overlapHours, until a later update or the delete revokes them [DATA-015]", async () => {
    await create(claims, claim());
    const version = (trigger: number, overlapHours = 6) => access({ rotation: { trigger, overlapHours } });
    let state = await create(accesses, version(1));
    const keys = [await env.key(namespace, "creds")];
    for (const trigger of [2, 3]) {
      await accesses.diff(state, (await accesses.check(state, version(trigger))).inputs);
      const { outputs } = await accesses.create(version(trigger));
      await accesses.delete(state);
      state = outputs;
      keys.push(await env.key(namespace, String(state["secretName"])));
      nextRun();
    }
    for (const key of keys) await assertWorks(key);
    const changes = async () =>
      (await accesses.diff(state, (await accesses.check(state, version(3))).inputs)).changes;
    assert.equal(await changes(), false);
    assert.match(lines.join(), /OldKeyValid.*stays valid until/);

    const [oldest, newer] = state["retiredAccounts"] as Properties[];
    state = { ...state, retiredAccounts: [{ ...oldest, since: "2020-01-01T00:00:00Z" }, newer] };
    nextRun();
    assert.equal(await changes(), true);
    state = await accesses.update(state, version(3));
    for (const [index, key] of keys.entries()) await (index === 0 ? assertDenied : assertWorks)(key);
    nextRun();
    await accesses.delete(state);
    for (const key of keys) await assertDenied(key);
  });

  async function startJob() {
    const containers = [{ name: "job", image: "job", envFrom: [{ secretRef: { name: "app" } }] }];
    const { metadata } = await env.client.create(podKind, {
      metadata: { namespace, name: "job" },
      spec: { containers },
    });
    const state = { running: { startedAt: stringAt(metadata, "creationTimestamp") } };
    const status = { name: "job", image: "job", imageID: "", ready: true, restartCount: 0, state };
    await env.client.patchStatus(podKind, metadata, { phase: "Running", containerStatuses: [status] });
    // Kubernetes records whole seconds.
    await pause(1000);
    return metadata;
  }

  it("checks the Pods before it revokes a rotated key, and announces the gap of a class change", async () => {
    await create(claims, claim());
    const version = (trigger: number, className?: string) =>
      access(
        {
          rotation: { trigger, waitSeconds: 0 },
          workloadSecret: { kubernetes: { kubeconfig }, namespace, name: "app", restartWorkloads: false },
        },
        className,
      );
    const first = await create(accesses, version(1));
    await startJob();
    await accesses.diff(first, (await accesses.check(first, version(2))).inputs);
    const { outputs: second } = await accesses.create(version(2));
    await env.client.create(secretKind, { metadata: { namespace, name: "app" }, stringData: { key: "new" } });
    await accesses.delete(first);
    assert.match(lines.join(), new RegExp(`OldKeyInUse.*${namespace}/job`));
    assert.doesNotMatch(lines.join(), /AccessInterrupted/);
    await accesses.diff(second, version(2, "other"));
    assert.match(lines.join(), /AccessInterrupted/);
  });

  it("keeps a key that a Pod uses under --replace, until the Pod has finished [DATA-015]", async () => {
    await create(claims, claim());
    const program = access({
      workloadSecret: { kubernetes: { kubeconfig }, namespace, name: "app", restartWorkloads: false },
    });
    const state = await create(accesses, program);
    const key = await env.key(namespace, "creds");
    await env.client.create(secretKind, { metadata: { namespace, name: "app" }, stringData: { ...key } });
    const job = await startJob();
    await accesses.check({}, program);
    await assert.rejects(accesses.delete(state), errorWith("OldKeyHeld", `${namespace}/job`, "--replace"));
    await assertWorks(key);
    await env.client.patchStatus(podKind, job, { phase: "Succeeded" });
    await accesses.delete(state);
    await assertDenied(key);
  });

  it("keeps a scheduled rotation's old key until its Pod has finished [DATA-015]", async () => {
    await create(claims, claim());
    const workloadSecret = { kubernetes: { kubeconfig }, namespace, name: "app" };
    const scheduled = access({ rotation: { everyDays: 30 }, workloadSecret });
    const first = { ...(await create(accesses, scheduled)), grantedAt: "2020-01-01T00:00:00Z" };
    const oldKey = await env.key(namespace, "creds");
    const job = await startJob();
    await accesses.diff(first, (await accesses.check(first, scheduled)).inputs);
    const { outputs: second } = await accesses.create(scheduled);
    const { secretAccessKey } = await env.key(namespace, String(second["secretName"]));
    await env.client.create(secretKind, {
      metadata: { namespace, name: "app" },
      stringData: { secretAccessKey },
    });
    await accesses.delete(first);
    assert.match(lines.join(), new RegExp(`OldKeyValid.*${namespace}/job`));
    nextRun();
    const waiting = await accesses.update(second, scheduled);
    await assertWorks(oldKey);
    await env.client.patchStatus(podKind, job, { phase: "Succeeded" });
    nextRun();
    assert.equal((await accesses.update(waiting, scheduled))["retiredAccounts"], undefined);
    await assertDenied(oldKey);
  });

  it("keeps a waiting key if the replacement of its access could not be created [DATA-015]", async () => {
    const bound = { claimUid: (await create(claims, claim()))["uid"] };
    const workloadSecret = { kubernetes: { kubeconfig }, namespace, name: "app" };
    const more = { ...bound, rotation: { everyDays: 30 }, workloadSecret };
    const first = { ...(await create(accesses, access(more))), grantedAt: "2020-01-01T00:00:00Z" };
    const oldKey = await env.key(namespace, "creds");
    const job = await startJob();
    await accesses.diff(first, (await accesses.check(first, access(more))).inputs);
    const { outputs: second } = await accesses.create(access(more));
    const { secretAccessKey } = await env.key(namespace, String(second["secretName"]));
    await env.client.create(secretKind, {
      metadata: { namespace, name: "app" },
      stringData: { secretAccessKey },
    });
    await accesses.delete(first);
    assert.notEqual(second["retiredAccounts"], undefined);
    await env.client.patchStatus(podKind, job, { phase: "Succeeded" });

    nextRun();
    await accesses.diff(second, (await accesses.check(second, access({ ...more, ...brief }, "kyes"))).inputs);
    await assert.rejects(accesses.delete(second), errorWith("ClassNotFound", "kyes"));
    await assertWorks(oldKey);
  });

  it("fails one update for a Pod that starts after the grant, and then keeps a waiting key [DATA-015]", async () => {
    await create(claims, claim());
    const workloadSecret = { kubernetes: { kubeconfig }, namespace, name: "app" };
    const scheduled = access({ rotation: { everyDays: 30 }, workloadSecret });
    const first = { ...(await create(accesses, scheduled)), grantedAt: "2020-01-01T00:00:00Z" };
    const oldKey = await env.key(namespace, "creds");
    await accesses.diff(first, (await accesses.check(first, scheduled)).inputs);
    const { outputs: second } = await accesses.create(scheduled);
    await startJob();
    const { secretAccessKey } = await env.key(namespace, String(second["secretName"]));
    await env.client.create(secretKind, {
      metadata: { namespace, name: "app" },
      stringData: { secretAccessKey },
    });
    await assert.rejects(accesses.delete(first), errorWith("OldKeyHeld", `${namespace}/job`));
    nextRun();
    ctx.state.resources = () => Promise.resolve([{ delete: true, outputs: first }]);
    assert.equal(
      (await accesses.diff(second, (await accesses.check(second, scheduled)).inputs)).changes,
      true,
    );
    await accesses.update(second, scheduled);
    await accesses.delete(first);
    assert.match(lines.join(), new RegExp(`OldKeyValid.*${namespace}/job`));
    await assertWorks(oldKey);
  });

  it("protects a claim that was restored after the last refresh", async () => {
    const lost = { ...(await create(claims, claim())), uid: "before-restore", lost: true };
    await assert.rejects(claims.diff(lost, claim({}, "safe")), errorWith("DataProtected"));
    await claims.check(lost, claim({ protectData: false }));
    await claims.diff(lost, claim({ protectData: false }));
    await assert.rejects(claims.delete(lost), errorWith("DataProtected"));
  });

  it("deletes nothing for a replacement whose class is missing", async () => {
    const bucket = await create(claims, claim({}, "safe"));
    const bound = { claimUid: bucket["uid"] };
    const account = await create(accesses, access(bound));
    await accesses.diff(account, access({ ...bound, ...brief }, "kyes"));
    await assert.rejects(accesses.delete(account), errorWith("ClassNotFound", "kyes"));
    nextRun();
    await leavingData(() => claims.diff(bucket, claim(brief, "glod")));
    await assert.rejects(accesses.delete(account), errorWith("ClassNotFound", "glod"));
    await assert.rejects(claims.delete(bucket), errorWith("ClassNotFound", "glod"));
    assert.deepEqual(calls(), ["create photos", "grant rw"]);
  });

  it("deletes nothing for a replacement that could not be created [DATA-015]", async () => {
    const bucket = await create(claims, claim({}, "safe"));
    const bound = { claimUid: bucket["uid"] };
    const account = await create(accesses, access(bound));
    const logs = await create(obcs, obc({ protectData: false }));
    const owner = { ...objectBucketClaimKind, name: "logs", uid: logs["uid"] };
    const settings = { kubernetes: { kubeconfig }, namespace, name: "logs-app", owner, data: {} };
    const configMap = await create(configMaps, settings);
    const made = calls();

    const missing = { namespace: "missing", ...brief };
    await leavingData(() => claims.diff(bucket, claim(missing, "safe")));
    await obcs.diff(logs, obc({ ...missing, protectData: false }));
    const asksFirst = errorWith("ObjectMissing", /Is "missing" the right namespace\?.* create the namespace/);
    await assert.rejects(accesses.delete(account), asksFirst);
    await assert.rejects(configMaps.delete(configMap), asksFirst);
    await assert.rejects(obcs.delete(logs), asksFirst);

    nextRun();
    await accesses.diff(
      account,
      access({ ...bound, spec: { ...readRecord(access()["spec"]), credentialsSecretName: "logs" } }),
    );
    await assert.rejects(
      accesses.delete(account),
      errorWith("ForeignObject", "ObjectBucketClaim logs owns it"),
    );

    nextRun();
    await env.client.create(bucketClaimKind, {
      metadata: { namespace, name: "taken" },
      spec: { protocols: ["S3"] },
    });
    await claims.diff(bucket, claim({ name: "taken" }, "safe"));
    await assert.rejects(accesses.delete(account), errorWith("ForeignObject", "taken already exists"));

    nextRun();
    const lift = await deny(env.client, "CREATE", bucketClaimKind, { namespace, name: "denied" });
    await claims.diff(bucket, claim({ name: "denied" }, "safe"));
    await assert.rejects(accesses.delete(account), errorWith("KubernetesRejected", deniedText)).finally(lift);
    assert.deepEqual(calls(), made);
  });

  it("moves a claim to a namespace that the same update creates", async () => {
    const bucket = await create(claims, claim({}, "safe"));
    const moved = claim({ namespace: `${namespace}-new` }, "safe");
    await leavingData(() => claims.diff(bucket, moved));
    const deleted = claims.delete(bucket);
    while (!lines.join().includes("in case this program sets it up")) await pause(20);
    await env.cluster.createNamespace(`${namespace}-new`);
    await deleted;
    assert.equal((await claims.create(moved)).outputs["ready"], true);
  });

  it("waits for a class that the same update creates, for a new object, a replacement and a lookup", async () => {
    const { driverName } = env;
    let classes = 0;
    async function withLateClass<T>(
      kind: KubernetesKind,
      fields: object,
      operation: (name: string) => Promise<T>,
    ) {
      const name = `${namespace}-late-${++classes}`;
      const result = operation(name);
      while (!lines.join().includes(`${name} does not exist. Waiting up to 20 s`))
        await Promise.race([result.then(() => assert.fail("It has not waited.")), pause(20)]);
      await env.client.create(kind, { metadata: { name }, ...fields });
      return result;
    }
    const retains = { driverName, deletionPolicy: "Retain" };
    const keys = { driverName, authenticationType: "Key" };
    const bucket = await withLateClass(bucketClassKind, retains, (name) => create(claims, claim({}, name)));
    const bound = { claimUid: bucket["uid"] };
    const account = await withLateClass(bucketAccessClassKind, keys, (name) =>
      create(accesses, access(bound, name)),
    );
    await withLateClass(bucketAccessClassKind, keys, async (name) => {
      await accesses.diff(account, access(bound, name));
      await accesses.delete(account);
      await create(accesses, access(bound, name));
    });
    await assertWorks(await env.key(namespace, "creds"));
    await withLateClass(storageClassKind, { provisioner: operatorProvisioner }, (storageClassName) =>
      create(obcs, obc({}, { storageClassName })),
    );
    const found = await withLateClass(bucketClassKind, retains, (name) =>
      create(lookups, { kubernetes: { kubeconfig }, kind: bucketClassKind, name, driverName }),
    );
    assert.equal(found["deletionPolicy"], "Retain");
  });

  describe("the replacement of a claim that keeps its existingBucketName", () => {
    const staticClaim = (more = {}, spec = {}) =>
      inputs("photos", { existingBucketName: namespace, protocols: ["S3"], ...spec }, more);
    const moved = { name: "images" };
    const stops = errorWith("ObjectConflict", "would delete the Bucket object");
    const createBucketObject = () => env.createStaticBucket(namespace, "archive");
    async function plan(olds: Properties, news: Properties, state: object[] | null = []) {
      nextRun();
      ctx.state.resources = () => Promise.resolve(state ?? undefined);
      return claims.diff(olds, (await claims.check(olds, news)).inputs);
    }
    let state: Properties;
    beforeEach(async () => {
      await createBucketObject();
      state = await create(claims, staticClaim());
    });

    it("stops in the preview, unless a value is unknown [DATA-015]", async () => {
      const { unknownValue } = pulumi.runtime;
      await assert.rejects(plan(state, staticClaim(moved)), stops);
      await assert.rejects(plan(state, staticClaim({}, { protocols: ["S3", "GCP"] })), stops);
      await assert.rejects(
        plan({ ...state, deletionPolicy: "Delete" }, staticClaim(moved)),
        errorWith("ObjectConflict", /First have your platform team run `kubectl patch .*Retain/),
      );
      await plan(state, staticClaim({ namespace: unknownValue }));
      await plan(state, staticClaim(moved, { existingBucketName: unknownValue }));
      assert.deepEqual((await plan(state, staticClaim({ labels: { tier: "cold" } }))).replaces ?? [], []);
    });

    it("stops before the deletion if the preview was in doubt [DATA-015]", async () => {
      for (const [olds, exported] of [
        [state, null],
        [{ ...state, ready: false }, []],
        [{ ...state, lost: true }, []],
      ] as [Properties, object[] | null][]) {
        await plan(olds, staticClaim(moved), exported);
        await assert.rejects(claims.delete(olds), stops);
      }
      assert.equal((await liveClaim()).metadata.deletionTimestamp, undefined);
    });

    it("passes once the claim is gone, whether a refresh or a failed replacement has recorded that", async () => {
      await claims.delete(state);
      await createBucketObject();
      await plan(state, staticClaim(moved), [{ id: state["uid"], pendingReplacement: true }]);
      const { outputs: lost } = await claims.read(state);
      await plan(lost, staticClaim(moved));
      await claims.delete(lost);
      assert.equal((await create(claims, staticClaim(moved)))["bucketId"], "archive");
    });
  });

  it("keeps a rotated key while the workload's Secret contains it", async () => {
    await create(claims, claim());
    const version = (trigger: number) => access({ workloadSecretName: "app", rotation: { trigger } });
    const content = (state: Properties) => ({
      stringData: { key: stringAt(state, "credentials", "accessSecretKey") },
    });
    const metadata = { namespace, name: "app", ownerReferences };
    const first = await create(accesses, version(1));
    await env.client.create(secretKind, { metadata, ...content(first) });
    await accesses.check(first, version(2));
    await accesses.diff(first, version(2));
    const { outputs: second } = await accesses.create(version(2));
    await assert.rejects(accesses.delete(first), errorWith("SecretNotRotated", "stays valid."));
    nextRun();
    await accesses.check(version(2), version(2));
    await accesses.diff(second, version(2));
    await assert.rejects(accesses.delete(first), errorWith("SecretNotRotated"));
    await env.client.patch(secretKind, metadata, content(second));
    await accesses.delete(first);
    const key = await env.key(namespace, String(second["secretName"]));
    await assertWorks(key);

    // A delete-first replacement is not blocked.
    nextRun();
    const replaced = { ...version(2), claimUid: "other" };
    await accesses.check(version(2), replaced);
    await accesses.diff(second, replaced);
    await accesses.delete(second);
    await assertDenied(key);
  });

  for (const [change, before] of Object.entries({ renames: { workloadSecretName: "old" }, adds: {} })) {
    it(`keeps the key of a rotation that ${change} the workload's Secret until it is written`, async () => {
      await create(claims, claim());
      const first = await create(accesses, access(before));
      const key = await env.key(namespace, "creds");
      const rotated = access({ workloadSecretName: "app", rotation: { trigger: 1 } });
      await accesses.check(first, rotated);
      await accesses.diff(first, rotated);
      const { outputs: second } = await accesses.create(rotated);
      await assert.rejects(accesses.delete(first), errorWith("SecretNotRotated", `${namespace}/app`));
      const metadata = { namespace, name: "app" };
      await env.client.create(secretKind, { metadata });
      await assert.rejects(accesses.delete(first), errorWith("SecretNotRotated"));
      await assertWorks(key);
      await env.client.patch(secretKind, metadata, {
        metadata: { ownerReferences },
        stringData: { key: stringAt(second, "credentials", "accessSecretKey") },
      });
      await accesses.delete(first);
      await assertDenied(key);
    });
  }

  it("deletes the access of an abandoned rotation with its predecessor, even after a rename", async () => {
    const bucket = await create(claims, claim());
    const first = await create(accesses, access());
    const rotated = access({
      rotation: { trigger: "1" },
      resource: "Component::app",
      name: "app",
      isDefaultName: true,
    });
    await accesses.diff(first, (await accesses.check(access(), rotated)).inputs);
    const { secretName } = await create(accesses, rotated);
    const key = await env.key(namespace, String(secretName));
    await accesses.delete(first);
    await assertDenied(key);
    await claims.delete(bucket);
  });

  it("adopts a claim under a running controller and only releases it", async () => {
    const adopt = { adopt: true };
    await assert.rejects(claims.create(claim(adopt)), errorWith("ObjectMissing"));
    await env.client.create(bucketClaimKind, {
      metadata: { namespace, name: "photos" },
      spec: { bucketClassName: "gold", protocols: ["s3"] },
    });
    await assert.rejects(claims.create(claim()), errorWith("ForeignObject", "adopt"));
    await assert.rejects(claims.create(claim(adopt, "safe")), errorWith("SpecMismatch", "gold"));
    const adopted = await create(claims, claim(adopt));
    await assert.rejects(
      claims.create(claim({ ...adopt, owner: "org/other/test" })),
      errorWith("ForeignObject", "org/shop/test"),
    );
    const state = await claims.update(adopted, claim({ protectData: false }));
    nextRun();
    await assert.rejects(
      claims.diff(state, claim({ protectData: false }, "safe")),
      errorWith("SpecMismatch"),
    );
    await claims.delete(state);
    assert.deepEqual([(await liveClaim()).metadata.annotations, calls()], [undefined, ["create photos"]]);
  });

  for (const keySet of ["seed", "rook"] as const) {
    it(`reads the ${keySet} keys of an ObjectBucketClaim [OBC-109]`, async () => {
      env.standInOperator.keySet = keySet;
      const { bucketName, credentials } = await create(obcs, obc());
      const field = (name: string) => stringAt(credentials, name) ?? "";
      await assertWorks({
        bucket: String(bucketName),
        endpoint: field("endpoint"),
        region: env.store.region,
        accessKeyId: field("accessKeyId"),
        secretAccessKey: field("accessSecretKey"),
      });
    });
  }

  it("rejects a bucketLifecycle rule that loses its filter, until it has a new ID", async () => {
    const expiring = (ID: string, Filter: object) => {
      const Rules = [{ ID, Status: "Enabled", Filter, Expiration: { Days: 1 } }];
      return obc(
        { protectData: false },
        { additionalConfig: { bucketLifecycle: JSON.stringify({ Rules }) } },
      );
    };
    // The stand-in operator, like Rook by default, does not allow the key.
    const state = { ...(await create(obcs, obc())), ...expiring("tmp", { Prefix: "tmp/" }) };
    const plan = async (news: Properties) => obcs.diff(state, (await obcs.check(state, news)).inputs);
    await assert.rejects(plan(expiring("tmp", {})), errorWith("DataProtected", "Rules[0]", "new id"));
    assert.deepEqual((await plan(expiring("all", {}))).replaces, []);
  });

  it("ignores the operator's additions and updates additionalConfig in place [OBC-111]", async () => {
    const first = obc({ labels: { team: "web" } }, { additionalConfig: { maxSize: "1G" } });
    const { outputs: state } = await obcs.read(await create(obcs, first));
    assert.equal((await obcs.diff(state, first)).changes, false);
    const second = obc({}, { additionalConfig: { maxObjects: "5" } });
    assert.deepEqual((await obcs.diff(state, second)).replaces, []);
    await obcs.update(state, second);
    const live = await env.cluster.get(objectBucketClaimKind, "logs", namespace);
    assert.deepEqual(
      [fieldAt(live, "spec", "additionalConfig"), live.metadata.labels],
      [{ maxObjects: "5" }, { "bucket-provisioner": "rook-ceph.ceph.rook.io-bucket" }],
    );
    assert.equal((await obcs.diff((await obcs.read(state)).outputs, first)).changes, true);
    await assert.rejects(
      obcs.diff(state, obc({}, { generateBucketName: "other" })),
      errorWith("DataProtected"),
    );
  });

  it("keeps the prefix that an AppBucket derives from its name across a rename", async () => {
    const prefixAfterRename = async (type: string) => {
      nextRun();
      const renamed = obc({ resource: `${type}::new` }, { generateBucketName: "new" });
      return fieldAt((await obcs.check(obc(), renamed)).inputs, "spec", "generateBucketName");
    };
    assert.equal(await prefixAfterRename("cosi:index:AppBucket"), "logs");
    assert.equal(await prefixAfterRename("cosi:objectbucket:ObjectBucketClaim"), "new");
  });

  it("rejects the bucket name of another ObjectBucketClaim [OBC-113]", async () => {
    const { bucketName } = await create(obcs, obc());
    await assert.rejects(
      obcs.create(obc({ name: "second" }, { bucketName })),
      errorWith("ForeignObject", `obc-${namespace}-logs`),
    );
  });

  it("looks up a class by name, and keeps its values after it is deleted", async () => {
    const { driverName } = env;
    const lookup = { kubernetes: { kubeconfig }, kind: bucketClassKind, name: "admins", driverName };
    await assert.rejects(
      withoutSetupWait(() => lookups.create(lookup)),
      errorWith("ClassNotFound", "admins"),
    );
    await env.client.create(bucketClassKind, {
      metadata: { name: "admins" },
      driverName,
      deletionPolicy: "Delete",
      parameters: { tier: "hot" },
    });
    await assert.rejects(
      lookups.create({ ...lookup, driverName: "other" }),
      errorWith("ClassDriverMismatch", driverName),
    );
    const state = await create(lookups, lookup);
    assert.deepEqual([state["deletionPolicy"], state["parameters"]], ["Delete", { tier: "hot" }]);
    await env.client.delete(bucketClassKind, { name: "admins" });
    assert.deepEqual((await lookups.read(state)).outputs, state);
    assert.doesNotMatch(lines.join(), /Waiting/);
  });
});
