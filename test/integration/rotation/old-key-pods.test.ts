// Pods on an API server without a kubelet, whose status the test writes. integration/apps/pods runs real ones.
import assert from "node:assert/strict";
import { mock } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import {
  deploymentKind,
  podKind,
  secretKind,
  type KubernetesObject,
} from "../../../provider/kubernetes/object";
import { replicaSetKind } from "../../../provider/kubernetes/workloads";
import { CosiError } from "../../../provider/util/errors";
import { createProvider } from "../../../provider/resources/kubernetes/app-secret";
import { until } from "../../../tools/load/traffic";
import { errorWith } from "../../support/errors";
import { Lifecycle, printed, type Properties } from "../../support/lifecycle";
import { bucketAccessProvider } from "../../support/providers";
import { ReplacedResource } from "../../support/replaced-resource";
import { beginRun, closeConnections, ctx, inCurrentRun } from "../../support/run";
import { driverReference } from "../../support/settings";
import { StoringDriver } from "../../support/models/objectstorage/storing-driver";
import {
  allowNobody,
  asNobody,
  cluster,
  newNamespace,
  type Cluster,
} from "../../support/kubernetes/shared-cluster";

describe("the Pods that use an old key, if nothing restarts them [DATA-015]", function () {
  this.timeout(120_000);
  const secret = new Lifecycle(inCurrentRun(createProvider));
  const resource = "cosi:index:AppBucket::photos";
  let api: Cluster;
  let driver: StoringDriver;
  let access: ReplacedResource;
  let namespace: string;
  let written: Properties | undefined;
  let first: string;
  /** Other inputs of the access. */
  let edits: Properties;
  let secretEdits: Properties;

  const program = (rotation: object, kubernetes: object = api.target) => ({
    driver: driverReference(driver.fake.endpoint),
    logicalName: "photos",
    parent: `urn:pulumi:dev::shop::${resource}`,
    bucketName: "a",
    bucketId: "a",
    rotation,
    workloadSecret: { kubernetes, namespace, name: "photos", restartWorkloads: false },
    ...edits,
  });
  const currentKey = () => String(access.outputs["accessKeyId"]);

  /** An update up to the rollout. */
  async function writeKey(rotation: object, name = "photos"): Promise<string[]> {
    const lines = await access.upUntilRollout(program(rotation));
    await writeSecret(name);
    return lines;
  }

  async function writeSecret(name = "photos"): Promise<void> {
    const data = { AWS_ACCESS_KEY_ID: currentKey() };
    const inputs = {
      kubernetes: api.target,
      stack: "o/shop/dev",
      resource,
      namespace,
      name,
      data,
      restartWorkloads: false,
      ...secretEdits,
    };
    if (written !== undefined) await secret.check(written, inputs);
    written =
      written?.["name"] === name
        ? await secret.update(written, inputs)
        : (await secret.create(inputs)).outputs;
  }

  const envFrom: object = { envFrom: [{ secretRef: { name: "photos" } }] };
  const controlledBy = (kind: string) => ({
    ownerReferences: [{ apiVersion: "apps/v1", kind, name: "web", uid: "1" }],
    annotations: { "checksum.pulumi-cosi/photos": "1" },
  });

  async function startPod(
    name: string,
    { metadata = {}, container = envFrom, spec = {}, phase = "Running" } = {},
  ) {
    const containers = [{ name: "app", image: "app", ...container }];
    const pod = await api.client.create(podKind, {
      metadata: { namespace, name, ...metadata },
      spec: { nodeName: "node", containers, ...spec },
    });
    await reportStart(pod.metadata, phase);
    return pod.metadata;
  }

  async function reportStart(pod: KubernetesObject["metadata"], phase = "Running") {
    const state = { running: { startedAt: Reflect.get(pod, "creationTimestamp") as string } };
    await api.client.patchStatus(podKind, pod, {
      phase,
      containerStatuses: [{ name: "app", image: "app", imageID: "", ready: true, restartCount: 0, state }],
    });
  }

  /** A Deployment with one running Pod. */
  async function startDeployment({ annotations = {}, paused = false } = {}) {
    const labels = { app: "web" };
    const template = { metadata: { labels }, spec: { containers: [{ name: "app", image: "app" }] } };
    const spec = { selector: { matchLabels: labels }, template };
    const revision = (value: string) => ({ annotations: { "deployment.kubernetes.io/revision": value } });
    const metadata = { namespace, name: "web", ...revision("1") };
    await api.client.create(deploymentKind, { metadata, spec: { ...spec, paused } });
    await api.client.patchStatus(deploymentKind, metadata, { observedGeneration: 1 });
    await api.client.create(replicaSetKind, {
      metadata: { ...controlledBy("Deployment"), ...metadata },
      spec,
    });
    const pod = await startPod("web-1", { metadata: { ...controlledBy("ReplicaSet"), annotations } });
    await nextSecond();
    return {
      async beginRollout() {
        await api.client.patch(deploymentKind, metadata, { metadata: revision("2") });
        await api.client.patchStatus(deploymentKind, metadata, { observedGeneration: 2 });
      },
      exit: () => api.client.patchStatus(podKind, pod, { phase: "Succeeded" }),
    };
  }

  /** A whole update. @returns The warnings. */
  async function update(rotation: object, name?: string): Promise<string> {
    return [...(await writeKey(rotation, name)), ...(await printed(() => access.deleteReplaced()))].join(
      "\n",
    );
  }

  async function previewsChange(rotation: object): Promise<boolean | undefined> {
    beginRun();
    return (await access.plan(program(rotation))).changes;
  }

  const assertKept = () => {
    assert.deepEqual(driver.liveKeys(), [first, currentKey()]);
  };
  const assertRevoked = () => {
    assert.deepEqual(driver.liveKeys(), [currentKey()]);
  };
  const changeRights = () => (edits = { ...edits, parameters: { policy: "read" } });
  const afterHours = (hours: number) => {
    mock.timers.enable({ apis: ["Date"], now: Date.now() + hours * 3_600_000 });
  };

  /** Kubernetes records whole seconds. */
  const nextSecond = () => pause(1050 - (Date.now() % 1000));

  /** Starts the revoke, and resolves once it reports that it waits. */
  async function waitingRevoke(revoke = () => access.deleteReplaced()) {
    const lines: string[] = [];
    const waits = new Promise<void>((resolve) => {
      ctx.log.redirect((line) => {
        lines.push(line);
        if (line.includes("before revoking")) resolve();
      });
    });
    const done = revoke();
    await Promise.race([waits, done]);
    return { lines, done };
  }

  beforeEach(async () => {
    api = await cluster();
    namespace = await newNamespace(api);
    driver = await new StoringDriver().start();
    access = new ReplacedResource(bucketAccessProvider);
    written = undefined;
    [edits, secretEdits] = [{}, {}];
    await writeKey({ trigger: 1 });
    first = currentKey();
  });

  afterEach(async () => {
    mock.timers.reset();
    delete process.env["PULUMI_COSI_POD_WAIT_SECONDS"];
    await closeConnections();
    driver.fake.stop();
  });

  for (const [title, isTerminating, name] of [
    ["a terminating Pod", true, "photos"],
    ["a terminating Pod whose Secret is renamed too", true, "pictures"],
    ["a Pod that the rollout has not reached", false, "photos"],
  ] as const) {
    it(`keeps the key until ${title} has exited`, async () => {
      const pod = await startPod("web", { metadata: isTerminating ? {} : controlledBy("ReplicaSet") });
      await nextSecond();
      await writeKey({ trigger: 2 }, name);
      if (isTerminating) await api.client.delete(podKind, pod, { uid: pod.uid ?? "" });
      const { lines, done } = await waitingRevoke();
      assert.deepEqual(driver.liveKeys(), [first, currentKey()]);
      assert.match(lines.join(), new RegExp(`${namespace}/web`));
      await api.client.patchStatus(podKind, pod, { phase: "Succeeded" });
      await done;
      assert.match(lines.join(), /before revoking the old key of access photos/);
      assert.deepEqual(driver.liveKeys(), [currentKey()]);
      assert.doesNotMatch(lines.join(), /warning/);
    });
  }

  it("revokes the key after a change of trigger, and names exactly the workloads that still run with it", async () => {
    const env = [{ name: "KEY", valueFrom: { secretKeyRef: { name: "photos", key: "AWS_ACCESS_KEY_ID" } } }];
    await startPod("bare", { container: { env } });
    await startPod("job", { metadata: controlledBy("Job") });
    await startPod("mounted", {
      container: {},
      spec: { volumes: [{ name: "key", secret: { secretName: "photos" } }] },
    });
    await startPod("finished", { phase: "Succeeded" });
    await startPod("unrelated", { container: {} });
    await nextSecond();
    await writeKey({ trigger: 2, waitSeconds: 0 });
    await startPod("new", { metadata: controlledBy("ReplicaSet") });
    const [line = ""] = await printed(() => access.deleteReplaced());
    assert.match(line, /OldKeyInUse.*overlapHours/);
    assert.deepEqual(
      [...line.matchAll(/(\w+) test-[\d-]+\/(\w+)/g)].map(([, kind, name]) => `${kind} ${name}`),
      ["Pod bare", "Job web", "Pod mounted"],
    );
    assert.deepEqual(driver.liveKeys(), [currentKey()]);
  });

  for (const hasStarted of [true, false]) {
    it(`waits for the status of a Job that was created before the write and has ${hasStarted ? "" : "not "}started`, async () => {
      const job = await api.client.create(podKind, {
        metadata: { namespace, name: "job", ...controlledBy("Job") },
        spec: { containers: [{ name: "app", image: "app", ...envFrom }] },
      });
      changeRights();
      await writeKey({ trigger: 1 });
      const { done } = await waitingRevoke();
      assertKept();
      if (hasStarted) {
        await reportStart(job.metadata);
        await assert.rejects(done, errorWith("OldKeyHeld", `Job ${namespace}/web`));
      } else {
        afterHours(5 / 3600);
        await done;
      }
      (hasStarted ? assertKept : assertRevoked)();
    });
  }

  it("takes a Pod that reads only other values of an adopted Secret for no holder", async () => {
    const variables = (...keys: string[]) => ({
      env: keys.map((key) => ({ name: key, valueFrom: { secretKeyRef: { name: "shared", key } } })),
    });
    const volume = (...keys: string[]) => ({ items: keys.map((key) => ({ key, path: key })) });
    const [ours, other] = ["AWS_ACCESS_KEY_ID", "SESSION_KEY"];
    const holders = {
      all: { container: { envFrom: [{ secretRef: { name: "shared" } }] } },
      both: { container: variables(other, ours) },
      dropped: { container: variables("FORMER_NAME") },
      file: {
        container: {},
        spec: { volumes: [{ name: "v", secret: { secretName: "shared", ...volume(ours) } }] },
      },
    };
    const others = {
      variable: { container: variables(other) },
      projected: {
        container: {},
        spec: {
          volumes: [
            { name: "v", projected: { sources: [{ secret: { name: "shared", ...volume(other) } }] } },
          ],
        },
      },
    };
    await api.client.create(secretKind, {
      metadata: { namespace, name: "shared" },
      stringData: { [other]: "s" },
    });
    for (const [name, pod] of Object.entries({ ...holders, ...others })) await startPod(name, pod);
    secretEdits = { adoptSecret: true };
    edits = {
      workloadSecret: { kubernetes: api.target, namespace, name: "shared", restartWorkloads: false },
    };
    await writeSecret("shared");
    const namedIn = (output: string) =>
      [...output.matchAll(/Pod test-[\d-]+\/(\w+)/g)].map(([, name]) => name);
    changeRights();
    assert.deepEqual(namedIn(await update({ trigger: 1 }, "shared")), Object.keys(holders));
    beginRun();
    await secret.delete(written ?? {});
    const removal = await printed(() => new Lifecycle(bucketAccessProvider).delete(access.outputs));
    assert.deepEqual(namedIn(removal.join()), Object.keys(holders));
  });

  describe("in a rollout that someone else started", () => {
    const rotation = { trigger: 2, waitSeconds: 0 };

    for (const advice of ["finish the rollout", "revoke now"]) {
      it(`keep the key and fail at the limit, until the user chooses to ${advice}`, async () => {
        const web = await startDeployment();
        await web.beginRollout();
        const error = errorWith(
          "OldKeyHeld",
          `Deployment ${namespace}/web`,
          "PULUMI_COSI_POD_WAIT_SECONDS=0",
        );
        await assert.rejects(update(rotation), error);
        await access.refresh();
        await assert.rejects(update(rotation), error);
        assertKept();
        if (advice === "revoke now") process.env["PULUMI_COSI_POD_WAIT_SECONDS"] = "0";
        else await web.exit();
        await update(rotation);
        assertRevoked();
      });
    }

    it("fail the update after the overlap, and a longer overlap lets a fix through", async () => {
      const web = await startDeployment();
      await update({ ...rotation, overlapHours: 1 });
      await web.beginRollout();
      afterHours(2);
      await assert.rejects(update({ ...rotation, overlapHours: 1 }), errorWith("OldKeyHeld", "raise"));
      await update({ ...rotation, overlapHours: 3 });
      assertKept();
    });

    it("are awaited before a removal, which then revokes the key anyway", async () => {
      await (await startDeployment()).beginRollout();
      process.env["PULUMI_COSI_POD_WAIT_SECONDS"] = "1";
      beginRun();
      await secret.delete(written ?? {});
      const { lines, done } = await waitingRevoke(() =>
        new Lifecycle(bucketAccessProvider).delete(access.outputs),
      );
      assert.deepEqual(driver.liveKeys(), [first]);
      await done;
      assert.match(lines.join(), /OldKeyInUse.*Deployment/);
      assert.deepEqual(driver.liveKeys(), []);
    });
  });

  describe("when nothing moves them", () => {
    const unchanged = { trigger: 1, waitSeconds: 0 };

    for (const [cause, rotation, edit] of [
      ["a schedule", { trigger: 1, everyDays: 1 }, afterHours.bind(null, 25)],
      ["a change of rights", unchanged, changeRights],
      ['a trigger with whenInUse "keep"', { trigger: 2, whenInUse: "keep" }, () => undefined],
    ] as const) {
      it(`keep the key after ${cause}, visibly, until an update finds no holder`, async () => {
        const web = await startDeployment();
        edit();
        for (let run = 0; run < 2; run++) {
          assert.match(await update(rotation), new RegExp(`OldKeyValid.*Deployment ${namespace}/web`));
          assertKept();
          assert.equal(await previewsChange(rotation), true);
        }
        await web.exit();
        await nextSecond();
        await startPod("restarted");
        await update(rotation);
        assertRevoked();
        assert.equal(await previewsChange(rotation), false);
      });
    }

    for (const when of ["before", "after"]) {
      it(`keep the key until they restart, if managedFields are cleared ${when} the rotation`, async () => {
        const clear = () =>
          api.client.patch(secretKind, { namespace, name: "photos" }, { metadata: { managedFields: [{}] } });
        const web = await startDeployment();
        changeRights();
        if (when === "before") await clear();
        await update(unchanged);
        await clear();
        await nextSecond();
        // Only the recorded time shows that this Pod has the new key.
        if (when === "before") await startPod("new");
        assert.doesNotMatch(await update(unchanged), /Pod \S+\/new/);
        assertKept();
        await web.exit();
        await nextSecond();
        await startPod("restarted");
        await update(unchanged);
        assertRevoked();
      });
    }

    it("keep the key that an init container has read, in a crash loop and after a restart", async () => {
      const initContainers = [{ name: "render", image: "app", ...envFrom }];
      const pod = await startPod("forge", { container: {}, spec: { initContainers } });
      const startedAt = Reflect.get(pod, "creationTimestamp") as string;
      const container = { image: "app", imageID: "", ready: false, restartCount: 1 };
      const report = (state: object) =>
        api.client.patchStatus(podKind, pod, {
          initContainerStatuses: [
            { ...container, name: "render", state: { terminated: { exitCode: 0, startedAt } } },
          ],
          containerStatuses: [{ ...container, name: "app", state }],
        });
      changeRights();
      for (const isRunning of [false, true]) {
        await nextSecond();
        await report(
          isRunning
            ? { running: { startedAt: new Date().toISOString() } }
            : { waiting: { reason: "CrashLoopBackOff" } },
        );
        assert.match(
          await update(unchanged),
          new RegExp(`OldKeyValid.*Pod ${namespace}/forge\\. Restart them [^.]*\\.$`, "m"),
        );
        assertKept();
      }
      await api.client.patchStatus(podKind, pod, { phase: "Succeeded" });
      await update(unchanged);
      assertRevoked();
    });

    for (const [title, rotation, edit] of [
      ["a changed trigger", { trigger: 2 }, {}],
      ["a changed trigger with new rights", { trigger: 2 }, { parameters: {} }],
      ['whenInUse "revoke"', { whenInUse: "revoke" }, {}],
      ["overlapHours 0", { overlapHours: 0 }, {}],
      ["a move to another bucket", { whenInUse: "keep" }, { bucketName: "b", bucketId: "b" }],
    ] as const) {
      it(`lose a waiting key to ${title}`, async () => {
        await startDeployment();
        changeRights();
        await update(unchanged);
        assertKept();
        edits = { ...edits, ...edit };
        await update({ ...unchanged, ...rotation });
        assertRevoked();
      });
    }

    it("get two minutes after a changed trigger", async () => {
      await startDeployment();
      await writeKey({ trigger: 2 });
      const { lines, done } = await waitingRevoke();
      assertKept();
      afterHours(2 / 60);
      await done;
      assert.match(lines.join(), /restart or reload.*OldKeyInUse/);
      assertRevoked();
    });

    it("are named when an overlap starts, and a later trigger ends their key with that overlap", async () => {
      await startDeployment();
      changeRights();
      assert.match(await update({ trigger: 1, overlapHours: 1 }), /before its overlap ends: Deployment/);
      await update({ trigger: 2, overlapHours: 1 });
      assert.equal(driver.liveKeys().length, 3);
      afterHours(2);
      assert.match(await update({ trigger: 2, overlapHours: 1 }), /OldKeyInUse.*Deployment/);
      assertRevoked();
    });

    it("include a paused Deployment with podAnnotations", async () => {
      await startDeployment({ ...controlledBy("ReplicaSet"), paused: true });
      changeRights();
      await update(unchanged);
      assertKept();
    });

    for (const [title, stored] of [
      ["an alias has changed the default name", "photos"],
      ["secretName changes", "pictures"],
    ]) {
      it(`are found when ${title}`, async () => {
        await startDeployment();
        edits = {
          workloadSecret: { kubernetes: api.target, namespace, name: "pictures", restartWorkloads: false },
        };
        changeRights();
        await update(unchanged, stored);
        await update(unchanged, stored);
        assertKept();
      });
    }

    const annotated = controlledBy("ReplicaSet");
    for (const [title, startEarly, startLate] of [
      ["start after the grant", undefined, startDeployment],
      ["have podAnnotations that another stack deploys", () => startDeployment(annotated), undefined],
    ] as const) {
      it(`fail one update if they ${title}, and then keep a waiting key`, async () => {
        const early = await startEarly?.();
        changeRights();
        await access.upUntilRollout(program(unchanged));
        const web = early ?? (await startLate?.());
        // The retry of an update that failed before its last step already sees a new Pod.
        if (early === undefined) await writeSecret();
        const failing = early === undefined ? access.deleteReplaced() : update(unchanged);
        await assert.rejects(failing, errorWith("OldKeyHeld", "Restart them", "keeps it as a waiting key"));
        await access.refresh();
        for (let run = 0; run < 2; run++) {
          assert.match(await update(unchanged), /^[^\n]*OldKeyValid.*Deployment \S+\/web[^\n]*$/);
          assertKept();
        }
        assert.deepEqual(access.pendingDeletes, []);
        await web?.exit();
        await update(unchanged);
        assertRevoked();
        assert.equal(await previewsChange(unchanged), false);
      });
    }

    it("include one with another stack's podAnnotations that started between the grant and the write", async () => {
      changeRights();
      await access.upUntilRollout(program(unchanged));
      await nextSecond();
      await startDeployment(annotated);
      await assert.rejects(update(unchanged), errorWith("OldKeyHeld", "Deployment"));
      assertKept();
    });

    it("fail only the first of several rotations if another stack deploys their podAnnotations", async () => {
      await startDeployment(annotated);
      const rotation = (trigger: number) => ({ trigger, waitSeconds: 0, whenInUse: "keep" });
      await assert.rejects(update(rotation(2)), errorWith("OldKeyHeld"));
      for (const trigger of [2, 3, 4]) assert.match(await update(rotation(trigger)), /OldKeyValid/);
      assert.ok(driver.liveKeys().includes(first));
    });

    it("hear how the wait after a trigger ends if another stack deploys their podAnnotations", async () => {
      await startDeployment(annotated);
      await writeKey({ trigger: 2 });
      const { lines, done } = await waitingRevoke();
      assert.match(lines.join(), /^Deployment .*lose access unless a rollout starts within two minutes/);
      afterHours(2 / 60);
      await done;
      assertRevoked();
    });

    for (const overlapHours of [undefined, 1]) {
      it(`lose a leaked key ${overlapHours ? "after its overlap" : "at once"} if another stack deploys their podAnnotations`, async () => {
        await startDeployment(annotated);
        const rotation = { trigger: 2, waitSeconds: 0, overlapHours };
        let output = await update(rotation);
        if (overlapHours !== undefined) {
          assertKept();
          afterHours(2);
          output = await update(rotation);
        }
        assert.match(output, /OldKeyInUse.*Deployment/);
        assertRevoked();
      });
    }

    it("get one warning for a waiting key in each update, and one line when it is revoked", async () => {
      const web = await startDeployment();
      changeRights();
      const linesOf = async (rotation: object) => {
        const lines: string[] = [];
        beginRun();
        ctx.log.redirect((line) => lines.push(line));
        await access.register(program(rotation));
        await writeSecret();
        await access.deleteReplaced();
        return lines.map(
          (line) =>
            /stays valid( until|, because)|unless Pods still use it|is revoked/.exec(line)?.[0] ?? line,
        );
      };
      const rotation = { ...unchanged, overlapHours: 1 };
      for (let run = 0; run < 2; run++) assert.deepEqual(await linesOf(rotation), ["stays valid until"]);
      afterHours(2);
      assert.deepEqual(await linesOf(rotation), ["unless Pods still use it", "stays valid, because"]);
      await web.exit();
      assert.deepEqual(await linesOf(rotation), ["unless Pods still use it", "is revoked"]);
      assertRevoked();
    });

    it("hear nothing of a key that was revoked after it was listed, as under Reloader", async () => {
      const web = await startDeployment();
      changeRights();
      await writeKey(unchanged);
      await web.exit();
      await access.deleteReplaced();
      assertRevoked();
      assert.equal(await update(unchanged), "");
    });

    it("stop an older state from reissuing their key", async () => {
      const older = access.outputs;
      await nextSecond();
      changeRights();
      await update(unchanged);
      const newer = access.outputs;
      await startPod("web");
      driver.forget();
      access.outputs = older;
      await assert.rejects(update(unchanged), errorWith("OldKeyHeld", "import the newer one"));
      access.outputs = newer;
      await update(unchanged);
      assert.deepEqual(driver.rpcs(), []);
    });
  });

  it("waits again when a removal is repeated after its Secret was deleted", async () => {
    const web = await startDeployment();
    await web.beginRollout();
    await secret.delete(written ?? {});
    beginRun();
    const { done } = await waitingRevoke(() => new Lifecycle(bucketAccessProvider).delete(access.outputs));
    assert.deepEqual(driver.liveKeys(), [first]);
    await web.exit();
    await done;
    assert.deepEqual(driver.liveKeys(), []);
  });

  it("waits in that retry for the Pods of a Secret name that the access has never stored", async () => {
    const former = written ?? {};
    await writeSecret("pictures");
    await secret.delete(former);
    const pod = await startPod("web", { container: { envFrom: [{ secretRef: { name: "pictures" } }] } });
    await api.client.delete(podKind, pod);
    beginRun();
    await secret.delete(written ?? {});
    beginRun();
    const { done } = await waitingRevoke(() => new Lifecycle(bucketAccessProvider).delete(access.outputs));
    assert.deepEqual(driver.liveKeys(), [first]);
    await api.client.patchStatus(podKind, pod, { phase: "Succeeded" });
    await done;
    assert.deepEqual(driver.liveKeys(), []);
  });

  it("keeps the key and fails if the API server does not respond", async () => {
    await writeKey({ trigger: 2, waitSeconds: 0.5 });
    const client = await ctx.clusters.connect(api.target);
    const list = mock.method(client, "list", () =>
      Promise.reject(new CosiError("KubernetesUnavailable", "down")),
    );
    await assert.rejects(
      access.deleteReplaced(),
      errorWith("OldKeyHeld", "could not be listed", /only if Secret \S+ has the new key/),
    );
    assertKept();
    list.mock.restore();
    await update({ trigger: 2 });
    assertRevoked();
  });

  it("keeps the key when the commit that added an overlap fails and is reverted", async () => {
    await startDeployment(controlledBy("ReplicaSet"));
    await writeKey({ trigger: 2, overlapHours: 24 });
    edits = { rotation: undefined };
    await update({});
    assertKept();
  });

  it("says that it could not check without the permission, and revokes the key", async () => {
    const lines = await access.up(program({ trigger: 2 }, { kubeconfig: asNobody(api) }));
    assert.match(lines.join(), /PodsUnchecked.*allow listing Pods/);
    assert.deepEqual(driver.liveKeys(), [currentKey()]);
  });

  it("says that it may not check a former Secret, and finds its Pods once that is allowed", async () => {
    const kubernetes = { ...api.target, kubeconfig: asNobody(api) };
    const allowSecret = async (name: string) => {
      await allowNobody(api, namespace, [
        { apiGroups: [""], resources: ["secrets"], resourceNames: [name], verbs: ["get", "patch"] },
        { apiGroups: [""], resources: ["pods"], verbs: ["list"] },
      ]);
      const client = await ctx.clusters.connect(kubernetes);
      await until(
        "the Role",
        async () => (await client.get(secretKind, { namespace, name }).catch(() => false)) !== false,
      );
    };
    const rotate = (trigger: number) => update({ trigger, whenInUse: "keep" }, "pictures");
    await allowSecret("pictures");
    edits = { workloadSecret: { kubernetes, namespace, name: "pictures", restartWorkloads: false } };
    const former = written ?? {};
    await rotate(1);
    await secret.delete(former);
    secretEdits = { kubernetes };

    assert.match(await rotate(2), /PodsUnchecked.*former Secret \S+\/photos.*allow getting that Secret/);
    assertRevoked();

    await allowSecret("photos");
    await startPod("web");
    first = currentKey();
    assert.doesNotMatch(await rotate(3), /PodsUnchecked/);
    assertKept();
  });

  it("does not revoke a key that the Secret still has, as after --target", async () => {
    await assert.rejects(access.up(program({ trigger: 2 })), errorWith("SecretNotRotated", "photos"));
    assert.ok(driver.liveKeys().includes(first));
  });

  it("extends an overlap while a failed rollout depends on the old key", async () => {
    const pod = await startPod("web", { metadata: controlledBy("ReplicaSet") });
    await nextSecond();
    changeRights();
    const rotation = { trigger: 1, overlapHours: 1 };
    await writeKey(rotation);
    mock.timers.enable({ apis: ["Date"], now: Date.now() + 2 * 3_600_000 });
    assert.match((await writeKey(rotation)).join(), /stays valid, because.*\/web/);
    assert.deepEqual(driver.liveKeys(), [first, currentKey()]);
    await api.client.patchStatus(podKind, pod, { phase: "Succeeded" });
    await printed(() => access.deleteReplaced());
    assert.deepEqual(driver.liveKeys(), [currentKey()]);
    await access.up(program(rotation));
    beginRun();
    assert.equal((await access.plan(program(rotation))).changes, false);
  });
});
