import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { rejectionOf } from "../../drivers/common/support/calls";
import { query } from "../../support/drivers/postgres-query";
import { Checkout } from "../support/checkout";
import { DatabaseServer } from "../support/database-server";
import {
  provisionBuckets,
  provisionDatabases,
  sidecarRequests,
  startPostgresDriver,
  startS3Driver,
  type PostgresDriver,
  type S3Driver,
} from "../support/drivers";
import { Fixtures } from "../support/fixtures";
import { ObjectStore } from "../support/object-store";

const otherOwner = "b".repeat(32);

const recordings = Fixtures.all().map((fixtures) => ({
  version: fixtures.version,
  ...fixtures.read("drivers"),
}));

/** One recording for each group of releases that wrote the same records. */
function distinct(recordsOf: (recording: (typeof recordings)[number]) => string) {
  return [...Map.groupBy(recordings, recordsOf).values()].map((group) => ({
    versions: group.map(({ version }) => version).join(", "),
    recorded: group.at(-1) ?? assert.fail(),
  }));
}

// The server's address and administrator, password hashes and login families differ in every recording.
const stores = distinct(({ store }) => JSON.stringify({ ...store, identity: undefined }));
const servers = distinct(({ databases }) =>
  JSON.stringify(databases).replace(/(?<=SCRAM-SHA-256\$\d+:)[^']+|(?<=family\\":\\")\w+/g, ""),
);

// Each test restores the fixture, so that it never sees a record that the current driver has rewritten.
for (const { versions, recorded } of stores) {
  describe(`buckets and users of cosi-driver-s3 ${versions}`, function () {
    this.timeout(180_000);
    let store: ObjectStore;
    let driver: S3Driver;
    const usersOf = (bucket: string): string[] =>
      Object.entries(recorded.store.users)
        .filter(([, { tags }]) => tags.some(({ Key, Value }) => Key === "cosi-bucket" && Value === bucket))
        .map(([name]) => name);

    beforeEach(async () => {
      store = await ObjectStore.start();
      await store.restore(recorded.store);
      driver = await startS3Driver(Checkout.current, store.environment);
    });
    afterEach(async () => {
      await driver.stop();
      await store.stop();
    });

    it("are recognized by repeated requests of their owner only", async () => {
      const before = await store.inventory();
      await rejectionOf(driver.create("photos", otherOwner), status.ALREADY_EXISTS);
      await rejectionOf(driver.grant("photos", "editor", otherOwner), status.ALREADY_EXISTS);
      await provisionBuckets(driver);
      assert.deepEqual(await store.inventory(), before);

      await driver.create("unfinished");
      const { buckets, users } = await store.capture();
      assert.notDeepEqual(buckets["unfinished"], []);
      assert.deepEqual(
        usersOf("unfinished").map((name) => name in users),
        [false],
      );
    });

    it("are revoked and deleted according to their recorded parameters", async () => {
      for (const Bucket of ["photos", "scratch"])
        await store.s3.putObject({ Bucket, Key: "data", Body: "data" });
      for (const user of usersOf("photos")) {
        await rejectionOf(driver.revoke("scratch", user), status.FAILED_PRECONDITION);
        await driver.revoke("photos", user);
      }
      await rejectionOf(driver.delete("photos"), status.FAILED_PRECONDITION);
      await store.s3.deleteObject({ Bucket: "photos", Key: "data" });
      for (const bucket of ["photos", "scratch", "shared", "unfinished"]) await driver.delete(bucket);
      await driver.remove2020(usersOf("february"));
      assert.deepEqual(await store.inventory(), ["user alice (keys: 0, policies: 0)"]);
    });
  });
}

for (const { versions, recorded } of servers) {
  describe(`databases and roles of deployment-driver-postgres ${versions}`, function () {
    this.timeout(180_000);
    let databases: DatabaseServer;
    let driver: PostgresDriver;

    beforeEach(async () => {
      databases = await DatabaseServer.start();
      await databases.restore(recorded.databases);
      driver = await startPostgresDriver(Checkout.current, databases.environment);
    });
    afterEach(async () => {
      await driver.stop();
      await databases.stop();
    });

    it("are recognized by repeated requests of their owner only", async () => {
      const before = await databases.inventory();
      assert.equal((await driver.status("orders"))?.deploymentStatus?.type?.$case, "ready");
      await rejectionOf(driver.create("orders", otherOwner), status.ALREADY_EXISTS);
      await rejectionOf(driver.grant("orders", "app", otherOwner), status.ALREADY_EXISTS);
      await provisionDatabases(driver);
      assert.deepEqual(await databases.inventory(), before);
    });

    it("are revoked and deleted according to their recorded parameters", async () => {
      await rejectionOf(driver.delete("orders"), status.FAILED_PRECONDITION);
      for (const role of ["app", "analyst", "migrator"]) await driver.revoke("orders", role);
      await query(databases.server, "CREATE TABLE items (id int)", "orders");
      await rejectionOf(driver.delete("orders"), status.FAILED_PRECONDITION);
      await query(databases.server, "DROP TABLE items", "orders");
      for (const database of ["orders", "sessions"]) await driver.delete(database);
      assert.deepEqual(await databases.inventory(), []);
    });
  });
}

for (const { version, sidecar, existing } of recordings) {
  if (sidecar === undefined || existing === undefined) continue;
  describe(`the drivers' other records of release ${version}`, function () {
    this.timeout(180_000);
    const stops: (() => Promise<void>)[] = [];
    afterEach(async () => {
      for (const stop of stops.splice(0)) await stop();
    });

    it("are kept by the repeated calls of a v1alpha2 sidecar, and removed only with their parameters", async () => {
      const store = await ObjectStore.start();
      stops.unshift(() => store.stop());
      await store.restore(sidecar);
      const driver = await startS3Driver(Checkout.current, store.environment);
      stops.unshift(driver.stop);
      const { bucket, account } = sidecarRequests;
      const before = await store.capture();
      await driver.sidecar.create(...bucket);
      await rejectionOf(driver.sidecar.grant(bucket[0], ...account), status.ALREADY_EXISTS);
      await rejectionOf(driver.sidecar.revoke(bucket[0], account[0]), status.FAILED_PRECONDITION);
      assert.deepEqual(await store.capture(), before);

      await driver.sidecar.revoke(bucket[0], ...account);
      await store.s3.putObject({ Bucket: bucket[0], Key: "data", Body: "data" });
      await driver.sidecar.delete(...bucket);
      assert.deepEqual(await store.inventory(), []);
    });

    it("let the logins of an existing database be finished and revoked, which keeps that database", async () => {
      const databases = await DatabaseServer.start();
      stops.unshift(() => databases.stop());
      await databases.restore(existing);
      const driver = await startPostgresDriver(Checkout.current, databases.environment);
      stops.unshift(driver.stop);
      const trials = () =>
        query(
          databases.server,
          "SELECT rolname FROM pg_roles WHERE shobj_description(oid, 'pg_authid') LIKE '%isTrial%'",
        );
      assert.deepEqual(await trials(), [{ rolname: "unchecked" }]);
      await rejectionOf(driver.grant("wiki", "editors", otherOwner), status.ALREADY_EXISTS);
      for (const login of ["editors", "unchecked"]) await driver.grant("wiki", login);
      assert.deepEqual(await trials(), []);

      for (const login of ["editors", "unchecked"]) await driver.revoke("wiki", login);
      assert.deepEqual(await databases.inventory(), ["database wiki", "role wiki"]);
    });
  });
}
