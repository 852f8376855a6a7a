import assert from "node:assert/strict";
import { bucketAccessProvider as accessProvider, bucketProvider } from "../../support/providers";
import { createSentAnnotation } from "../../../provider/lifecycle/pending-operation";
import {
  bucketAccessKind,
  bucketKind,
  finalizers,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { answers } from "../../support/cosi-v1alpha1";
import { Lifecycle, printed, type Properties } from "../../support/lifecycle";
import { beginRun, closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { StrictDriver } from "../../support/strict-driver";
import { cluster, newNamespace, type Cluster } from "../../support/kubernetes/shared-cluster";
import {
  accessInputs,
  accessTo,
  claimedBucket,
  finalizersOf,
  installDefinitions,
} from "../../support/models/objectstorage/objects";

/** No driver call is sent for these entries. They still own their objects, or share them with the other resource. */
describe("the objects of a state entry that is dropped because another resource manages its bucket or account", function () {
  this.timeout(120_000);
  const bucket = new Lifecycle(bucketProvider);
  const access = new Lifecycle(accessProvider);
  let kube: Cluster;
  let driver: StrictDriver;
  let objects: Awaited<ReturnType<typeof claimedBucket>>;
  let ofBucket: Properties;

  before(async () => {
    kube = await cluster();
    await installDefinitions(kube);
  });

  beforeEach(async () => {
    beginRun();
    driver = await new StrictDriver().start();
    objects = await claimedBucket(kube, await newNamespace(kube));
    const { name } = objects.bucket;
    const reference = driverReference(driver.fake.endpoint);
    ofBucket = { driver: reference, logicalName: "photos", name, deletionPolicy: "Delete", objects };
  });

  afterEach(async () => {
    await closeConnections();
    driver.fake.stop();
  });

  const ofAccess = async (created: Properties, name: string) =>
    accessInputs(ofBucket["driver"], created, name, await accessTo(kube, objects, name));

  it("are deleted if the program adopts the bucket by id [OS1-035]", async () => {
    const { outputs } = await bucket.create(ofBucket);
    beginRun();
    const { driver: reference } = ofBucket;
    await bucket.create({ driver: reference, logicalName: "taken", existingBucketId: outputs["bucketId"] });
    const lines = await printed(() => bucket.delete(outputs));
    assert.match(lines.join(), /only removed from the state/);
    assert.deepEqual(driver.rpcs(), ["Create"]);
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), []);
  });

  it("are kept if the bucket was renamed without an alias or explicitly replaced", async () => {
    const { outputs } = await bucket.create(ofBucket);
    beginRun();
    await bucket.create({ ...ofBucket, logicalName: "renamed" });
    await printed(() => bucket.delete(outputs));
    assert.deepEqual(driver.rpcs(), ["Create", "Create"]);
    assert.deepEqual(await finalizersOf(kube, bucketKind, objects.bucket), [finalizers.bucket]);
    const { annotations = {} } = (await kube.client.get(bucketKind, objects.bucket))?.metadata ?? {};
    assert.ok(annotations[createSentAnnotation] !== undefined, "the mark of the create is there");
  });

  it("are deleted if the driver gave the same account to another access [DEP-087]", async () => {
    const created = (await bucket.create(ofBucket)).outputs;
    driver.answer("grant", answers.granted("one-for-all"), answers.granted("one-for-all"));
    const [first, second] = [await ofAccess(created, "first"), await ofAccess(created, "second")];
    const gone = (await access.create(first)).outputs;
    const kept = (await access.create(second)).outputs;
    beginRun();
    const { inputs } = await access.check(kept, second);
    await access.diff(kept, inputs);
    const lines = await printed(() => access.delete(gone));
    assert.match(lines.join(), /only removed from the state/);
    assert.deepEqual(driver.rpcs(), ["Create", "Grant", "Grant"]);
    assert.deepEqual(await finalizersOf(kube, bucketAccessKind, first.objects.access), []);
    assert.deepEqual(await finalizersOf(kube, bucketAccessKind, second.objects.access), [finalizers.access]);
    const ofBoth = await finalizersOf(kube, bucketKind, objects.bucket);
    assert.ok(ofBoth?.includes(finalizers.bucketInUse), "the bucket is in use");
  });

  it("are kept if the access was explicitly replaced", async () => {
    const created = (await bucket.create(ofBucket)).outputs;
    const inputs = await ofAccess(created, "first");
    const gone = (await access.create(inputs)).outputs;
    beginRun();
    await access.create({ ...inputs, logicalName: "renamed" });
    await printed(() => access.delete(gone));
    assert.deepEqual(await finalizersOf(kube, bucketAccessKind, inputs.objects.access), [finalizers.access]);
  });
});
