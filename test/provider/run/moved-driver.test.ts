import assert from "node:assert/strict";
import { answers, s3Secrets } from "../../support/cosi-v1alpha1";
import { Lifecycle, printed, type Properties } from "../../support/lifecycle";
import { beginRun, closeConnections } from "../../support/run";
import { quickSettings } from "../../support/settings";
import { StoringDriver } from "../../support/models/objectstorage/storing-driver";
import {
  bucketAccessProvider as accessProvider,
  bucketProvider,
  driverProvider,
} from "../../support/providers";

describe("a driver that has moved", () => {
  const drivers = new Lifecycle(driverProvider);
  const buckets = new Lifecycle(bucketProvider);
  const accesses = new Lifecycle(accessProvider);
  let before: StoringDriver;
  let now: StoringDriver;
  /** The Driver resource, in the state and in the program. */
  let resource: { state: Properties; news: Properties };

  beforeEach(async () => {
    beginRun();
    before = await new StoringDriver().start();
    now = await new StoringDriver().start();
    // A key that differs from the previous driver's first key.
    const credentials = { ...s3Secrets(), accessKeyID: "AKMOVED" };
    now.on("done", ({ rpc, request }) =>
      Promise.resolve(rpc === "grant" ? answers.granted(request.name, credentials) : undefined),
    );
    const news = settings(before);
    resource = { state: (await drivers.create(news)).outputs, news };
  });

  afterEach(async () => {
    await closeConnections();
    before.fake.stop();
    now.fake.stop();
  });

  const settings = ({ fake }: StoringDriver): Properties => ({
    ...quickSettings(fake.endpoint),
    connectTimeoutSeconds: 1,
    retryBudgetSeconds: 0.5,
    logicalName: "store",
  });
  const reference = (): Properties => {
    const { driverName, seed } = resource.state;
    return { ...resource.news, driverName, seed };
  };
  const ofAccess = (changes: Properties = {}): Properties => ({
    driver: reference(),
    logicalName: "photos-rw",
    bucketName: "b1",
    bucketId: "b1",
    ...changes,
  });
  const ofBucket = (changes: Properties = {}): Properties => ({
    driver: reference(),
    logicalName: "photos",
    deletionPolicy: "Delete",
    protectData: false,
    ...changes,
  });

  /** Moves the driver to another socket. */
  const move = (): void => {
    for (const [id, account] of before.accounts) now.accounts.set(id, account);
    for (const [id, bucket] of before.buckets) now.buckets.set(id, bucket);
    before.fake.kill();
    resource.news = settings(now);
  };
  /** Processes the Driver resource before its dependents, as the engine does in every `up`. */
  const upDriver = async (): Promise<void> => {
    const { changes } = await drivers.diff(
      resource.state,
      (await drivers.check(resource.state, resource.news)).inputs,
    );
    if (changes === true) resource.state = await drivers.update(resource.state, resource.news);
  };

  it("receives the revoke of an account replaced in the same run", async () => {
    const old = (await accesses.create(ofAccess({ rotation: { trigger: 1 } }))).outputs;
    move();
    beginRun();
    await upDriver();
    const news = ofAccess({ rotation: { trigger: 2 } });
    const diff = await accesses.diff(old, (await accesses.check(old, news)).inputs);
    assert.deepEqual(diff.replaces, ["rotation"]);
    const created = (await accesses.create(news)).outputs;
    await accesses.delete(old);
    assert.deepEqual([...now.accounts.keys()], [created["accountId"]]);
  });

  it("receives the delete of a replaced bucket and the revoke of a removed access", async () => {
    const access = (await accesses.create(ofAccess())).outputs;
    const old = (await buckets.create(ofBucket())).outputs;
    move();
    beginRun();
    await upDriver();
    const news = ofBucket({ parameters: { tier: "cold" } });
    const diff = await buckets.diff(old, (await buckets.check(old, news)).inputs);
    assert.deepEqual(diff.replaces, ["parameters"]);
    await buckets.delete(old);
    const created = await buckets.create(news);
    await accesses.delete(access);
    assert.deepEqual([...now.buckets.keys()], [created.id]);
    assert.deepEqual([...now.accounts.keys()], []);
  });

  it("receives a pending deletion in a later run with an unchanged Driver", async () => {
    const old = (await accesses.create(ofAccess())).outputs;
    move();
    beginRun();
    await upDriver();
    beginRun();
    await upDriver();
    await accesses.delete(old);
    assert.deepEqual(now.rpcs(), ["revoke"]);
  });

  it("is located through the targeted resource in a targeted run", async () => {
    const old = (await accesses.create(ofAccess({ rotation: { trigger: 1 } }))).outputs;
    const bucket = (await buckets.create(ofBucket())).outputs;
    move();
    await upDriver();
    // With --target, the engine makes no calls for the Driver.
    beginRun();
    await accesses.check(old, ofAccess({ rotation: { trigger: 2 } }));
    await accesses.delete(old);
    beginRun();
    await buckets.check(bucket, ofBucket({ parameters: { tier: "cold" } }));
    await buckets.delete(bucket);
    assert.deepEqual(now.rpcs(), ["revoke", "delete"]);
  });

  it("is checked against the name recorded by the move", async () => {
    const old = (await accesses.create(ofAccess())).outputs;
    move();
    now.name = "renamed.example.com";
    resource.news = { ...resource.news, driverName: now.name };
    beginRun();
    await upDriver();
    await accesses.delete(old);
    assert.deepEqual(now.rpcs(), ["revoke"]);
  });

  it("is called at the stored endpoint while the new one does not respond", async () => {
    const old = (await accesses.create(ofAccess())).outputs;
    resource.news = settings(now);
    now.fake.kill();
    beginRun();
    await assert.rejects(upDriver());
    await accesses.delete(old);
    assert.deepEqual(before.rpcs(), ["grant", "revoke"]);
  });

  for (const [where, place] of [
    ["of before", () => before],
    ["of now", () => now],
  ] as const) {
    it(`loses no resource to another Driver's old entry at the endpoint ${where}`, async () => {
      const old = (await buckets.create(ofBucket({ name: "shared" }))).outputs;
      resource.news = settings(now);
      beginRun();
      await upDriver();
      const driver = { ...reference(), ...settings(place()), seed: "ab".repeat(16) };
      await buckets.create(ofBucket({ name: "shared", logicalName: "pictures", driver }));
      const lines = await printed(() => buckets.delete(old));
      assert.match(lines.join(), /another resource/);
      assert.deepEqual([...before.rpcs(), ...now.rpcs()], ["create", "create"]);
    });
  }
});
