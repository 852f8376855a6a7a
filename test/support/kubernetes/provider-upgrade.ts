// Release 0.8.0 ignored the kubeconfig object of a provider, and wrote to the shell's cluster, which is east here.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { podKind, secretKind } from "../../../provider/kubernetes/object";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { assertCode } from "../errors";
import { assertDenied, assertWorks, inventory } from "../stores/probes";
import { inCluster, type Site, type TwoClusters } from "./two-clusters";

export interface Update {
  /** Declares `provider`. */
  readonly start: string;
  readonly body: string;
  readonly variables: Record<string, string>;
  readonly isReleased?: boolean;
  readonly refresh?: boolean;
  /** `--parallel 1`. The simulated engine is always serial. */
  readonly isSerial?: boolean;
}

type Run = (update: Update) => Promise<{ hasFailed: boolean; output: string }>;

const json = JSON.stringify;
const deploymentKind = { apiVersion: "apps/v1", kind: "Deployment", plural: "deployments" };
const rbacKind = (kind: string) => ({
  apiVersion: "rbac.authorization.k8s.io/v1",
  kind,
  plural: `${kind.toLowerCase()}s`,
});

const driverOf = (s3: object) =>
  `const driver = new cosi.Driver("store", { s3: ${json(s3)} }, { provider });`;
const app = (args: object = {}) =>
  `const photos = new cosi.AppBucket("photos", { namespace, driver, ...${json(args)} }, { provider });`;
const ofClass = (args: object = {}) =>
  `new cosi.AppBucket("logs", { namespace, storageClassName: "gold", timeoutSeconds: 30, ...${json(args)} }, { provider });`;
const inTeam = `{ parent: new pulumi.ComponentResource("test:index:Team", "team", {}, { providers: [provider] }) }`;
const claim = (args: object = {}, options = inTeam) => `
const [own, opts] = [${json(args)}, ${options}];
const { BucketClass, BucketAccessClass, BucketClaim, BucketAccess } = cosi.objectstorage;
const bucketClass = new BucketClass(namespace, { driver, deletionPolicy: "Delete", ...own }, opts);
const bucketAccessClass = new BucketAccessClass(namespace, { driver, authenticationType: "Key", ...own }, opts);
const bucketClaim = new BucketClaim("files", { namespace, bucketClass, protocols: ["S3"], ...own }, opts);
new BucketAccess("files", { namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "files", ...own }, opts);`;
const workload = `
const labels = { app: "web" };
new k8s.apps.v1.Deployment("web", {
  metadata: { namespace, name: "web", annotations: { "pulumi.com/skipAwait": "true" } },
  spec: { selector: { matchLabels: labels }, template: {
    metadata: { labels, annotations: photos.podAnnotations },
    spec: { containers: [{ name: "web", image: "web", envFrom: photos.envFrom }] },
  } },
}, { provider });`;

/** @param hasPlugin False for an engine whose custom resources always go to the shell's cluster. */
export function upgradesWithProvider(
  clusters: () => TwoClusters,
  newStack: () => Promise<Run>,
  { hasPlugin }: { hasPlugin: boolean },
): void {
  let east: Site, west: Site, ofProvider: Site, namespace: string, shell: string, run: Run;
  beforeEach(async () => {
    ({ east, west } = clusters());
    [ofProvider, shell, namespace] = [west, east.file, `shop-${randomUUID().slice(0, 8)}`];
    await Promise.all([east, west].map(({ cluster }) => cluster.createNamespace(namespace)));
    run = await newStack();
  });

  function attempt(body: string, options: Partial<Update> = {}) {
    const start = `
      const [pulumi, k8s, cosi] = [require("@pulumi/pulumi"), require("@pulumi/kubernetes"), require("pulumi-cosi")];
      const namespace = ${json(namespace)};
      const kubeconfig = pulumi.secret(JSON.parse(require("node:fs").readFileSync(${json(ofProvider.file)}, "utf8")));
      const provider = new k8s.Provider("eks", { kubeconfig, clusterIdentifier: "eks" });`;
    const { accessKeyId, secretAccessKey } = east.store;
    const variables = {
      KUBECONFIG: shell,
      STORE_ACCESS_KEY_ID: accessKeyId,
      STORE_SECRET_ACCESS_KEY: secretAccessKey,
    };
    return run({ start, body, variables, ...options });
  }
  async function up(body: string, options?: Partial<Update>): Promise<string> {
    const { hasFailed, output } = await attempt(body, options);
    assert.ok(!hasFailed, output);
    return output;
  }
  const release = (body: string) => up(body, { isReleased: true });
  async function refreshAsAdvised(body: string): Promise<void> {
    if ((await attempt(body, { refresh: true })).hasFailed) await up(body, { refresh: true, isSerial: true });
  }
  const outside = () => driverOf({ endpoint: east.store.endpoint, credentialsFromEnv: "STORE" });
  const contentsOf = async ({ client, store }: Site) => ({
    store: await inventory(administratorOf(store)),
    secrets: (await client.list(secretKind, { namespace })).map((one) => [one.metadata.uid, one["data"]]),
    workloads: (await client.list(deploymentKind, { namespace })).map((one) => [
      one.metadata.uid,
      one["spec"],
    ]),
  });
  async function unchangedBy<Result>(action: () => Promise<Result>): Promise<Result> {
    const before = await Promise.all([east, west].map(contentsOf));
    const result = await action();
    assert.deepEqual(await Promise.all([east, west].map(contentsOf)), before);
    return result;
  }
  /** Returns the message, and the UID with which it offers to move. */
  async function stops(body: string, code: "ClusterChanged" | "WrongDriverCluster") {
    const { hasFailed, output } = await unchangedBy(() => attempt(body));
    assert.ok(hasFailed, output);
    assertCode(output, code);
    const advice =
      /To stay.*kubeconfig.*To move.*Pods.*clusterUid(?::| to) "(.*?)".*/.exec(output) ?? assert.fail(output);
    assert.doesNotMatch(advice[0], /delet/i);
    return { output, clusterUid: advice[1] };
  }
  async function keyIn({ cluster }: Site, name = "photos") {
    const data = decoded(secretFormat, await cluster.get(secretKind, name, namespace));
    const entry = (key: string) => data[key] ?? assert.fail(`no ${key} in ${Object.keys(data).join()}`);
    return {
      endpoint: entry("AWS_ENDPOINT_URL_S3"),
      region: entry("AWS_REGION"),
      bucket: entry("BUCKET_NAME"),
      accessKeyId: entry("AWS_ACCESS_KEY_ID"),
      secretAccessKey: entry("AWS_SECRET_ACCESS_KEY"),
    };
  }

  it("replaces nothing and restarts no Pod if the shell had the provider's cluster", async () => {
    ofProvider = east;
    const program = driverOf(inCluster) + app({ restartWorkloads: true }) + workload + ofClass();
    await release(program);
    shell = hasPlugin ? west.file : shell;
    assert.doesNotMatch(await unchangedBy(() => up(program)), /ClusterChanged|replace/);
  });

  it("stops an AppBucket, which can then stay, or move and revoke the key that it leaves", async () => {
    await release(outside() + app());
    const former = await keyIn(east);
    const { output, clusterUid } = await stops(outside() + app(), "ClusterChanged");
    assert.match(output, /clusterUid.*new rotation\.trigger/);
    const rotated = outside() + app({ rotation: { trigger: "1" } });
    await stops(rotated, "ClusterChanged");
    await unchangedBy(() => up(outside() + app({ kubeconfig: east.file })));

    await up(outside() + app({ clusterUid }));
    assert.deepEqual(await keyIn(west), former);
    await up(rotated);
    await Promise.all([assertWorks(await keyIn(west)), assertDenied(former)]);
  });

  it("stops before it revokes a key that waits for a Pod in the shell's cluster", async () => {
    // That release restarted nothing by default, and let the key wait.
    const released = (accessMode: string) => outside() + app({ accessMode, restartWorkloads: false });
    await release(released("rw"));
    const former = await keyIn(east);
    const containers = [{ name: "job", image: "fake", envFrom: [{ secretRef: { name: "photos" } }] }];
    await east.kubelet.addPod({ namespace, name: "job", spec: { containers } });
    const state = { running: { startedAt: new Date().toISOString() } };
    await east.client.patchStatus(
      podKind,
      { namespace, name: "job" },
      { containerStatuses: [{ name: "job", state }] },
    );
    assertCode(await release(released("ro")), "OldKeyValid");
    await stops(outside() + app({ accessMode: "ro" }), "ClusterChanged");
    await assertWorks(former);
  });

  it("stops a claim in controller mode, whose data stays behind in a move", async () => {
    await release(ofClass());
    const { output, clusterUid } = await stops(ofClass(), "ClusterChanged");
    assert.match(output, /controller mode, the data stays behind.*protectData: false/);
    await unchangedBy(() => up(ofClass({ kubeconfig: east.file })));

    const before = await contentsOf(east);
    const moved = `cosi.objectbucket.install(${json({ clusterUid, mode: "controller" })}, { provider });${ofClass({ protectData: false })}`;
    await refreshAsAdvised(moved);
    assert.equal((await keyIn(west, "logs")).endpoint, west.store.endpoint);
    assert.deepEqual(await contentsOf(east), before);
  });

  it("stops a Driver's service, whose data stays behind in a move", async () => {
    const program = (more: object = {}) =>
      `${driverOf({ ...inCluster, service: { ...inCluster.service, ...more } })}
      new cosi.Bucket("data", { driver, deletionPolicy: "Delete" });`;
    await release(program());
    const { output, clusterUid } = await stops(program(), "WrongDriverCluster");
    assert.match(output, /data stays behind/);
    await unchangedBy(() => up(program({ kubeconfig: east.file })));
    // The cluster is accepted, but its store lacks the bucket.
    assertCode((await unchangedBy(() => attempt(program({ clusterUid })))).output, "WrongStore");
  });

  it("warns for each resource that has recorded no UID", async () => {
    // This user has every right in two namespaces, and may not read kube-system.
    shell = await east.namespacedUser(namespace);
    for (const own of [namespace, inCluster.service.namespace]) {
      await east.client.create(rbacKind("RoleBinding"), {
        metadata: { namespace: own, name: namespace },
        roleRef: { kind: "ClusterRole", name: "cluster-admin" },
        subjects: [{ kind: "User", name: namespace }],
      });
    }
    const { credentialsFromSecret } = inCluster;
    const program = `${outside()}${app()}${ofClass()}
      new cosi.Driver("service", { s3: ${json(inCluster)} }, { provider });
      new cosi.Driver("secret", { s3: ${json({ endpoint: east.store.endpoint, credentialsFromSecret })} }, { provider });`;
    await release(program);
    const before = await contentsOf(east);
    const { output } = await attempt(program);
    for (const subject of [`Secret ${namespace}/photos`, "API model", "driver service", "driver secret"])
      assert.match(output, new RegExp(`warning: ${subject}.*\\[ClusterChanged\\].*To (stay|keep)`));
    assert.deepEqual(await contentsOf(east), before);
  });

  it("keeps a component with a missing kubeconfig in its cluster, also in a rotation, and rejects a new one", async () => {
    const missing = (name: string, trigger: string) =>
      `new cosi.AppBucket("${name}", { namespace, driver, kubeconfig: pulumi.output(undefined), rotation: { trigger: "${trigger}" } }, { provider });`;
    await release(outside() + missing("photos", "1"));
    const former = await keyIn(east);
    const rotated = outside() + missing("photos", "2");
    assertCode(await up(rotated), "AmbiguousCluster");
    await Promise.all([assertWorks(await keyIn(east)), assertDenied(former)]);
    const { hasFailed, output } = await unchangedBy(() => attempt(rotated + missing("logs", "1")));
    assert.ok(hasFailed);
    assertCode(output, "AmbiguousCluster", "AppBucket logs");
    assert.deepEqual((await contentsOf(west)).secrets, []);
  });

  describe("with a claim in direct mode", () => {
    // The stand-in controllers would provision the claim too.
    before(() =>
      Promise.all(Object.values(clusters()).map(({ controller }) => controller.setBehavior("stuck"))),
    );

    it("replaces nothing in the same cluster", async () => {
      ofProvider = east;
      const program = outside() + claim({}, "{ provider }");
      await release(program);
      assert.doesNotMatch(await unchangedBy(() => up(program)), /ClusterChanged|replace/);
    });

    if (hasPlugin) {
      const ofShell = 'const ofShell = new k8s.Provider("shell", { kubeconfig: "" });';
      const inherits = () => outside() + ofShell + claim({}, inTeam.replace("[provider]", "[ofShell]"));

      it("inherits a provider without a kubeconfig in a new stack", async () => {
        await up(inherits());
        await assertWorks(await east.key(namespace, "files"));
      });

      it("finishes a claim on which the release failed, because its provider had no kubeconfig", async () => {
        assert.match((await attempt(inherits(), { isReleased: true })).output, /cluster is unreachable/);
        // The first update can still use the settings that the release has stored for its own provider.
        await attempt(inherits());
        await up(inherits());
        await assertWorks(await east.key(namespace, "files"));
      });
    }

    it("stops in another cluster, and keeps its key", async () => {
      // With only the provider, the release failed on the first custom resource.
      await release(outside() + claim({ kubeconfig: east.file }));
      const { clusterUid } = await stops(outside() + claim(), "ClusterChanged");
      await unchangedBy(() => up(outside() + claim({ kubeconfig: east.file })));
      if (!hasPlugin) return;

      await refreshAsAdvised(
        `cosi.objectstorage.install(${json({ clusterUid })}, { provider });${outside()}${claim()}`,
      );
      assert.deepEqual(await west.key(namespace, "files"), await east.key(namespace, "files"));
      await assertWorks(await west.key(namespace, "files"));
    });
  });
}
