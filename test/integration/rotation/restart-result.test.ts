// Deployments on an API server, with a fake of their controller. integration/apps/pods runs real ones.
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { notesIn } from "../../../provider/keys/key-notes";
import { fieldAt, listAt, stringAt } from "../../../provider/kubernetes/fields";
import { deploymentKind, podKind, secretKind } from "../../../provider/kubernetes/object";
import { replicaSetKind } from "../../../provider/kubernetes/workloads";
import { createProvider } from "../../../provider/resources/kubernetes/app-secret";
import { until } from "../../../tools/load/traffic";
import { errorWith } from "../../support/errors";
import { cluster, newNamespace, type Cluster } from "../../support/kubernetes/shared-cluster";
import type { Properties } from "../../support/lifecycle";
import { StoringDriver } from "../../support/models/objectstorage/storing-driver";
import { bucketAccessProvider } from "../../support/providers";
import { ReplacedResource } from "../../support/replaced-resource";
import { beginRun, closeConnections, ctx, inCurrentRun } from "../../support/run";
import { driverReference } from "../../support/settings";

describe("the result of restartWorkloads [DATA-015]", () => {
  let api: Cluster;
  let driver: StoringDriver;
  let namespace: string;
  let components: { name: string; access: ReplacedResource; secret: ReplacedResource }[];
  let lines: string[];
  let state: unknown[] | undefined;
  const web = () => ({ namespace, name: "web" });
  const live = () => api.client.get(deploymentKind, web());
  const generation = async () => Number(fieldAt(await live(), "metadata", "generation"));
  const output = () => lines.join("\n").replaceAll(`${namespace}/`, "");

  interface Program {
    readonly access?: Properties;
    readonly data?: object;
    readonly restartWorkloads?: boolean;
    /** The component's new name, which it gets with an alias. */
    readonly renamedTo?: string;
  }

  /** The steps of an update that precede those of the workloads. */
  async function writeSecrets({ access: edits, data, restartWorkloads = true, renamedTo }: Program = {}) {
    beginRun();
    lines = [];
    ctx.log.redirect((line) => lines.push(line));
    ctx.state.resources = () => Promise.resolve(state);
    for (const { name, access, secret } of components) {
      const resource = `cosi:index:AppBucket::${renamedTo ?? name}`;
      const place = {
        kubernetes: api.target,
        namespace,
        name: renamedTo ?? name,
        isDefaultName: true,
        restartWorkloads,
      };
      await access.register({
        driver: driverReference(driver.fake.endpoint),
        logicalName: renamedTo ?? name,
        parent: `urn:pulumi:dev::shop::${resource}`,
        bucketName: name,
        bucketId: name,
        workloadSecret: place,
        ...edits,
      });
      const key = String(access.outputs["accessKeyId"]);
      await secret.register({ ...place, stack: "o/shop/dev", resource, data: { key, ...data } });
    }
  }
  const deleteOldKeys = () => Promise.all(components.map(({ access }) => access.deleteReplaced()));
  const up = (program?: Program) => writeSecrets(program).then(deleteOldKeys);

  /** Starts the Pod of the current template. */
  async function startPod(isReady: boolean) {
    const template = fieldAt(await live(), "spec", "template") as { metadata: object; spec: object };
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "web", uid: "1" }];
    const metadata = { ...template.metadata, ...web(), ownerReferences };
    const pod = await api.client.create(podKind, { metadata, spec: template.spec });
    const running = { startedAt: stringAt(pod.metadata, "creationTimestamp") };
    const container = { name: "app", image: "app", imageID: "", ready: isReady, restartCount: 0 };
    await api.client.patchStatus(podKind, web(), {
      containerStatuses: [{ ...container, state: { running } }],
    });
    await report(isReady);
  }
  async function report(isReady: boolean) {
    const ready = Number(isReady);
    const counts = { replicas: 1, updatedReplicas: 1, readyReplicas: ready, availableReplicas: ready };
    await api.client.patchStatus(deploymentKind, web(), {
      ...counts,
      observedGeneration: await generation(),
    });
  }
  const untilGeneration = (value: number) => until("a restart", async () => (await generation()) >= value);
  /** Replaces the Pod as the strategy `Recreate` does, once the Deployment has that generation. */
  async function recreatePod(isReady: boolean, at = 2) {
    await untilGeneration(at);
    await api.client.delete(podKind, web());
    await startPod(isReady);
  }
  /** Removes what Git lacks from the Pod template, once the Deployment has that generation. */
  async function revert(at: number, metadata: object) {
    await untilGeneration(at);
    await api.client.patch(deploymentKind, web(), { spec: { template: { metadata } } });
    await report(true);
  }

  async function deploy(names = ["photos"], program?: Program) {
    components = names.map((name) => ({
      name,
      access: new ReplacedResource(bucketAccessProvider),
      secret: new ReplacedResource(inCurrentRun(createProvider)),
    }));
    await up(program);
    const labels = { app: "web" };
    const containers = [
      { name: "app", image: "app", envFrom: names.map((name) => ({ secretRef: { name } })) },
    ];
    const spec = {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers } },
    };
    await api.client.create(deploymentKind, { metadata: web(), spec });
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "Deployment", name: "web", uid: "1" }];
    await api.client.create(replicaSetKind, { metadata: { ...web(), ownerReferences }, spec });
    await startPod(true);
    // Kubernetes records whole seconds.
    await pause(1050 - (Date.now() % 1000));
  }

  beforeEach(async () => {
    api = await cluster();
    namespace = await newNamespace(api);
    driver = await new StoringDriver().start();
    state = [];
  });

  afterEach(async () => {
    delete process.env["PULUMI_COSI_POD_WAIT_SECONDS"];
    await closeConnections();
    driver.fake.stop();
  });

  const rights = (waitSeconds = 60) => ({
    access: { parameters: { policy: "read" }, rotation: { waitSeconds } },
  });
  const isDown = (oldKey = /old account \S+ stays valid\./) =>
    errorWith("WorkloadUnavailable", `Deployment ${namespace}/web (0/1)`, "waitSeconds", oldKey);

  for (const [repair, apply] of Object.entries<() => unknown>({
    "becomes ready": () => report(true),
    "is scaled to zero": () => api.client.patch(deploymentKind, web(), { spec: { replicas: 0 } }),
    "is deleted": () => api.client.delete(deploymentKind, web()),
    "is ignored as the error advises": () => (process.env["PULUMI_COSI_POD_WAIT_SECONDS"] = "0"),
  })) {
    it(`fails and keeps a routine key until a workload that the restart left down ${repair}`, async () => {
      await deploy();
      await Promise.all([assert.rejects(up(rights(2)), isDown()), recreatePod(false)]);
      assert.equal(driver.liveKeys().length, 2);
      await apply();
      await up(rights());
      assert.equal(driver.liveKeys().length, 1);
      const secret = await api.client.get(secretKind, { namespace, name: "photos" });
      assert.doesNotMatch(JSON.stringify(secret?.metadata.annotations), /restart|available/);
    });
  }

  it("revokes a leaked key once no Pod holds it, and still fails", async () => {
    await deploy();
    const leak = { access: { rotation: { trigger: 1, waitSeconds: 2 } } };
    await Promise.all([assert.rejects(up(leak), isDown(/old account \S+ is revoked/)), recreatePod(false)]);
    assert.equal(driver.liveKeys().length, 1);
  });

  it("restarts once for several Secrets, and names the workload first while it waits", async () => {
    await deploy(["photos", "logs", "orders"]);
    const slowly = until("the wait", () => output().includes("waiting")).then(() => recreatePod(true));
    await Promise.all([up(rights()), slowly]);
    assert.deepEqual([await generation(), driver.liveKeys().length], [2, 3]);
    assert.match(output(), /^This update restarts the workloads that use Secret logs\.$/m);
    assert.match(output(), /^Deployment web: waiting for the old Pods/m);
  });

  it("lets Pulumi update the workload first, and does not restart it again", async () => {
    await deploy();
    await writeSecrets(rights());
    assert.equal(await generation(), 1);
    const template = { metadata: { annotations: { version: "2" } } };
    await api.client.patch(deploymentKind, web(), { spec: { template } });
    await pause(1000);
    await Promise.all([deleteOldKeys(), recreatePod(true)]);
    assert.deepEqual([await generation(), driver.liveKeys().length], [2, 1]);
  });

  it("also lets Pulumi update the workload first after the component was renamed", async () => {
    await deploy();
    await writeSecrets({ ...rights(1), renamedTo: "pictures" });
    assert.equal(await generation(), 1);
  });

  it("restarts with a label if the annotation is reverted late in the wait", async () => {
    await deploy();
    const gitOps = async () => {
      await untilGeneration(2);
      await pause(3000);
      await revert(2, { annotations: null });
      await recreatePod(true, 4);
    };
    await Promise.all([up(rights()), gitOps()]);
    const template = fieldAt(await live(), "spec", "template", "metadata");
    assert.match(JSON.stringify(template), /"pulumi-cosi\/restarted-at":"\d+"/);
    assert.equal(fieldAt(template, "annotations"), undefined);
    assert.deepEqual([await generation(), driver.liveKeys().length], [4, 1]);
    assert.doesNotMatch(output(), /warning/);
  });

  it("names a workload whose operator also reverts the label, and keeps its key", async () => {
    await deploy();
    const operator = async () => {
      await revert(2, { annotations: null });
      await revert(4, { labels: { "pulumi-cosi/restarted-at": null } });
    };
    await Promise.all([assert.rejects(up(rights()), errorWith("OldKeyHeld", "/web")), operator()]);
    assert.match(output(), /NotRestarted.*Deployment web \(the restart was reverted\)/);
    assert.deepEqual([await generation(), driver.liveKeys().length], [5, 2]);

    const again = revert(6, { annotations: null }).then(() =>
      revert(8, { labels: { "pulumi-cosi/restarted-at": null } }),
    );
    await Promise.all([up(rights()), again]);
    assert.match(output(), /NotRestarted/);
    assert.deepEqual(
      [listAt(components[0]?.access.outputs, "retiredAccounts").length, driver.liveKeys().length],
      [1, 2],
    );
  });

  describe("for a change that keeps the key", () => {
    const edit = { access: { rotation: { waitSeconds: 2 } }, data: { region: "eu" } };

    it("fails until the workload is available", async () => {
      await deploy();
      await Promise.all([assert.rejects(up(edit), /WorkloadUnavailable/), recreatePod(false)]);
      await assert.rejects(up(edit), /WorkloadUnavailable/);
      await report(true);
      await up(edit);
      assert.equal(await generation(), 2);
      assert.doesNotMatch(output(), /RestartUnchecked/);
    });

    it("does not hold back a resource that depends on the Secret, and warns that it does not wait", async () => {
      await deploy();
      const secret = { urn: "secret", type: "cosi/kubernetes:Secret", id: `${namespace}/photos` };
      const lookup = { ...secret, urn: "lookup", type: "kubernetes:core/v1:Secret" };
      state = [lookup, secret, { urn: "chart", dependencies: ["secret"] }];
      await Promise.all([up(edit), recreatePod(false)]);
      assert.match(output(), /\[RestartUnchecked\] Deployment web: /);
    });
  });

  describe("without restartWorkloads", () => {
    const leak = (rotation = {}) => ({
      restartWorkloads: false,
      access: { rotation: { trigger: 1, ...rotation } },
    });
    const chart = (values: object) => ({
      type: "kubernetes:helm.sh/v3:Release",
      inputs: { values: { existingSecret: "photos", ...values } },
    });
    const wired = chart({ podAnnotations: { "checksum.pulumi-cosi/photos": "1" } });

    for (const [title, resources, program, warns] of [
      ["the stack has no workload", [], leak(), true],
      [
        "only a Job uses the Secret, with podAnnotations",
        [{ ...wired, type: "kubernetes:batch/v1:Job" }],
        leak(),
        false,
      ],
      ["the state cannot be read", undefined, leak(), true],
      ["one of two workloads lacks podAnnotations", [wired, chart({})], leak(), true],
      ["all workloads have podAnnotations", [wired], leak(), false],
      ["the program keeps keys in use", [], leak({ whenInUse: "keep" }), false],
      ["the key has an overlap", [], leak({ overlapHours: 1 }), false],
      ["the rights change", [], { ...rights(), restartWorkloads: false }, false],
    ] as const) {
      it(`${warns ? "warns" : "does not warn"} of a cut-off before the grant if ${title}`, async () => {
        await deploy(["photos"], { restartWorkloads: false });
        state = resources && [...resources];
        await writeSecrets(program);
        assert.equal(
          /RestartNeeded.*Secret photos.*restartWorkloads/.test(lines[0]?.replace(`${namespace}/`, "") ?? ""),
          warns,
        );
      });
    }

    for (const [title, chartOfApp] of [
      ["does not warn after a rename if the workload has podAnnotations", wired],
      ["names the stored Secret after a rename", chart({})],
    ] as const) {
      it(title, async () => {
        await deploy(["photos"], { restartWorkloads: false });
        const outputs = { namespace, name: "photos", isDefaultName: true };
        const parent = "urn:pulumi:dev::shop::cosi:index:AppBucket::pictures";
        state = [chartOfApp, { type: "cosi/kubernetes:Secret", id: `${namespace}/photos`, parent, outputs }];
        await writeSecrets({ ...leak(), renamedTo: "pictures" });
        const warned = /RestartNeeded] Workloads that use Secret (\w+)/.exec(output())?.[1];
        assert.equal(warned, chartOfApp === wired ? undefined : "photos");
        // A later removal looks for Pods under these names.
        const notes = notesIn(components[0]?.access.outputs ?? {});
        assert.deepEqual(
          notes?.secrets.map(({ name }) => name),
          ["photos"],
        );
      });
    }

    it("says how the wait after a trigger ends, and how to avoid that", async () => {
      await deploy(["photos"], { restartWorkloads: false });
      await up(leak({ waitSeconds: 1 }));
      assert.match(output(), /OldKeyInUse.*Deployment web.*podAnnotations.*restartWorkloads/);
      assert.doesNotMatch(output(), /overlapHours/);
    });
  });
});
