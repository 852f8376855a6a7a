import assert from "node:assert/strict";
import { adopters, declare, driver } from "../../support/adopters";
import { useMemoryStack } from "../../support/memory-stack";
import { seedObjects } from "../../support/sequences/stores/test-store";

const owner = declare("Bucket", "owner", {
  driver,
  name: "photos",
  deletionPolicy: "Delete",
  settings: { emptyOnDelete: true },
});
const other = declare("Bucket", "other", { driver, name: "videos" });
const targets = ["::owner"];

describe("the removal of a bucket's owner with --target, on fake servers [DATA-016]", () => {
  const { store, up, failingUp } = useMemoryStack();
  const objects = async () => (await store().view("photos")).objects;

  beforeEach(async () => {
    await up([owner, other]);
    await store().seed("photos");
  });

  for (const [title, adopterOf] of Object.entries(adopters)) {
    const adopter = adopterOf("photos");

    it(`stops for ${title} that has adopted the bucket, and a full update retains the bucket`, async () => {
      await up([owner, other, ...adopter]);
      const output = await failingUp([other, ...adopter], { targets });
      assert.match(output, /\[OwnershipUnclear\] The bucket photos was not deleted: ".*::(app|static)" uses/);
      assert.match(await up([other, ...adopter]), /another resource now uses it/);
      assert.deepEqual(await objects(), seedObjects);
    });

    it(`deletes the bucket once ${title} that had adopted it is removed`, async () => {
      await up([owner, other, ...adopter]);
      await up([owner, other]);
      await up([other], { targets });
      assert.deepEqual(await store().buckets(), ["videos"]);
    });
  }

  it("stops if the state cannot be read, and a full update deletes the bucket", async () => {
    assert.match(
      await failingUp([other], { targets, exportFails: true }),
      /\[OwnershipUnclear\].* could not be checked/,
    );
    assert.deepEqual(await objects(), seedObjects);
    await up([other], { exportFails: true });
    assert.deepEqual(await store().buckets(), ["videos"]);
  });
});
