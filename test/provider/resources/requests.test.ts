import assert from "node:assert/strict";
import {
  DriverCreateBucketRequest,
  DriverDeleteBucketRequest,
  DriverGrantBucketAccessRequest,
  DriverRevokeBucketAccessRequest,
} from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { forEachContract } from "../../support/contracts-under-test";
import type { FakeDriver } from "../../support/fake-driver";
import type { Properties } from "../../support/lifecycle";
import { beginRun, closeConnections } from "../../support/run";

forEachContract("what is sent over the life of a bucket and its accesses", (contract) => {
  const { bucket, access, alwaysOkDriver, driverReference, translate: say, ids } = contract;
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

  const sent = (rpc: string) => driver.bodies(rpc).map((body) => Buffer.from(body, "hex"));

  it(`has the create and grant parameters in the contexts, even after the classes change ${ids("[GRPC-034] [CASE-C37]", "[DEP-033]")}`, async () => {
    const gold = { bucketClassName: "gold", parameters: { tier: "1", " k ": "" }, deletionPolicy: "Delete" };
    const keys = { bucketAccessClassName: "keys", parameters: { mode: "ro" }, authenticationType: "Key" };
    const created = (await bucket.create(ofBucket(gold))).outputs;
    const granted = (await access.create(ofAccess(keys))).outputs;
    for (const edited of [{ tier: "2", more: "x" }, undefined]) {
      beginRun();
      const ofClass = { parameters: edited };
      const news = (await bucket.check(created, ofBucket({ ...gold, ...ofClass }))).inputs;
      assert.deepEqual(await bucket.diff(created, news), { changes: false, replaces: [] });
      const ofKeys = { parameters: edited, authenticationType: "IAM" };
      const newAccess = (await access.check(granted, ofAccess({ ...keys, ...ofKeys }))).inputs;
      assert.deepEqual(await access.diff(granted, newAccess), { changes: false, replaces: [] });
    }
    beginRun();
    await access.delete(granted);
    await bucket.delete(created);
    const [revoke] = sent("DriverRevokeBucketAccess").map((body) =>
      DriverRevokeBucketAccessRequest.decode(body),
    );
    assert.deepEqual(Object.fromEntries(revoke?.revokeAccessContext ?? []), keys.parameters);
    const [remove] = sent("DriverDeleteBucket").map((body) => DriverDeleteBucketRequest.decode(body));
    assert.deepEqual(Object.fromEntries(remove?.deleteContext ?? []), gold.parameters);
  });

  it(`has every required field set, with and without user inputs ${ids("[GRPC-045]", "[DEP-042]")}`, async () => {
    for (const named of [{}, { name: "n" }]) {
      const created = await bucket.create(ofBucket({ ...named, deletionPolicy: "Delete" }));
      const bucketRef = { bucketName: created.id, bucketId: created.outputs["bucketId"], ...named };
      for (const authenticationType of ["Key", "IAM", undefined]) {
        const granted = await access.create(ofAccess({ ...bucketRef, authenticationType }));
        beginRun();
        await access.delete(granted.outputs);
      }
      await bucket.delete(created.outputs);
    }
    const old = await bucket.create(ofBucket({ logicalName: "old", existingBucketId: "old-1" }));
    const granted = await access.create(ofAccess({ bucketName: old.id, bucketId: old.outputs["bucketId"] }));
    beginRun();
    await access.delete(granted.outputs);
    await bucket.delete(old.outputs);

    const required = [
      ...sent("DriverCreateBucket").map((body) => DriverCreateBucketRequest.decode(body).name),
      ...sent("DriverDeleteBucket").map((body) => DriverDeleteBucketRequest.decode(body).bucketId),
      ...sent("DriverGrantBucketAccess").flatMap((body) => {
        const { bucketId, name, authenticationType } = DriverGrantBucketAccessRequest.decode(body);
        return [bucketId, name, authenticationType];
      }),
      ...sent("DriverRevokeBucketAccess").flatMap((body) => {
        const { bucketId, accountId } = DriverRevokeBucketAccessRequest.decode(body);
        return [bucketId, accountId];
      }),
    ];
    assert.equal(required.length, 2 + 2 + 7 * 3 + 7 * 2);
    assert.ok(required.every((value) => value !== "" && value !== 0));
  });

  it("includes an opaque owner only in create and grant", async () => {
    const owners: unknown[] = [];
    for (const seed of ["first", "second", "first"]) {
      const reference = driverReference(driver.endpoint, { seed });
      beginRun();
      const created = (await bucket.create(ofBucket({ driver: reference, deletionPolicy: "Delete" })))
        .outputs;
      const granted = (await access.create(ofAccess({ driver: reference }))).outputs;
      beginRun();
      await access.delete(granted);
      await bucket.delete(created);
      const sentMetadata = driver.calls.map(({ path, metadata }) => [
        path.split("/")[2],
        metadata["pulumi-cosi-owner"],
      ]);
      const [, owner] = sentMetadata.find(([rpc]) => rpc === "DriverCreateBucket") ?? [];
      assert.match(String(owner), /^[0-9a-f]{32}$/);
      assert.deepEqual(
        sentMetadata.filter(([, value]) => value !== undefined),
        [
          ["DriverCreateBucket", owner],
          ["DriverGrantBucketAccess", owner],
        ],
      );
      owners.push(owner);
      driver.calls.length = 0;
    }
    assert.equal(owners[0], owners[2]);
    assert.notEqual(owners[0], owners[1]);
  });

  it(`never has an empty required field: check rejects the input by name ${ids("[GRPC-045]", "[DEP-042]")}`, async () => {
    for (const [resource, inputs, text] of [
      [bucket, ofBucket({ existingBucketId: "" }), say(/^\[InvalidArgument\] existingBucketId is empty/)],
      [bucket, ofBucket({ name: "" }), /^\[InvalidArgument\] name is empty/],
      [access, ofAccess({ name: "" }), /^\[InvalidArgument\] name is empty/],
      [access, ofAccess({ bucketId: "" }), say(/^\[InvalidArgument\] bucketId is empty/)],
      // The ID of a bucket whose create has an unknown outcome.
      [access, ofAccess({ bucketId: null }), say(/^\[InvalidArgument\] bucketId is missing.*"photos-1"/)],
    ] as const) {
      const { failures } = await resource.check({}, inputs);
      assert.equal(failures.length, 1);
      assert.match(failures[0] ?? "", text);
    }
    assert.deepEqual(driver.calls, []);
  });
});
