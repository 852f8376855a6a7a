import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { readConformanceArguments } from "../../../../cli/conformance/arguments";
import { runConformance } from "../../../../cli/conformance/run";
import { connectionTo } from "../../../../provider/driver/connection";
import type { PodSettings } from "../../../../provider/driver/pod/settings";
import { defaultTimeouts, type ConnectionSettings } from "../../../../provider/driver/settings";
import { podKind } from "../../../../provider/kubernetes/object";
import { createProvider as accessProvider } from "../../../../provider/resources/bucket-access/provider";
import { createProvider as bucketProvider } from "../../../../provider/resources/bucket/provider";
import { createProvider as driverProvider } from "../../../../provider/resources/driver/provider";
import { holdsSecret } from "../../../../provider/util/values";
import { driverEnvironment, type LocalStore } from "../../../../tools/local/store-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { makeFolders, startDriver } from "../../../drivers/s3/support/driver-process";
import { PluginProcess } from "../../../provider/plugin/support/plugin-process";
import { RecordingEngine } from "../../../provider/plugin/support/recording-engine";
import { answers, driverName, paths } from "../../../support/cosi-v1alpha1";
import { Cluster } from "../../../support/kubernetes/cluster";
import { errorWith } from "../../../support/errors";
import { FakeKubelet, type FakePod } from "../../../support/fake-kubelet";
import { Lifecycle } from "../../../support/lifecycle";
import { beginRun, closeConnections, ctx, inCurrentRun } from "../../../support/run";
import { SocksProxy } from "../../../support/socks-proxy";
import { assertDenied, assertWorks, inventory } from "../../../support/stores/probes";
import { skipIfUnavailable, startStoreOrSkip } from "../../../support/stores/start-or-skip";
import { StrictDriver } from "../../../support/strict-driver";
import { TunnelProxy } from "../../../support/tunnel-proxy";

const drivers = new Lifecycle(inCurrentRun(driverProvider));
const buckets = new Lifecycle(inCurrentRun(bucketProvider));
const accesses = new Lifecycle(inCurrentRun(accessProvider));
const target = { bucket: "photos", subject: "bucket photos", driverName };
const shortTimeouts = { connectTimeoutSeconds: 0.2, retryBudgetSeconds: 1 };

describe("a driver in a Pod, through a real API server, a fake kubelet and real socat", function () {
  this.timeout(120_000);
  let cluster: Cluster, kubelet: FakeKubelet, driver: StrictDriver, namespace: string;
  const cleanups: (() => unknown)[] = [];
  let count = 0;

  before(async function () {
    // Another cluster cannot reach a kubelet on this machine's loopback.
    if (process.env["PULUMI_COSI_TEST_KUBECONFIG"]) this.skip();
    await skipIfUnavailable(this, "socat", provideTool("socat"));
    cluster = await Cluster.start({ controllerManager: false });
    cleanups.push(() => cluster.stop());
  });
  after(async () => {
    for (const cleanup of cleanups.reverse()) await cleanup();
  });
  beforeEach(async () => {
    beginRun();
    namespace = `driver-${++count}`;
    await cluster.createNamespace(namespace);
    kubelet = await FakeKubelet.start(cluster.client);
    driver = await new StrictDriver().start();
  });
  afterEach(async () => {
    await closeConnections();
    await kubelet.stop();
    driver.fake.stop();
  });

  const addPod = (pod: Partial<FakePod> = {}) =>
    kubelet.addPod({ namespace, name: "first", socket: driver.fake.socket, ...pod });
  const deletePod = () => cluster.client.delete(podKind, { namespace, name: "first" });
  const settings = (pod: Partial<PodSettings> = {}): ConnectionSettings => ({
    ...defaultTimeouts,
    contract: "cosi.v1alpha1",
    pod: { namespace, selector: "app=driver", kubeconfig: cluster.plane.kubeconfig, ...pod },
  });
  const connect = (pod: Partial<PodSettings> = {}, changes: Partial<ConnectionSettings> = {}) =>
    connectionTo(ctx.connections, { ...settings(pod), ...changes });
  const createBucket = (connection = connect()) =>
    connection.client.createBucket({ name: "photos", parameters: {} }, target);
  const conformance = (...args: string[]) => {
    const pod = [
      "--namespace",
      namespace,
      "--selector",
      "app=driver",
      "--kubeconfig",
      cluster.plane.kubeconfig,
    ];
    return runConformance(readConformanceArguments([...pod, ...args], {}).options);
  };
  const kubeconfigWith = (section: "user" | "cluster", key: string, value: string) =>
    fs.readFileSync(cluster.plane.kubeconfig, "utf8").replace(`"${section}": {`, `$& "${key}": "${value}",`);

  /** Cuts the stream after the next call has taken effect and before its response. */
  function cutDuringNextCall(prepare?: () => Promise<unknown>): void {
    driver.beforeResponse = async () => {
      driver.beforeResponse = () => Promise.resolve();
      await prepare?.();
      kubelet.cut();
    };
  }

  async function userWith(name: string, rights: Record<string, string[]>): Promise<Partial<PodSettings>> {
    const apiVersion = "rbac.authorization.k8s.io/v1";
    const metadata = { namespace, name };
    const rules = Object.entries(rights).map(([resource, verbs]) => ({
      apiGroups: [""],
      resources: [resource],
      verbs,
    }));
    await cluster.client.create({ apiVersion, kind: "Role", plural: "roles" }, { metadata, rules });
    await cluster.client.create(
      { apiVersion, kind: "RoleBinding", plural: "rolebindings" },
      { metadata, roleRef: { kind: "Role", name }, subjects: [{ kind: "User", name }] },
    );
    return { kubeconfig: kubeconfigWith("user", "as", name) };
  }

  describe("with cosi-driver-s3 on MinIO", () => {
    let store: LocalStore, socket: string;
    before(async function () {
      store = await startStoreOrSkip(this, "minio");
      const folders = makeFolders();
      cleanups.push(store.stop, () => {
        folders.remove();
      });
      ({ socket } = folders);
      const env = { ...driverEnvironment(store), AWS_EC2_METADATA_DISABLED: "true" };
      const started = await startDriver(socket, { workFolder: folders.workFolder, env });
      started.client.close();
      cleanups.push(() => started.driver.stop("SIGKILL"));
    });
    beforeEach(() => addPod({ socket }));

    it("creates and deletes a bucket and a key, with one stream per run", async () => {
      const initial = await inventory(administratorOf(store));
      const { driverName, seed, clusterUid } = (await drivers.create({ ...settings(), logicalName: "store" }))
        .outputs;
      const common = { driver: { ...settings(), driverName, seed, clusterUid }, parameters: {} };
      const bucket = await buckets.create({
        ...common,
        logicalName: "photos",
        deletionPolicy: "Delete",
        protectData: true,
      });
      const { bucketId } = bucket.outputs;
      const access = await accesses.create({
        ...common,
        logicalName: "rw",
        bucketId,
        bucketName: bucket.id,
        authenticationType: "Key",
        protocol: "S3",
      });
      const key = {
        ...store,
        bucket: String(bucketId),
        accessKeyId: String(access.outputs["accessKeyId"]),
        secretAccessKey: String(access.outputs["accessSecretKey"]),
      };
      await assertWorks(key);
      assert.equal(kubelet.execs.length, 1);
      await closeConnections();
      await kubelet.idle();

      beginRun();
      await accesses.delete(access.outputs, access.id);
      await assertDenied(key);
      await buckets.delete(bucket.outputs, bucket.id);
      assert.equal(kubelet.execs.length, 2);
      assert.deepEqual(await inventory(administratorOf(store)), initial);
    });
  });

  it("carries concurrent responses that exceed the stream buffers", async () => {
    await addPod();
    const id = "0123456789".repeat(100_000);
    driver.fake.on(paths.create, () => answers.created(id));
    const calls = ["a", "b", "c"].map((name) =>
      connect().client.createBucket({ name, parameters: {} }, { ...target, bucket: name }),
    );
    for (const { reply } of await Promise.all(calls)) assert.ok(reply.bucketId === id);
    assert.deepEqual(kubelet.execs, ["first"]);
  });

  it("retries a call whose stream was cut, as an unknown outcome [GRPC-078]", async () => {
    await addPod();
    cutDuringNextCall();
    assert.equal((await createBucket()).repeatedAfterUnknown, true);
    assert.deepEqual(driver.fake.paths(), [
      "DriverGetInfo",
      "DriverCreateBucket",
      "DriverGetInfo",
      "DriverCreateBucket",
    ]);
  });

  it("reconnects if the stream is cut during the identity call", async () => {
    await addPod();
    driver.fake.on(paths.getInfo, (_body, earlier) => {
      if (earlier === 0) kubelet.cut();
      return answers.info(driverName);
    });
    assert.equal((await createBucket()).repeatedAfterUnknown, false);
    assert.equal(kubelet.execs.length, 2);
  });

  it("waits for the Pod that replaces a terminating one", async () => {
    await addPod();
    cutDuringNextCall(deletePod);
    const retrying = (): void => {
      setTimeout(() => void addPod({ name: "second" }), 500);
    };
    await connect().client.createBucket({ name: "photos", parameters: {} }, { ...target, retrying });
    assert.deepEqual(kubelet.execs, ["first", "second"]);
  });

  it("keeps the outcome unknown if the replacement has no relay", async () => {
    await addPod();
    const spec = { containers: [{ name: "driver", image: "fake" }] };
    cutDuringNextCall(() => Promise.all([deletePod(), addPod({ name: "second", spec })]));
    await assert.rejects(createBucket(), { errorCode: "RelayMissing", outcomeUnknown: true });
  });

  it("reports a missing or unready Pod", async () => {
    await addPod({ name: "unrelated", labels: { app: "web" } });
    await assert.rejects(
      connect({}, shortTimeouts).identity(),
      errorWith("DriverPodNotReady", "app=driver", namespace),
    );
    await addPod({ waiting: "ImagePullBackOff" });
    await assert.rejects(
      connect({}, shortTimeouts).identity(),
      errorWith("DriverPodNotReady", "first: ImagePullBackOff"),
    );
    assert.deepEqual(kubelet.execs, []);
  });

  it("reports a missing relay container or program without retrying", async () => {
    await addPod();
    await assert.rejects(
      connect({ container: "proxy" }).identity(),
      errorWith("RelayMissing", '"proxy"', "driver, relay"),
    );
    await assert.rejects(
      connect({ container: "driver" }).identity(),
      errorWith("RelayMissing", "socat", "not found"),
    );
    assert.equal(kubelet.execs.length, 1);
    await assert.rejects(conformance("--container", "driver"), /RelayMissing/);
  });

  it("shows socat's error if the socket does not exist", async () => {
    await addPod({ socket: `${driver.fake.socket}.absent` });
    await assert.rejects(
      connect({}, { connectTimeoutSeconds: 3 }).identity(),
      errorWith("DriverUnreachable", "No such file", "/var/lib/cosi/cosi.sock"),
    );
  });

  it("needs only the rights to list Pods and exec, and names a missing one", async () => {
    const caller = await userWith("caller", { pods: ["list"], "pods/exec": ["get", "create"] });
    const viewer = await userWith("viewer", { pods: ["list"] });
    await addPod();
    await assert.rejects(
      connect(await userWith("guest", {})).identity(),
      errorWith("DriverPodForbidden", 'list resource "pods"'),
    );
    await assert.rejects(connect(viewer).identity(), errorWith("DriverPodForbidden", 'resource "pods/exec"'));
    const { outputs } = await drivers.create({ ...settings(caller), logicalName: "store" });
    assert.deepEqual([outputs["driverName"], outputs["clusterUid"]], [driverName, null]);
  });

  it("uses the kubeconfig's HTTP or SOCKS proxy", async () => {
    await addPod();
    for (const proxy of [await TunnelProxy.start(), await new SocksProxy().start()]) {
      cleanups.push(() => {
        proxy.stop();
      });
      const connection = connect({ kubeconfig: kubeconfigWith("cluster", "proxy-url", proxy.url) });
      assert.equal((await connection.identity())?.name, driverName);
      assert.notEqual(proxy.requested.length, 0);
    }
  });

  it("records the cluster without a diff, and rejects another one until the move is confirmed", async () => {
    await addPod();
    const inputs = { ...settings(), logicalName: "store" };
    const { outputs, raw } = await drivers.create(inputs);
    const { clusterUid } = cluster.client;
    assert.equal(outputs["clusterUid"], clusterUid);
    assert.ok(holdsSecret(raw["pod"]));
    assert.equal((await drivers.diff(outputs, inputs)).changes, false);
    assert.deepEqual((await drivers.read(outputs)).inputs, inputs);

    const former = { clusterUid: randomUUID() };
    const wrongCluster = errorWith("WrongDriverCluster", former.clusterUid, `"${String(clusterUid)}"`);
    await assert.rejects(createBucket(connect({}, former)), wrongCluster);
    await assert.rejects(drivers.update({ ...outputs, ...former }, inputs), wrongCluster);
    assert.deepEqual(driver.rpcs(), []);
    const moved = await drivers.update({ ...outputs, ...former }, { ...inputs, ...settings({ clusterUid }) });
    assert.equal(moved["clusterUid"], clusterUid);
  });

  it("works through the plugin for other languages", async () => {
    await addPod();
    const engine = await new RecordingEngine().start();
    const plugin = await PluginProcess.start(engine);
    try {
      const urn = (type: string) => `urn:pulumi:dev::shop::cosi:index:${type}::photos`;
      const { outputs } = await plugin.checkAndCreate(urn("Driver"), { pod: settings().pod });
      await plugin.checkAndCreate(urn("Bucket"), { driver: outputs["reference"], name: "photos" });
      assert.deepEqual([...driver.buckets.keys()], ["photos"]);
      assert.equal(kubelet.execs.length, 1);
    } finally {
      await plugin.kill();
      engine.kill();
    }
    await kubelet.idle();
  });

  it("gets the same conformance results as over the local socket", async () => {
    await addPod();
    const local = await runConformance(
      readConformanceArguments(["--endpoint", driver.fake.endpoint], {}).options,
    );
    const report = await conformance();
    const [expected, actual] = [local, report].map(({ lines }) =>
      lines.map(({ id, status }) => `${id} ${status}`),
    );
    assert.deepEqual(actual, expected);
    assert.equal(report.driver, driverName);
    await kubelet.idle();
  });
});
