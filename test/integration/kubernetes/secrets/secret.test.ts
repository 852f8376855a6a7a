import assert from "node:assert/strict";
import { errorWith } from "../../../support/errors";
import { secretProvider as provider } from "../../../support/providers";
import { removeFinalizers } from "../../../../provider/kubernetes/finalizers";
import { secretKind, type KubernetesObject } from "../../../../provider/kubernetes/object";
import {
  apiVersion,
  bucketAccessKind,
  finalizers,
  modelName,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { FailedResourceError } from "../../../../provider/pulumi/failed";
import { isRecord } from "../../../../provider/util/values";
import { fillQuota } from "../../../support/faults/quota";
import { cluster, newNamespace, type Cluster } from "../../../support/kubernetes/shared-cluster";
import {
  accessTo,
  claimedBucket,
  installDefinitions,
  statusOf,
} from "../../../support/models/objectstorage/objects";

type Inputs = Parameters<typeof provider.create>[0];
type Outputs = Parameters<NonNullable<typeof provider.update>>[1];

/** Outputs as Pulumi passes them back, with secrets unwrapped. */
function unwrapped(outs: unknown): Outputs {
  const plain = JSON.parse(JSON.stringify(outs), (_key, value: unknown) =>
    isRecord(value) && "4dabf18193072939515e22adb298388d" in value ? value["value"] : value,
  ) as Outputs;
  return plain;
}

async function update(id: string, olds: Outputs, news: Inputs): Promise<Outputs> {
  return unwrapped((await provider.update(id, olds, news)).outs);
}

describe("the Secret of an access", function () {
  this.timeout(120_000);
  let kube: Cluster;
  let inputs: Inputs;
  let namespace: string;

  const live = (): Promise<KubernetesObject | undefined> => kube.client.get(secretKind, inputs);
  const dataOf = (secret: KubernetesObject | undefined): Record<string, string> => {
    const data = isRecord(secret?.["data"]) ? secret["data"] : {};
    return Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, Buffer.from(String(value), "base64").toString()]),
    );
  };
  const accessGranted = () => statusOf(kube, bucketAccessKind, { namespace, name: inputs.owner.name });

  before(async () => {
    kube = await cluster();
    await installDefinitions(kube);
  });

  beforeEach(async () => {
    namespace = await newNamespace(kube);
    const { access, secretName } = await accessTo(kube, await claimedBucket(kube, namespace), "rw");
    inputs = {
      kubernetes: kube.target,
      namespace,
      name: secretName,
      owner: { apiVersion, kind: bucketAccessKind.kind, name: access.name, uid: access.uid },
      data: { BucketInfo: '{"key":"very-secret-1"}', second: "very-secret-2" },
      finalizer: finalizers.secret,
      model: modelName,
    };
  });

  it("is owned by its BucketAccess, is protected, and marks the access as granted [OS1-037]", async () => {
    await provider.create(inputs);
    const secret = await live();
    assert.deepEqual(secret?.metadata.ownerReferences, [{ ...inputs.owner, controller: true }]);
    assert.deepEqual(secret.metadata.finalizers, [finalizers.secret]);
    assert.equal(secret["type"], "Opaque");
    assert.deepEqual(dataOf(secret), inputs.data);
    assert.deepEqual(await accessGranted(), { accessGranted: true });
  });

  it("marks its values as secret in the state", async () => {
    const { outs } = await provider.create(inputs);
    const text = JSON.stringify(outs, (_key, value: unknown) =>
      isRecord(value) && "4dabf18193072939515e22adb298388d" in value ? "[secret]" : value,
    );
    assert.doesNotMatch(text, /very-secret/);
    assert.match(text, /"data":"\[secret\]"/);
  });

  it("leaves a foreign Secret unchanged on create, update and delete [DATA-007]", async () => {
    const { outs } = await provider.create(inputs);
    const olds = unwrapped(outs);
    await provider.delete("id", olds);
    const foreign = await kube.client.create(secretKind, { metadata: { namespace, name: inputs.name } });
    await assert.rejects(
      provider.create(inputs),
      errorWith("ForeignObject", "BucketAccess rw", "another name"),
    );
    await assert.rejects(
      update("id", olds, { ...inputs, data: { a: "b" } }),
      errorWith("ForeignObject", "BucketAccess rw", "another name"),
    );
    await provider.delete("id", olds);
    assert.equal((await live())?.metadata.resourceVersion, foreign.metadata.resourceVersion);
  });

  it("updates in place with the same UID and removes obsolete keys [OS1-047]", async () => {
    const { id, outs } = await provider.create(inputs);
    const before = await live();
    const data = { BucketInfo: "rotated" };
    assert.deepEqual(await provider.diff(id, unwrapped(outs), { ...inputs, data }), {
      changes: true,
      replaces: [],
      deleteBeforeReplace: true,
    });
    await update(id, unwrapped(outs), { ...inputs, data });
    const after = await live();
    assert.equal(after?.metadata.uid, before?.metadata.uid);
    assert.deepEqual(dataOf(after), data);
  });

  it("adopts the Secret from a killed run", async () => {
    await provider.create(inputs);
    const before = await live();
    await provider.create({ ...inputs, data: { BucketInfo: "second" } });
    const after = await live();
    assert.equal(after?.metadata.uid, before?.metadata.uid);
    assert.deepEqual(dataOf(after), { BucketInfo: "second" });
  });

  it("updates the BucketAccess first on delete, then removes its own finalizer", async () => {
    const { id, outs } = await provider.create(inputs);
    await provider.delete(id, unwrapped(outs));
    assert.equal(await live(), undefined);
    assert.deepEqual(await accessGranted(), { accessGranted: false });
    await provider.delete(id, unwrapped(outs));
  });

  it("shows no diff after a refresh without drift", async () => {
    const { id, outs } = await provider.create(inputs);
    const read = await provider.read(id, unwrapped(outs));
    assert.deepEqual(await provider.diff(id, unwrapped(read.props), inputs), {
      changes: false,
      replaces: [],
      deleteBeforeReplace: true,
    });
    const { data, owner, name } = unwrapped(read.inputs);
    assert.deepEqual({ data, owner, name }, { data: inputs.data, owner: inputs.owner, name: inputs.name });
    assert.equal("drift" in unwrapped(read.inputs), false);
  });

  it("shows no diff for state that predates annotations, with or without a refresh", async () => {
    const { id, outs } = await provider.create(inputs);
    const olds = unwrapped(outs);
    assert.equal(olds.annotations, null);
    Reflect.deleteProperty(olds, "annotations");
    const seen = unwrapped((await provider.read(id, olds)).props);
    assert.deepEqual({ ...seen, annotations: undefined }, { ...olds, annotations: undefined });
    for (const state of [olds, seen]) {
      assert.equal((await provider.diff(id, state, inputs)).changes, false);
    }
  });

  it("updates its annotations and owner reference in place", async () => {
    const { id, outs } = await provider.create(inputs);
    const before = await live();
    const annotations = { "example.com/team": "web" };
    const news = { ...inputs, annotations, owner: { ...inputs.owner, blockOwnerDeletion: true } };
    assert.deepEqual((await provider.diff(id, unwrapped(outs), news)).replaces, []);
    const olds = await update(id, unwrapped(outs), news);
    const after = await live();
    assert.equal(after?.metadata.uid, before?.metadata.uid);
    assert.deepEqual(after?.metadata.annotations, annotations);
    assert.deepEqual(after.metadata.ownerReferences, [
      { ...inputs.owner, controller: true, blockOwnerDeletion: true },
    ]);
    await update(id, olds, inputs);
    assert.equal((await live())?.metadata.annotations, undefined);
  });

  it("detects manual edits on refresh and reverts them", async () => {
    const { id, outs } = await provider.create(inputs);
    await kube.client.patch(secretKind, inputs, { data: { BucketInfo: "ZWRpdGVk" } });
    await removeFinalizers(kube.client, secretKind, inputs, undefined, [finalizers.secret]);
    await kube.client.patchStatus(bucketAccessKind, { namespace, name: "rw" }, { accessGranted: false });
    const seen = unwrapped((await provider.read(id, unwrapped(outs))).props);
    assert.deepEqual(seen.drift, [
      `finalizer ${finalizers.secret} is missing`,
      "data key BucketInfo was changed",
      "BucketAccess's status.accessGranted is not true",
    ]);
    assert.equal(seen.data["BucketInfo"], "edited");
    const diff = await provider.diff(id, seen, inputs);
    assert.equal(diff.changes, true);
    await update(id, seen, inputs);
    assert.deepEqual(dataOf(await live()), inputs.data);
    assert.deepEqual((await live())?.metadata.finalizers, [finalizers.secret]);
    assert.deepEqual(await accessGranted(), { accessGranted: true });
  });

  it("is recreated with the same content after a manual deletion", async () => {
    const { id, outs } = await provider.create(inputs);
    const before = await live();
    await kube.client.delete(secretKind, inputs);
    const seen = unwrapped((await provider.read(id, unwrapped(outs))).props);
    assert.deepEqual(seen.drift, ["is being deleted"]);
    await update(id, seen, inputs);
    const after = await live();
    assert.notEqual(after?.metadata.uid, before?.metadata.uid);
    assert.deepEqual(dataOf(after), inputs.data);
    await removeFinalizers(kube.client, secretKind, inputs, undefined, [finalizers.secret]);
    await kube.client.delete(secretKind, inputs);
    assert.deepEqual(await provider.read(id, seen), {});
  });

  it("is recreated when immutable only if its data must change", async () => {
    const { id, outs } = await provider.create(inputs);
    const lock = () => kube.client.patch(secretKind, inputs, { immutable: true });
    const locked = await lock();
    const rotated = { ...inputs, data: { BucketInfo: "rotated" } };
    const olds = await update(id, unwrapped(outs), rotated);
    const second = await live();
    assert.notEqual(second?.metadata.uid, locked.metadata.uid);
    assert.deepEqual(dataOf(second), rotated.data);
    assert.equal(olds.uid, second?.metadata.uid);

    await lock();
    const seen = unwrapped((await provider.read(id, olds)).props);
    assert.deepEqual(seen.drift, []);
    assert.equal((await provider.diff(id, seen, rotated)).changes, false);
    // The server still allows in-place changes to everything except the data.
    const annotated = { ...rotated, annotations: { "example.com/team": "shop" } };
    const third = await update(id, seen, annotated);
    assert.equal(third.uid, second?.metadata.uid);
    assert.equal((await live())?.metadata.annotations?.["example.com/team"], "shop");
    await update(id, third, inputs);
    const fourth = await live();
    assert.equal(fourth?.["immutable"], undefined);
    assert.deepEqual(dataOf(fourth), inputs.data);
    assert.deepEqual(fourth?.metadata.finalizers, [finalizers.secret]);
    assert.deepEqual(await accessGranted(), { accessGranted: true });
  });

  it("is reported as drifted on refresh if it is immutable and has stale data", async () => {
    const { id, outs } = await provider.create(inputs);
    await kube.client.patch(secretKind, inputs, { immutable: true, data: { BucketInfo: "b2xk" } });
    const seen = unwrapped((await provider.read(id, unwrapped(outs))).props);
    assert.deepEqual(seen.drift, ["is immutable", "data key BucketInfo was changed"]);
  });

  it("is kept, even after a manual deletion, if the quota has no room for a replacement", async () => {
    const { id, outs } = await provider.create(inputs);
    const before = await live();
    await kube.client.delete(secretKind, inputs);
    const lift = await fillQuota(kube.client, namespace);
    await assert.rejects(
      update(id, unwrapped(outs), inputs),
      /\[KubernetesRejected\] Secret .*unchanged.*create Secret \S+: 403 Forbidden: .*exceeded quota: full.*quota/,
    );
    assert.equal((await live())?.metadata.uid, before?.metadata.uid);
    assert.deepEqual(dataOf(await live()), inputs.data);
    await lift();
    await update(id, unwrapped(outs), inputs);
    assert.notEqual((await live())?.metadata.uid, before?.metadata.uid);
    assert.deepEqual(dataOf(await live()), inputs.data);
  });

  it("leaves an immutable foreign Secret unchanged", async () => {
    const metadata = { namespace, name: inputs.name };
    const foreign = await kube.client.create(secretKind, { metadata, immutable: true });
    await assert.rejects(
      provider.create(inputs),
      errorWith("ForeignObject", "BucketAccess rw", "another name"),
    );
    assert.equal((await live())?.metadata.resourceVersion, foreign.metadata.resourceVersion);
  });

  it("remains in the state with all its inputs if a failed write may have taken effect", async () => {
    const model = "objectstorage.k8s.io/v0";
    await assert.rejects(provider.create({ ...inputs, model }), (error) => {
      assert.ok(error instanceof FailedResourceError);
      assert.equal(error.id, `${namespace}/${inputs.name}`);
      assert.equal(error.properties["name"], inputs.name);
      assert.doesNotMatch(error.message, /very-secret/);
      return true;
    });
    assert.equal(await live(), undefined, "nothing is written for a model that is not known");
  });

  it("is replaced if its owner is unknown, but not if its data is unknown", async () => {
    const { id, outs } = await provider.create(inputs);
    const unknown = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";
    const owner = JSON.parse(JSON.stringify(unknown)) as Inputs["owner"];
    assert.deepEqual(await provider.diff(id, unwrapped(outs), { ...inputs, owner }), {
      changes: true,
      replaces: ["owner"],
      deleteBeforeReplace: true,
    });
    const unknownData = JSON.parse(`{"data":${JSON.stringify(unknown)}}`) as Pick<Inputs, "data">;
    const checked = await provider.check(inputs, { ...inputs, ...unknownData });
    assert.deepEqual(checked.failures, []);
    assert.deepEqual(await provider.diff(id, unwrapped(outs), { ...inputs, ...unknownData }), {
      changes: true,
      replaces: [],
      deleteBeforeReplace: true,
    });
  });

  it("names a foreign finalizer that blocks its deletion [CASE-U25]", async () => {
    const { id, outs } = await provider.create(inputs);
    await kube.client.patch(secretKind, inputs, { metadata: { finalizers: ["example.com/held"] } });
    await assert.rejects(
      provider.delete(id, unwrapped(outs)),
      /\[DeletionBlocked\] .* 30 s.* example\.com\/held/,
    );
    await removeFinalizers(kube.client, secretKind, inputs, undefined, ["example.com/held"]);
  });
});
