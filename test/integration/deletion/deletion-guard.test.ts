import assert from "node:assert/strict";
import { ownerAnnotation, stackIdAnnotation } from "../../../provider/kubernetes/ownership";
import { bucketClassKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { assertCode, errorWith } from "../../support/errors";
import { Lifecycle } from "../../support/lifecycle";
import { cluster, newNamespace, type Cluster } from "../../support/kubernetes/shared-cluster";
import { installDefinitions, ownerAnnotations, owner } from "../../support/models/objectstorage/objects";
import { deletionGuardProvider as provider } from "../../support/providers";

const unknown = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

describe("the deletion guard", function () {
  this.timeout(120_000);
  const guard = new Lifecycle(provider);
  let kube: Cluster;
  let name: string;

  before(async () => {
    kube = await cluster();
    await installDefinitions(kube);
  });

  beforeEach(async () => {
    name = await newNamespace(kube);
  });

  const newClass = async (annotations: Record<string, string> = ownerAnnotations) => {
    const fields = { driverName: "cosi.example.com", deletionPolicy: "Retain" };
    const { metadata } = await kube.client.create(bucketClassKind, {
      metadata: { name, annotations },
      ...fields,
    });
    return metadata.uid;
  };
  const inputsFor = (uid: string | undefined) => ({
    kubernetes: kube.target,
    kind: bucketClassKind,
    object: { name, uid },
    owner,
  });

  it("allows deleting an owned object, an owned replacement or a missing object", async () => {
    const { outputs } = await guard.create(inputsFor(await newClass()));
    await guard.delete(outputs);
    await kube.client.delete(bucketClassKind, { name });
    await guard.delete(outputs);
    await newClass();
    await guard.delete(outputs);
  });

  it("blocks deleting a foreign replacement", async () => {
    const { outputs } = await guard.create(inputsFor(await newClass()));
    await kube.client.delete(bucketClassKind, { name });
    await newClass({});
    const { outputs: seen } = await guard.read(outputs);
    await assert.rejects(
      guard.delete(seen),
      errorWith("ForeignObject", `BucketClass ${name} was replaced`, "Delete it"),
    );
  });

  for (const [whose, annotations, told] of [
    [
      "a stack of that name in another state",
      { ...ownerAnnotations, [stackIdAnnotation]: "another" },
      "with a different state",
    ],
    [
      "another stack of this state, such as a copy",
      { ...ownerAnnotations, [ownerAnnotation]: "organization/shop/copy" },
      "copy",
    ],
  ] as const) {
    it(`blocks deleting an object that ${whose} recreated or annotated, and does not advise deleting it`, async () => {
      const { outputs } = await guard.create(inputsFor(await newClass()));
      const refused = async (): Promise<void> => {
        await assert.rejects(guard.delete(outputs), ({ message }: Error) => {
          assertCode(
            message,
            "ForeignObject",
            "BucketClass ",
            "pulumi state delete",
            /pulumi stack rm --force.*never.*pulumi destroy/,
          );
          assert.ok(message.includes(told), message);
          assert.doesNotMatch(message, /delete it/i);
          return true;
        });
      };
      await kube.client.patch(bucketClassKind, { name }, { metadata: { annotations } });
      await refused();
      await kube.client.delete(bucketClassKind, { name });
      await newClass(annotations);
      await refused();
    });
  }

  it("allows deleting an owned object if its annotations were removed or the state records no stack", async () => {
    const { outputs } = await guard.create(inputsFor(await newClass({})));
    await guard.delete(outputs);
    await kube.client.patch(bucketClassKind, { name }, { metadata: { annotations: ownerAnnotations } });
    await guard.delete({ ...outputs, owner: "", kubernetes: { kubeconfig: kube.target.kubeconfig } });
  });

  it("is deleted before its object is replaced, and ignores an absent UID", async () => {
    const inputs = inputsFor(await newClass());
    const { outputs } = await guard.create(inputs);
    const plan = async (object: unknown) =>
      guard.diff(outputs, (await guard.check(inputs, { ...inputs, object })).inputs);
    for (const uid of ["another", unknown]) {
      const { changes, replaces } = await plan({ name, uid });
      assert.deepEqual([changes, replaces], [true, []]);
    }
    for (const object of [unknown, { name: unknown, uid: unknown }]) {
      const { replaces, deleteBeforeReplace } = await plan(object);
      assert.deepEqual([replaces, deleteBeforeReplace], [["object"], true]);
    }
    assert.equal((await plan({ name })).changes, false);
    const renamed = { ...inputs, owner: "organization/shop/renamed" };
    assert.deepEqual(await guard.diff(outputs, renamed), {
      changes: true,
      replaces: [],
      deleteBeforeReplace: true,
    });
    assert.equal((await guard.update(outputs, renamed))["owner"], "organization/shop/renamed");
  });
});
