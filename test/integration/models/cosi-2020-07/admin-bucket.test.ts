import assert from "node:assert/strict";
import { addFinalizers, removeFinalizers } from "../../../../provider/kubernetes/finalizers";
import { namespaceKind } from "../../../../provider/kubernetes/object";
import {
  ownerAnnotation,
  resourceAnnotation,
  stackIdAnnotation,
} from "../../../../provider/kubernetes/ownership";
import { bind, unbind } from "../../../../provider/models/cosi-2020-07/bindings";
import { provisionerLabel, finalizer } from "../../../../provider/models/cosi-proposals/objects";
import { setPhase } from "../../../../provider/models/cosi-2020-07/status";
import { errorWith } from "../../../support/errors";
import { Lifecycle, printed } from "../../../support/lifecycle";
import { beginRun } from "../../../support/run";
import { cluster, newNamespace, stackId, type Cluster } from "../../../support/kubernetes/shared-cluster";
import { ownerAnnotations, owner, statusOf } from "../../../support/models/objectstorage/objects";
import {
  bucketSpec,
  installCrds202007,
  model202007,
  kinds,
  provisioner,
} from "../../../support/models/cosi-2020-07/crds";
import { adminBucketProvider202007 as provider } from "../../../support/providers";

const resource = "cosi:cosi20200708:Bucket::legacy";

describe("an admin-created Bucket (proposal of 2020-07-08)", function () {
  this.timeout(120_000);
  const buckets = new Lifecycle(provider);
  let kube: Cluster;
  /** The objects are cluster-scoped, so each test uses a unique name. */
  let name: string;

  before(async () => {
    kube = await cluster();
    await installCrds202007(kube);
  });

  beforeEach(async () => {
    beginRun();
    name = await newNamespace(kube);
  });

  const inputsOf = (changes: object = {}) => ({
    kubernetes: kube.target,
    owner,
    resource,
    model: model202007,
    name,
    provisioner,
    anonymousAccessMode: "private",
    permittedNamespaces: [{ name }],
    protocol: "s3",
    protocolFields: { bucketName: "legacy", region: "eu-7" },
    ...changes,
  });

  const live = async () => {
    const found = await kube.client.get(kinds.bucket, { name });
    assert.ok(found);
    return { metadata: found.metadata, spec: found["spec"] as Record<string, unknown> };
  };

  const uidOfNamespace = async () => {
    const uid = (await kube.client.get(namespaceKind, { name }))?.metadata.uid;
    assert.ok(uid);
    return uid;
  };

  const entry = "bucketaccess-web-team-a:team-a/photos";

  /** Simulates another stack binding an access. */
  async function bindTo(): Promise<void> {
    await bind(kube.client, kinds, name, entry);
    await setPhase(kube.client, kinds.bucket, { name }, { phase: "Bound" });
  }

  it("is written as declared, with the namespace's live UID, and is released [K07-045] [K07-084]", async () => {
    const parameters = { tier: "hot" };
    const inputs = inputsOf({ labels: { team: "a" }, annotations: { note: "old" }, parameters });
    const { id } = await buckets.create(inputs);
    assert.equal(id, name);
    const { metadata, spec } = await live();
    assert.deepEqual(spec, {
      provisioner,
      releasePolicy: "Retain",
      anonymousAccessMode: "private",
      permittedNamespaces: [{ name, uid: await uidOfNamespace() }],
      protocol: { protocolSignature: "s3", s3: { bucketName: "legacy", region: "eu-7" } },
      parameters,
    });
    assert.deepEqual(metadata.labels, { team: "a" });
    assert.deepEqual(metadata.annotations, {
      note: "old",
      ...ownerAnnotations,
      [resourceAnnotation]: resource,
    });
    assert.equal(metadata.finalizers, undefined);
    const status = (await statusOf(kube, kinds.bucket, { name })) as Record<string, unknown>;
    assert.equal(status["phase"], "Released");
  });

  it("has the anonymous access mode in its short form [K07-040]", async () => {
    for (const [given, stored] of [
      ["publicRead", "ro"],
      ["publicReadWrite", "rw"],
      ["wo", "wo"],
      [undefined, "private"],
    ] as const) {
      const own = `${name}-${stored}`;
      await buckets.create(inputsOf({ name: own, anonymousAccessMode: given ?? null, resource: own }));
      const found = await kube.client.get(kinds.bucket, { name: own });
      assert.ok(found);
      assert.equal((found["spec"] as Record<string, unknown>)["anonymousAccessMode"], stored);
    }
    const { failures } = await buckets.check({}, inputsOf({ anonymousAccessMode: "public" }));
    assert.deepEqual(failures, [
      '[InvalidArgument] anonymousAccessMode is "public". Use one of private, ro, wo, rw, publicRead, publicReadWrite.',
    ]);
  });

  it("warns that a mode change affects only the object, only in the run that changes it [K07-041]", async () => {
    const first = inputsOf();
    const { outputs } = await buckets.create(first);
    const { inputs } = await buckets.check({}, first);
    const second = inputsOf({ anonymousAccessMode: "ro" });
    const told = await printed(() => buckets.update({ ...outputs, ...inputs }, second));
    assert.deepEqual(told, [
      `warning: Bucket ${name}: anonymousAccessMode "ro" is written to the object only and does not change the bucket`,
    ]);
    assert.equal((await live()).spec["anonymousAccessMode"], "ro");
    beginRun();
    const checked = await buckets.check({}, second);
    assert.deepEqual(await printed(() => buckets.check(checked.inputs, second)), []);
  });

  it("reports missing or invalid inputs in the preview [K07-036]", async () => {
    const refused: [object, RegExp][] = [
      [{ provisioner: undefined }, /^\[InvalidArgument\] provisioner is missing/],
      [{ provisioner: "rgw" }, /^\[InvalidArgument\] provisioner is "rgw".* form/],
      [{ permittedNamespaces: undefined }, /^\[InvalidArgument\] permittedNamespaces is missing/],
      [{ permittedNamespaces: [{ uid: "u" }] }, /^\[InvalidArgument\] permittedNamespaces has \{"uid":"u"\}/],
      [
        { permittedNamespaces: [{ name: "a.b" }] },
        /^\[InvalidArgument\] permittedNamespaces .*name .*"a\.b"/,
      ],
      [{ protocol: undefined }, /^\[InvalidArgument\] protocol is missing/],
      [{ protocol: "swift" }, /^\[InvalidArgument\] protocol is "swift".* azureBlob, gcs, s3/],
      [{ protocolFields: {} }, /^\[InvalidArgument\] protocolFields has no bucketName/],
      [
        { protocol: "azureBlob" },
        /^\[InvalidArgument\] protocolFields has bucketName.* azureBlob .* containerName/,
      ],
      [{ protocolFields: { bucketName: "b", signatureVersion: "V3" } }, /signatureVersion "V3".* V2, V4/],
      [{ releasePolicy: "Delete" }, /^\[InvalidArgument\] releasePolicy is "Delete".* "Retain"/],
      [
        { labels: { [provisionerLabel]: "x" } },
        /^\[InvalidArgument\] labels has cosi\.io\/provisioner.* reserved/,
      ],
      [
        { annotations: { "pulumi-cosi/owner": "x" } },
        /^\[InvalidArgument\] annotations has pulumi-cosi\/owner/,
      ],
      [{ parameters: { size: 1 } }, /^\[InvalidArgument\] parameters .*not a string.*"size"/],
      [
        { parameters: { "cosi.io/provisioner-secret-name": "a" } },
        /^\[InvalidArgument\] parameters have .* without/,
      ],
      [{ name: "Legacy" }, /^\[InvalidArgument\] name is "Legacy"/],
    ];
    for (const [changes, problem] of refused) {
      const { failures } = await buckets.check({}, inputsOf(changes));
      assert.match(failures.join("; "), problem);
    }
    const azure = inputsOf({ protocol: "AZUREBLOB", protocolFields: { containerName: "c" } });
    const { failures, inputs } = await buckets.check({}, azure);
    assert.deepEqual([failures, inputs["protocol"]], [[], "azureBlob"]);
  });

  it("is rejected before any write if a permitted namespace has no UID [K07-045]", async () => {
    const permittedNamespaces = [{ name }, { name: `${name}-gone` }];
    await assert.rejects(
      buckets.create(inputsOf({ permittedNamespaces })),
      errorWith("ObjectMissing", `Bucket ${name} `, `namespace ${name}-gone`),
    );
    assert.equal(await kube.client.get(kinds.bucket, { name }), undefined);
  });

  it("keeps a previously resolved UID and accepts an explicit one", async () => {
    const { outputs } = await buckets.create(inputsOf());
    const recorded = { ...outputs, permitted: [{ name, uid: "of-the-namespace-before" }] };
    const other = await newNamespace(kube);
    const permittedNamespaces = [{ name }, { name: other, uid: "given" }, { name: "default" }];
    const written = await buckets.update(recorded, inputsOf({ permittedNamespaces }));
    const { uid } = (await kube.client.get(namespaceKind, { name: "default" }))?.metadata ?? {};
    const expected = [
      { name, uid: "of-the-namespace-before" },
      { name: other, uid: "given" },
      { name: "default", uid },
    ];
    assert.deepEqual((await live()).spec["permittedNamespaces"], expected);
    assert.deepEqual(written["permitted"], expected);
  });

  it("does not adopt a foreign Bucket or allow duplicate names in a program", async () => {
    await kube.client.create(kinds.bucket, { metadata: { name }, spec: bucketSpec });
    const before = await live();
    await assert.rejects(
      buckets.create(inputsOf()),
      errorWith("ForeignObject", `Bucket ${name} `, "not created by pulumi-cosi"),
    );
    assert.deepEqual(await live(), before);
    const { failures } = await buckets.check({}, inputsOf({ resource: "cosi:cosi20200708:Bucket::other" }));
    assert.match(failures.join(), /\[DuplicateName\].*"cosi:cosi20200708:Bucket::legacy"/);
  });

  it("reuses the object from a killed run", async () => {
    const annotations = { ...ownerAnnotations, [resourceAnnotation]: resource };
    await kube.client.create(kinds.bucket, { metadata: { name, annotations }, spec: bucketSpec });
    const { outputs } = await buckets.create(inputsOf());
    assert.deepEqual((await live()).spec["protocol"], {
      protocolSignature: "s3",
      s3: { bucketName: "legacy", region: "eu-7" },
    });
    const { inputs } = await buckets.check({}, inputsOf());
    assert.equal((await buckets.diff((await buckets.read(outputs)).outputs, inputs)).changes, false);
  });

  it("ignores and preserves the fields written by binding [K07-087]", async () => {
    const { outputs } = await buckets.create(inputsOf());
    const { inputs } = await buckets.check({}, inputsOf());
    await bindTo();
    const seen = await buckets.read(outputs);
    assert.deepEqual(seen.outputs["drift"], []);
    assert.equal((await buckets.diff(seen.outputs, inputs)).changes, false);
    await buckets.update(seen.outputs, inputsOf({ labels: { team: "b" }, parameters: { tier: "cold" } }));
    const { metadata, spec } = await live();
    assert.deepEqual(spec["bindings"], [entry]);
    assert.deepEqual(spec["parameters"], { tier: "cold" });
    assert.deepEqual(metadata.finalizers, [finalizer]);
    assert.deepEqual(metadata.labels, { team: "b", [provisionerLabel]: "ceph-rgw-ceph-rgw.cosi.ceph.com" });
    assert.deepEqual(await statusOf(kube, kinds.bucket, { name }), { phase: "Bound" });
  });

  it("detects and reverts manual edits, and removes fields that the program no longer sets", async () => {
    const labels = { team: "a", tier: "hot" };
    const parameters = { tier: "hot", size: "big" };
    const { outputs } = await buckets.create(inputsOf({ labels, parameters }));
    await kube.client.patch(
      kinds.bucket,
      { name },
      {
        metadata: { labels: { team: "z", theirs: "x" } },
        spec: {
          releasePolicy: "Delete",
          permittedNamespaces: [],
          parameters: { colour: "red", tier: "cold" },
          protocol: { s3: { region: "us-1", endpoint: "https://s3" } },
        },
      },
    );
    const seen = await buckets.read(outputs);
    assert.deepEqual(seen.outputs["drift"], [
      'spec.releasePolicy is "Delete", expected "Retain"',
      "protocol field region was changed",
      "protocol field endpoint was added",
      "parameter tier was changed",
      "parameter colour was added",
      "spec.permittedNamespaces has changed",
      "label team was changed",
    ]);
    const left = inputsOf({ labels: { team: "a" }, parameters: { tier: "hot" } });
    assert.equal((await buckets.diff(seen.outputs, left)).changes, true);
    await buckets.update(seen.outputs, left);
    const { metadata, spec } = await live();
    assert.deepEqual(metadata.labels, { team: "a", theirs: "x" });
    assert.deepEqual(spec["parameters"], { tier: "hot" });
    assert.equal(spec["releasePolicy"], "Retain");
    assert.deepEqual(spec["protocol"], {
      protocolSignature: "s3",
      s3: { bucketName: "legacy", region: "eu-7" },
    });
  });

  it("is replaced if its name, provisioner, protocol or bucket changes, and updated otherwise", async () => {
    const { outputs } = await buckets.create(inputsOf());
    const replaces = async (changes: object) => {
      const { inputs } = await buckets.check({}, inputsOf(changes));
      return (await buckets.diff(outputs, inputs)).replaces;
    };
    assert.deepEqual(await replaces({ name: "other" }), ["name"]);
    assert.deepEqual(await replaces({ provisioner: "ceph-rgw/other" }), ["provisioner"]);
    assert.deepEqual(await replaces({ protocol: "gcs", protocolFields: { bucketName: "legacy" } }), [
      "protocol",
    ]);
    assert.deepEqual(await replaces({ protocolFields: { bucketName: "other" } }), ["protocolFields"]);
    assert.deepEqual(
      await replaces({ protocolFields: { bucketName: "legacy" }, parameters: { a: "b" } }),
      [],
    );
  });

  it("is reported as missing, foreign or terminating on refresh", async () => {
    const { outputs } = await buckets.create(inputsOf());
    await addFinalizers(kube.client, kinds.bucket, { name }, undefined, ["example.com/hold"]);
    await kube.client.delete(kinds.bucket, { name });
    const told = await printed(() => buckets.read(outputs));
    assert.match(
      told.join(),
      new RegExp(`warning: Bucket ${name}: .*terminating since .* example\\.com/hold`),
    );
    await assert.rejects(
      buckets.update(outputs, inputsOf({ labels: { a: "b" } })),
      errorWith("ObjectTerminating"),
    );
    await removeFinalizers(kube.client, kinds.bucket, { name }, undefined, ["example.com/hold"]);
    assert.deepEqual((await buckets.read(outputs)).outputs, {});
    await kube.client.create(kinds.bucket, { metadata: { name }, spec: bucketSpec });
    let seen = outputs;
    const foreign = await printed(async () => {
      seen = (await buckets.read(outputs)).outputs;
    });
    assert.match(foreign.join(), /no longer owned/);
    assert.deepEqual(seen["drift"], ["the object is no longer owned by this stack"]);
    await assert.rejects(
      buckets.update(seen, inputsOf()),
      errorWith("ForeignObject", `Bucket ${name} `, "not created by pulumi-cosi"),
    );
    const kept = await printed(() => buckets.delete(seen));
    assert.deepEqual(kept, [`warning: Bucket ${name}: is not owned by this stack and was not deleted`]);
    assert.ok(await kube.client.get(kinds.bucket, { name }));
  });

  describe("whose ownership annotations were removed", () => {
    const strip = () =>
      kube.client.patch(
        kinds.bucket,
        { name },
        { metadata: { annotations: { [ownerAnnotation]: null, [stackIdAnnotation]: null } } },
      );

    it("gets them back after a refresh, and can be deleted without them", async () => {
      const { outputs } = await buckets.create(inputsOf());
      const { metadata } = await live();
      assert.equal(outputs["uid"], metadata.uid);
      await strip();
      const seen = (await buckets.read(outputs)).outputs;
      assert.deepEqual(seen["drift"], [
        `annotation ${ownerAnnotation} is missing`,
        `annotation ${stackIdAnnotation} is missing`,
      ]);
      const mended = await buckets.update(seen, inputsOf());
      assert.deepEqual((await live()).metadata.annotations, metadata.annotations);
      await strip();
      await buckets.delete(mended);
      assert.equal(await kube.client.get(kinds.bucket, { name }), undefined);
    });

    it("is retained with a warning if older state has no UID, until a refresh records one", async () => {
      const { outputs } = await buckets.create(inputsOf());
      const earlier = { ...outputs, uid: undefined };
      const refreshed = (await buckets.read(earlier)).outputs;
      assert.equal(refreshed["uid"], outputs["uid"]);
      await strip();
      const kept = await printed(() => buckets.delete(earlier));
      assert.deepEqual(kept, [`warning: Bucket ${name}: is not owned by this stack and was not deleted`]);
      await buckets.delete(refreshed);
      assert.equal(await kube.client.get(kinds.bucket, { name }), undefined);
    });
  });

  it("is not deleted while an access is bound or pending, and its deletion keeps the backend bucket [K07-099]", async () => {
    const { outputs } = await buckets.create(inputsOf());
    await bindTo();
    await assert.rejects(buckets.delete(outputs), errorWith("BucketInUse", name, entry));
    await unbind(kube.client, kinds, name, entry);
    await assert.rejects(buckets.delete(outputs), errorWith("BucketInUse", name, "cosi.io/finalizer"));
    const { metadata } = await live();
    assert.equal(metadata.deletionTimestamp, undefined);
    await removeFinalizers(kube.client, kinds.bucket, { name }, undefined, [finalizer]);
    await kube.client.patch(kinds.bucket, { name }, { spec: { releasePolicy: "Delete" } });
    const told = await printed(() => buckets.delete(outputs));
    assert.equal(await kube.client.get(kinds.bucket, { name }), undefined);
    assert.deepEqual(told, [
      `warning: Bucket ${name}: was deleted. The existing bucket "legacy" of ${provisioner} and its data are retained.`,
    ]);
    assert.deepEqual(await printed(() => buckets.delete(outputs)), []);
  });

  it("keeps its ownership annotations when the stack is renamed", async () => {
    const { outputs } = await buckets.create(inputsOf());
    await buckets.update(outputs, inputsOf({ owner: "organization/shop/renamed" }));
    const { annotations = {} } = (await live()).metadata;
    assert.equal(annotations["pulumi-cosi/owner"], "organization/shop/renamed");
    assert.equal(annotations["pulumi-cosi/stack-id"], stackId);
  });
});
