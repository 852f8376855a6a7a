import assert from "node:assert/strict";
import { forAllContracts } from "../../../support/contracts-under-test";
import { errorWith } from "../../../support/errors";
import type { FakeDriver } from "../../../support/fake-driver";
import type { Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";

/** Resources of a driver whose socket is now served by another driver. */
forAllContracts("a socket that is another driver's by now", (contract) => {
  const { bucket, access, alwaysOkDriver, driverReference, ids } = contract;
  const ofBucket = { logicalName: "photos", deletionPolicy: "Delete" };
  const ofAccess = { logicalName: "reader", bucketName: "b1", bucketId: "b1" };
  let own: FakeDriver;
  let other: FakeDriver;
  let elsewhere: Properties;

  beforeEach(async () => {
    beginRun();
    own = await alwaysOkDriver().start();
    other = await alwaysOkDriver("other.example.com").start();
    elsewhere = { ...driverReference(other.endpoint) };
  });

  afterEach(async () => {
    await closeConnections();
    own.stop();
    other.stop();
  });

  /** Asserts that the call is rejected before it is sent. */
  async function isRejected(call: Promise<unknown>): Promise<void> {
    await assert.rejects(
      call,
      errorWith("WrongDriver", /"fake\.example\.com".*"other\.example\.com".*driverName/s),
    );
    assert.deepEqual(other.paths(), ["DriverGetInfo"]);
  }

  it(`gets no create ${ids("[GRPC-009]", "[DEP-009]")}`, () =>
    isRejected(bucket.create({ ...ofBucket, driver: elsewhere })));

  it(`gets no grant, so no key is created ${ids("[GRPC-009]", "[DEP-009]")}`, () =>
    isRejected(access.create({ ...ofAccess, driver: elsewhere })));

  it(`gets no delete ${ids("[GRPC-009]", "[DEP-009]")}`, async () => {
    const { outputs } = await bucket.create({ ...ofBucket, driver: driverReference(own.endpoint) });
    beginRun();
    await isRejected(bucket.delete({ ...outputs, driver: elsewhere }));
  });

  it(`gets no revoke, and the access is retained ${ids("[GRPC-009]", "[DEP-009]")}`, async () => {
    const { outputs } = await access.create({ ...ofAccess, driver: driverReference(own.endpoint) });
    beginRun();
    await isRejected(access.delete({ ...outputs, driver: elsewhere }));
  });
});
