import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { fieldAt, listAt } from "../../../../provider/kubernetes/fields";
import {
  customResourceDefinitionKind,
  secretKind,
  type KubernetesKind,
  type ObjectReference,
} from "../../../../provider/kubernetes/object";
import { finalizer } from "../../../../provider/models/objectstorage-v1alpha2/kinds";
import { until } from "../../../../tools/load/traffic";
import { s3Client } from "../../../../tools/local/stores/clients";
import { garageCall } from "../../../../tools/local/stores/garage";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import { kinds } from "../../../support/models/controller-mode/v1alpha2/crds";
import { provisioned, text } from "../../../support/models/controller-mode/v1alpha2/stand-in-program";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

// With PULUMI_COSI_TEST_UPSTREAM, the same tests run against upstream's programs and CRDs.
describe("the stand-ins for the controller and the sidecar of v1alpha2", function () {
  let env: ControllerEnvironment, namespace: string;
  let stop: (() => Promise<void>) | undefined;
  let count = 0;

  before(async function () {
    env = await skipIfUnavailable(
      this,
      "garage",
      startControllerEnvironment({ storeName: "garage", version: "v1alpha2" }),
    );
    stop = () => env.stop();
  });
  beforeEach(() => env.cluster.createNamespace((namespace = `team-${++count}`)));
  after(() => stop?.());

  const at = (name: string) => ({ namespace, name });
  const createClaim = (spec: object) => env.client.create(kinds.claim, { metadata: at("photos"), spec });
  const createAccess = (bucketAccessClassName = "keys") => {
    const entry = {
      bucketClaimName: "photos",
      accessSecretName: "key",
      accessModes: { objectData: "ReadWrite" },
    };
    const spec = { bucketAccessClassName, protocol: "S3", bucketClaims: [entry] };
    return env.client.create(kinds.access, { metadata: at("rw"), spec });
  };
  async function provision(bucketClassName: string) {
    await createClaim({ bucketClassName });
    await createAccess();
    await env.v1alpha2.ready(kinds.access, at("rw"));
    return env.key(namespace, "key");
  }
  const gone = (kind: KubernetesKind, reference: ObjectReference) =>
    until(`the end of ${reference.name}`, async () => (await env.client.get(kind, reference)) === undefined);
  async function remove(kind: KubernetesKind, reference: ObjectReference) {
    await env.client.delete(kind, reference);
    await gone(kind, reference);
  }
  const condition = async (kind: KubernetesKind, name: string) =>
    provisioned(await env.client.get(kind, at(name)));
  const invalid = (kind: KubernetesKind, name: string) =>
    until("the failure", async () => (await condition(kind, name))?.reason === "ResourcesInvalid");
  const exists = async (bucket: string) =>
    (await garageCall<{ globalAliases: string[] }[]>(env.store.admin ?? assert.fail(), "ListBuckets")).some(
      ({ globalAliases }) => globalAliases.includes(bucket),
    );

  it("has five CRDs that serve only v1alpha2 and require a spec [OS2-013]", async () => {
    const table = (await env.client.list(customResourceDefinitionKind))
      .filter(({ metadata }) => metadata.name.endsWith(".objectstorage.k8s.io"))
      .flatMap(({ spec }) =>
        listAt(spec, "versions").map((version) => [
          text(spec, "names", "plural"),
          text(spec, "scope"),
          text(version, "name"),
          listAt(version, "schema", "openAPIV3Schema", "required").includes("spec"),
          fieldAt(version, "subresources", "status") !== undefined,
        ]),
      );
    assert.deepEqual(table, [
      ["bucketaccessclasses", "Cluster", "v1alpha2", true, false],
      ["bucketaccesses", "Namespaced", "v1alpha2", true, true],
      ["bucketclaims", "Namespaced", "v1alpha2", true, true],
      ["bucketclasses", "Cluster", "v1alpha2", true, false],
      ["buckets", "Cluster", "v1alpha2", true, true],
    ]);
  });

  it("provisions and protects a bucket and a key, and deletes the Bucket after its claim, and that after its access [OS2-025] [OS2-052]", async () => {
    const key = await provision("gold");
    const claim = await env.cluster.get(kinds.claim, "photos", namespace);
    assert.equal(text(claim, "status", "boundBucketName"), `bc-${claim.metadata.uid ?? ""}`);
    assert.deepEqual(fieldAt(claim, "status", "protocols"), ["S3"]);
    const bucket = await env.cluster.get(kinds.bucket, text(claim, "status", "boundBucketName"));
    const access = await env.cluster.get(kinds.access, "rw", namespace);
    for (const { metadata } of [claim, bucket, access, await env.cluster.get(secretKind, "key", namespace)])
      assert.deepEqual(metadata.finalizers, [finalizer]);
    await env.client.delete(kinds.bucket, bucket.metadata);
    await pause(500);
    assert.equal(await exists(key.bucket), true);
    await env.client.delete(kinds.claim, at("photos"));
    await pause(500);
    await s3Client(key).listObjectsV2({ Bucket: key.bucket });
    await remove(kinds.access, at("rw"));
    await gone(kinds.claim, at("photos"));
    assert.equal(await exists(key.bucket), false);
    assert.equal(await env.client.get(secretKind, at("key")), undefined);
  });

  it("rejects an edit of a spec, and of a stored ID", async () => {
    const { bucket } = await provision("safe");
    const { client } = env;
    const edits = [
      () => client.patch(kinds.bucketClass, { name: "gold" }, { spec: { deletionPolicy: "Retain" } }),
      () =>
        client.patch(kinds.accessClass, { name: "keys" }, { spec: { authenticationType: "ServiceAccount" } }),
      () => client.patch(kinds.claim, at("photos"), { spec: { protocols: ["S3"] } }),
      () => client.patch(kinds.access, at("rw"), { spec: { serviceAccountName: "web" } }),
      () =>
        client.patch(kinds.bucket, { name: bucket }, { spec: { bucketClaimRef: { namespace: "other" } } }),
      () => client.patchStatus(kinds.access, at("rw"), { accountID: "other" }),
      () => client.patchStatus(kinds.claim, at("photos"), { boundBucketName: null }),
    ];
    for (const edit of edits) await assert.rejects(edit, /immutable|cannot be/, String(edit));
  });

  it("reports a missing class, and heals when it appears", async () => {
    await createClaim({ bucketClassName: "late" });
    await invalid(kinds.claim, "photos");
    const spec = { driverName: env.driverName, deletionPolicy: "Delete" };
    await env.client.create(kinds.bucketClass, { metadata: { name: "late" }, spec });
    await env.v1alpha2.ready(kinds.claim, at("photos"));
  });

  it("deletes a new claim without a sidecar, but no access that was handed over [OS2-055]", async () => {
    await provision("gold");
    await env.v1alpha2.stop("sidecar");
    try {
      await env.client.create(kinds.claim, { metadata: at("new"), spec: { bucketClassName: "gold" } });
      await until(
        "the binding",
        async () => text(await env.client.get(kinds.claim, at("new")), "status", "boundBucketName") !== "",
      );
      await env.client.delete(kinds.access, at("rw"));
      await remove(kinds.claim, at("new"));
      await pause(500);
      assert.ok(await env.client.get(kinds.access, at("rw")));
    } finally {
      await env.v1alpha2.start("sidecar");
    }
    await gone(kinds.access, at("rw"));
  });

  it("repeats a grant only when the sidecar starts", async () => {
    const key = await provision("gold");
    await env.client.patch(secretKind, at("key"), { stringData: { AWS_DEFAULT_REGION: "edited" } });
    await pause(500);
    assert.equal((await env.key(namespace, "key")).region, "edited");
    await env.v1alpha2.restartSidecar();
    await until("the repeat", async () => (await env.key(namespace, "key")).region === key.region);
    assert.deepEqual(await env.key(namespace, "key"), key);
  });

  it("keeps a retained Bucket, and deletes its data once its policy is Delete [OS2-051]", async () => {
    const { bucket: name } = await provision("safe");
    await remove(kinds.access, at("rw"));
    await remove(kinds.claim, at("photos"));
    await env.client.delete(kinds.bucket, { name });
    await pause(500);
    assert.equal(await exists(name), true);
    await env.client.patch(kinds.bucket, { name }, { spec: { deletionPolicy: "Delete" } });
    await gone(kinds.bucket, { name });
    assert.equal(await exists(name), false);
  });

  it("binds a static Bucket, leaves a foreign Secret alone, and revokes a patched account ID", async () => {
    const { bucketId } = await env.driver.client.create(`old-${namespace}`);
    const old = await env.driver.grant(bucketId, `ba-${crypto.randomUUID()}`);
    await env.client.create(secretKind, { metadata: at("key"), stringData: { BucketInfo: "{}" } });
    const secret = await env.client.get(secretKind, at("key"));
    await env.createStaticBucketFor(namespace, bucketId, at("photos"));
    await createClaim({ existingBucketName: namespace });
    await createAccess();
    await env.client.patchStatus(kinds.access, at("rw"), { accountID: old.accountId });
    await invalid(kinds.access, "rw");
    assert.match((await condition(kinds.access, "rw"))?.message ?? "", /^COSI Sidecar error: /);
    await s3Client(old).listObjectsV2({ Bucket: bucketId });
    await remove(kinds.access, at("rw"));
    await assert.rejects(s3Client(old).listObjectsV2({ Bucket: bucketId }));
    assert.deepEqual(await env.client.get(secretKind, at("key")), secret);
  });
});
