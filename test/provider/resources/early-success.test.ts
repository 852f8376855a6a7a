import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { forAllContracts } from "../../support/contracts-under-test";
import { assertCode, errorWith } from "../../support/errors";
import { failedResource, printed, wire, type Properties } from "../../support/lifecycle";
import { beginRun, closeConnections } from "../../support/run";
import { lostResponse, type StrictDriver } from "../../support/strict-driver";

const taken = { code: status.ALREADY_EXISTS, message: "taken" };

/** A driver that applies a call, loses the response and reports the retry as already done. */
forAllContracts("a response that refers to an earlier attempt", (contract) => {
  const { bucket, access, strictDriver, driverReference, translate: say, ids } = contract;
  const alreadyExists = say(/^\[\w+AlreadyExists\] .*\nDriverCreateBucket: ALREADY_EXISTS /);
  let driver: StrictDriver;
  let ofBucket: (changes?: Properties) => Properties;
  let ofAccess: (changes?: Properties) => Properties;

  beforeEach(async () => {
    beginRun();
    driver = await strictDriver().start();
    driver.refusesKnownNames = true;
    const reference = driverReference(driver.fake.endpoint);
    ofBucket = (changes = {}) => ({ driver: reference, logicalName: "photos", ...changes });
    const bucketRef = { bucketName: "photos-1", bucketId: "photos-1" };
    ofAccess = (changes = {}) => ({ driver: reference, logicalName: "photos-rw", ...bucketRef, ...changes });
  });

  afterEach(async () => {
    await closeConnections();
    driver.fake.stop();
  });

  /** The state after an `up` whose only attempt took effect but lost its response. */
  async function lostCreate(changes: Properties): Promise<Properties> {
    driver.answer("create", lostResponse);
    const once = { ...driverReference(driver.fake.endpoint), retryBudgetSeconds: 0.001 };
    const failed = await failedResource(
      bucket.create(ofBucket({ deletionPolicy: "Delete", driver: once, ...changes })),
    );
    return wire(failed.properties);
  }

  it(`completes a create with a computed name, using the name as ID, with a warning ${ids("[GRPC-039]", "[DEP-038]")}`, async () => {
    driver.answer("create", lostResponse);
    let outputs: Properties = {};
    const lines = await printed(async () => {
      ({ outputs } = await bucket.create(ofBucket({ logicalName: "computed", deletionPolicy: "Delete" })));
    });
    assert.equal(outputs["bucketId"], outputs["name"]);
    assert.equal(lines.length, 1);
    assert.match(lines[0] ?? "", say(/^warning: bucket computed-\w+: .*response was lost/));
    assert.deepEqual(driver.rpcs(), ["Create", "Create"]);

    beginRun();
    await bucket.delete(outputs);
    assert.equal(driver.buckets.size, 0, "it is ours, and deleted as such");
  });

  it(`fails a create with an explicit name and explains the possible cause and how to adopt ${ids("[GRPC-039]", "[DEP-038]")}`, async () => {
    driver.answer("create", lostResponse);
    const news = ofBucket({ name: "mine" });
    const failed = await failedResource(bucket.create(news));
    assert.match(failed.message, alreadyExists);
    assertCode(
      failed.message,
      "BucketAlreadyExists",
      "may come from",
      "nameAsId to true",
      'deletionPolicy to "Retain"',
    );
    assert.equal(failed.properties["bucketId"], null);

    const takenOver = await bucket.update(wire(failed.properties), { ...news, nameAsId: true });
    assert.equal(takenOver["bucketId"], "mine");
  });

  it(`deletes an unconfirmed bucket with a computed name, using the name as ID ${ids("[GRPC-054] [GRPC-039] [OS1-074]", "[DEP-049] [DEP-038]")}`, async () => {
    const olds = await lostCreate({ logicalName: "computed" });
    beginRun();
    const lines = await printed(() => bucket.delete(olds));
    assert.deepEqual(driver.rpcs(), ["Create", "Create", "Delete"]);
    assert.equal(driver.buckets.size, 0);
    const [line = "", ...others] = lines;
    assert.deepEqual(others, []);
    assert.match(line, say(/^warning: bucket computed-\w+: .*response was lost/));
  });

  it(`never deletes an unconfirmed bucket with an explicit name, and explains how to remove the entry ${ids("[GRPC-054] [GRPC-039]", "[DEP-049] [DEP-038]")}`, async () => {
    const olds = await lostCreate({ name: "mine" });
    beginRun();
    await assert.rejects(
      bucket.delete(olds),
      errorWith("UnconfirmedCreate", "mine may exist", "ALREADY_EXISTS", "pulumi state delete"),
    );
    assert.deepEqual(driver.rpcs(), ["Create", "Create"]);
    assert.equal(driver.buckets.size, 1, "it may be somebody else's");
  });

  it(`fails a grant and explains the possible cause and remedy ${ids("[GRPC-039]", "[DEP-038]")}`, async () => {
    driver.answer("grant", lostResponse);
    const news = ofAccess({ name: "reader" });
    const failed = await failedResource(access.create(news));
    assertCode(
      failed.message,
      "DriverCallFailed",
      say("DriverGrantBucketAccess: ALREADY_EXISTS"),
      "created account reader",
      "Delete the account",
    );

    driver.accounts.delete("reader");
    assert.equal((await access.update(wire(failed.properties), news))["accountId"], "reader");
  });

  it(`completes a delete and a revoke ${ids("[GRPC-039]", "[DEP-038]")}`, async () => {
    const created = await bucket.create(ofBucket({ deletionPolicy: "Delete" }));
    const granted = await access.create(ofAccess({ logicalName: "done" }));
    beginRun();
    for (const [first, repeat] of [
      [lostResponse, undefined],
      [lostResponse, taken],
      [{ code: status.UNKNOWN, message: "?" }, undefined],
    ] as const) {
      driver.answer("revoke", first, repeat);
      driver.answer("delete", first, repeat);
      const before = driver.rpcs().length;
      await access.delete(granted.outputs);
      await bucket.delete(created.outputs);
      assert.deepEqual(driver.rpcs().slice(before), ["Revoke", "Revoke", "Delete", "Delete"]);
    }
    assert.equal(driver.accounts.size, 0);
    assert.equal(driver.buckets.size, 0);
  });

  it("completes a create that an earlier run attempted and stored [OS1-060]", async () => {
    driver.answer(
      "create",
      lostResponse,
      lostResponse,
      lostResponse,
      lostResponse,
      lostResponse,
      lostResponse,
      lostResponse,
      lostResponse,
      lostResponse,
      lostResponse,
      lostResponse,
      lostResponse,
    );
    const brief = { ...driverReference(driver.fake.endpoint), retryBudgetSeconds: 0.05 };
    const news = ofBucket({ driver: brief, logicalName: "later" });
    const failed = await failedResource(bucket.create(news));
    driver.answer("create");
    beginRun();
    const lines = await printed(async () => {
      const outputs = await bucket.update(wire(failed.properties), news);
      assert.equal(outputs["bucketId"], outputs["name"]);
    });
    assert.match(lines.join(), say(/^warning: bucket later-\w+: .*response was lost/));
  });

  for (const [what, changes] of [
    ["the Driver is another resource", { driver: { seed: "ab".repeat(16) } }],
    ["an empty map stands for none", { parameters: {} }],
  ] as const) {
    it(`completes a create with a computed name even if ${what} ${ids("[GRPC-039]", "[DEP-038]")}`, async () => {
      driver.answer("create", lostResponse);
      const brief = { ...driverReference(driver.fake.endpoint), retryBudgetSeconds: 0.001 };
      const failed = await failedResource(bucket.create(ofBucket({ driver: brief, logicalName: what })));
      const olds = wire(failed.properties);
      beginRun();
      const news = ofBucket({
        ...changes,
        driver: { ...brief, ...("driver" in changes ? changes.driver : {}) },
      });
      const { inputs } = await bucket.check(olds, { ...news, logicalName: what });
      assert.deepEqual(await bucket.diff(olds, inputs), { changes: true, replaces: [] });
      const outputs = await bucket.update(olds, { ...news, logicalName: what });
      assert.equal(outputs["bucketId"], olds["name"]);
    });
  }

  it("infers from the name whether it was computed in an older state, without a diff", async () => {
    const { outputs } = await bucket.create(ofBucket({ logicalName: "early" }));
    for (const [logicalName, name, done] of [
      ["early", outputs["name"], true],
      ["mine", "mine", false],
    ] as const) {
      const olds: Properties = { ...outputs, logicalName, name };
      delete olds["nameComputed"];
      const news = ofBucket(done ? { logicalName } : { logicalName, name });
      const { inputs } = await bucket.check(olds, news);
      assert.deepEqual(await bucket.diff(olds, inputs), { changes: false, replaces: [] });
      driver.answer("create", taken);
      const finished = bucket.update({ ...olds, bucketId: null }, news);
      if (done) assert.equal((await finished)["bucketId"], name);
      else await assert.rejects(finished, say(/DriverCreateBucket: ALREADY_EXISTS/));
    }
  });

  it("is final on the first attempt, and the error lists remedies [OS1-060] [CASE-C01]", async () => {
    driver.answer("create", taken, taken);
    driver.answer("grant", taken);
    await assert.rejects(bucket.create(ofBucket({ name: "mine" })), (error: unknown) => {
      assert.ok(error instanceof Error && !("properties" in error));
      assertCode(
        error.message,
        "BucketAlreadyExists",
        say("existingBucketId"),
        "nameAsId to true",
        'deletionPolicy to "Retain"',
      );
      assert.doesNotMatch(error.message, /may come from/);
      return true;
    });
    await assert.rejects(
      bucket.create(ofBucket()),
      errorWith("BucketAlreadyExists", "ALREADY_EXISTS", "interrupted update", "nameAsId"),
    );
    await assert.rejects(access.create(ofAccess()), (error: unknown) => !("properties" in Object(error)));
    assert.deepEqual(driver.rpcs(), ["Create", "Create", "Grant"]);
  });
});
