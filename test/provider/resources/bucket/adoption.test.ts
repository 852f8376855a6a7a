import assert from "node:assert/strict";
import { ownerOf } from "../../../../provider/contracts/metadata";
import { assertCode, errorWith } from "../../../support/errors";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { bucketProvider, driverProvider } from "../../../support/providers";
import { beginRun, closeConnections } from "../../../support/run";
import { quickSettings } from "../../../support/settings";
import { startSmallStoreDriver, type SmallStoreDriver } from "../../../support/stores/small-store-driver";

const bucket = new Lifecycle(bucketProvider);

describe("adopting a bucket through the bundled driver, on a fake store", () => {
  let server: SmallStoreDriver;
  before(async () => (server = await startSmallStoreDriver()));
  beforeEach(() => {
    beginRun();
    server.store.buckets.clear();
  });
  after(async () => {
    await closeConnections();
    await server.stop();
  });

  const program = (seed: string, inputs: Properties) => ({
    driver: { ...server.reference, seed },
    logicalName: "photos",
    ...inputs,
  });
  const taking = (takeOwnershipFrom: string) => ({
    existingBucketId: "photos",
    takeOwnershipFrom,
    deletionPolicy: "Delete",
  });
  const stored = () => server.store.buckets.get("photos");
  const createByHand = (tags: Record<string, string>) =>
    server.store.buckets.set("photos", { isVersioned: false, keys: [], tags });
  const theirs = ownerOf({ seed: "theirs" });

  async function create(seed: string, inputs: Properties): Promise<Properties> {
    beginRun();
    return (await bucket.create(program(seed, inputs))).outputs;
  }

  async function destroy(state: Properties): Promise<string> {
    beginRun();
    return (await printed(() => bucket.delete(state))).join("\n");
  }

  it("fails for a bucket that does not exist, unless the program creates it", async () => {
    const inputs = { ...quickSettings(String(server.reference.endpoint)), logicalName: "store" };
    const seed = String((await new Lifecycle(driverProvider).create(inputs)).outputs["seed"]);
    const adopt = () => bucket.create(program(seed, { existingBucketId: "photos" }));
    await assert.rejects(adopt(), errorWith("BucketNotFound", "photos", "existingBucketId"));
    await bucket.check({}, program(seed, { logicalName: "creator", name: "photos" }));
    assert.equal((await adopt()).id, "photos");
    await assert.rejects(create(seed, taking("none")), errorWith("BucketNotFound"));
  });

  it("turns an adopted bucket into an owned one in place, and keeps its tags", async () => {
    createByHand({ cost: "42" });
    const adopted = await create("ours", { existingBucketId: "photos" });
    beginRun();
    const { inputs } = await bucket.check(adopted, program("ours", taking("none")));
    assert.match(String(inputs["onDelete"]), /^DELETES the bucket photos/);
    assert.deepEqual(await bucket.diff(adopted, inputs), { changes: true, replaces: [] });
    const owned = await bucket.update(adopted, program("ours", taking("none")));
    assert.deepEqual(
      [stored()?.tags?.["cost"], stored()?.tags?.["cosi-owner"]],
      ["42", ownerOf({ seed: "ours" })],
    );
    await destroy(owned);
    assert.equal(stored(), undefined);
  });

  it("takes another stack's bucket only if the input names that owner [DATA-011]", async () => {
    const original = await create("theirs", {
      name: "photos",
      deletionPolicy: "Delete",
      origin: { project: "shop" },
    });
    const before = structuredClone(stored());
    for (const wrong of ["none", ownerOf({ seed: "third" }), server.reference.driverName]) {
      await assert.rejects(
        create("ours", taking(wrong)),
        errorWith("OwnershipNotTaken", theirs, "project=shop"),
      );
    }
    assert.deepEqual(stored(), before);
    const owned = await create("ours", taking(theirs));
    assertCode(await destroy(original), "OtherOwner");

    // The guard protects a third owner from this one in the same way, until this one names it.
    await create("third", taking(ownerOf({ seed: "ours" })));
    assertCode(await destroy(owned), "OtherOwner");
    assert.ok(stored());
    beginRun();
    await destroy(await bucket.update(owned, program("ours", taking(ownerOf({ seed: "third" })))));
    assert.equal(stored(), undefined);
  });

  it("takes back a bucket that it retained, without the earlier emptyOnDelete [DATA-013]", async () => {
    await destroy(await create("ours", { name: "photos", parameters: { emptyOnDelete: "true" } }));
    stored()?.keys.push("data");
    const owned = await create("ours", taking("none"));
    assert.equal(stored()?.tags?.["cosi-empty-on-delete"], "false");
    assertCode(await destroy(owned), "RetainedAtStore", "had data before");
    assert.deepEqual(stored()?.keys, ["data"]);
  });

  it("requires the driver's name for a sidecar's bucket, and never takes one from CloudFormation", async () => {
    createByHand({ "cosi-driver": "other.example.com" });
    await assert.rejects(create("ours", taking("none")), errorWith("OwnershipNotTaken", "other.example.com"));
    await create("ours", taking("other.example.com"));
    createByHand({ "aws:cloudformation:stack-name": "infra" });
    await assert.rejects(create("ours", taking("none")), /another system/);
  });

  it("protects an owned bucket from replacement, and stops deleting it once the input is removed", async () => {
    createByHand({});
    const owned = await create("ours", taking("none"));
    beginRun();
    const { inputs } = await bucket.check(
      owned,
      program("ours", { ...taking("none"), existingBucketId: "other" }),
    );
    await assert.rejects(bucket.diff(owned, inputs), errorWith("DataProtected"));
    beginRun();
    await destroy(await bucket.update(owned, program("ours", { existingBucketId: "photos" })));
    assert.ok(stored());
  });

  it("rejects invalid combinations in the preview", async () => {
    const failuresOf = async (inputs: Properties) =>
      (await bucket.check({}, program("ours", inputs))).failures.join();
    assert.match(await failuresOf({ takeOwnershipFrom: "none" }), /requires existingBucketId/);
    assert.match(await failuresOf(taking("")), /must be "none" or the owner/);
    assert.match(
      await failuresOf({ existingBucketId: "x", deletionPolicy: "Delete" }),
      /set takeOwnershipFrom/,
    );
    beginRun();
    await failuresOf({ logicalName: "creator", name: "photos" });
    assertCode(await failuresOf(taking("none")), "DuplicateName", "creator", "remove takeOwnershipFrom");
  });

  it("names the inputs of an AppBucket when its name is taken", async () => {
    createByHand({});
    const parent = "urn:pulumi:prod::shop::cosi:index:AppBucket::photos";
    const error: unknown = await create("ours", { name: "photos", parent }).catch(
      (thrown: unknown) => thrown,
    );
    assertCode(String(error), "BucketAlreadyExists", "another bucketName", "existingBucketId");
    assert.doesNotMatch(String(error), /nameAsId|Revert/);
    assert.equal(String(error).match(/choose another/gi)?.length, 1, String(error));
  });
});
