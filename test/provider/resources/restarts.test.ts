import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as net from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { DriverCreateBucketRequest } from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { answers, alwaysOkDriver, paths } from "../../support/cosi-v1alpha1";
import { Lifecycle, type Properties } from "../../support/lifecycle";
import { beginRun, closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { StrictDriver } from "../../support/strict-driver";
import { bucketAccessProvider as accessProvider, bucketProvider } from "../../support/providers";

const bucket = new Lifecycle(bucketProvider);
const access = new Lifecycle(accessProvider);

describe("driver and provider restarts", () => {
  beforeEach(() => {
    beginRun();
  });
  afterEach(() => closeConnections());

  it("a create killed before its state was saved is repeated with the same name and yields one bucket [GRPC-028] [CASE-C03] [CASE-P32] [DATA-001]", async () => {
    const driver = await new StrictDriver().start();
    try {
      const news = { driver: driverReference(driver.fake.endpoint), logicalName: "photos" };
      const lost = await bucket.create({ ...news, deletionPolicy: "Delete" });
      await newProcess();
      const { id, outputs } = await bucket.create({ ...news, deletionPolicy: "Delete" });
      assert.equal(id, lost.id);
      assert.equal(new Set(driver.fake.bodies("DriverCreateBucket")).size, 1);
      assert.equal(driver.buckets.size, 1);
      await newProcess();
      await bucket.delete(outputs);
      assert.equal(driver.buckets.size, 0);
    } finally {
      await closeConnections();
      driver.fake.stop();
    }
  });

  it("the provider waits out a stale socket, a late driver and a restart during a call [CASE-C28]", async () => {
    const driver = alwaysOkDriver();
    try {
      await leaveStaleSocket(driver.socket);
      driver.on(paths.create, async (body, earlier) => {
        if (earlier > 0) return answers.created(DriverCreateBucketRequest.decode(body).name);
        driver.kill();
        await leaveStaleSocket(driver.socket);
        await restartLate();
        return new Promise<never>(() => undefined);
      });
      const restartLate = async (): Promise<void> => {
        await sleep(700);
        // Real drivers also remove a stale socket.
        fs.rmSync(driver.socket, { force: true });
        await driver.start();
      };
      const creating = bucket.create({ driver: driverReference(driver.endpoint), logicalName: "photos" });
      await restartLate();
      const { id, outputs } = await creating;
      assert.equal(outputs["bucketId"], id);
      assert.equal(driver.bodies("DriverCreateBucket").length, 2);
      assert.equal(new Set(driver.bodies("DriverCreateBucket")).size, 1);
    } finally {
      await closeConnections();
      driver.stop();
    }
  });

  it("restarting the driver or provider between create and grant changes neither user nor keys [CASE-P26]", async () => {
    const driver = await new StrictDriver().start();
    try {
      const reference = driverReference(driver.fake.endpoint);
      const ofBucket = { driver: reference, logicalName: "photos" };
      const created = await bucket.create(ofBucket);
      const ofAccess = (outputs: Properties): Properties => ({
        driver: reference,
        logicalName: "photos-rw",
        bucketName: outputs["name"],
        bucketId: outputs["bucketId"],
        bucketInfo: outputs["bucketInfo"],
      });
      const nameWithout = (await access.check({}, ofAccess(created.outputs))).inputs["name"];

      const restart = async (): Promise<void> => {
        driver.fake.kill();
        await newProcess();
        await driver.start();
      };
      await restart();
      const again = await bucket.check(created.outputs, ofBucket);
      assert.deepEqual(await bucket.diff(created.outputs, again.inputs), { changes: false, replaces: [] });
      const granted = await access.create(ofAccess(created.outputs));
      assert.equal(granted.id, nameWithout);

      await restart();
      const calls = driver.fake.calls.length;
      const read = await access.read(granted.outputs);
      const { inputs } = await access.check(read.inputs, ofAccess(created.outputs));
      assert.deepEqual(await access.diff(read.outputs, inputs), { changes: false, replaces: [] });
      assert.deepEqual(read.outputs, granted.outputs);
      assert.equal(read.outputs["accessKeyId"], "AK-1");
      assert.equal(driver.fake.calls.length, calls);
      assert.deepEqual([...driver.accounts.keys()], [granted.id]);
    } finally {
      await closeConnections();
      driver.fake.stop();
    }
  });
});

/** Discards in-memory state to simulate a new process. */
async function newProcess(): Promise<void> {
  await closeConnections();
  beginRun();
}

/** Leaves a socket file without a listener, as a killed driver does. */
async function leaveStaleSocket(path: string): Promise<void> {
  const server = net.createServer();
  await new Promise<void>((resolve) => server.listen(`${path}.alive`, resolve));
  fs.renameSync(`${path}.alive`, path);
  await new Promise((resolve) => server.close(resolve));
  assert.ok(fs.existsSync(path));
}
