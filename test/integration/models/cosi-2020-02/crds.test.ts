import assert from "node:assert/strict";
import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import type { CustomResourceDefinition } from "../../../../provider/kubernetes/crd";
import { customResourceDefinitionKind } from "../../../../provider/kubernetes/object";
import { crdsFor } from "../../../../provider/models/cosi-2020-02/crds";
import { kindsOf, modelNameOf } from "../../../../provider/models/cosi-2020-02/kinds";
import { protocolBlocks, protocolFields } from "../../../../provider/models/cosi-2020-02/specs";
import { crdsFor as inputsFor202007 } from "../../../../provider/models/cosi-2020-07/crds";
import * as model202007 from "../../../../provider/models/cosi-2020-07/kinds";
import { startControlPlane } from "../../../../tools/local/control-plane";
import type { ControlPlane } from "../../../../tools/local/control-plane-access";
import { errorWith } from "../../../support/errors";
import { Lifecycle } from "../../../support/lifecycle";
import { bucketSpec as spec202007 } from "../../../support/models/cosi-2020-07/crds";
import { owner } from "../../../support/models/objectstorage/objects";
import {
  brownfield,
  bucketSpec,
  contentSpec,
  greenfield,
  kinds,
  provisioner,
} from "../../../support/models/cosi-2020-02/sample-objects";
import { validationCases } from "../../../support/models/cosi-2020-02/validation-cases";
import { ctx } from "../../../support/run";
import { customResourceDefinitionsProvider as provider } from "../../../support/providers";

describe("the CRDs of the 2020-02-27 proposal", function () {
  this.timeout(180_000);
  const installed = new Lifecycle(provider);
  let plane: ControlPlane;
  let client: KubernetesClient;

  // Uses a dedicated server because CRDs are deleted. Tests that do not need the proposal's group use their own.
  before(async () => {
    plane = await startControlPlane({ controllerManager: false });
    client = await ctx.clusters.connect({ kubeconfig: plane.kubeconfig });
    await installed.create(inputsOf(modelNameOf("cosi.io")));
  });

  after(async () => {
    await plane.stop();
  });

  const inputsOf = (model: string) => ({ kubernetes: { kubeconfig: plane.kubeconfig }, model, owner });

  const read = (name: string) => client.get(customResourceDefinitionKind, { name });

  it("have the proposal's group, scopes, plurals and subresources, and kubectl columns [K02-013]", async () => {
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
      ["cosi.io", "v1alpha1", "buckets", "Namespaced", true, "Protocol,Class,Content,Secret,Phase,Age"],
      [
        "cosi.io",
        "v1alpha1",
        "bucketcontents",
        "Cluster",
        true,
        "Provisioner,Protocol,Policy,Namespace,Bucket,Phase,Age",
      ],
      ["cosi.io", "v1alpha1", "bucketclasses", "Cluster", false, "Provisioner,Protocols,Access,Policy,Age"],
    ]);
  });

  it("validate objects as the proposal specifies, including those from kubectl [K02-050] [K02-051] [K02-054] [K02-057] [K02-063] [K02-114]", async () => {
    for (const { what, kind, fields, rejects } of validationCases) {
      const scope = kind === kinds.bucket ? { namespace: "default" } : {};
      const created = client.create(kind, { ...fields, metadata: { name: "x", ...scope } }, { dryRun: true });
      if (rejects === undefined) await assert.doesNotReject(created, what);
      else await assert.rejects(created, rejects, what);
    }
  });

  it("default to rw and Retain, and have no other defaults [K02-052] [K02-053] [K02-113]", async () => {
    const create = (kind: (typeof kinds)["bucket"], namespace: string | undefined, fields: object) =>
      client.create(
        kind,
        { metadata: { name: "plain", ...(namespace === undefined ? {} : { namespace }) }, ...fields },
        { dryRun: true },
      );
    const { accessMode, releasePolicy, ...rest } = await create(kinds.bucketClass, undefined, greenfield);
    assert.deepEqual([accessMode, releasePolicy], ["rw", "Retain"]);
    assert.deepEqual(Object.keys(rest).sort(), [
      "apiVersion",
      "kind",
      "metadata",
      "provisioner",
      "supportedProtocols",
    ]);
    const content = await create(kinds.bucketContent, undefined, { spec: contentSpec });
    assert.deepEqual(content["spec"], { ...contentSpec, accessMode: "rw", releasePolicy: "Retain" });
    const bucket = await create(kinds.bucket, "default", { spec: bucketSpec });
    assert.deepEqual(bucket["spec"], bucketSpec);
  });

  it("keep every BucketContent field and prune unknown fields [K02-040] [K02-041] [K02-042]", async () => {
    const values: Record<string, string> = { signatureVersion: "V4" };
    const blocks = Object.entries(protocolBlocks).map(([protocol, block]) => {
      const fields = Object.entries(protocolFields).find(([name]) => name === protocol)?.[1] ?? [];
      return [block, Object.fromEntries(fields.map((field) => [field, values[field] ?? field]))] as const;
    });
    const spec = {
      ...contentSpec,
      provisioner,
      releasePolicy: "Delete",
      accessMode: "wo",
      bucketRef: { name: "photos", namespace: "shop", uuid: "u", resourceVersion: "7" },
      secretRef: { name: "gold-u", namespace: "cosi-system" },
      ...Object.fromEntries(blocks),
      parameters: { tier: "hot" },
    };
    const coloured = Object.fromEntries(
      blocks.map(([block, fields]) => [block, { ...fields, colour: "red" }]),
    );
    const created = await client.create(
      kinds.bucketContent,
      { metadata: { name: "full" }, spec: { ...spec, ...coloured, size: "9" } },
      { dryRun: true },
    );
    assert.deepEqual(created["spec"], spec);
    assert.equal(Object.keys(spec.parameters).length, 1);
  });

  it("have no bucketContentRef field [K02-055]", async () => {
    const created = await client.create(
      kinds.bucketClass,
      { metadata: { name: "old" }, ...brownfield, bucketContentRef: { name: "archive" } },
      { dryRun: true },
    );
    assert.equal(created["bucketContentRef"], undefined);
    assert.deepEqual(created["bucketIdentifier"], brownfield.bucketIdentifier);
  });

  it("have a status subresource, except on classes [K02-013] [K02-045] [K02-047] [K02-048]", async () => {
    const conditions = [{ type: "Deleting", status: "True" }];
    const cases = [
      [
        kinds.bucket,
        { name: "x", namespace: "default" },
        bucketSpec,
        ["Pending", "Bound"],
        { bucketContentName: "c" },
      ],
      [
        kinds.bucketContent,
        { name: "x" },
        contentSpec,
        ["Ready", "Retrying", "Failed", "Bound", "Released"],
        { message: "why" },
      ],
    ] as const;
    for (const [kind, reference, spec, phases, more] of cases) {
      const created = await client.create(kind, { metadata: reference, spec, status: { phase: "Bound" } });
      assert.equal(created["status"], undefined, kind.kind);
      for (const phase of phases) {
        const status = { phase, conditions, ...more };
        await client.patchStatus(kind, reference, status);
        const changed = await client.patch(kind, reference, { status: { phase: phases[0] } });
        assert.deepEqual(changed["status"], status, kind.kind);
      }
      await assert.rejects(
        client.patchStatus(kind, reference, { phase: "Deleted" }),
        /phase: Unsupported value/,
      );
      await client.delete(kind, reference);
    }
    const created = await client.create(
      kinds.bucketClass,
      { metadata: { name: "x" }, ...greenfield, spec: greenfield, status: { phase: "Bound" } },
      { dryRun: true },
    );
    assert.deepEqual([created["spec"], created["status"]], [undefined, undefined]);
  });

  it("are retained with foreign Buckets on destroy, and deleted on request once no objects remain [K02-015]", async () => {
    const group = "staying.example.com";
    const names = crdsFor(group).map(({ metadata }) => metadata.name);
    const { bucket } = kindsOf(group);
    const reference = { name: "kept", namespace: "default" };
    const inputs = inputsOf(modelNameOf(group));
    const { outputs } = await installed.create(inputs);
    await client.create(bucket, { metadata: reference, spec: bucketSpec });
    await installed.delete(outputs);
    for (const name of names) assert.ok(await read(name), name);
    const removing = await installed.update(outputs, { ...inputs, removeCrds: true });
    await assert.rejects(
      installed.delete(removing),
      errorWith("ObjectConflict", "removeCrds", "Bucket default/kept"),
    );
    for (const name of names) assert.ok(await read(name), name);
    assert.ok(await client.get(bucket, reference));
    await client.delete(bucket, reference);
    const remove = () => installed.delete(removing);
    // The server is slow to handle a newly established CRD.
    await remove().catch(remove);
    for (const name of names) assert.equal(await read(name), undefined, name);
  });

  /** Pairs each model with a CRD from the other. */
  const pairs = [
    { day: "2020-02-27", model: modelNameOf, own: crdsFor, others: inputsFor202007 },
    { day: "2020-07-08", model: model202007.modelNameOf, own: inputsFor202007, others: crdsFor },
  ];
  for (const { day, model, own, others } of pairs) {
    for (const kind of ["Bucket", "BucketClass"]) {
      it(`do not mistake the other proposal's ${kind} for that of ${day} [K02-014]`, async () => {
        const group = `${kind.toLowerCase()}-${day}.example.com`;
        const theirs = others(group).find(({ spec }) => spec.names.kind === kind);
        assert.ok(theirs);
        const { metadata, spec } = theirs;
        await client.create(customResourceDefinitionKind, { metadata, spec });
        const before = await read(metadata.name);
        await assert.rejects(installed.create(inputsOf(model(group))), (error: Error) => {
          for (const part of [
            metadata.name,
            "cosi20200227",
            "cosi20200708",
            "[UnusableCrd]",
            "another group",
          ]) {
            assert.ok(error.message.includes(part), `${part} in: ${error.message}`);
          }
          return true;
        });
        const after = await read(metadata.name);
        assert.equal(after?.metadata.uid, before?.metadata.uid);
        assert.deepEqual(after?.["spec"], before?.["spec"]);
        for (const { metadata: other } of own(group)) {
          if (other.name !== metadata.name) assert.equal(await read(other.name), undefined, other.name);
        }
      });
    }
  }

  it("coexist with the 2020-07-08 CRDs under another group [K02-014]", async () => {
    const beside = model202007.kindsOf("july.example.com");
    await installed.create(inputsOf(model202007.modelNameOf(beside.group)));
    await assert.rejects(
      installed.create(inputsOf(modelNameOf(beside.group))),
      errorWith("UnusableCrd", "february.cosi.io"),
    );
    const own = kindsOf("february.example.com");
    await installed.create(inputsOf(modelNameOf(own.group)));
    await client.create(beside.bucket, { metadata: { name: "photos" }, spec: spec202007 });
    const created = await client.create(own.bucket, {
      metadata: { name: "photos", namespace: "default" },
      spec: bucketSpec,
    });
    assert.deepEqual(created["spec"], bucketSpec);
    assert.equal(created.metadata.namespace, "default");
    assert.ok(await client.get(beside.bucket, { name: "photos" }));
  });
});
