import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { DriverCreateBucketRequest } from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { FailedResourceError } from "../../../provider/pulumi/failed";
import { answers, alwaysOkDriver, paths } from "../../support/cosi-v1alpha1";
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

const never = new Promise<never>(() => undefined);
const bucket = new Lifecycle(bucketProvider);
const access = new Lifecycle(accessProvider);

describe("responses seen from real drivers", () => {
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

  /** Counts the calls of one RPC. */
  const calls = (rpc: string): number => driver.bodies(rpc).length;

  it("a create that returns an empty ID fails, and nothing is recorded as created [CASE-C02]", async () => {
    driver.on(paths.create, () => answers.created(""));
    const failed = await failedResource(bucket.create(ofBucket()));
    assertCode(failed.message, "InvalidCreateResponse", "no bucket_id");
    const kept = wire(failed.properties);
    assert.equal(kept["bucketId"], null);
    const { failures } = await access.check({}, ofAccess({ bucketName: kept["name"], bucketId: null }));
    assertCode(failures.join(), "InvalidArgument", "bucketId is missing");
  });

  it("INVALID_ARGUMENT fails with the driver's message and is retried only by the next run [CASE-C10]", async () => {
    driver.on(paths.create, (body, earlier) =>
      earlier === 0
        ? { code: status.INVALID_ARGUMENT, message: "the region is busy, try later" }
        : answers.created(DriverCreateBucketRequest.decode(body).name),
    );
    await assert.rejects(bucket.create(ofBucket()), (error: unknown) => {
      assert.ok(error instanceof Error && !(error instanceof FailedResourceError));
      assertCode(error.message, "DriverCallFailed", /the region is busy, try later.*\n\w+: INVALID_ARGUMENT/);
      return true;
    });
    assert.equal(calls("DriverCreateBucket"), 1);
    beginRun();
    await bucket.create(ofBucket());
    assert.equal(new Set(driver.bodies("DriverCreateBucket")).size, 1);
  });

  it("absent, empty and null parameters are equivalent, and none are added [CASE-C12]", async () => {
    const forms: readonly Properties[] = [{}, { parameters: {} }, { parameters: null }];
    for (const [n, form] of forms.entries()) {
      const news = (shape: Properties): Properties => ofBucket({ logicalName: `form-${n}`, ...shape });
      const { id, outputs } = await bucket.create(news(form));
      const bare = DriverCreateBucketRequest.encode({ name: id, parameters: new Map() }).finish();
      assert.equal(driver.bodies("DriverCreateBucket").at(-1), Buffer.from(bare).toString("hex"));
      for (const other of forms) {
        const { inputs, failures } = await bucket.check(outputs, news(other));
        assert.deepEqual(failures, []);
        assert.deepEqual(await bucket.diff(outputs, inputs), { changes: false, replaces: [] });
      }
    }

    driver.on(paths.create, (body) =>
      DriverCreateBucketRequest.decode(body).parameters.size === 0
        ? { code: status.INVALID_ARGUMENT, message: "parameters must not be empty" }
        : answers.created("b1"),
    );
    for (const form of forms) {
      await assert.rejects(
        bucket.create(ofBucket(form)),
        errorWith("DriverCallFailed", /parameters must not be empty.*\n\w+: INVALID_ARGUMENT/),
      );
    }
  });

  it("a valid driver name is accepted in any letter case, and an overlong one is rejected [CASE-C31]", async () => {
    const store = new Lifecycle(driverProvider);
    const settings = { ...quickSettings(driver.endpoint), logicalName: "store" };
    for (const name of ["A", "1a", "7.of.9", `${"n".repeat(62)}9`]) {
      driver.on(paths.getInfo, () => answers.info(name));
      assert.equal((await store.create(settings)).outputs["driverName"], name);
      for (const spelled of [name.toUpperCase(), name.toLowerCase()]) {
        beginRun();
        const reference = driverReference(driver.endpoint, { driverName: spelled });
        const created = await bucket.create(ofBucket({ driver: reference, deletionPolicy: "Delete" }));
        beginRun();
        await bucket.delete(created.outputs);
        assert.deepEqual(driver.paths().slice(-3), [
          "DriverCreateBucket",
          "DriverGetInfo",
          "DriverDeleteBucket",
        ]);
      }
      await closeConnections();
    }
    const tooLong = "n".repeat(64);
    driver.on(paths.getInfo, () => answers.info(tooLong));
    await assert.rejects(store.create(settings), errorWith("InvalidDriverName", /name "n{64}"/));
  });

  it("a call without a response fails at its deadline, and a later run completes it [CASE-C38] [DATA-008]", async () => {
    useFakeClock();
    const waits = { callTimeoutSeconds: 0.3, retryBudgetSeconds: 0.3 };
    const reference = { driver: driverReference(driver.endpoint, waits) };
    for (const rpc of ["create", "grant", "delete", "revoke"] as const) driver.on(paths[rpc], () => never);
    const deleting = ofBucket({ ...reference, deletionPolicy: "Delete" });
    const failedBucket = await failedResource(bucket.create(deleting));
    let failedAccess = new FailedResourceError("", "", {});
    await printed(async () => {
      failedAccess = await failedResource(access.create(ofAccess(reference)));
    });
    for (const { message } of [failedBucket, failedAccess]) assert.match(message, /DEADLINE_EXCEEDED/);

    driver.on(paths.create, () => answers.created("b1")).on(paths.grant, () => answers.granted("u1"));
    let created: Properties = {};
    let granted: Properties = {};
    beginRun();
    await printed(async () => {
      created = await bucket.update(wire(failedBucket.properties), deleting);
      granted = await access.update(wire(failedAccess.properties), ofAccess(reference));
    });
    assert.deepEqual([created["bucketId"], granted["accountId"]], ["b1", "u1"]);
    assert.equal(new Set(driver.bodies("DriverCreateBucket")).size, 1);
    assert.equal(new Set(driver.bodies("DriverGrantBucketAccess")).size, 1);

    beginRun();
    await assert.rejects(
      access.delete(granted),
      errorWith("DriverCallFailed", /DriverRevokeBucketAccess: DEADLINE_EXCEEDED/),
    );
    await assert.rejects(
      bucket.delete(created),
      errorWith("DriverCallFailed", /DriverDeleteBucket: DEADLINE_EXCEEDED/),
    );
    driver.on(paths.revoke, () => answers.revoked()).on(paths.delete, () => answers.deleted());
    await access.delete(granted);
    await bucket.delete(created);
    assert.equal(new Set(driver.bodies("DriverRevokeBucketAccess")).size, 1);
    assert.equal(new Set(driver.bodies("DriverDeleteBucket")).size, 1);
  });

  it("the Driver's timeout applies, and the error names its input [CASE-U18]", async () => {
    useFakeClock();
    driver.on(paths.create, () => never);
    const waits = { callTimeoutSeconds: 0.2, retryBudgetSeconds: 0.2 };
    const failed = await failedResource(
      bucket.create(ofBucket({ driver: driverReference(driver.endpoint, waits) })),
    );
    assert.match(failed.message, /callTimeoutSeconds.*\n\w+: DEADLINE_EXCEEDED/);
  });

  it("an empty protocol is accepted, but a grant without credentials fails and leaves no account [CASE-C39]", async () => {
    driver.on(paths.create, () => Buffer.from("0a02623112020a00", "hex"));
    const { outputs } = await bucket.create(ofBucket());
    assert.equal(outputs["bucketId"], "b1");
    assert.deepEqual(outputs["bucketInfo"], { protocol: "S3", region: "", signatureVersion: null });

    driver.on(paths.grant, () => Buffer.from("0a0175", "hex"));
    await assert.rejects(access.create(ofAccess()), (error: unknown) => {
      assert.ok(error instanceof Error && !(error instanceof FailedResourceError));
      assertCode(error.message, "UnusableCredentials", "account was revoked");
      return true;
    });
    assert.equal(calls("DriverRevokeBucketAccess"), 1);
  });

  it("two generic errors followed by OK yield one bucket and one account, whose keys are all revoked with it [CASE-C09]", async () => {
    const strict = await new StrictDriver().start();
    try {
      const reference = driverReference(strict.fake.endpoint);
      const plain = { code: status.UNKNOWN, message: "context canceled" };
      strict.answer("create", plain, plain);
      strict.answer("grant", plain, plain);
      const created = await bucket.create(ofBucket({ driver: reference, deletionPolicy: "Delete" }));
      const bucketRef = { bucketName: created.id, bucketId: created.outputs["bucketId"], driver: reference };
      let granted: Properties = {};
      const lines = await printed(async () => {
        granted = (await access.create(ofAccess(bucketRef))).outputs;
      });
      assert.deepEqual(strict.rpcs(), ["Create", "Create", "Create", "Grant", "Grant", "Grant"]);
      assert.deepEqual([strict.buckets.size, strict.accounts.size], [1, 1]);
      assert.equal(granted["accessKeyId"], "AK-3");
      assert.equal(lines.length, 1, "one warning of the keys of the two attempts");
      assert.match(lines[0] ?? "", /no response: credentials may exist/);

      beginRun();
      await access.delete(granted);
      await bucket.delete(created.outputs);
      assert.deepEqual([strict.buckets.size, strict.accounts.size], [0, 0]);
    } finally {
      await closeConnections();
      strict.fake.stop();
    }
  });
});
