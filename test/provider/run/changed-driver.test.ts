import assert from "node:assert/strict";
import { withEnvironment } from "../../support/environment";
import { errorWith } from "../../support/errors";
import { Lifecycle, type Properties } from "../../support/lifecycle";
import { bucketAccessProvider, bucketProvider } from "../../support/providers";
import { configureMoves, beginRun, closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { StoringDriver } from "../../support/models/objectstorage/storing-driver";

describe("a change between Drivers that do not report their store [DATA-015]", () => {
  const [buckets, accesses] = [new Lifecycle(bucketProvider), new Lifecycle(bucketAccessProvider)];
  const access = { bucketName: "photos", bucketId: "photos" };
  let from: StoringDriver, to: StoringDriver;

  beforeEach(async () => {
    beginRun();
    [from, to] = await Promise.all([new StoringDriver().start(), new StoringDriver().start()]);
  });
  afterEach(async () => {
    await closeConnections();
    for (const { fake } of [from, to]) fake.stop();
  });

  async function planMove(resource: Lifecycle, args: Properties) {
    const at = ({ fake }: StoringDriver, seed: string) => ({
      ...args,
      logicalName: "photos",
      driver: driverReference(fake.endpoint, { seed: seed.repeat(32) }),
    });
    const [{ outputs: olds }, news] = [await resource.create(at(from, "1")), at(to, "2")];
    beginRun();
    configureMoves({ photos: "photos" });
    const { deleteBeforeReplace } = await resource.diff(olds, (await resource.check(olds, news)).inputs);
    return { olds, news, deleteBeforeReplace };
  }

  for (const [args, deletesFirst] of [
    [{ deletionPolicy: "Delete" }, false],
    [{ deletionPolicy: "Retain", name: "photos" }, false],
    [{ deletionPolicy: "Delete", name: "photos" }, true],
  ] as const) {
    it(`${deletesFirst ? "deletes" : "creates"} first for a bucket with ${JSON.stringify(args)}`, async () => {
      assert.equal(
        (await planMove(buckets, { ...args, protectData: false })).deleteBeforeReplace,
        deletesFirst,
      );
    });
  }

  it("revokes an account whose ID the new driver returns too only if the user confirms that they differ", async () => {
    from.accountIdOf = to.accountIdOf = () => "photos-user";
    // The fakes count their keys from 1, so this gives the move another key.
    to.accounts.set("photos-user", { name: "", bucketId: "photos", keys: ["AKOTHER"] });
    const { olds, news, deleteBeforeReplace } = await planMove(accesses, access);
    assert.equal(deleteBeforeReplace, false);
    await accesses.create(news);
    await assert.rejects(
      accesses.delete(olds),
      errorWith("OwnershipUnclear", "PULUMI_COSI_DISTINCT_IDS=photos-user"),
    );
    assert.equal(from.accounts.size, 1);
    await withEnvironment({ PULUMI_COSI_DISTINCT_IDS: "photos-user" }, () => accesses.delete(olds));
    assert.deepEqual([from.accounts.size, to.accounts.size], [0, 1]);
  });
});
