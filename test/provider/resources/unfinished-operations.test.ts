import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { DriverRevokeBucketAccessRequest } from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import type { DriverReference } from "../../../provider/driver/reference";
import { forEachContract } from "../../support/contracts-under-test";
import { answers } from "../../support/cosi-v1alpha1";
import { errorWith } from "../../support/errors";
import { failedResource, printed, wire, type Properties } from "../../support/lifecycle";
import { beginRun, closeConnections } from "../../support/run";
import { lostResponse, type StrictDriver } from "../../support/strict-driver";

const denied = { code: status.PERMISSION_DENIED, message: "not yours" };
const rejected = { code: status.INVALID_ARGUMENT, message: "never created" };

forEachContract("what an earlier run left unfinished", (contract) => {
  const { bucket, access, strictDriver, driverReference, translate: say, ids } = contract;
  let driver: StrictDriver;
  let reference: DriverReference;
  let ofBucket: (changes?: Properties) => Properties;
  let ofAccess: (changes?: Properties) => Properties;

  beforeEach(async () => {
    beginRun();
    driver = await strictDriver().start();
    driver.buckets.set("b1", "{}");
    // One attempt per call, so a lost response leaves the outcome unknown.
    reference = driverReference(driver.fake.endpoint, { retryBudgetSeconds: 0.001 });
    ofBucket = (changes = {}) => ({ driver: reference, logicalName: "photos", ...changes });
    const bucketRef = { bucketName: "b1", bucketId: "b1" };
    ofAccess = (changes = {}) => ({ driver: reference, logicalName: "photos-rw", ...bucketRef, ...changes });
  });

  afterEach(async () => {
    await closeConnections();
    driver.fake.stop();
  });

  const pairs = () =>
    driver.fake.bodies("DriverRevokeBucketAccess").map((body) => {
      const { bucketId, accountId } = DriverRevokeBucketAccessRequest.decode(Buffer.from(body, "hex"));
      return [bucketId, accountId];
    });

  it("a create is repeated to recover the ID and delete the bucket under Delete, and reported under Retain [OS1-074]", async () => {
    driver.answer("create", lostResponse);
    const news = ofBucket({ deletionPolicy: "Delete" });
    const failed = await failedResource(bucket.create(news));
    beginRun();
    await bucket.delete(wire(failed.properties));
    assert.deepEqual(driver.rpcs(), ["Create", "Create", "Delete"]);
    assert.equal(new Set(driver.fake.bodies("DriverCreateBucket")).size, 1);
    assert.deepEqual([...driver.buckets.keys()], ["b1"]);

    driver.answer("create", lostResponse);
    const retained = await failedResource(bucket.create(ofBucket({ logicalName: "retained" })));
    const before = driver.rpcs().length;
    beginRun();
    const lines = await printed(() => bucket.delete(wire(retained.properties)));
    assert.equal(driver.rpcs().length, before);
    assert.match(lines.join(), say(/^warning: bucket retained-\w+: .*no cleanup was attempted/));
  });

  it(`a grant is repeated to recover the account, then revoked ${ids("[GRPC-055] [OS1-074]", "[DEP-049]")}`, async () => {
    driver.answer("grant", lostResponse);
    const failed = await failedResource(access.create(ofAccess()));
    assert.equal(driver.accounts.size, 1);
    beginRun();
    await access.delete(wire(failed.properties));
    assert.deepEqual(driver.rpcs(), ["Grant", "Grant", "Revoke"]);
    assert.equal(new Set(driver.fake.bodies("DriverGrantBucketAccess")).size, 1);
    assert.equal(driver.accounts.size, 0);
  });

  it("an access that was never granted leaves no entry and needs no Revoke [OS1-074]", async () => {
    driver.answer("grant", rejected);
    await assert.rejects(access.create(ofAccess()), (error: unknown) => !("properties" in Object(error)));
    driver.answer("grant", lostResponse, rejected);
    const failed = await failedResource(access.create(ofAccess()));
    beginRun();
    await access.delete(wire(failed.properties));
    assert.deepEqual(driver.rpcs(), ["Grant", "Grant", "Grant"]);
  });

  it(`an unusable account whose revoke fails is stored and revoked first in the next run ${ids("[GRPC-055]", "[DEP-049]")}`, async () => {
    driver.answer("grant", answers.granted("u", {}));
    driver.answer("revoke", denied);
    const failed = await failedResource(access.create(ofAccess()));
    assert.equal(failed.properties["accountId"], "u");
    driver.answer("revoke", answers.revoked());
    beginRun();
    // The driver has moved, so the recorded account is revoked at the program's current endpoint.
    const moved = await strictDriver().start();
    try {
      moved.buckets.set("b1", "{}");
      moved.accounts.set("u", "{}");
      const elsewhere = { ...reference, endpoint: moved.fake.endpoint };
      const outputs = await access.update(wire(failed.properties), ofAccess({ driver: elsewhere }));
      assert.deepEqual(moved.rpcs(), ["Revoke", "Grant"]);
      assert.deepEqual([...moved.accounts.keys()], [outputs["accountId"]]);
    } finally {
      moved.fake.stop();
    }

    beginRun();
    await access.delete(wire(failed.properties));
    assert.deepEqual(pairs().at(-1), ["b1", "u"]);
  });

  it(`an account recovered by a repeated grant is reported if its revoke fails ${ids("[GRPC-055]", "[DEP-049]")}`, async () => {
    driver.answer("grant", lostResponse, answers.granted("acct/7"));
    driver.answer("revoke", denied);
    const failed = await failedResource(access.create(ofAccess({ name: "reader" })));
    beginRun();
    await assert.rejects(
      access.delete(wire(failed.properties)),
      errorWith("DriverCallFailed", "PERMISSION_DENIED", "account acct/7", "pulumi state delete"),
    );
    assert.deepEqual(pairs(), [["b1", "acct/7"]]);
  });

  it(`a revoked account is removed from the state, regardless of the next grant's result ${ids("[GRPC-055]", "[DEP-049]")}`, async () => {
    const half = answers.granted("u", {});
    for (const next of [half, denied]) {
      driver.answer("grant", half, next);
      driver.answer("revoke", denied, answers.revoked(), answers.revoked());
      const news = ofAccess({ name: "half" });
      const failed = await failedResource(access.create(news));
      beginRun();
      const after = await failedResource(access.update(wire(failed.properties), news));
      assert.match(after.message, /no account/);
      assert.deepEqual([after.properties["accountId"], after.properties["name"]], [null, "half"]);
      beginRun();
      driver.accounts.clear();
      const before = driver.rpcs().length;
      const outputs = await access.update(wire(after.properties), news);
      assert.equal(outputs["accountId"], "half");
      assert.deepEqual(driver.rpcs().slice(before), ["Grant"]);
      beginRun();
      await access.delete(outputs);
    }
  });

  it(`a permanently failed revoke leaves the access unchanged, and the next up sends nothing ${ids("[GRPC-015]", "[DEP-017]")}`, async () => {
    const { outputs } = await access.create(ofAccess());
    driver.answer("revoke", denied);
    beginRun();
    await assert.rejects(access.delete(outputs), errorWith("DriverCallFailed", "PERMISSION_DENIED"));
    beginRun();
    const calls = driver.rpcs().length;
    const { inputs } = await access.check(outputs, ofAccess());
    assert.deepEqual(await access.diff(outputs, inputs), { changes: false, replaces: [] });
    const restored = await access.update(outputs, ofAccess());
    assert.deepEqual(restored, outputs);
    assert.equal(driver.rpcs().length, calls);
  });

  it(`an account is revoked with the recorded IDs, despite later changes to bucket and access ${ids("[GRPC-015]", "[DEP-017]")}`, async () => {
    const { outputs } = await access.create(ofAccess({ name: "reader", parameters: { a: "1" } }));
    beginRun();
    const changed = ofAccess({
      name: "reader",
      parameters: { a: "1" },
      bucketInfo: { protocol: "S3", region: "other", signatureVersion: null },
      defaultEndpoint: "https://other",
      revokeNotFound: "ignore",
    });
    const updated = await access.update(outputs, changed);
    const other = ofAccess({ name: "reader", bucketName: "b2", bucketId: "b2", parameters: { a: "2" } });
    const { inputs } = await access.check(updated, other);
    assert.deepEqual((await access.diff(updated, inputs)).replaces, ["bucketName", "parameters"]);
    beginRun();
    await access.delete(updated);
    assert.deepEqual(pairs(), [["b1", "reader"]]);
    assert.equal(driver.accounts.size, 0);
  });
});
