// Workloads on an API server without controllers, whose Pods the test writes. integration/apps/pods runs real ones.
import assert from "node:assert/strict";
import { mock } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { KubernetesClient } from "../../../provider/kubernetes/client";
import { fieldAt } from "../../../provider/kubernetes/fields";
import { KubernetesError } from "../../../provider/kubernetes/kubernetes-error";
import { podKind, secretKind, type KubernetesObject } from "../../../provider/kubernetes/object";
import { rollingKinds } from "../../../provider/kubernetes/workloads";
import * as controlledAccess from "../../../provider/resources/controller/bucket-access";
import * as controlledClaim from "../../../provider/resources/controller/object-bucket-claim";
import { createProvider } from "../../../provider/resources/kubernetes/app-secret";
import { until } from "../../../tools/load/traffic";
import { errorWith } from "../../support/errors";
import { failedResource, Lifecycle, printed, wire, type Properties } from "../../support/lifecycle";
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

const kindOf = (kind: string) => ({ apiVersion: "apps/v1", kind, plural: `${kind.toLowerCase()}s` });
const ownedBy = (kind: string, name: string, apiVersion = "apps/v1") => ({
  ownerReferences: [{ apiVersion, kind, name, uid: "1", controller: true }],
});

describe("restartWorkloads [DATA-015]", function () {
  this.timeout(120_000);
  const resource = "cosi:index:AppBucket::photos";
  const provider = inCurrentRun(createProvider);
  let api: Cluster;
  let namespace: string;
  let secret: ReplacedResource;

  const program = (key: string, more: Properties = {}) => ({
    kubernetes: api.target,
    stack: "o/shop/dev",
    resource,
    namespace,
    name: "photos",
    data: { key },
    restartWorkloads: true,
    ...more,
  });
  const podSpec = (name = "photos") => ({
    containers: [{ name: "app", image: "app", envFrom: [{ secretRef: { name } }] }],
  });
  const addPod = (name: string, metadata: object, spec: object = podSpec()) =>
    api.client.create(podKind, { metadata: { namespace, name, ...metadata }, spec });

  async function addWorkload(
    kind: string,
    name: string,
    { metadata = {}, spec = {}, annotations = {}, uses = "photos" } = {},
  ) {
    const labels = { app: name };
    const template = { metadata: { labels, annotations }, spec: podSpec(uses) };
    const common = { selector: { matchLabels: labels }, template };
    await api.client.create(kindOf(kind), {
      metadata: { namespace, name, ...metadata },
      spec: { ...common, ...spec },
    });
    const owner = kind === "Deployment" ? "ReplicaSet" : kind;
    if (owner !== kind)
      await api.client.create(kindOf(owner), {
        metadata: { namespace, name, ...ownedBy(kind, name) },
        spec: common,
      });
    const revision = kind === "DaemonSet" ? { "pod-template-generation": "1" } : {};
    for (const pod of [`${name}-0`, `${name}-1`])
      await addPod(pod, { annotations, labels: revision, ...ownedBy(owner, name) }, template.spec);
  }

  /** The number of changes to each workload that has any. */
  async function restarts(): Promise<Record<string, number>> {
    const lists = await Promise.all(rollingKinds.map((kind) => api.client.list(kind, { namespace })));
    const changes = ({ metadata }: KubernetesObject) =>
      [metadata.name, Number(fieldAt(metadata, "generation")) - 1] as const;
    return Object.fromEntries(
      lists
        .flat()
        .map(changes)
        .filter(([, count]) => count > 0),
    );
  }

  beforeEach(async () => {
    api = await cluster();
    namespace = await newNamespace(api);
    secret = new ReplacedResource(provider);
    await secret.up(program("first", { restartWorkloads: undefined }));
    await addWorkload("Deployment", "web");
  });

  afterEach(async () => {
    mock.restoreAll();
    await closeConnections();
  });

  it("restarts each workload that uses the Secret once, and names those that it cannot roll out", async () => {
    await addWorkload("StatefulSet", "db");
    await addWorkload("DaemonSet", "agent");
    await addWorkload("Deployment", "unrelated", { uses: "logs" });
    await addWorkload("Deployment", "spread", { annotations: { "checksum.pulumi-cosi/logs": "1" } });
    await addWorkload("Deployment", "frozen", { spec: { paused: true } });
    await addWorkload("StatefulSet", "manual", { spec: { updateStrategy: { type: "OnDelete" } } });
    await addPod("backup", ownedBy("Job", "backup", "batch/v1"));
    await addPod("bare", {});
    await addPod("kafka", ownedBy("PodSet", "kafka", "example.com/v1"));
    const pods = await api.client.list(podKind, { namespace });

    const [warning = ""] = await secret.up(program("second"));
    assert.deepEqual(await restarts(), { web: 1, db: 1, agent: 1, spread: 1 });
    assert.deepEqual(
      /NotRestarted.*cannot restart (.*?)\. /.exec(warning.replaceAll(`${namespace}/`, ""))?.[1]?.split(", "),
      [
        "Job backup",
        "Pod bare (no controller)",
        "Deployment frozen (paused)",
        "PodSet kafka (unsupported kind)",
        "StatefulSet manual (OnDelete)",
      ],
    );
    assert.deepEqual(await api.client.list(podKind, { namespace }), pods);
  });

  it("restarts a workload with podAnnotations only if no later step of the update can roll it out", async () => {
    await addWorkload("Deployment", "annotated", { annotations: { "checksum.pulumi-cosi/photos": "1" } });
    // Kubernetes records whole seconds.
    await pause(1000);
    await new ReplacedResource(provider).up(program("second"));
    assert.deepEqual(await restarts(), { web: 1 });
    await secret.up(program("third"));
    assert.equal((await restarts())["annotated"], 1);
  });

  it("restarts nothing without the input, when it is set, or when only a label changes", async () => {
    await secret.up(program("second", { restartWorkloads: false }));
    await secret.up(program("second"));
    await secret.up(program("second", { labels: { team: "shop" } }));
    assert.deepEqual(await restarts(), {});
  });

  it("restarts no workload that reads only another value of an adopted Secret", async () => {
    await secret.up(program("first", { adoptSecret: true, labels: { team: "shop" } }));
    await api.client.patch(secretKind, { namespace, name: "photos" }, { stringData: { session: "s" } });
    for (const key of ["key", "session"]) {
      const env = [{ name: "VALUE", valueFrom: { secretKeyRef: { name: "photos", key } } }];
      await addWorkload("Deployment", key, { uses: "logs" });
      await addPod(key, ownedBy("ReplicaSet", key), { containers: [{ name: "app", image: "app", env }] });
    }
    await secret.up(program("second", { adoptSecret: true }));
    assert.deepEqual(await restarts(), { web: 1, key: 1 });
  });

  it("rejects a value that is not a boolean", async () => {
    await assert.rejects(
      secret.plan(program("first", { restartWorkloads: "yes" })),
      /restartWorkloads.*true or false/,
    );
  });

  it("restarts for a new Secret only if Pods run with the data of a deleted one", async () => {
    const recreate = async () => {
      await api.client.delete(secretKind, { namespace, name: "photos" });
      await new ReplacedResource(provider).up(program("second"));
      return restarts();
    };
    assert.deepEqual(await recreate(), {});
    const state = { running: { startedAt: new Date().toISOString() } };
    const containerStatuses = [
      { name: "app", image: "app", imageID: "", ready: true, restartCount: 0, state },
    ];
    await api.client.patchStatus(podKind, { namespace, name: "web-0" }, { containerStatuses });
    assert.deepEqual(await recreate(), { web: 1 });
  });

  describe("after an update that restarted only one of two workloads", () => {
    let partial: Properties;
    const writtenAt = async () =>
      (await api.client.getWithWriteTime(secretKind, { namespace, name: "photos" }, "data"))?.writtenAt;

    beforeEach(async () => {
      await secret.up(program("first"));
      await addWorkload("Deployment", "worker");
      const patch = api.client.patch.bind(api.client);
      const fakePatch: typeof patch = (kind, reference, ...rest) =>
        reference.name === "worker"
          ? Promise.reject(
              new KubernetesError({
                verb: "patch",
                kind,
                reference,
                code: 403,
                reason: "Forbidden",
                detail: "denied",
              }),
            )
          : patch(kind, reference, ...rest);
      mock.method(KubernetesClient.prototype, "patch", fakePatch);
      const error = await failedResource(secret.up(program("second")));
      mock.restoreAll();
      assert.match(error.message, /RestartFailed.*worker was not restarted/);
      assert.deepEqual(await restarts(), { web: 1 });
      partial = wire(error.properties);
    });

    for (const [ending, prepare] of Object.entries<() => unknown>({
      "a failure": () => (secret.outputs = partial),
      // Write times have whole seconds.
      "a kill": () => pause(1000),
      "a kill and two refreshes": () => secret.refresh().then(() => secret.refresh()),
    })) {
      it(`restarts only the other one after ${ending}`, async () => {
        const before = await writtenAt();
        await prepare();
        await secret.up(program("second"));
        assert.deepEqual([await restarts(), await writtenAt()], [{ web: 1, worker: 1 }, before]);
        await secret.refresh();
        assert.equal((await secret.plan(program("second"))).changes, false);
      });
    }

    it("gives up the restart if the input is removed", async () => {
      await secret.up(program("second", { restartWorkloads: undefined }));
      await secret.up(program("second"));
      assert.deepEqual(await restarts(), { web: 1 });
    });
  });

  describe("without the rights", () => {
    const denied = errorWith("RestartFailed", "photos", "list pods", "patch deployments.apps");
    const workloadSecret = () => ({
      kubernetes: { kubeconfig: asNobody(api) },
      namespace,
      name: "photos",
      restartWorkloads: true,
    });

    it("fails before a driver changes the key, also if the replacement would revoke first", async () => {
      const driver = await new StoringDriver().start();
      try {
        const access = new ReplacedResource(bucketAccessProvider);
        const parent = `urn:pulumi:dev::shop::${resource}`;
        const inputs = {
          driver: driverReference(driver.fake.endpoint),
          logicalName: "photos",
          parent,
          name: "a",
          bucketName: "a",
          bucketId: "a",
        };
        await access.up(inputs);
        const keys = driver.liveKeys();
        for (const edit of [{ rotation: { trigger: 1 } }, { name: "b" }]) {
          await assert.rejects(access.up({ ...inputs, ...edit, workloadSecret: workloadSecret() }), denied);
          assert.deepEqual(driver.liveKeys(), keys);
        }
      } finally {
        driver.fake.stop();
      }
    });

    it("fails before a controller is asked for a key", async () => {
      for (const model of [controlledAccess, controlledClaim]) {
        beginRun();
        const inputs = {
          mode: "controller",
          kubernetes: api.target,
          resource,
          namespace,
          name: "a",
          spec: { credentialsSecretName: "a" },
        };
        const create = () =>
          new Lifecycle(model.createProvider(ctx)).create({ ...inputs, workloadSecret: workloadSecret() });
        await assert.rejects(printed(create), denied);
      }
    });

    it("works once the rights that the error names are granted", async () => {
      const restricted = program("second", { kubernetes: { ...api.target, kubeconfig: asNobody(api) } });
      const message = String(await secret.up(restricted).catch(String));
      const rules = [
        { apiGroups: [""], resources: ["secrets"], verbs: ["get", "patch"] },
        ...[...message.matchAll(/(list|get|patch) (\w+)(?:\.(apps))?/g)].map(
          ([, verb, plural, group = ""]) => ({ apiGroups: [group], resources: [plural], verbs: [verb] }),
        ),
      ];
      await allowNobody(api, namespace, rules);
      await until("the Role", () =>
        closeConnections()
          .then(() => secret.up(restricted))
          .then(
            () => true,
            () => false,
          ),
      );
      assert.deepEqual(await restarts(), { web: 1 });
    });
  });
});
