import assert from "node:assert/strict";
import type { S3 } from "@aws-sdk/client-s3";
import type { Settings } from "../../../provider/contracts/extension/settings";
import type { LocalStore } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { Lifecycle, printed, type Properties } from "../../support/lifecycle";
import { bucketProvider } from "../../support/providers";
import { beginRun, closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

describe("bucket settings that outlive or change their resource, on MinIO", function () {
  this.timeout(120_000);
  const bucket = new Lifecycle(bucketProvider);
  const servers: { stop(): Promise<void> }[] = [];
  let store: LocalStore, server: StoreDriver, s3: S3, Bucket: string;
  let count = 0;

  const resource = (logicalName: string, inputs: Properties) => ({
    driver: driverReference(server.endpoint, { driverName: "s3.pulumi-cosi.dev", callTimeoutSeconds: 60 }),
    logicalName,
    ...inputs,
  });
  const owner = (settings?: Settings, more = {}) => resource("owner", { name: Bucket, settings, ...more });
  const adopter = (settings?: Settings, more = {}) =>
    resource("adopter", { existingBucketId: Bucket, settings, ...more });

  /** Registers a resource as the engine does, and returns its state and warnings. */
  async function apply(olds: Properties | undefined, news: Properties): Promise<[Properties, string]> {
    let state = olds ?? {};
    const lines = await printed(async () => {
      if (olds === undefined) state = (await bucket.create(news)).outputs;
      else if (await hasChanges(olds, news)) state = await bucket.update(olds, news);
    });
    return [state, lines.join("\n")];
  }

  async function hasChanges(olds: Properties, news: Properties): Promise<boolean> {
    return (await bucket.diff(olds, (await bucket.check(olds, news)).inputs)).changes === true;
  }

  before(async function () {
    servers.unshift((store = await startStoreOrSkip(this, "minio")));
    servers.unshift((server = await startStoreDriver(store)));
    s3 = s3Client(store);
  });
  beforeEach(() => {
    beginRun();
    Bucket = `bucket-${++count}`;
  });
  after(async () => {
    await closeConnections();
    for (const running of servers) await running.stop();
  });

  describe("a setting that moves between two resources", () => {
    const moved = { versioning: true, tags: { team: "shop" } };

    async function assertInForce(): Promise<void> {
      assert.equal((await s3.getBucketVersioning({ Bucket })).Status, "Enabled");
      assert.ok((await s3.getBucketTagging({ Bucket })).TagSet?.some(({ Key }) => Key === "team"));
    }

    for (const [from, to] of [
      [adopter, owner],
      [owner, adopter],
    ] as const) {
      it(`stays in force from the ${from.name} to the ${to.name}`, async () => {
        const [first] = await apply(undefined, owner(from === owner ? moved : undefined));
        const [second] = await apply(undefined, adopter(from === adopter ? moved : undefined));
        beginRun();
        await apply(first, owner(to === owner ? moved : undefined));
        await apply(second, adopter(to === adopter ? moved : undefined));
        await assertInForce();
      });
    }

    it("stays in force if a targeted update has already given it to a resource that is registered later", async () => {
      const [first] = await apply(undefined, owner(moved));
      beginRun();
      const [second] = await apply(undefined, adopter(moved));
      beginRun();
      await apply(first, owner());
      const [state] = await apply(second, adopter(moved));
      await assertInForce();
      beginRun();
      assert.equal(await hasChanges(state, adopter(moved)), false);
    });

    it("keeps the object lock and its retention", async () => {
      const lock = { objectLock: { mode: "GOVERNANCE", days: 3 } } as const;
      const [first] = await apply(undefined, owner(lock));
      beginRun();
      await apply(undefined, adopter(lock));
      await apply(first, owner());
      const { ObjectLockConfiguration } = await s3.getObjectLockConfiguration({ Bucket });
      assert.equal(ObjectLockConfiguration?.Rule?.DefaultRetention?.Days, 3);
    });
  });
});
