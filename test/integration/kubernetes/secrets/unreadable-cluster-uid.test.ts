import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readRecord } from "../../../../provider/util/values";
import { until } from "../../../../tools/load/traffic";
import { freePorts } from "../../../../tools/local/free-ports";
import { createRunFolder } from "../../../../tools/local/run-folder";
import { assertCode } from "../../../support/errors";
import { borrowCluster } from "../../../support/kubernetes/borrowed-cluster";
import { Tunnel } from "../../../support/kubernetes/tunnel";
import { ctx } from "../../../support/run";
import type { Invocation } from "../../../support/sequences/executors/executor";
import type { TestCluster } from "../../../support/sequences/stores/test-cluster";
import { useSimulatedStack } from "../../../support/simulated-stack";
import { assertWorks } from "../../../support/stores/probes";

const namespace = "staging";
const manage = ["get", "list", "watch", "create", "patch", "delete"];

/** Gives a user the rights in docs/permissions.md without `kube-system`, and writes a kubeconfig for that user. */
async function addDeployer(cluster: TestCluster, file: string): Promise<string> {
  const { kubeconfig } = cluster.issuer.plane;
  const client = await ctx.clusters.connect({ kubeconfig });
  const create = (kind: string, object: object, scope?: string) =>
    client.create(
      { apiVersion: "rbac.authorization.k8s.io/v1", kind, plural: `${kind.toLowerCase()}s` },
      { metadata: { name: "deployer", ...(scope !== undefined && { namespace: scope }) }, ...object },
    );
  const grant = async (kind: string, rules: object[], scope?: string) => {
    await create(kind, { rules }, scope);
    const subjects = [{ kind: "User", name: "deployer" }];
    await create(`${kind}Binding`, { roleRef: { kind, name: "deployer" }, subjects }, scope);
  };
  await grant("ClusterRole", [
    { apiGroups: ["objectstorage.k8s.io"], resources: ["*"], verbs: manage },
    { apiGroups: ["apiextensions.k8s.io"], resources: ["*"], verbs: ["get", "create"] },
  ]);
  const pods = { apiGroups: [""], resources: ["pods"], verbs: ["list"] };
  await grant("Role", [{ apiGroups: [""], resources: ["secrets"], verbs: manage }, pods], namespace);
  const config = JSON.parse(readFileSync(kubeconfig, "utf8")) as { users: { user: object }[] };
  const users = config.users.map((entry) => ({ ...entry, user: { ...entry.user, as: "deployer" } }));
  writeFileSync(file, JSON.stringify({ ...config, users }), { mode: 0o600 });
  const deployer = await ctx.clusters.connect({ kubeconfig: file });
  assert.equal(deployer.clusterUid, null);
  const podKind = { apiVersion: "v1", kind: "Pod", plural: "pods" };
  await until("the Role", () => deployer.list(podKind, { namespace }).then(Boolean, () => false));
  return file;
}

// models/controller-mode/team-mistakes.test.ts has controller mode.
describe("a deployer who may not read kube-system, on a simulated engine", function () {
  this.timeout(120_000);
  const stack = useSimulatedStack("minio");
  const stops: (() => unknown)[] = [];
  let other: TestCluster, tunnel: Tunnel, home: string, away: string;

  before(async () => {
    const [loan, folder] = await Promise.all([borrowCluster(), createRunFolder("kubeconfig")]);
    other = loan.cluster;
    tunnel = await Tunnel.start();
    stops.push(loan.release, folder.remove, tunnel.stop.bind(tunnel));
    home = await addDeployer(stack.cluster(), join(folder.path, "home"));
    away = await addDeployer(other, join(folder.path, "away"));
  });
  afterEach(() => other.clear());
  after(async () => {
    for (const stop of stops) await stop();
  });

  const at = (KUBECONFIG: string, options: Partial<Invocation> = {}): Partial<Invocation> => ({
    skipPreview: true,
    ...options,
    variables: { ...stack.store().variables, KUBECONFIG, ...options.variables },
  });
  const destroy = { command: "destroy" } as const;
  const app = (name: string, args: object = {}) => ({
    type: "AppBucket",
    name,
    args: { namespace, driver: stack.driver, ...args },
  });
  const rotated = (trigger: string, args: object = {}) => app("photos", { rotation: { trigger }, ...args });
  const confirmation = (error: string) => /clusterUid: "(.*?)"/.exec(error)?.[1] ?? assert.fail(error);
  const world = async () => [await stack.store().accounts(), await stack.secrets(), await other.secrets()];
  const deleteSecret = (name: string) =>
    stack.cluster().request("DELETE", `/api/v1/namespaces/${namespace}/secrets/${name}`);

  /** Asserts that the store accepts the key in a Secret, and returns its ID. */
  async function workingKey(cluster = stack.cluster(), name = "photos"): Promise<string> {
    const data = (await cluster.secrets()).get(`${namespace}/${name}`) ?? assert.fail("no Secret");
    const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: secretAccessKey = "" } = data;
    const { endpoint, region } = stack.store().server;
    const bucket = data["BUCKET_NAME"] ?? assert.fail("no bucket");
    await assertWorks({ endpoint, region, bucket, accessKeyId, secretAccessKey });
    return accessKeyId;
  }

  it("[DATA-014] changes nothing while the shell points at another cluster", async () => {
    await stack.up([app("photos")], at(home));
    const before = await world();
    const error = await stack.failingUp([rotated("1")], at(away));
    assertCode(error, "ClusterChanged", "to which the stack last wrote", "for this stack only");
    assertCode(await stack.up([], at(away, { command: "refresh" })), "ClusterChanged");
    for (const [program, options] of [
      [[rotated("1")], at(away, { refresh: true })],
      [[rotated("1")], at(other.issuer.plane.kubeconfig)],
      [[app("photos", { secretLabels: { a: "b" } })], at(away)],
      [[app("photos", { secretLabels: { a: "b" } })], at(away, { exportFails: true })],
      [[app("photos", { secretName: "moved" })], at(away)],
      [[app("photos"), app("logs")], at(away)],
      [[], at(away)],
      [[], at(away, destroy)],
    ] as const)
      assertCode(await stack.failingUp(program, options), "ClusterChanged");
    assert.deepEqual(await world(), before);
    assert.equal((await stack.store().buckets()).length, 1);
    await workingKey();
  });

  it("[DATA-014] is stopped after an administrator's deployment, and by another authority at the same address", async () => {
    await stack.up([app("photos")], at(tunnel.to(stack.cluster().issuer.plane.kubeconfig)));
    const before = await world();
    const error = await stack.failingUp([rotated("1")], at(tunnel.to(away)));
    assertCode(error, "ClusterChanged", "another certificate authority");
    assert.deepEqual(await world(), before);
  });

  it("[DATA-014] does not revoke the old key of a failed rotation from another cluster", async () => {
    await stack.up([app("photos")], at(home));
    const stepFault = { at: 1, on: "delete" };
    await stack.failingUp([rotated("1")], at(home, { stepFault }));
    assert.equal((await stack.store().accounts()).length, 2);
    for (const kubeconfig of [away, other.issuer.plane.kubeconfig])
      assertCode(await stack.failingUp([rotated("1")], at(kubeconfig)), "ClusterChanged");
    assert.equal((await stack.store().accounts()).length, 2);
    await stack.up([rotated("1")], at(home));
    assert.deepEqual(await stack.store().accounts(), [await workingKey()]);
  });

  it("[DATA-014] does not revoke a waiting key from another cluster", async () => {
    const overlapping = (overlapHours: number) => [
      app("photos", { rotation: { trigger: "1", overlapHours } }),
    ];
    await stack.up([app("photos")], at(home));
    await stack.up(overlapping(1), at(home));
    assertCode(await stack.failingUp(overlapping(0), at(away)), "ClusterChanged");
    assert.equal((await stack.store().accounts()).length, 2);
    await stack.up(overlapping(0), at(home));
    assert.deepEqual(await stack.store().accounts(), [await workingKey()]);
  });

  it("rotates, refreshes and destroys through a tunnel, also if one of two Secrets was deleted", async () => {
    await stack.up([app("photos"), app("logs")], at(home));
    const first = await workingKey();
    await deleteSecret("photos");
    const output = await stack.up([rotated("1"), app("logs")], at(tunnel.to(home), { refresh: true }));
    assert.doesNotMatch(output, /ClusterChanged/);
    assert.notEqual(await workingKey(), first);
    await stack.up([], at(tunnel.to(home), destroy));
    assert.deepEqual(await world(), [[], new Map(), new Map()]);
  });

  it("recreates a deleted Secret at the same address, and previews without a cluster or the state", async () => {
    await stack.up([app("photos")], at(home));
    await deleteSecret("photos");
    assert.doesNotMatch(await stack.up([app("photos")], at(home, { refresh: true })), /ClusterChanged/);
    await workingKey();
    const preview = { skipPreview: false, previewOnly: true, onExport: () => assert.fail("exported") };
    assert.equal(await stack.up([app("photos")], at(`${home}-missing`, preview)), "");
  });

  it("rotates with a state that lacks the server, and is checked from then on", async () => {
    await stack.up([app("photos")], at(home));
    for (const { outputs } of await stack.state()) {
      const recorded = outputs["__recorded"];
      if (typeof recorded === "string")
        readRecord(outputs)["__recorded"] = recorded.replace(/'apiServer':\{.*?'stackId':'\w+'\},?/, "");
    }
    assert.doesNotMatch(JSON.stringify(await stack.state()), /apiServer/);
    await deleteSecret("photos");
    assert.match(await stack.up([rotated("1")], at(tunnel.to(home))), /warning: .*\[ClusterChanged\]/);
    await workingKey();
    assertCode(await stack.failingUp([rotated("2")], at(away)), "ClusterChanged");
  });

  it("moves one component with the printed clusterUid, which confirms no other server", async () => {
    await stack.up([app("photos"), app("logs")], at(home));
    const key = await workingKey();
    const clusterUid = confirmation(await stack.failingUp([rotated("1"), app("logs")], at(away)));
    const confirmed = [app("photos", { clusterUid }), app("logs")];
    assertCode(await stack.failingUp(confirmed, at(tunnel.to(away))), "ClusterChanged", "remove clusterUid");
    await stack.up(confirmed, at(away));
    assert.equal(await workingKey(other), key);

    const logs = app("logs", { rotation: { trigger: "1" } });
    assertCode(await stack.failingUp([app("photos"), logs], at(away)), "ClusterChanged");
    assertCode(await stack.failingUp([rotated("1"), app("logs")], at(home)), "ClusterChanged");
    await stack.up([rotated("1", { clusterUid }), app("logs")], at(tunnel.to(away)));
    await stack.up([rotated("2"), app("logs")], at(other.issuer.plane.kubeconfig));
    assert.notEqual(await workingKey(other), key);
    await workingKey(stack.cluster(), "logs");
  });

  it("destroys in a rebuilt cluster with the printed variable", async () => {
    await stack.up([app("photos")], at(home));
    const error = await stack.failingUp([], at(away, destroy));
    const [, value = ""] = /PULUMI_COSI_ACCEPT_CLUSTER=(\S+)/.exec(error) ?? [];
    const accepting = { ...destroy, variables: { PULUMI_COSI_ACCEPT_CLUSTER: value } };
    assertCode(await stack.failingUp([], at(tunnel.to(away), accepting)), "ClusterChanged");
    await stack.up([], at(away, accepting));
    assert.deepEqual(await stack.store().accounts(), []);
  });

  it("destroys without the cluster with PULUMI_K8S_DELETE_UNREACHABLE", async () => {
    await stack.up([app("photos")], at(home));
    const [port] = await freePorts(1);
    const gone = `${home}-gone`;
    writeFileSync(gone, readFileSync(home, "utf8").replace(/(?<=127\.0\.0\.1:)\d+/, String(port)));
    await stack.up([], at(gone, { ...destroy, variables: { PULUMI_K8S_DELETE_UNREACHABLE: "true" } }));
    assert.deepEqual(await stack.store().accounts(), []);
  });

  describe("with a claim in direct mode", () => {
    const program = (trigger: string, options: object = {}) => [
      {
        type: "Script",
        name: "claim",
        args: {
          source: `
const cosi = require("pulumi-cosi");
const { install, BucketClass, BucketAccessClass, BucketClaim, BucketAccess } = cosi.objectstorage;
install(${JSON.stringify(options)});
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const bucketClass = new BucketClass("gold", { driver });
const bucketAccessClass = new BucketAccessClass("keys", { driver, authenticationType: "Key" });
const namespace = "${namespace}";
const bucketClaim = new BucketClaim("photos", { namespace, bucketClass, protocols: ["S3"] });
const rotation = { trigger: "${trigger}" };
new BucketAccess("photos", { namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "photos", rotation });`,
        },
      },
    ];

    it("[DATA-014] keeps the key in another cluster, and rotates and destroys through a tunnel", async () => {
      await stack.up(program("0"), at(home));
      const before = await world();
      assertCode(await stack.failingUp(program("1"), at(away)), "ClusterChanged", "install({ clusterUid");
      assertCode(await stack.failingUp([], at(away, destroy)), "ClusterChanged");
      assert.deepEqual(await world(), before);
      await stack.up(program("1"), at(tunnel.to(home)));
      assert.notDeepEqual(await stack.secrets(), before[1]);
      await stack.up([], at(tunnel.to(home), destroy));
      assert.deepEqual(await world(), [[], new Map(), new Map()]);
    });

    it("moves with the printed clusterUid, and keeps its bucket and key", async () => {
      await stack.up(program("0"), at(home));
      // The rest of the Secret has the UID of its access.
      const infoIn = async (cluster: TestCluster) => {
        const { BucketInfo = "" } = (await cluster.secrets()).get(`${namespace}/photos`) ?? assert.fail();
        return readRecord(JSON.parse(BucketInfo))["spec"];
      };
      const before = [await stack.store().accounts(), await infoIn(stack.cluster())];
      const error = await stack.failingUp(program("0"), at(away, { refresh: true }));
      await stack.up(program("0", { clusterUid: confirmation(error) }), at(away, { refresh: true }));
      assert.deepEqual([await stack.store().accounts(), await infoIn(other)], before);
      assertCode(await stack.failingUp(program("1"), at(home)), "ClusterChanged");
      await stack.up(program("1"), at(away));
      assert.equal((await stack.store().buckets()).length, 1);
    });
  });
});
