import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { loadYaml } from "@kubernetes/client-node";
import { endpointSliceKind, serviceKind } from "../../../../provider/driver/service/endpoints";
import { podKind, secretKind } from "../../../../provider/kubernetes/object";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { openTransport } from "../../../../provider/kubernetes/transport";
import { referenceTo, type DriverOutputs } from "../../../../provider/resources/driver/state";
import type { LocalStore } from "../../../../tools/local/store-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { PluginProcess } from "../../../provider/plugin/support/plugin-process";
import { RecordingEngine } from "../../../provider/plugin/support/recording-engine";
import { AccessStack } from "../../../support/access-stack";
import { CertificateAuthority } from "../../../support/certificate-authority";
import { withEnvironment } from "../../../support/environment";
import { assertCode, errorWith } from "../../../support/errors";
import { FakeKubelet, type FakePod } from "../../../support/fake-kubelet";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { bucketAccessProvider, bucketProvider, driverProvider } from "../../../support/providers";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { declarationsOf, runInventory } from "../../../support/stores/inventory";
import { assertDenied, assertWorks, inventory, keyOf } from "../../../support/stores/probes";
import { skipIfUnavailable, startStoreOrSkip } from "../../../support/stores/start-or-skip";
import { TlsProxy } from "../../../support/tls-proxy";
import {
  asNobody,
  cluster as sharedCluster,
  newNamespace,
  type Cluster,
} from "../../../support/kubernetes/shared-cluster";

const drivers = new Lifecycle(driverProvider);
const buckets = new Lifecycle(bucketProvider);
const labels = { app: "store" };
const shortTimeouts = { connectTimeoutSeconds: 0.1 };
const portOf = (url: string) => Number(new URL(url).port);

describe("a store behind a Service, through a real API server and a fake kubelet", function () {
  this.timeout(180_000);
  let cluster: Cluster, kubelet: FakeKubelet, store: LocalStore, namespace: string;
  const cleanups: (() => unknown)[] = [];

  before(async function () {
    // Another cluster cannot reach a kubelet on this machine's loopback.
    if (process.env["PULUMI_COSI_TEST_KUBECONFIG"]) this.skip();
    await skipIfUnavailable(this, "socat", provideTool("socat"));
    cluster = await sharedCluster();
    kubelet = await FakeKubelet.start(cluster.client);
    cleanups.push(() => kubelet.stop());
  });
  after(async () => {
    for (const cleanup of cleanups.reverse()) await cleanup();
  });
  beforeEach(async () => {
    beginRun();
    namespace = await newNamespace(cluster);
    await addService("store");
    await cluster.client.create(secretKind, {
      metadata: { namespace, name: "root" },
      stringData: { user: store.accessKeyId, password: `${password()}\n`, empty: "" },
    });
  });
  afterEach(closeConnections);

  const password = () => store.admin?.token ?? store.secretAccessKey;
  const address = () => `http://store.${namespace}.svc:8080`;
  const addService = (name: string, spec: object = {}) =>
    cluster.client.create(serviceKind, {
      metadata: { namespace, name },
      spec: { selector: labels, ports: [{ name: "s3", port: 8080, targetPort: "api" }], ...spec },
    });
  const addSlice = (name: string, endpoint: object, port = 9000) =>
    cluster.client.create(endpointSliceKind, {
      metadata: { namespace, name, labels: { "kubernetes.io/service-name": name } },
      addressType: "IPv4",
      ports: [{ name: "s3", port }],
      endpoints: [endpoint],
    });
  const addPod = (pod: Partial<FakePod> = {}) =>
    kubelet.addPod({
      namespace,
      name: "first",
      labels,
      spec: { containers: [{ name: "store", image: "fake", ports: [{ name: "api", containerPort: 9000 }] }] },
      ports: { 9000: portOf(store.endpoint), ...(store.admin && { 3903: portOf(store.admin.endpoint) }) },
      ...pod,
    });
  const s3 = (service: Properties = {}, secret: Properties = {}) => ({
    region: store.region,
    service: {
      namespace,
      name: "store",
      port: "s3",
      kubeconfig: cluster.target.kubeconfig,
      ...(store.admin && { adminPort: 3903 }),
      ...service,
    },
    credentialsFromSecret: {
      namespace,
      name: "root",
      ...(store.admin
        ? { adminTokenKey: "password" }
        : { accessKeyIdKey: "user", secretAccessKeyKey: "password" }),
      ...secret,
    },
  });
  const driverInputs = (settings: Properties) => ({
    s3: settings,
    contract: "cosi.v1alpha1",
    logicalName: "store",
    verifyCredentials: true,
  });
  const createDriver = async (settings: Properties = s3(), more: Properties = {}) =>
    (await drivers.create({ ...driverInputs(settings), ...more })).outputs;
  const reference = (driver: Properties) => referenceTo(driver as unknown as DriverOutputs);
  const bucketInputs = (driver: Properties) => ({
    driver: reference(driver),
    logicalName: "photos",
    parameters: {},
    deletionPolicy: "Delete",
    protectData: true,
  });
  const keyAtStore = ({ outputs }: AccessStack) => ({ ...keyOf(outputs), endpoint: store.endpoint });

  async function createBucket(driver: Properties) {
    const bucket = await buckets.create(bucketInputs(driver));
    assert.ok((await administratorOf(store).buckets()).includes(bucket.id));
    return bucket;
  }

  async function provision(driver: Properties) {
    const bucket = await createBucket(driver);
    const access = new AccessStack({
      driver: reference(driver),
      logicalName: "rw",
      bucketId: bucket.id,
      bucketName: bucket.id,
      authenticationType: "Key",
      protocol: "S3",
      parameters: {},
    });
    await access.up();
    // A key that could not be verified would cause a warning.
    assert.deepEqual(access.warnings, []);
    return { bucket, access };
  }

  function inventoryOf(...args: string[]) {
    return runInventory(
      [
        `--service=${namespace}/store:8080`,
        `--secret=${namespace}/root:${store.admin ? "" : "user,"}password`,
        `--kubeconfig=${String(cluster.target.kubeconfig)}`,
        ...(store.admin ? ["--admin-port=3903"] : []),
        ...args,
      ],
      { environment: { AWS_REGION: store.region } },
    );
  }

  function useStore(name: "minio" | "garage"): void {
    before(async function () {
      store = await startStoreOrSkip(this, name);
      cleanups.push(store.stop);
    });

    it("creates, verifies, lists and deletes a bucket and a key, and stores nothing local or secret", async () => {
      await addPod();
      const initial = await inventory(administratorOf(store));
      const driver = await createDriver();
      const { bucket, access } = await provision(driver);
      assert.equal(access.outputs["endpoint"], address());
      await assertWorks(keyAtStore(access));
      const state = JSON.stringify([driver, bucket, access.outputs]);
      assert.ok(state.includes(` in cluster ${String(cluster.client.clusterUid)}`));
      for (const text of [password(), store.accessKeyId, "127.0.0.1", ".sock"])
        assert.ok(!state.includes(text), text);

      await access.refresh();
      assert.deepEqual([access.warnings, await access.hasChanges()], [[], false]);
      const { out, err } = await inventoryOf("--json");
      assert.ok(out.includes(bucket.id) && out.includes(address()), err);
      const resources = [
        { urn: "urn:pulumi:prod::shop::pulumi-nodejs:dynamic/cosi:Driver::store", outputs: driver },
      ];
      const input = () => Promise.resolve(JSON.stringify({ deployment: { resources } }));
      const fromState = await runInventory(["--state", "-"], { input });
      assert.ok(fromState.out.includes(bucket.id), fromState.err);

      await access.destroy();
      assert.deepEqual(access.warnings, []);
      await assertDenied(keyAtStore(access));
      await buckets.delete(bucket.outputs, bucket.id);
      assert.deepEqual(await inventory(administratorOf(store)), initial);
    });
  }

  describe("Garage", () => {
    useStore("garage");
  });

  describe("MinIO", () => {
    useStore("minio");

    it("keeps the bucket and the key when service replaces endpoint", async () => {
      await addPod();
      const { credentialsFromSecret } = s3({}, { kubeconfig: cluster.target.kubeconfig });
      const direct = await createDriver({ endpoint: store.endpoint, credentialsFromSecret });
      const { bucket, access } = await provision(direct);
      const key = keyOf(access.outputs);
      const driver = await drivers.update(direct, driverInputs(s3()));
      const { inputs } = await buckets.check(bucket.outputs, bucketInputs(driver));
      assert.deepEqual((await buckets.diff(bucket.outputs, inputs)).replaces, []);
      await buckets.update(bucket.outputs, bucketInputs(driver));
      await access.up({ driver: reference(driver) });
      assert.deepEqual(keyOf(access.outputs), { ...key, endpoint: address() });
      await assertWorks(key);
    });

    it("waits for a ready Pod, and continues with its replacement", async () => {
      await addPod({ name: "starting", waiting: "ContainerCreating" });
      const [driver] = await Promise.all([createDriver(), sleep(700).then(() => addPod())]);
      await cluster.client.delete(podKind, { namespace, name: "first" });
      kubelet.cut();
      const reported = new Promise<string>((resolve) => {
        ctx.log.redirect(resolve);
      });
      await Promise.all([createBucket(driver), reported.then(() => addPod({ name: "second" }))]);
      assert.match(await reported, /no ready Pod .*first: Terminating/);
      assert.equal(kubelet.forwards.at(-1), "second");
    });

    it("follows the endpoints of a Service without a selector, also after a failover and through another Service", async () => {
      for (const name of ["first", "second"]) await addPod({ name });
      const clusterIP = fieldAt(await addService("leader", { selector: null }), "spec", "clusterIP");
      await addSlice("leader", { addresses: ["192.0.2.1"], targetRef: { kind: "Pod", name: "first" } });
      await addService("primary", { selector: null, clusterIP: "None" });
      await addSlice("primary", { addresses: [clusterIP] }, 8080);
      const driver = await createDriver(s3({ name: "primary" }));
      const { access } = await provision(driver);
      assert.deepEqual(
        [access.outputs["endpoint"], kubelet.forwards.at(-1)],
        [`http://primary.${namespace}.svc:8080`, "first"],
      );

      await cluster.client.patchStatus(
        podKind,
        { namespace, name: "second" },
        { podIP: "192.0.2.2", podIPs: [{ ip: "192.0.2.2" }] },
      );
      const endpoints = [
        { addresses: ["192.0.2.1"], targetRef: { kind: "Pod", name: "first" }, conditions: { ready: false } },
        { addresses: ["192.0.2.2"] },
      ];
      await cluster.client.patch(endpointSliceKind, { namespace, name: "leader" }, { endpoints });
      kubelet.cut();
      await access.destroy();
      assert.equal(kubelet.forwards.at(-1), "second");
    });

    it("reads the Secret again when the store rejects its credentials", async () => {
      const setPassword = (value: string) =>
        cluster.client.patch(secretKind, { namespace, name: "root" }, { stringData: { password: value } });
      await addPod();
      await setPassword("former-password");
      const driver = await createDriver();
      assert.doesNotMatch(ctx.log.secrets.apply("former-password"), /former/);
      await assert.rejects(
        createBucket(driver),
        errorWith("DriverCallFailed", `Correct Secret ${namespace}/root`),
      );
      await setPassword(password());
      await createBucket(driver);
    });

    it("verifies the certificate against the Service's name, without a proxy", async () => {
      const authority = new CertificateAuthority();
      const host = `store.${namespace}.svc.cluster.local`;
      const proxy = await new TlsProxy(portOf(store.endpoint), {
        ...authority.issue([host]),
        ALPNProtocols: ["http/1.1"],
      }).start();
      cleanups.push(() => {
        proxy.stop();
      });
      await addPod({ ports: { 9000: proxy.port } });
      const caFile = path.join(store.folder, "ca.pem");
      fs.writeFileSync(caFile, authority.cert);
      const secure = (clusterDomain?: string) =>
        createDriver({ ...s3({ scheme: "https", clusterDomain }), caFile });
      await assert.rejects(
        createBucket(await secure()),
        errorWith("DriverCallFailed", "for another host", "s3.service"),
      );
      // Any attempt to use this proxy fails before it connects.
      const { access } = await withEnvironment(
        { HTTPS_PROXY: "unsupported://", NO_PROXY: "", no_proxy: "" },
        async () => provision(await secure("cluster.local")),
      );
      assert.equal(access.outputs["endpoint"], `https://${host}:8080`);

      const [caFromSecret, https] = [
        { namespace, name: "ca" },
        s3({ scheme: "https", clusterDomain: "cluster.local" }),
      ];
      // An operator creates the Secret while the Driver waits.
      const secret = { metadata: caFromSecret, stringData: { "ca.crt": authority.cert } };
      const [fromSecret] = await Promise.all([
        createDriver({ ...https, caFromSecret }),
        sleep(500).then(() => cluster.client.create(secretKind, secret)),
      ]);
      await provision(fromSecret);
      await provision(await createDriver({ ...https, caBundle: authority.cert }));
    });

    it("hands out the Pod's port for a headless Service, unless clientEndpoint is set", async () => {
      await Promise.all([addPod(), addService("headless", { clusterIP: "None" })]);
      const driver = await createDriver(s3({ name: "headless" }));
      const { access } = await provision(driver);
      assert.equal(access.outputs["endpoint"], `http://headless.${namespace}.svc:9000`);
      await access.up({
        driver: reference({ ...driver, s3: { ...s3({ name: "headless" }), clientEndpoint: store.endpoint } }),
      });
      assert.equal(access.outputs["endpoint"], store.endpoint);
    });

    it("names a wrong Service, port, cluster, Secret or key", async () => {
      await addPod({ name: "broken", waiting: "CrashLoopBackOff" });
      await assert.rejects(
        createDriver(s3(), shortTimeouts),
        errorWith("ServiceNotReady", "broken: CrashLoopBackOff"),
      );
      await addPod();
      for (const name of ["external", "leaderless"]) await addService(name, { selector: null });
      await addSlice("external", { addresses: ["192.0.2.1"] });
      for (const [settings, code, text] of [
        [s3({ name: "typo" }), "ServiceNotReady", `Service ${namespace}/typo does not exist`],
        [s3({ port: 9000 }), "ServiceMismatch", "no TCP port 9000, only 8080 (s3). Correct s3.service.port"],
        [s3({ name: "external" }), "ServiceMismatch", "192.0.2.1, which is no Pod"],
        [s3({ name: "leaderless" }), "ServiceNotReady", "no ready endpoint"],
        [s3({ clusterUid: randomUUID() }), "WrongDriverCluster", "s3.service.clusterUid"],
        [s3({}, { name: "typo" }), "StoreSecretInvalid", `Secret ${namespace}/typo does not exist`],
        [
          s3({}, { accessKeyIdKey: "typo" }),
          "StoreSecretInvalid",
          'no key "typo", only empty, password, user',
        ],
        [s3({}, { secretAccessKeyKey: "empty" }), "StoreSecretInvalid", "secretAccessKeyKey"],
      ] as const)
        await assert.rejects(createDriver(settings, shortTimeouts), errorWith(code, text));
    });

    it("names a port on which the Pod does not listen", async () => {
      await addPod({ ports: {} });
      const cause = ["ServiceNotReady", "port 9000 of Pod first", "connection refused"] as const;
      await assert.rejects(
        createBucket(await createDriver(s3(), { retryBudgetSeconds: 0.1 })),
        errorWith(...cause),
      );
      assertCode((await inventoryOf()).err, ...cause);
    });

    it("destroys after the Service and the Secret, once the store is confirmed as gone", async () => {
      await addPod();
      const driver = await createDriver();
      const { bucket, access } = await provision(driver);
      await closeConnections();
      await cluster.client.delete(serviceKind, { namespace, name: "store" });
      await cluster.client.delete(secretKind, { namespace, name: "root" });
      const destroy = async () => {
        beginRun();
        const stored = { driver: reference({ ...driver, ...shortTimeouts }) };
        await new Lifecycle(bucketAccessProvider).delete({ ...access.outputs, ...stored });
        await buckets.delete({ ...bucket.outputs, ...stored });
      };
      const message = await destroy().then(() => "", String);
      const [, variable = "", value = ""] = /again with (\w+)=(\w+)/.exec(message) ?? assert.fail(message);
      const [key = "", data = "", ...others] = await withEnvironment({ [variable]: value }, () =>
        printed(destroy),
      );
      assertCode(key, "StoreGone", String(access.outputs["accountId"]), "not revoked");
      assertCode(data, "StoreGone", bucket.id, "not deleted");
      assert.deepEqual(others, []);
    });

    it("deletes nothing through the same Service in another cluster", async () => {
      await addPod();
      const driver = await createDriver();
      const { id, outputs } = await createBucket(driver);
      beginRun();
      const elsewhere = { ...outputs, driver: reference({ ...driver, clusterUid: randomUUID() }) };
      await assert.rejects(buckets.delete(elsewhere, id), errorWith("WrongDriverCluster"));
      assert.ok((await administratorOf(store).buckets()).includes(id));
    });

    it("names each missing right, and works with the shipped Role", async () => {
      await addPod();
      const apiVersion = "rbac.authorization.k8s.io/v1";
      const { rules } = loadYaml<{ rules: { resources: string[]; verbs: [string] }[] }>(
        fs.readFileSync(path.join(__dirname, "../../../../rbac/store-access.yaml"), "utf8"),
      );
      const clusterIP = fieldAt(
        await cluster.client.get(serviceKind, { namespace, name: "store" }),
        "spec",
        "clusterIP",
      );
      await addService("primary", { selector: null, clusterIP: "None" });
      await addSlice("primary", { addresses: [clusterIP] }, 8080);
      let settings = s3({ kubeconfig: asNobody(cluster) });
      for (const [index, rule] of rules.entries()) {
        const [resource = ""] = rule.resources;
        // A Service with a selector needs none of the remaining rules.
        if (resource === "endpointslices") {
          await createDriver(settings);
          settings = s3({ kubeconfig: asNobody(cluster), name: "primary" });
        }
        await assert.rejects(
          createDriver(settings),
          errorWith("StoreForbidden", `resource "${resource}"`, "rbac/store-access.yaml"),
        );
        const metadata = { namespace, name: `rule-${index}` };
        await cluster.client.create(
          { apiVersion, kind: "Role", plural: "roles" },
          { metadata, rules: [rule] },
        );
        await cluster.client.create(
          { apiVersion, kind: "RoleBinding", plural: "rolebindings" },
          {
            metadata,
            roleRef: { kind: "Role", name: metadata.name },
            subjects: [{ kind: "User", name: "nobody" }],
          },
        );
        // The authorizer learns of a binding asynchronously.
        while (!(await isAllowed(resource, rule.verbs[0]))) await sleep(20);
      }
      await createBucket(await createDriver(settings));
    });

    async function isAllowed(target: string, verb: string): Promise<boolean> {
      const [resource, subresource] = target.split("/");
      const group = resource === "endpointslices" ? "discovery.k8s.io" : "";
      const transport = await openTransport(ctx.log, cluster.kubeconfig, undefined);
      const review = await transport.send({
        method: "POST",
        path: "/apis/authorization.k8s.io/v1/subjectaccessreviews",
        body: {
          spec: { user: "nobody", resourceAttributes: { namespace, group, resource, subresource, verb } },
        },
        about: { verb: "review access to", kind: serviceKind, reference: { namespace, name: "store" } },
      });
      return fieldAt(review, "status", "allowed") === true;
    }

    it("works through the plugin, with the Driver that inventory generates", async () => {
      await addPod();
      await administratorOf(store).createBucket("existing");
      const folder = path.join(store.folder, "adopted");
      const { code, err } = await inventoryOf("--adopt", "existing", "--out", folder);
      assert.equal(code, 0, err);
      const { driver } = declarationsOf(fs.readFileSync(path.join(folder, "index.ts"), "utf8"));
      assert.deepEqual(driver, { s3: s3({ port: 8080 }) });

      const engine = await new RecordingEngine().start();
      const plugin = await PluginProcess.start(engine);
      try {
        const urn = (type: string) => `urn:pulumi:dev::shop::cosi:index:${type}::photos`;
        const { outputs } = await plugin.checkAndCreate(urn("Driver"), driver);
        assert.ok(JSON.stringify(outputs["reference"]).includes(String(cluster.client.clusterUid)));
        await plugin.checkAndCreate(urn("Bucket"), { driver: outputs["reference"], name: "from-plugin" });
        assert.ok((await administratorOf(store).buckets()).includes("from-plugin"));
      } finally {
        await plugin.kill();
        engine.kill();
      }
    });

    it("rejects malformed flags of inventory", async () => {
      for (const flag of [
        "--service=minio",
        "--service=storage/minio:0",
        "--secret=root",
        "--secret=storage/root:user",
      ]) {
        const { code, err } = await inventoryOf(flag);
        assert.deepEqual([code, err.includes(flag.replace(/=.*/, ""))], [2, true], err);
      }
    });
  });
});
