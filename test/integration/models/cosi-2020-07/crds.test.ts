import assert from "node:assert/strict";
import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import type { CustomResourceDefinition } from "../../../../provider/kubernetes/crd";
import { customResourceDefinitionKind, type KubernetesKind } from "../../../../provider/kubernetes/object";
import { crdsFor } from "../../../../provider/models/cosi-2020-07/crds";
import { kindsOf, modelNameOf } from "../../../../provider/models/cosi-2020-07/kinds";
import { startControlPlane } from "../../../../tools/local/control-plane";
import type { ControlPlane } from "../../../../tools/local/control-plane-access";
import { errorWith } from "../../../support/errors";
import { Lifecycle } from "../../../support/lifecycle";
import { owner } from "../../../support/models/objectstorage/objects";
import { bucketSpec, kinds, provisioner } from "../../../support/models/cosi-2020-07/crds";
import { namespaced, validationCases } from "../../../support/models/cosi-2020-07/validation-cases";
import { ctx } from "../../../support/run";
import { customResourceDefinitionsProvider as provider } from "../../../support/providers";

const text = { type: "string" } as const;
const object = (properties: object) => ({ type: "object", properties });

/** A CRD installed by someone else. */
function stranger(
  group: string,
  kind: string,
  scope: "Cluster" | "Namespaced",
  properties: object,
): CustomResourceDefinition {
  const wanted = crdsFor(group).find(({ spec }) => spec.names.kind === kind);
  assert.ok(wanted);
  const schema = { openAPIV3Schema: object(properties) };
  const versions = [{ name: "v1alpha1", served: true, storage: true, schema }];
  return { metadata: { name: wanted.metadata.name }, spec: { ...wanted.spec, scope, versions } };
}

/** The 2020-02-27 CRDs whose names conflict with this proposal's, reduced to the differences. */
const crds202002 = {
  bucket: (group: string) =>
    stranger(group, "Bucket", "Namespaced", { spec: object({ requestProtocol: text }) }),
  bucketClass: (group: string) =>
    stranger(group, "BucketClass", "Cluster", {
      provisioner: text,
      supportedProtocols: { type: "array", items: text },
    }),
};

describe("the CRDs of the 2020-07-08 proposal", function () {
  this.timeout(180_000);
  const installed = new Lifecycle(provider);
  let plane: ControlPlane;
  let client: KubernetesClient;

  // Uses a dedicated server because CRDs are deleted. Tests that do not need the proposal's group use their own,
  // because the server is slow to handle recreated CRDs.
  before(async () => {
    plane = await startControlPlane({ controllerManager: false });
    client = await ctx.clusters.connect({ kubeconfig: plane.kubeconfig });
    await installed.create(inputsOf("cosi.io"));
  });

  after(async () => {
    await plane.stop();
  });

  afterEach(async () => {
    for (const kind of [kinds.bucket, kinds.bucketClass, kinds.bucketAccess, kinds.bucketAccessClass]) {
      for (const { metadata } of await client.list(kind)) await client.delete(kind, metadata);
    }
  });

  const inputsOf = (group: string) => ({
    kubernetes: { kubeconfig: plane.kubeconfig },
    model: modelNameOf(group),
    owner,
  });

  const read = (name: string) => client.get(customResourceDefinitionKind, { name });

  it("have the proposal's group, scopes, plurals and subresources, and kubectl columns [K07-011]", async () => {
    const table = await Promise.all(
      crdsFor("cosi.io").map(async ({ metadata }) => {
        const { spec } = (await read(metadata.name)) as CustomResourceDefinition;
        const [version] = spec.versions;
        const columns = (version?.additionalPrinterColumns ?? []).map(({ name }) => name).join(",");
        const status = version?.subresources?.status !== undefined;
        return [spec.group, version?.name, spec.names.plural, spec.scope, status, columns];
      }),
    );
    assert.deepEqual(table, [
      ["cosi.io", "v1alpha1", "buckets", "Cluster", true, "Provisioner,Protocol,Policy,Phase,Age"],
      ["cosi.io", "v1alpha1", "bucketclasses", "Cluster", false, "Provisioner,Protocol,Policy,Default,Age"],
      ["cosi.io", "v1alpha1", "bucketrequests", "Namespaced", true, "Protocol,Class,Bucket,Phase,Age"],
      ["cosi.io", "v1alpha1", "bucketaccesses", "Cluster", true, "Provisioner,Namespace,Request,Phase,Age"],
      ["cosi.io", "v1alpha1", "bucketaccessclasses", "Cluster", false, "Provisioner,Protocol,Age"],
      ["cosi.io", "v1alpha1", "bucketaccessrequests", "Namespaced", true, "Bucket,Class,Secret,Phase,Age"],
    ]);
  });

  it("validate objects as the proposal specifies, including those from kubectl [K07-020] [K07-046] [K07-053] [K07-076] [K07-114]", async () => {
    for (const { what, kind, fields, rejects } of validationCases) {
      const scope = namespaced.includes(kind.kind) ? { namespace: "default" } : {};
      const created = client.create(kind, { ...fields, metadata: { name: "x", ...scope } }, { dryRun: true });
      if (rejects === undefined) await assert.doesNotReject(created, what);
      else await assert.rejects(created, rejects, what);
    }
  });

  it("default to Retain, private and a non-default class [K07-038]", async () => {
    const bucket = await client.create(kinds.bucket, { metadata: { name: "legacy" }, spec: bucketSpec });
    assert.deepEqual(bucket["spec"], {
      ...bucketSpec,
      releasePolicy: "Retain",
      anonymousAccessMode: "private",
    });
    for (const releasePolicy of ["retain", "Recycle", ""]) {
      await assert.rejects(
        client.patch(kinds.bucket, { name: "legacy" }, { spec: { releasePolicy } }),
        /releasePolicy: Unsupported value.*supported values: "Retain", "Delete"/,
      );
    }
    await client.patch(kinds.bucket, { name: "legacy" }, { spec: { releasePolicy: "Delete" } });
    const named = await client.create(kinds.bucketClass, {
      metadata: { name: "gold" },
      provisioner,
      protocol: "s3",
    });
    const { releasePolicy, anonymousAccessMode, isDefaultBucketClass } = named;
    assert.deepEqual(
      [releasePolicy, anonymousAccessMode, isDefaultBucketClass],
      ["Retain", "private", false],
    );
  });

  it("keep every protocol-specific field and prune unknown fields [K07-047]", async () => {
    const members = {
      azureBlob: { containerName: "c", storageAccount: "a" },
      s3: { endpoint: "https://s3", bucketName: "b", region: "eu", signatureVersion: "V4" },
      gcs: { bucketName: "b", privateKeyName: "k", projectId: "p", serviceAccount: "s" },
    };
    for (const [signature, member] of Object.entries(members)) {
      const protocol = { protocolSignature: signature, [signature]: { ...member, colour: "red" } };
      const name = signature.toLowerCase();
      await client.create(kinds.bucket, { metadata: { name }, spec: { ...bucketSpec, protocol, size: "9" } });
      const spec = (await client.get(kinds.bucket, { name }))?.["spec"] as Record<string, unknown>;
      assert.deepEqual(spec["protocol"], { protocolSignature: signature, [signature]: member });
      assert.equal(spec["size"], undefined);
    }
    const signed = (signatureVersion: string) =>
      client.patch(kinds.bucket, { name: "s3" }, { spec: { protocol: { s3: { signatureVersion } } } });
    await signed("V2");
    await assert.rejects(signed("v4"), /signatureVersion: Unsupported value: "v4"/);
  });

  it("have top-level fields on classes and a status subresource on other kinds [K07-012]", async () => {
    const specs: [KubernetesKind, object, object][] = [
      [kinds.bucket, bucketSpec, { parameters: { tier: "hot" } }],
      [kinds.bucketRequest, { protocol: "s3" }, { bucketInstanceName: "legacy" }],
      [
        kinds.bucketAccessRequest,
        { bucketInstance: "legacy", bucketAccessClassName: "read", serviceAccountName: "web" },
        { bucketAccessName: "bucketaccess-x-default" },
      ],
      [
        kinds.bucketAccess,
        {
          bucketAccessRequestName: "x",
          bucketAccessRequestNamespace: "default",
          serviceAccountName: "web",
          provisioner,
        },
        { parameters: { tier: "hot" } },
      ],
    ];
    for (const [kind, spec, change] of specs) {
      const reference = { name: "x", ...(namespaced.includes(kind.kind) ? { namespace: "default" } : {}) };
      const created = await client.create(kind, { metadata: reference, spec, status: { phase: "Bound" } });
      assert.equal(created["status"], undefined, kind.kind);
      await client.patchStatus(kind, reference, { phase: "Bound" });
      const changed = await client.patch(kind, reference, { spec: change, status: { phase: "Deleting" } });
      assert.deepEqual(changed["status"], { phase: "Bound" }, kind.kind);
    }
    for (const kind of [kinds.bucketClass, kinds.bucketAccessClass]) {
      const fields = { provisioner, protocol: "s3", spec: { protocol: "gcs" }, status: { phase: "Bound" } };
      const created = await client.create(kind, { metadata: { name: "x" }, ...fields });
      assert.equal(created["protocol"], "s3", kind.kind);
      assert.equal(created["spec"], undefined, kind.kind);
      assert.equal(created["status"], undefined, kind.kind);
    }
  });

  it("are retained with a released Bucket on destroy, and deleted on request once no objects remain [K07-014]", async () => {
    const group = "released.example.com";
    const names = crdsFor(group).map(({ metadata }) => metadata.name);
    const { bucket } = kindsOf(group);
    const inputs = inputsOf(group);
    const { outputs } = await installed.create(inputs);
    await client.create(bucket, { metadata: { name: "kept" }, spec: bucketSpec });
    await client.patchStatus(bucket, { name: "kept" }, { phase: "Released" });
    await installed.delete(outputs);
    for (const name of names) assert.ok(await read(name), name);
    assert.ok(await client.get(bucket, { name: "kept" }));
    const removing = await installed.update(outputs, { ...inputs, removeCrds: true });
    await assert.rejects(
      installed.delete(removing),
      errorWith("ObjectConflict", "removeCrds", "Bucket kept"),
    );
    for (const name of names) assert.ok(await read(name), name);
    assert.ok(await client.get(bucket, { name: "kept" }));
    await client.delete(bucket, { name: "kept" });
    const remove = () => installed.delete(removing);
    // The server is slow to handle a newly established CRD.
    await remove().catch(remove);
    for (const name of names) assert.equal(await read(name), undefined, name);
  });

  it("do not overwrite the 2020-02-27 CRDs, and coexist with them under another group [K07-013]", async () => {
    for (const [key, foreign] of Object.entries(crds202002)) {
      const group = `${key.toLowerCase()}.example.com`;
      const { metadata } = await client.create(customResourceDefinitionKind, foreign(group));
      const before = await read(metadata.name);
      await assert.rejects(installed.create(inputsOf(group)), (error: Error) => {
        for (const part of [metadata.name, "2020-02-27", "2020-07-08", "[UnusableCrd]", "another group"]) {
          assert.ok(error.message.includes(part), `${part} in: ${error.message}`);
        }
        return true;
      });
      const after = await read(metadata.name);
      assert.equal(after?.metadata.uid, before?.metadata.uid);
      assert.deepEqual(after?.["spec"], before?.["spec"]);
      for (const { metadata: other } of crdsFor(group)) {
        if (other.name !== metadata.name) assert.equal(await read(other.name), undefined, other.name);
      }
    }
    const group = "bucket.example.com";
    const beside = kindsOf(`july.${group}`);
    await installed.create(inputsOf(beside.group));
    await client.create(beside.bucket, { metadata: { name: "legacy" }, spec: bucketSpec });
    const theirs = { metadata: { name: "legacy", namespace: "default" }, spec: { requestProtocol: "s3" } };
    const created = await client.create(kindsOf(group).bucket, theirs);
    assert.deepEqual(created["spec"], theirs.spec);
    assert.ok(await client.get(beside.bucket, { name: "legacy" }));
  });

  it("are reported as incompatible on refresh once overwritten, which fails the next up", async () => {
    const group = "swapped.example.com";
    const { outputs } = await installed.create(inputsOf(group));
    const { metadata, spec } = crds202002.bucketClass(group);
    await client.patch(customResourceDefinitionKind, metadata, { spec: { versions: spec.versions } });
    const seen = await installed.read(outputs);
    assert.deepEqual(seen.outputs["drift"], [`${metadata.name} is incompatible`]);
    assert.equal((await installed.diff(seen.outputs, inputsOf(group))).changes, true);
    await assert.rejects(
      installed.update(seen.outputs, inputsOf(group)),
      errorWith("UnusableCrd", "supportedProtocols", "2020-02-27"),
    );
  });

  it("reject an existing CRD that would prune written fields", async () => {
    const group = "dropping.example.com";
    await client.create(
      customResourceDefinitionKind,
      stranger(group, "BucketClass", "Cluster", { provisioner: text }),
    );
    await assert.rejects(
      installed.create(inputsOf(group)),
      errorWith("UnusableCrd", "bucketclasses.dropping.example.com", "no field protocol"),
    );
    assert.equal(await read(`buckets.${group}`), undefined);
  });
});
