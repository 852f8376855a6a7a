import assert from "node:assert/strict";
import { resourceAnnotation } from "../../../../provider/kubernetes/ownership";
import { errorWith, assertCode } from "../../../support/errors";
import { Lifecycle } from "../../../support/lifecycle";
import { beginRun } from "../../../support/run";
import { cluster, newNamespace, type Cluster } from "../../../support/kubernetes/shared-cluster";
import { ownerAnnotations, owner } from "../../../support/models/objectstorage/objects";
import {
  installCrds202007,
  model202007,
  kinds,
  provisioner,
} from "../../../support/models/cosi-2020-07/crds";
import { defaultClassProvider202007 as provider } from "../../../support/providers";

const unknown = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

describe("the default BucketClass of a protocol", function () {
  this.timeout(120_000);
  const guards = new Lifecycle(provider);
  let kube: Cluster;
  let prefix: string;

  before(async () => {
    kube = await cluster();
    await installCrds202007(kube);
  });

  /** Other tests of the same cluster have default classes too. */
  async function clear(): Promise<void> {
    for (const { metadata } of await kube.client.list(kinds.bucketClass)) {
      await kube.client.delete(kinds.bucketClass, metadata);
    }
  }

  beforeEach(async () => {
    beginRun();
    await clear();
    prefix = await newNamespace(kube);
  });

  after(clear);

  const makeClass = (name: string, fields: object, annotations: Record<string, string> = {}) =>
    kube.client.create(kinds.bucketClass, {
      metadata: { name: `${prefix}-${name}`, annotations },
      provisioner,
      protocol: "s3",
      ...fields,
    });

  const guardOf = (name: string, changes: object = {}) => ({
    kubernetes: kube.target,
    owner,
    resource: `cosi:cosi20200708:BucketClass::${name}`,
    model: model202007,
    className: `${prefix}-${name}`,
    protocol: "s3",
    isDefault: true,
    ...changes,
  });

  it("is unique: a second is rejected in the preview within one program, otherwise before it is written [K07-052]", async () => {
    const silver = await makeClass("silver", {});
    assert.equal(silver["isDefaultBucketClass"], false);
    const { failures: none } = await guards.check({}, guardOf("gold"));
    assert.deepEqual(none, []);
    const { failures } = await guards.check({}, guardOf("other"));
    assert.equal(failures.length, 1);
    assertCode(failures[0], "DefaultClassConflict", `${prefix}-gold`, '"s3"');
    beginRun();
    await makeClass("theirs", { isDefaultBucketClass: true });
    await assert.rejects(
      guards.create(guardOf("gold")),
      new RegExp(`DefaultClassConflict.* ${prefix}-gold.* "s3": ${prefix}-theirs`),
    );
  });

  it("is separate for each protocol, cluster and group, ignoring the protocol's case", async () => {
    await makeClass("blobs", { isDefaultBucketClass: true, protocol: "azureblob" });
    await guards.create(guardOf("gold"));
    for (const changes of [{ protocol: "gcs" }, { model: "cosi-2020-07:july.cosi.io" }]) {
      const { failures } = await guards.check({}, guardOf("other", changes));
      assert.deepEqual(failures, []);
    }
    await assert.rejects(
      guards.create(guardOf("azure", { protocol: "azureBlob" })),
      errorWith("DefaultClassConflict", `: ${prefix}-blobs.`),
    );
  });

  it("can be rewritten by the same class, or by a replaced or renamed one", async () => {
    const { resource } = guardOf("gold");
    await makeClass(
      "gold",
      { isDefaultBucketClass: true },
      { ...ownerAnnotations, [resourceAnnotation]: resource },
    );
    const { outputs } = await guards.create(guardOf("gold"));
    const { inputs } = await guards.check({}, guardOf("gold"));
    assert.equal((await guards.diff(outputs, inputs)).changes, false);
    await guards.update(outputs, { ...guardOf("gold"), className: `${prefix}-golden` });
    beginRun();
    await guards.create({ ...guardOf("gold"), className: `${prefix}-golden` });
  });

  it("is looked up only when a class becomes the default", async () => {
    await makeClass("theirs", { isDefaultBucketClass: true });
    const { outputs } = await guards.create(guardOf("gold", { isDefault: false }));
    await assert.rejects(
      guards.update(outputs, guardOf("gold")),
      errorWith("DefaultClassConflict", `: ${prefix}-theirs.`),
    );
    await guards.update(
      { ...outputs, isDefault: true },
      guardOf("gold", { owner: "organization/shop/renamed" }),
    );
  });

  it("rejects a conflict that was unknown in the preview as soon as it is known", async () => {
    assert.deepEqual((await guards.check({}, guardOf("gold", { isDefault: unknown }))).failures, []);
    const { outputs } = await guards.create(guardOf("silver", { isDefault: false }));
    assert.equal((await guards.diff(outputs, guardOf("silver", { isDefault: unknown }))).changes, true);
    await guards.create(guardOf("gold"));
    // Only the server can confirm that two kubeconfigs point to the same cluster.
    const context = (JSON.parse(kube.kubeconfig) as { "current-context": string })["current-context"];
    const kubernetes = { ...kube.target, context };
    await assert.rejects(
      guards.create(guardOf("other", { kubernetes })),
      new RegExp(`DefaultClassConflict.* ${prefix}-other.* ${prefix}-gold`),
    );
  });

  it("shows no change after a refresh, and has nothing to delete", async () => {
    const { outputs } = await guards.create(guardOf("gold"));
    const { inputs } = await guards.check({}, guardOf("gold"));
    const seen = await guards.read(outputs);
    assert.equal((await guards.diff(seen.outputs, inputs)).changes, false);
    assert.equal((await guards.diff(outputs, seen.inputs)).changes, false);
    await guards.delete(seen.outputs);
  });
});
