import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { status } from "@grpc/grpc-js";
import { createLog } from "../../../drivers/common/log";
import { encodeRecord } from "../../../drivers/s3/backends/record-text";
import { readDriverConfig } from "../../../drivers/s3/config";
import { createDriver } from "../../../drivers/s3/core/driver";
import { accountUserName } from "../../../drivers/s3/core/user-names";
import type { Settings } from "../../../provider/contracts/extension/settings";
import { directFetch } from "../../../tools/local/direct-fetch";
import { STORE_NAMES } from "../../../tools/local/store";
import { driverEnvironment, type LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { isCephRelease, provideCeph } from "../../../tools/local/stores/ceph-programs";
import { adminClient, s3Client } from "../../../tools/local/stores/clients";
import { refusal } from "../../drivers/s3/support/driver-client";
import { errorWith } from "../../support/errors";
import { Lifecycle, printed } from "../../support/lifecycle";
import { bucketProvider } from "../../support/providers";
import { beginRun, closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { cephHas } from "../../support/stores/ceph-features";
import { inventoryReport } from "../../support/stores/inventory";
import { assertDenied, assertWorks, inventory, objectPermissions } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

const DRIVER = "s3.pulumi-cosi.dev";
const CAPABILITIES = { "user-caps": "users=*;buckets=*;user-policy=*" };
const bucket = new Lifecycle(bucketProvider);

for (const release of STORE_NAMES.filter(isCephRelease)) {
  describe(`the S3 driver and other users of ${release}`, function () {
    this.timeout(120_000);
    const running: { stop(): Promise<void> }[] = [];
    let store: LocalStore, inTenant: LocalStore;
    const drivers = new Map<string, StoreDriver>();
    const driverOf = (prefix: string) => drivers.get(prefix) ?? assert.fail("The driver is not running.");
    const call = (...args: Parameters<ReturnType<typeof adminClient>>) => adminClient(store, "ceph")(...args);

    /** Creates a user, and returns the store with that user's key. */
    async function user(uid: string, more = {}): Promise<LocalStore> {
      const created = await call("PUT", "user", { uid, "display-name": "someone", ...more });
      const [key] = (JSON.parse(created) as { keys: { access_key: string; secret_key: string }[] }).keys;
      return { ...store, accessKeyId: key?.access_key ?? "", secretAccessKey: key?.secret_key ?? "" };
    }

    async function start(administrator: LocalStore): Promise<StoreDriver> {
      const driver = await startStoreDriver(administrator);
      running.unshift(driver);
      return driver;
    }

    const bucketsOf = (owner: LocalStore) => administratorOf(owner).buckets();
    const program = ({ endpoint }: StoreDriver, inputs: object, settings?: Settings) => ({
      driver: driverReference(endpoint, {
        driverName: DRIVER,
        retryBudgetSeconds: 0.2,
        callTimeoutSeconds: 60,
      }),
      logicalName: "bucket",
      settings,
      ...inputs,
    });

    before(async function () {
      running.unshift((store = await startStoreOrSkip(this, release)));
      drivers.set("", await start(store));
      inTenant = await user("team$admin", { "user-caps": `${CAPABILITIES["user-caps"]};metadata=*` });
      drivers.set("team$", await start(inTenant));
    });
    beforeEach(() => {
      beginRun();
    });
    after(async () => {
      await closeConnections();
      for (const server of running) await server.stop();
    });

    it("gives an administrator in a tenant a key and a quota for its own bucket, not a namesake [DATA-014]", async () => {
      const driver = driverOf("team$");
      const stranger = s3Client(await user("stranger"));
      const Bucket = "namesake";
      await stranger.createBucket({ Bucket });
      await stranger.putObject({ Bucket, Key: "theirs", Body: "data" });
      const before = await inventory(administratorOf(store));

      await driver.client.create(Bucket, { maxObjects: "1", emptyOnDelete: "true" });
      const first = await driver.grant(Bucket, "a".repeat(63));
      const key = await driver.grant(Bucket, "a".repeat(63));
      await assertDenied(first);
      const s3 = s3Client(key);
      await s3.putObject({ Bucket, Key: "ours", Body: "data" });
      assert.deepEqual(
        (await s3.listObjectsV2({ Bucket })).Contents?.map(({ Key }) => Key),
        ["ours"],
      );
      await assert.rejects(s3.putObject({ Bucket, Key: "more", Body: "data" }), /quota/i);
      await stranger.putObject({ Bucket, Key: "more", Body: "data" });
      const { buckets, accounts } = await inventoryReport(driverEnvironment(inTenant));
      assert.deepEqual(
        [...buckets, ...accounts].map(({ name }) => name),
        [Bucket, "admin", key.accountId],
      );

      await driver.client.revoke(Bucket, key.accountId);
      await assertDenied(key);
      await driver.client.deleteUntilDone(Bucket);
      assert.deepEqual(await inventory(administratorOf(store)), before);
      assert.equal((await stranger.listObjectsV2({ Bucket })).KeyCount, 2);
    });

    for (const backend of ["ceph", "s3"] as const) {
      it(`tries anonymous access to a tenant's own bucket, not a namesake, with the ${backend} backend`, async () => {
        const Bucket = `probed-${backend}`;
        const [ours, theirs] = [s3Client(inTenant), s3Client(await user(`publisher-${backend}`))];
        const config = { ...readDriverConfig(driverEnvironment(inTenant)).store, backend };
        const driver = createDriver(DRIVER, config, createLog("error"));
        const tried = async () => (await driver.reachOf(Bucket, { withAccounts: false })).anonymous;
        const object = { Bucket, Key: "a", Body: "data" };
        await theirs.createBucket({ Bucket, ACL: "public-read" });
        await theirs.putObject({ ...object, ACL: "public-read" });
        await ours.createBucket({ Bucket });
        await ours.putObject(object);
        assert.deepEqual(await tried(), { allowed: [], denied: ["list", "read"] });
        await ours.putObject({ ...object, ACL: "public-read" });
        assert.deepEqual(await tried(), { allowed: ["read"], denied: ["list"] });
      });
    }

    if (cephHas(release, "tenantNeedsMetadataCapability")) {
      it("names the capability that an administrator in a tenant lacks, and leaves no account", async () => {
        const { client } = await start(await user("other$admin", CAPABILITIES));
        await client.create("photos");
        const before = await inventory(administratorOf(store));
        const { details } = await refusal(client.grant("photos", "app"), status.PERMISSION_DENIED);
        assert.match(details, /capability metadata=\*/);
        assert.deepEqual(await inventory(administratorOf(store)), before);
      });
    }

    it("revokes an account that release 0.2.0 created outside the administrator's tenant", async () => {
      const uid = accountUserName(DRIVER, "earlier");
      const record = {
        "cosi-driver": DRIVER,
        "cosi-account": "earlier",
        "cosi-bucket": "photos",
        "cosi-parameters": "",
      };
      await user(uid, { "display-name": encodeRecord(record) });
      await driverOf("team$").client.revoke("photos", uid);
      assert.ok(!(await administratorOf(store).users()).includes(uid));
    });

    it("grants access to another user's bucket, and names the flag that its settings need", async () => {
      const driver = driverOf("");
      const owner = await user("rook");
      const Bucket = "claimed";
      await s3Client(owner).createBucket({ Bucket });
      await s3Client(owner).putObject({ Bucket, Key: "seed", Body: "data" });
      const key = await driver.grant(Bucket, "guest");
      assert.deepEqual(await objectPermissions(key), ["list", "get", "put", "delete"]);
      await driver.client.revoke(Bucket, key.accountId);
      await assertDenied(key);
      await refusal(driver.client.create(Bucket, { bucketOwner: "stranger" }), status.ALREADY_EXISTS);
      await refusal(driver.client.delete(Bucket), status.FAILED_PRECONDITION);

      const adopt = (through: StoreDriver) =>
        bucket.create(program(through, { existingBucketId: Bucket }, { versioning: true }));
      await assert.rejects(adopt(driver), /belongs to Ceph user "rook".*--admin/);
      const operator = await user("operator", CAPABILITIES);
      const env = { ...(await provideCeph(release)).env, CEPH_CONF: join(store.folder, "ceph.conf") };
      await promisify(execFile)("radosgw-admin", ["user", "modify", "--uid=operator", "--admin"], { env });
      beginRun();
      await printed(async () => adopt(await start(operator)));
      assert.equal((await s3Client(owner).getBucketVersioning({ Bucket })).Status, "Enabled");
      assert.deepEqual(await bucketsOf(owner), [Bucket]);
    });

    for (const prefix of ["", "team$"]) {
      it(`links a bucket to its bucketOwner${prefix && " in a tenant"}, and never changes that user [OBC-119]`, async () => {
        const driver = driverOf(prefix);
        const [alice, bob] = [await user(`${prefix}alice`), await user(`${prefix}bob`)];
        const users = () =>
          Promise.all(["alice", "bob"].map((name) => call("GET", "user", { uid: prefix + name })));
        const before = await users();
        const Bucket = "owned";
        const create = (bucketOwner: string) =>
          driver.client.create(Bucket, { bucketOwner, bucketMaxSize: "1G", emptyOnDelete: "true" });
        const owners = async () => [await bucketsOf(alice), await bucketsOf(bob)];
        const all = ["list", "get", "put", "delete"];

        await create("alice");
        await create("alice");
        assert.deepEqual(await owners(), [[Bucket], []]);
        const key = await driver.grant(Bucket, "app");
        await s3Client(key).putObject({ Bucket, Key: "seed", Body: "data" });
        assert.deepEqual(await objectPermissions({ ...alice, bucket: Bucket }), all);

        await create("bob");
        assert.deepEqual(await owners(), [[], [Bucket]]);
        assert.deepEqual(await objectPermissions({ ...bob, bucket: Bucket }), all);
        await assertDenied({ ...alice, bucket: Bucket });
        await assertWorks(key);

        await create("");
        await assertDenied({ ...bob, bucket: Bucket });

        await create("alice");
        await s3Client(alice).putObject({ Bucket, Key: "hers", Body: "data" });
        await driver.client.revoke(Bucket, key.accountId);
        await driver.client.deleteUntilDone(Bucket);
        await refusal(driver.client.grant(Bucket, "app"), status.NOT_FOUND);
        assert.deepEqual(await owners(), [[], []]);
        assert.deepEqual(await users(), before);
      });
    }

    it("keeps the owner's access while the policy setting changes, and hides only its own statement from a refresh", async () => {
      const driver = driverOf("");
      const carol = await user("carol");
      const inputs = { name: "published", parameters: { bucketOwner: "carol" } };
      const object = { Bucket: inputs.name, Key: "seed" };
      const { outputs } = await bucket.create(program(driver, inputs, { publicRead: true }));
      await s3Client(await driver.grant(inputs.name, "publisher")).putObject({ ...object, Body: "data" });
      const anonymous = async () => (await directFetch(`${store.endpoint}/${inputs.name}/seed`)).status;
      assert.equal(await anonymous(), 200);
      beginRun();
      assert.deepEqual(await printed(() => bucket.read(outputs)), []);
      const { Policy = "" } = await s3Client(carol).getBucketPolicy({ Bucket: inputs.name });
      await s3Client(carol).putBucketPolicy({
        Bucket: inputs.name,
        Policy: Policy.replace('"AWS":["arn:', '"AWS":["arn:aws:iam:::user/guest","arn:'),
      });
      assert.match((await printed(() => bucket.read(outputs))).join(), /changed in the store/);
      await bucket.update(outputs, program(driver, inputs));
      assert.equal(await anonymous(), 403);
      assert.equal((await s3Client(carol).headObject(object)).ContentLength, 4);
    });

    it("rejects a missing or managed bucketOwner, and takes no bucket from a third user", async () => {
      const driver = driverOf("");
      const { client } = driver;
      const [dave] = [await user("dave"), await user("erin")];
      await client.create("moved");
      const { accountId } = await driver.grant("moved", "managed");
      const before = await inventory(administratorOf(store));
      for (const [bucketOwner, reason] of [
        ["nobody", /has no user "nobody"/],
        [accountId, /managed by a driver/],
      ] as const)
        assert.match(
          (await refusal(client.create("rejected", { bucketOwner }), status.INVALID_ARGUMENT)).details,
          reason,
        );
      assert.deepEqual(await inventory(administratorOf(store)), before);

      await call("PUT", "bucket", { bucket: "moved", uid: "dave" });
      const { details } = await refusal(
        client.create("moved", { bucketOwner: "erin" }),
        status.FAILED_PRECONDITION,
      );
      assert.match(details, /belongs to Ceph user "dave"/);
      assert.match((await refusal(client.delete("moved"), status.PERMISSION_DENIED)).details, /--admin/);
      assert.deepEqual(await bucketsOf(dave), ["moved"]);
    });

    if (cephHas(release, "encryption")) {
      it("rejects encryption whose key the gateway cannot get, so that uploads still work [DATA-012]", async () => {
        for (const encryption of [
          { algorithm: "AES256" },
          { algorithm: "aws:kms", kmsKeyId: "missing" },
        ] as const) {
          const name = `encrypted-${encryption.algorithm.length}`;
          await assert.rejects(
            bucket.create(program(driverOf(""), { name }, { encryption })),
            errorWith("SettingRejected", "cannot encrypt an upload"),
          );
          await assertWorks({ ...store, bucket: name });
        }
      });
    }
  });
}
