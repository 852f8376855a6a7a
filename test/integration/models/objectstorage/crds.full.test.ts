import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import type { CustomResourceDefinition } from "../../../../provider/kubernetes/crd";
import { customResourceDefinitionKind, type KubernetesObject } from "../../../../provider/kubernetes/object";
import { ownerAnnotation } from "../../../../provider/kubernetes/ownership";
import { waitForDeletion } from "../../../../provider/kubernetes/finalizers";
import { crds } from "../../../../provider/models/objectstorage-v1alpha1/crds";
import {
  bucketClaimKind,
  bucketClassKind,
  modelName,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { createProvider as claimProvider } from "../../../../provider/resources/controller/bucket-claim";
import { startControlPlane } from "../../../../tools/local/control-plane";
import type { ControlPlane } from "../../../../tools/local/control-plane-access";
import { errorWith } from "../../../support/errors";
import { validatingBindingKind, validatingPolicyKind } from "../../../support/faults/admission-kinds";
import { untilInEffect } from "../../../support/faults/policy-propagation";
import { Lifecycle, printed } from "../../../support/lifecycle";
import { ctx, inCurrentRun } from "../../../support/run";
import { customResourceDefinitionsProvider as provider } from "../../../support/providers";

const owner = "organization/shop/test";

describe("the custom resource definitions", function () {
  // A busy API server takes minutes to remove a CRD.
  this.timeout(300_000);
  const installed = new Lifecycle(provider);
  let plane: ControlPlane;
  let client: KubernetesClient;
  let inputs: Record<string, unknown>;

  // One server per test, because deleting a newly established CRD sometimes takes minutes.
  beforeEach(async () => {
    plane = await startControlPlane({ controllerManager: false });
    client = await ctx.clusters.connect({ kubeconfig: plane.kubeconfig });
    inputs = { kubernetes: { kubeconfig: plane.kubeconfig }, model: modelName, owner };
  });

  afterEach(async () => {
    await plane.stop();
  });

  const read = (name: string): Promise<KubernetesObject | undefined> =>
    client.get(customResourceDefinitionKind, { name });

  async function remove(name: string): Promise<void> {
    const found = await read(name);
    if (found === undefined) return;
    await client.delete(customResourceDefinitionKind, { name });
    await waitForDeletion(client, customResourceDefinitionKind, { name }, found.metadata.uid);
  }

  function definitionOf(kind: string): CustomResourceDefinition {
    const found = crds.find(({ spec }) => spec.names.kind === kind);
    assert.ok(found);
    return found;
  }

  /** Creates a foreign CRD with a different version or scope. */
  async function createForeign(
    kind: string,
    changes: Partial<CustomResourceDefinition["spec"]>,
  ): Promise<void> {
    const { metadata, spec } = definitionOf(kind);
    await client.create(customResourceDefinitionKind, { metadata, spec: { ...spec, ...changes } });
  }

  it("are reported if their scope differs, or if a claim in controller mode needs another version [OS1-004]", async () => {
    const claim = (adopt: boolean) =>
      new Lifecycle(inCurrentRun(claimProvider)).create({
        mode: "controller",
        kubernetes: inputs["kubernetes"],
        owner,
        resource: "Component::photos",
        namespace: "default",
        name: "photos",
        spec: { bucketClassName: "gold", protocols: ["S3"] },
        adopt,
        timeoutSeconds: 0.05,
      });
    await assert.rejects(claim(false), errorWith("ClassNotFound", "gold"));
    await createForeign("Bucket", { scope: "Namespaced" });
    await assert.rejects(installed.create(inputs), errorWith("UnusableCrd", /scope is Namespaced.* Cluster/));
    for (const kind of ["BucketClass", "BucketClaim"]) {
      const versions = definitionOf(kind).spec.versions.map((version) => ({ ...version, name: "v1alpha3" }));
      await createForeign(kind, { versions });
    }
    const isDiscovered = (kind: typeof bucketClassKind) =>
      client.requireVersion(kind, { name: "*" }).then(
        () => false,
        () => true,
      );
    while (!(await isDiscovered(bucketClassKind)) || !(await isDiscovered(bucketClaimKind))) await pause(100);
    for (const adopt of [false, true])
      await assert.rejects(claim(adopt), errorWith("UnusableCrd", /v1alpha1, but .* only \S+v1alpha3/));
  });

  it("are retained with a warning if the ownership annotation was removed", async () => {
    const { outputs } = await installed.create({ ...inputs, removeCrds: true });
    const name = "buckets.objectstorage.k8s.io";
    await client.patch(
      customResourceDefinitionKind,
      { name },
      { metadata: { annotations: { [ownerAnnotation]: null } } },
    );
    const lines = await printed(() => installed.delete(outputs));
    assert.deepEqual(lines, [
      `warning: CustomResourceDefinition ${name}: was not deleted, because this stack does not own it`,
    ]);
    assert.ok(await read(name));
    assert.equal(await read("bucketclaims.objectstorage.k8s.io"), undefined);
  });

  it("are deleted on request after a stack rename, because an update re-annotates only the owned CRDs", async () => {
    const { outputs } = await installed.create({ ...inputs, removeCrds: true });
    const foreign = "bucketclasses.objectstorage.k8s.io";
    const ofOther = { metadata: { annotations: { [ownerAnnotation]: "organization/shop/other" } } };
    await client.patch(customResourceDefinitionKind, { name: foreign }, ofOther);
    const renamed = { ...inputs, removeCrds: true, owner: "organization/shop/renamed" };
    assert.equal((await installed.diff(outputs, renamed)).changes, true);
    const updated = await installed.update(outputs, renamed);
    assert.equal((await installed.diff(updated, renamed)).changes, false);
    const marks = await Promise.all(
      crds.map(async ({ metadata }) => (await read(metadata.name))?.metadata.annotations),
    );
    assert.deepEqual(
      marks.map((annotations) => annotations?.[ownerAnnotation]),
      crds.map(({ metadata }) => (metadata.name === foreign ? "organization/shop/other" : renamed.owner)),
    );
    const lines = await printed(() => installed.delete(updated));
    assert.deepEqual(lines, [
      `warning: CustomResourceDefinition ${foreign}: was not deleted, because this stack does not own it`,
    ]);
    for (const { metadata } of crds) {
      assert.equal((await read(metadata.name)) !== undefined, metadata.name === foreign, metadata.name);
    }
  });

  it("are re-annotated by the next update if the first attempt after a stack rename failed", async () => {
    const { outputs } = await installed.create(inputs);
    const renamed = { ...inputs, owner: "organization/shop/renamed" };
    await installed.update(outputs, renamed);
    const updated = await installed.update(outputs, renamed);
    assert.equal((updated["created"] as string[]).length, 5);
    assert.deepEqual(await printed(() => installed.delete({ ...updated, removeCrds: true })), []);
    assert.equal(await read("buckets.objectstorage.k8s.io"), undefined);
  });

  it("are used with their old annotation and a warning if the renamed stack may not update them", async () => {
    const { outputs } = await installed.create(inputs);
    const [definition] = crds;
    assert.ok(definition);
    const { name } = definition.metadata;
    await denyUpdates();
    const annotations = { probe: "1" };
    await untilInEffect("the policy works", async () => {
      const patched = client.patch(customResourceDefinitionKind, { name }, { metadata: { annotations } });
      return patched.then(
        () => false,
        () => true,
      );
    });
    const renamed = { ...inputs, owner: "organization/shop/renamed" };
    const lines = await printed(() => installed.update(outputs, renamed));
    assert.equal(lines.length, crds.length);
    assert.match(lines.join("\n"), /former name organization\/shop\/test/);
    assert.equal((await read(name))?.metadata.annotations?.[ownerAnnotation], owner);
  });

  async function denyUpdates(): Promise<void> {
    const metadata = { name: "denied" };
    const { apiVersion, plural } = customResourceDefinitionKind;
    const [group = ""] = apiVersion.split("/");
    const rule = { apiGroups: [group], apiVersions: ["*"], resources: [plural], operations: ["UPDATE"] };
    const validations = [{ expression: "false", reason: "Forbidden" }];
    await client.create(validatingPolicyKind, {
      metadata,
      spec: { failurePolicy: "Fail", matchConstraints: { resourceRules: [rule] }, validations },
    });
    await client.create(validatingBindingKind, {
      metadata,
      spec: { policyName: metadata.name, validationActions: ["Deny"] },
    });
  }

  it("use the stack id that the program sets after state loss, and keep it when the option is removed", async () => {
    const { outputs: anew } = await installed.create(inputs);
    assert.match(String(anew["stackId"]), /^[-0-9a-f]{36}$/);
    const given = { ...inputs, givenStackId: "0b2f4f3c-6f2c-4d0e-9a57-0d2f6f0f7a11" };
    assert.equal((await installed.diff(anew, given)).changes, true);
    const told = await installed.update(anew, given);
    assert.equal(told["stackId"], given.givenStackId);
    assert.equal((await installed.diff(told, given)).changes, false);
    const kept = await installed.update(told, inputs);
    assert.equal(kept["stackId"], given.givenStackId);
    const { failures } = await installed.check({}, { ...inputs, givenStackId: "photos" });
    assert.match(failures.join(), /^\[InvalidArgument\] stackId is "photos".* pulumi-cosi\/stack-id/);
  });

  it("show no diff after a refresh, and are reinstalled if one was removed", async () => {
    const { outputs } = await installed.create(inputs);
    const { inputs: checked } = await installed.check(inputs, inputs);
    assert.equal((await installed.diff((await installed.read(outputs)).outputs, checked)).changes, false);
    await remove("buckets.objectstorage.k8s.io");
    const seen = await installed.read(outputs);
    assert.deepEqual(seen.outputs["drift"], ["buckets.objectstorage.k8s.io is gone"]);
    assert.equal((await installed.diff(seen.outputs, checked)).changes, true);
    await installed.update(seen.outputs, inputs);
    assert.ok(await read("buckets.objectstorage.k8s.io"));
  });
});
