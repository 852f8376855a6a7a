import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { kindOf } from "../../../../provider/kubernetes/crd";
import {
  configMapKind,
  customResourceDefinitionKind,
  namespaceKind,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import { ownerAnnotation } from "../../../../provider/kubernetes/ownership";
import { Cluster } from "../../../support/kubernetes/cluster";
import { quickProgram } from "../../../support/programs/program";
import { assertCode } from "../../../support/errors";
import {
  definitions,
  program,
  startFakeDrivers,
  type FakeDrivers,
} from "../../../support/recovery/every-model";
import { includesFrozenModels } from "../../../support/faults/sample";
import { Stack, type PreviewStep } from "../../../support/stack";
import { forceDelete } from "../../../support/kubernetes/manual-changes";
import { StoringDriver } from "../../../support/models/objectstorage/storing-driver";

type Backup = readonly (readonly [KubernetesKind, KubernetesObject])[];

const namespace = "shop";
const customKinds = definitions.map(kindOf);
const dataKinds = [secretKind, configMapKind];
const up = ["up", "--refresh", "--yes", "--skip-preview"];

describe("recovery of lost Kubernetes objects in every API model", function () {
  this.timeout(600_000);
  let cluster: Cluster;
  let drivers: FakeDrivers;
  let stack: Stack;
  let variables: Record<string, string>;
  let original: unknown;

  async function startCluster(): Promise<void> {
    cluster = await Cluster.start({ controllerManager: false });
    await cluster.createNamespace(namespace);
    variables = { ...variables, ...cluster.variables };
  }

  before(async () => {
    await startCluster();
    drivers = await startFakeDrivers();
    stack = await Stack.create({ source: program(drivers) }, quickProgram);
    await stack.up(variables);
  });
  beforeEach(async () => {
    for (const driver of Object.values(drivers)) driver.forget();
    original = await contents();
  });
  after(async () => {
    await stack.remove();
    for (const driver of Object.values(drivers)) driver.fake.stop();
    await cluster.stop();
  });

  const rpcs = (): string[] => Object.values(drivers).flatMap((driver) => driver.rpcs());

  async function backUp(kinds = [...customKinds, ...dataKinds]): Promise<Backup> {
    const lists = kinds.map(async (kind) =>
      (await cluster.client.list(kind, dataKinds.includes(kind) ? { namespace } : {})).map(
        (object) => [kind, object] as const,
      ),
    );
    return (await Promise.all(lists)).flat();
  }

  async function remove(objects: Backup): Promise<void> {
    for (const [kind, { metadata }] of objects) await forceDelete(cluster.client, kind, metadata);
  }

  /** The objects get new UIDs, and lose their status and ownerReferences. */
  async function restore(objects: Backup, extraAnnotations = {}): Promise<void> {
    for (const [kind, object] of objects) {
      const annotations = { ...object.metadata.annotations, ...extraAnnotations };
      const metadata = { ...object.metadata, annotations, uid: "", resourceVersion: "", ownerReferences: [] };
      await cluster.client.create(kind, { ...object, metadata, status: undefined });
    }
  }

  /** Every object, with each UID reference replaced by the name of its target. A stale reference stays a UID. */
  async function contents(): Promise<unknown> {
    const objects = await backUp();
    const names = new Map(
      objects.map(([{ kind }, { metadata }]) => [metadata.uid, `${kind} ${metadata.name}`]),
    );
    names.set((await cluster.get(namespaceKind, namespace)).metadata.uid, namespace);
    const parts = objects.map(([{ kind }, { metadata, spec, status, data }]) => {
      const { name, labels, ownerReferences, finalizers = [], deletionTimestamp } = metadata;
      return {
        kind,
        name,
        labels,
        ownerReferences,
        finalizers: [...finalizers].sort(),
        deletionTimestamp,
        spec,
        status,
        data,
      };
    });
    return JSON.parse(JSON.stringify(parts), (key, value: unknown) => {
      if (key === "uid" || key === "uuid") return names.get(String(value)) ?? value;
      if (key === "BucketInfo")
        return atob(String(value)).replace(/bc-([-\w]{36})/, (_all, uid: string) => names.get(uid) ?? uid);
      if (key === "bindings" && Array.isArray(value)) return value.map(String).sort();
      return key === "resourceVersion" || key.endsWith("Time") ? undefined : value;
    });
  }

  async function assertPlansNoReplacement(): Promise<void> {
    const preview = await stack.succeed(["preview", "--refresh", "--json"], variables);
    const { steps } = JSON.parse(preview.slice(preview.indexOf("{"))) as { steps: PreviewStep[] };
    assert.deepEqual(
      steps.filter(({ op }) => op.includes("replace")).map(({ urn }) => urn),
      [],
    );
  }

  async function assertRecovers(): Promise<void> {
    await stack.succeed(up, variables);
    assert.deepEqual(rpcs(), []);
    assert.deepEqual(await contents(), original);
  }

  async function assertPlansNothing(): Promise<void> {
    assert.deepEqual(
      (await stack.plannedSteps(variables)).map(({ urn }) => urn),
      [],
    );
  }

  it("recreates deleted CRDs and their objects with the same buckets and keys [OBC-081] [DEP-096]", async () => {
    for (const { metadata } of definitions)
      await cluster.client.delete(customResourceDefinitionKind, metadata);
    assertCode(
      await stack.fail([...up, "--continue-on-error"], variables),
      "ObjectTerminating",
      /CRDs .*`pulumi up --refresh( --stack \S+)?` again/,
    );
    await assertRecovers();
    await assertPlansNothing();
  });

  it("binds objects from a backup to the same buckets and keys", async () => {
    const backup = await backUp();
    await remove(backup);
    await restore(backup);
    await assertPlansNoReplacement();
    await assertRecovers();
    await assertPlansNothing();
  });

  it("does not adopt another stack's claims, and recreates its own once the names are free", async () => {
    const claims = (await backUp(customKinds)).filter(([, { metadata }]) => metadata.namespace === namespace);
    await remove(claims);
    await stack.succeed(["refresh", "--yes", "--skip-preview"], variables);
    await restore(claims, { [ownerAnnotation]: "organization/other/live" });
    const before = await backUp();
    const refused = await stack.fail(["up", "--yes", "--skip-preview", "--continue-on-error"], variables);
    assertCode(refused, "ForeignObject", "stack organization/other/live");
    assert.deepEqual(await backUp(), before);
    await remove(claims);
    await assertRecovers();
  });

  it("moves to a rebuilt cluster once the program confirms it", async () => {
    await cluster.stop();
    await startCluster();
    const refused = await stack.fail(["up", "--refresh", "--yes"], variables);
    assert.deepEqual(await cluster.client.list(customResourceDefinitionKind), []);
    const [, clusterUid = ""] = /install\(\{ clusterUid: "(.*?)" \}\)/.exec(refused) ?? assert.fail(refused);
    variables["CLUSTER_UID"] = clusterUid;
    await assertPlansNoReplacement();
    await assertRecovers();
    delete variables["CLUSTER_UID"];
    await stack.succeed(["preview", "--refresh", "--expect-no-changes"], variables);
  });

  it("revokes the old keys of a rotation that is due during a move", async () => {
    const old = drivers.store.liveKeys();
    await cluster.stop();
    await startCluster();
    variables = { ...variables, CLUSTER_UID: cluster.client.clusterUid ?? "", ROTATION: "2" };
    await stack.succeed(up, variables);
    assert.deepEqual(new Set(rpcs()), new Set(["grant", "revoke"]));
    assert.deepEqual(
      drivers.store.liveKeys().map((key) => old.includes(key)),
      old.map(() => false),
    );
  });

  it("destroys the recovered stack, leaving no key and only the Retain buckets", async () => {
    await stack.succeed(["destroy", "--yes", "--skip-preview"], variables);
    const left = Object.values(drivers).map(({ buckets, accounts }) => [buckets.size, accounts.size]);
    const ofFrozenModel = [includesFrozenModels ? 1 : 0, 0];
    assert.deepEqual(left, [[2, 0], [1, 0], ofFrozenModel, ofFrozenModel]);
    // Only cosi-2020-07 keeps the object of a retained bucket.
    assert.deepEqual(
      (await backUp()).map(([, { metadata }]) => metadata.name),
      includesFrozenModels ? ["bucket-retain-shop"] : [],
    );
  });
});

describe("a rebuilt cluster whose kubeconfig the program passes as text", function () {
  this.timeout(300_000);
  let cluster: Cluster;
  let driver: StoringDriver;
  let stack: Stack;

  const source = (): string => `
import { Driver, objectstorage } from "pulumi-cosi";
const kubeconfig = ${JSON.stringify(readFileSync(cluster.plane.kubeconfig, "utf8"))};
const namespace = "default";
objectstorage.install({ kubeconfig, clusterUid: ${JSON.stringify(cluster.client.clusterUid)} });
const driver = new Driver("store", { endpoint: ${JSON.stringify(driver.fake.endpoint)} });
const bucketClass = new objectstorage.BucketClass("gold", { kubeconfig, driver, deletionPolicy: "Delete" });
const bucketAccessClass = new objectstorage.BucketAccessClass("keys", { kubeconfig, driver, authenticationType: "Key" });
const bucketClaim = new objectstorage.BucketClaim("photos", { kubeconfig, namespace, bucketClass, protocols: ["S3"] });
new objectstorage.BucketAccess("rw", { kubeconfig, namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "rw" });
`;

  before(async () => {
    cluster = await Cluster.start({ controllerManager: false });
    driver = await new StoringDriver().start();
    stack = await Stack.create({ source: source() }, quickProgram);
    await stack.up();
  });
  after(async () => {
    await stack.remove();
    driver.fake.stop();
    await cluster.stop();
  });

  it("recovers after one update that records the new address", async () => {
    await cluster.stop();
    cluster = await Cluster.start({ controllerManager: false });
    stack.write(source());
    assert.match(await stack.fail(["up", "--yes", "--continue-on-error"]), /does not exist/);
    await stack.succeed(up);
    assert.deepEqual(driver.rpcs(), ["create", "grant"]);
    const { data } = await cluster.get(secretKind, "rw", "default");
    const bucketInfo = atob((data as { BucketInfo: string }).BucketInfo);
    for (const value of [...driver.buckets.keys(), ...driver.liveKeys()])
      assert.ok(bucketInfo.includes(value));
  });
});
