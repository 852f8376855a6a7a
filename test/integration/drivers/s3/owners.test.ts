import assert from "node:assert/strict";
import type { StoreAdmin } from "../../../drivers/s3/support/store-admin";
import { failedResource, Lifecycle, wire, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { DRIVER_NAME, type RunningDriver, Fixture } from "./fixture";
import { bucketAccessProvider as accessProvider, bucketProvider } from "../../../support/providers";

describe("two stacks that use the same name, with the S3 driver on a real store", function () {
  this.timeout(180_000);
  const buckets = new Lifecycle(bucketProvider);
  const accesses = new Lifecycle(accessProvider);
  let fixture: Fixture;
  let admin: StoreAdmin;
  let running: RunningDriver;

  before(async () => {
    fixture = await Fixture.start();
    admin = fixture.admin;
    running = await fixture.startDriver();
  });
  beforeEach(beginRun);
  after(async () => {
    await closeConnections();
    await fixture.stop();
  });

  /** Each stack has its own Driver resource, and therefore its own seed. */
  const ofStack = (seed: string, properties: Properties): Properties => ({
    driver: driverReference(`unix://${running.socket}`, {
      driverName: DRIVER_NAME,
      seed,
      retryBudgetSeconds: 5,
    }),
    logicalName: "photos",
    ...properties,
  });
  const refusal = /belongs to another owner, such as another Pulumi stack.*\n\w+: ALREADY_EXISTS/;

  it("rejects the second stack's bucket, and its destroy deletes nothing", async () => {
    const name = admin.name();
    const bucket = { name, deletionPolicy: "Delete" };
    const { outputs } = await buckets.create(ofStack("first", bucket));
    beginRun();
    await assert.rejects(buckets.create(ofStack("second", bucket)), refusal);
    assert.equal(await admin.bucketsNamed(name), 1);
    beginRun();
    assert.equal((await buckets.create(ofStack("first", bucket))).outputs["bucketId"], outputs["bucketId"]);
    beginRun();
    await buckets.delete(outputs);
    beginRun();
    const second = (await buckets.create(ofStack("second", bucket))).outputs;
    beginRun();
    await buckets.delete(second);
    assert.equal(await admin.bucketsNamed(name), 0);
  });

  it("rejects the second stack's account, and the first stack's key remains valid", async () => {
    const name = admin.name();
    const bucket = (await buckets.create(ofStack("first", { name, deletionPolicy: "Delete" }))).outputs;
    const access = { name: `${name.slice(0, 50)}-reader`, bucketName: name, bucketId: bucket["bucketId"] };
    const { outputs } = await accesses.create(ofStack("first", access));
    beginRun();
    await assert.rejects(accesses.create(ofStack("second", access)), refusal);
    assert.deepEqual(await admin.keysOf(String(outputs["accountId"])), [outputs["accessKeyId"]]);
    beginRun();
    await accesses.delete(outputs);
    await buckets.delete(bucket);
  });

  it("gives the first stack a bucket whose create was interrupted or named no owner", async () => {
    const half = { name: admin.name(), deletionPolicy: "Delete" };
    fixture.proxy.actionFor = ({ method, url }) =>
      method === "PUT" && url.includes("?tagging") ? "refuse" : "pass";
    const failed = await failedResource(buckets.create(ofStack("first", half)));
    fixture.proxy.actionFor = () => "pass";
    assert.equal(await admin.bucketsNamed(half.name), 1);
    beginRun();
    await assert.rejects(buckets.create(ofStack("second", half)), /ALREADY_EXISTS/);
    beginRun();
    const finished = await buckets.update(wire(failed.properties), ofStack("first", half));
    beginRun();
    await buckets.delete(finished);

    const unsaid = { name: admin.name(), deletionPolicy: "Delete" };
    await running.client.create(unsaid.name);
    const { outputs } = await buckets.create(ofStack("first", unsaid));
    beginRun();
    await assert.rejects(buckets.create(ofStack("second", unsaid)), refusal);
    beginRun();
    await buckets.delete(outputs);
  });

  it("responds as the contract requires to a caller that names no owner", async () => {
    const name = admin.name();
    const { outputs } = await buckets.create(ofStack("first", { name, deletionPolicy: "Delete" }));
    assert.equal((await running.client.create(name)).bucketId, name);
    beginRun();
    await buckets.delete(outputs);
  });
});
