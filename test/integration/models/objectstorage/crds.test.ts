import assert from "node:assert/strict";
import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import type { CustomResourceDefinition } from "../../../../provider/kubernetes/crd";
import { customResourceDefinitionKind } from "../../../../provider/kubernetes/object";
import { crds } from "../../../../provider/models/objectstorage-v1alpha1/crds";
import {
  bucketClaimKind,
  bucketClassKind,
  modelName,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { startControlPlane } from "../../../../tools/local/control-plane";
import type { ControlPlane } from "../../../../tools/local/control-plane-access";
import { errorWith } from "../../../support/errors";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { owner } from "../../../support/models/objectstorage/objects";
import { validationCases } from "../../../support/models/objectstorage/validation-cases";
import { customResourceDefinitionsProvider } from "../../../support/providers";
import { ctx } from "../../../support/run";

// Each test continues the previous one.
describe("the custom resource definitions, on an API server of their own", function () {
  // A busy API server takes minutes to remove a CRD.
  this.timeout(300_000);
  const installed = new Lifecycle(customResourceDefinitionsProvider);
  const foreign = crds.find(({ spec }) => spec.names.kind === "Bucket") ?? assert.fail("no CRD of Bucket");
  const nextVersion = foreign.spec.versions.map((version) => ({ ...version, name: "v1alpha2" }));
  let plane: ControlPlane;
  let client: KubernetesClient;
  let inputs: Properties;
  let outputs: Properties;

  before(async () => {
    plane = await startControlPlane({ controllerManager: false });
    client = await ctx.clusters.connect({ kubeconfig: plane.kubeconfig });
    inputs = { kubernetes: { kubeconfig: plane.kubeconfig }, model: modelName, owner, removeCrds: true };
  });
  after(() => plane.stop());

  const read = (name: string) => client.get(customResourceDefinitionKind, { name });
  const present = async () =>
    (await client.list(customResourceDefinitionKind)).map(({ metadata }) => metadata.name);

  it("are rejected by the server without the approval annotation", async () => {
    const { metadata, spec } = foreign;
    await assert.rejects(
      client.create(customResourceDefinitionKind, { metadata: { name: metadata.name }, spec }),
      /protected groups must have approval annotation/,
    );
  });

  it("fail the run before anything is created if one serves only another version [OS1-004]", async () => {
    const { metadata, spec } = foreign;
    await client.create(customResourceDefinitionKind, { metadata, spec: { ...spec, versions: nextVersion } });
    await assert.rejects(
      installed.create(inputs),
      errorWith("UnusableCrd", metadata.name, /serves v1alpha2.* v1alpha1/, "AppBucket with a driver"),
    );
    assert.deepEqual(await present(), [metadata.name]);
  });

  it("are installed if absent, used unchanged if present, and still owned after a killed run [OS1-002] [OS1-004]", async () => {
    const versions = [
      ...nextVersion.map((version) => ({ ...version, storage: false })),
      ...foreign.spec.versions,
    ];
    const before = await client.patch(customResourceDefinitionKind, foreign.metadata, { spec: { versions } });
    await installed.create(inputs);
    ({ outputs } = await installed.create(inputs));
    assert.equal(outputs["clusterUid"], client.clusterUid);
    assert.deepEqual([(outputs["created"] as string[]).length, (await present()).length], [4, 5]);
    const { metadata, spec } = (await read(foreign.metadata.name)) ?? assert.fail("the CRD is gone");
    assert.deepEqual(
      [metadata.uid, metadata.annotations, spec],
      [before.metadata.uid, before.metadata.annotations, before["spec"]],
    );
  });

  it("have the scopes, names and subresources of COSI [OS1-001]", async () => {
    const table = await Promise.all(
      crds.map(async ({ metadata }) => {
        const { spec } = (await read(metadata.name)) as CustomResourceDefinition;
        const [version] = spec.versions;
        const columns = (version?.additionalPrinterColumns ?? []).map(({ name }) => name).join(",");
        return [
          spec.names.plural,
          spec.names.singular,
          spec.scope,
          version?.subresources !== undefined,
          columns,
        ];
      }),
    );
    assert.deepEqual(table, [
      ["buckets", "bucket", "Cluster", true, "Driver,Policy,Ready,Age"],
      ["bucketclasses", "bucketclass", "Cluster", false, "Driver,Policy,Age"],
      ["bucketclaims", "bucketclaim", "Namespaced", true, "Class,Bucket,Ready,Age"],
      ["bucketaccesses", "bucketaccess", "Namespaced", true, "Claim,Secret,Granted,Age"],
      ["bucketaccessclasses", "bucketaccessclass", "Cluster", false, "Driver,Authentication,Age"],
    ]);
  });

  it("validate objects like the CRDs of COSI v0.2.2 [OS1-003]", async () => {
    for (const { what, kind, fields, rejects } of validationCases) {
      const scope = ["BucketClaim", "BucketAccess"].includes(kind.kind) ? { namespace: "default" } : {};
      const created = client.create(kind, { ...fields, metadata: { name: "x", ...scope } }, { dryRun: true });
      if (rejects === undefined) await assert.doesNotReject(created, what);
      else await assert.rejects(created, rejects, what);
    }
  });

  it("default the policy and reject a claim status without bucketReady [OS1-015]", async () => {
    const created = await client.create(bucketClassKind, { metadata: { name: "x" }, driverName: "d" });
    assert.equal(created["deletionPolicy"], "Retain");
    await client.delete(bucketClassKind, { name: "x" });
    const claim = { namespace: "default", name: "x" };
    await client.create(bucketClaimKind, { metadata: claim, spec: { protocols: ["S3"] } });
    await assert.rejects(
      client.patchStatus(bucketClaimKind, claim, { bucketName: "b" }),
      /bucketReady: Required/,
    );
    await client.delete(bucketClaimKind, claim);
  });

  it("are retained by default, and deleted on request if the stack created them and no object remains [OS1-004] [CASE-U24]", async () => {
    await installed.delete({ ...outputs, removeCrds: false });
    const left = { namespace: "default", name: "left" };
    await client.create(bucketClaimKind, { metadata: left, spec: { protocols: ["S3"] } });
    await assert.rejects(
      installed.delete(outputs),
      errorWith("ObjectConflict", "removeCrds", "BucketClaim default/left"),
    );
    assert.equal((await present()).length, 5);
    await client.delete(bucketClaimKind, left);
    await installed.delete(outputs);
    assert.deepEqual(await present(), [foreign.metadata.name]);
  });
});
