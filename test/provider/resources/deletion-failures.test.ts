import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { DriverDeleteBucketRequest } from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { FailedResourceError } from "../../../provider/pulumi/failed";
import { idsWith, TestedDriver } from "../../cli/conformance/support/tested-driver";
import { answers, driverName, alwaysOkDriver, paths, s3Secrets } from "../../support/cosi-v1alpha1";
import { assertCode, errorWith } from "../../support/errors";
import type { FakeDriver } from "../../support/fake-driver";
import { failedResource, Lifecycle, printed, wire, type Properties } from "../../support/lifecycle";
import { beginRun, closeConnections } from "../../support/run";
import { driverReference, quickSettings } from "../../support/settings";
import { StrictDriver } from "../../support/strict-driver";
import {
  bucketAccessProvider as accessProvider,
  bucketProvider,
  driverProvider,
} from "../../support/providers";
import { useFakeClock } from "../../support/fake-clock";

const bucket = new Lifecycle(bucketProvider);
const access = new Lifecycle(accessProvider);
const shortTimeouts = { connectTimeoutSeconds: 0.2, retryBudgetSeconds: 0.2 };

describe("failures when deleting buckets and accesses", () => {
  let driver: FakeDriver;
  let ofBucket: (changes?: Properties) => Properties;
  let ofAccess: (changes?: Properties) => Properties;

  beforeEach(async () => {
    beginRun();
    driver = await alwaysOkDriver().start();
    const reference = driverReference(driver.endpoint);
    ofBucket = (changes = {}) => ({ driver: reference, logicalName: "photos", ...changes });
    const bucketRef = { bucketName: "photos-1", bucketId: "photos-1" };
    ofAccess = (changes = {}) => ({ driver: reference, logicalName: "photos-rw", ...bucketRef, ...changes });
  });

  afterEach(async () => {
    await closeConnections();
    driver.stop();
  });

  it("revoking a missing user fails on NOT_FOUND by default, and retries and reports INTERNAL [CASE-C15]", async () => {
    const { outputs } = await access.create(ofAccess());
    const revokes = (): number => driver.bodies("DriverRevokeBucketAccess").length;
    beginRun();
    driver.on(paths.revoke, () => ({ code: status.NOT_FOUND, message: "no such user" }));
    await assert.rejects(
      access.delete(outputs),
      errorWith("RevokeNotFound", /no such user.*\n\w+: NOT_FOUND/, 'revokeNotFound to "ignore"'),
    );
    assert.equal(revokes(), 1);

    driver.on(paths.revoke, (_, earlier) => ({ code: status.INTERNAL, message: `user lookup ${earlier}` }));
    await assert.rejects(
      access.delete(outputs),
      errorWith("DriverCallFailed", /user lookup 3.*\n\w+: INTERNAL \(3 attempts in /),
    );
    assert.equal(revokes(), 4);

    driver.on(paths.revoke, () => ({ code: status.NOT_FOUND, message: "no such user" }));
    const lines = await printed(() => access.delete({ ...outputs, revokeNotFound: "ignore" }));
    assert.match(lines.join("\n"), /^warning: access photos-rw-\w+: .*NOT_FOUND.*ignored/);
  });

  it("a revoke that returns OK without effect is trusted, and the conformance check detects it [CASE-C17]", async () => {
    const { outputs } = await access.create(ofAccess());
    beginRun();
    assert.deepEqual(await printed(() => access.delete(outputs)), []);
    for (const checkCredentials of [false, true]) {
      const tested = await TestedDriver.start(["revoke that does nothing"]);
      try {
        assert.ok(idsWith(await tested.run({ checkCredentials }), "fail").includes("GRPC-026"));
      } finally {
        await tested.stop();
      }
    }
  });

  it("refresh makes no call, so credentials rotated by the driver never reach the state [CASE-C40]", async () => {
    const { outputs } = await access.create(ofAccess());
    driver.on(paths.grant, () => answers.granted("u", { ...s3Secrets(), accessKeyID: "ROTATED" }));
    const calls = driver.calls.length;
    beginRun();
    const read = await access.read(outputs);
    assert.deepEqual(read.outputs, outputs);
    const { inputs } = await access.check(read.inputs, ofAccess());
    assert.deepEqual(await access.diff(read.outputs, inputs), { changes: false, replaces: [] });
    assert.equal(driver.calls.length, calls);
  });

  it("deleting an access does not call an unrelated driver [CASE-P06]", async () => {
    const other = await alwaysOkDriver("other.example.com").start();
    try {
      const reference = driverReference(other.endpoint, { driverName: "other.example.com", seed: "other" });
      const mine = await access.create(ofAccess());
      const theirs = await access.create(ofAccess({ driver: reference, logicalName: "theirs" }));
      const calls = other.calls.length;
      beginRun();
      await access.delete(mine.outputs);
      assert.equal(driver.bodies("DriverRevokeBucketAccess").length, 1);
      assert.equal(other.calls.length, calls);
      await access.delete(theirs.outputs);
      assert.equal(driver.bodies("DriverRevokeBucketAccess").length, 1);
    } finally {
      await closeConnections();
      other.stop();
    }
  });

  it("a create with a wrong endpoint sends nothing and leaves no state to delete [CASE-P07]", async () => {
    useFakeClock();
    driver.kill();
    const store = new Lifecycle(driverProvider);
    const reference = { driver: driverReference(driver.endpoint, shortTimeouts) };
    for (const creating of [
      store.create({ ...quickSettings(driver.endpoint), ...shortTimeouts, logicalName: "store" }),
      bucket.create(ofBucket({ ...reference, deletionPolicy: "Delete" })),
      access.create(ofAccess(reference)),
    ]) {
      await assert.rejects(creating, (error: unknown) => {
        assert.ok(error instanceof Error && !(error instanceof FailedResourceError));
        assertCode(error.message, "DriverUnreachable", "no socket");
        return true;
      });
    }
    assert.deepEqual(driver.calls, []);
  });

  it("buckets of an unreachable store, ready or not, count as deleted only after it recovers [CASE-P23]", async () => {
    useFakeClock();
    const shards = await Promise.all([1, 2, 3].map(() => new StrictDriver().start()));
    const [, away] = shards;
    assert.ok(away !== undefined);
    try {
      const inputsAt = ({ fake }: StrictDriver, n: number): Properties => ({
        driver: driverReference(fake.endpoint, { seed: `seed-${n}`, ...shortTimeouts }),
        logicalName: `shard-${n}`,
        deletionPolicy: "Delete",
      });
      const created: Properties[] = [];
      for (const [n, shard] of shards.entries())
        created.push((await bucket.create(inputsAt(shard, n))).outputs);
      // This bucket is created, but every response is lost.
      const lostReply = { code: status.UNKNOWN, message: "reply lost" };
      away.answer("create", lostReply, lostReply, lostReply);
      const neverReady = await failedResource(
        bucket.create({ ...inputsAt(away, 1), logicalName: "never-ready" }),
      );
      created.push(wire(neverReady.properties));
      assert.deepEqual(
        shards.map(({ buckets }) => buckets.size),
        [1, 2, 1],
      );

      beginRun();
      away.fake.kill();
      const outcomes = await Promise.allSettled(created.map((outputs) => bucket.delete(outputs)));
      assert.deepEqual(
        outcomes.map((outcome) => outcome.status),
        ["fulfilled", "rejected", "fulfilled", "rejected"],
      );
      assert.deepEqual(
        shards.map(({ buckets }) => buckets.size),
        [0, 2, 0],
      );

      await away.start();
      await closeConnections();
      beginRun();
      for (const outputs of [created[1], created[3]]) await bucket.delete(outputs ?? {});
      assert.equal(away.buckets.size, 0);
    } finally {
      await closeConnections();
      for (const { fake } of shards) fake.stop();
    }
  });

  it("a delete after a refresh still has all inputs, including parameters [CASE-U30]", async () => {
    const parameters = { tier: "gold", "a/b": "" };
    const news = ofBucket({ parameters, deletionPolicy: "Delete", bucketClassName: "gold" });
    const { outputs } = await bucket.create(news);
    const { inputs } = await bucket.check({}, news);
    beginRun();
    const read = await bucket.read(outputs);
    for (const [key, value] of Object.entries(inputs)) assert.deepEqual(read.outputs[key], value, key);
    beginRun();
    await bucket.delete(read.outputs);
    const [body = ""] = driver.bodies("DriverDeleteBucket");
    const { bucketId, deleteContext } = DriverDeleteBucketRequest.decode(Buffer.from(body, "hex"));
    assert.equal(bucketId, outputs["bucketId"]);
    assert.deepEqual(Object.fromEntries(deleteContext), parameters);
    assert.equal(driverName, (read.outputs["driver"] as Properties)["driverName"]);
  });
});
