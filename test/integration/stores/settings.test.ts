import assert from "node:assert/strict";
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { PutBucketLifecycleConfigurationCommand } from "@aws-sdk/client-s3";
import { hazards, type HazardField } from "../../../provider/contracts/extension/added-settings";
import { extensionClient } from "../../../provider/contracts/extension/client";
import { declaredFields } from "../../../provider/contracts/extension/declared";
import type { Settings } from "../../../provider/contracts/extension/settings";
import { connect } from "../../../provider/resources/driver/driver-reference";
import { directFetch } from "../../../tools/local/direct-fetch";
import { STORE_NAMES, type StoreName } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { CEPH_KMS_KEY } from "../../../tools/local/stores/ceph";
import { s3Client } from "../../../tools/local/stores/clients";
import { garageCall } from "../../../tools/local/stores/garage";
import type { FaultProxy } from "../../drivers/s3/support/fault-proxy";
import { withEnvironment } from "../../support/environment";
import { assertCode, errorWith } from "../../support/errors";
import { failedResource, Lifecycle, printed, wire, type Properties } from "../../support/lifecycle";
import { bucketProvider, driverProvider } from "../../support/providers";
import { beginRun, closeConnections, ctx } from "../../support/run";
import { driverReference, quickSettings } from "../../support/settings";
import { cephLacks } from "../../support/stores/ceph-features";
import { assertDenied, inventory, objectPermissions } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

const bucket = new Lifecycle(bucketProvider);
const origin = "https://app.example.org";
const expiry = (expirationDays: number): Settings => ({ lifecycleRules: [{ id: "old", expirationDays }] });
const publicRead = {
  Effect: "Allow",
  Principal: "*",
  Action: "s3:GetObject",
  Resource: "arn:aws:s3:::${bucket}/*",
};

/** Each capability, a setting that needs it, and the stores that lack it. */
const features: [string, Settings, StoreName[]][] = [
  ["versioning", { versioning: true }, ["garage"]],
  [
    "lifecycleRules",
    {
      lifecycleRules: [
        { id: "z<&>", prefix: "logs/", expirationDays: 3 },
        { id: "a", prefix: "tmp/", enabled: false, expirationDays: 1 },
      ],
    },
    [],
  ],
  [
    "abortIncompleteMultipartUploadDays",
    { lifecycleRules: [{ id: "uploads", abortIncompleteMultipartUploadDays: 2 }] },
    ["minio"],
  ],
  [
    "lifecycleTags",
    {
      lifecycleRules: [
        { id: "one", tags: { keep: "no" }, expirationDays: 1 },
        { id: "several", prefix: "a/", tags: { z: "1", keep: "no" }, expirationDays: 2 },
      ],
    },
    ["garage"],
  ],
  [
    "corsRules",
    {
      corsRules: [
        {
          allowedMethods: ["PUT", "GET"],
          allowedOrigins: [origin],
          allowedHeaders: ["X-App"],
          maxAgeSeconds: 60,
        },
      ],
    },
    ["minio"],
  ],
  [
    "website",
    { website: { indexDocument: "index.html" } },
    ["minio", "ceph", "ceph-18", "ceph-20", "seaweedfs", "seaweedfs-4.18", "versitygw", "rustfs"],
  ],
  ["maxSize", { quota: { maxSize: "1M" } }, ["seaweedfs-4.18"]],
  [
    "maxObjects",
    { quota: { maxObjects: 5 } },
    ["minio", "seaweedfs", "seaweedfs-4.18", "versitygw", "rustfs"],
  ],
  ["tags", { tags: { team: "web shop" } }, ["garage"]],
  ["policy", { policy: JSON.stringify({ Version: "2012-10-17", Statement: [publicRead] }) }, ["garage"]],
  ["emptyOnDelete", { emptyOnDelete: true }, []],
];

/** The encryption that a store's recipe has a key for. */
const encryptionOf = (store: StoreName) =>
  store.startsWith("ceph")
    ? ({ algorithm: "aws:kms", kmsKeyId: CEPH_KMS_KEY } as const)
    : ({ algorithm: "AES256" } as const);
const withoutEncryption: StoreName[] = [
  "minio",
  "garage",
  "rustfs",
  ...STORE_NAMES.filter((name) => cephLacks(name, "encryption")),
];
const droppingSizesAndVersionCount = STORE_NAMES.filter((name) =>
  cephLacks(name, "lifecycleSizesAndVersionCount"),
);

/** The driver does not recognize versitygw, so the store itself rejects these, after the bucket is created. */
const rejectedByVersitygw = /^(lifecycle|abortIncomplete|maxSize|encryption)/;

const tag = { Key: "keep", Value: "no" };

/** Each condition that narrows a lifecycle rule, a rule with it, and the stores that drop it. */
const conditions: [string, object, StoreName[]][] = [
  ["a tag", { Filter: { Tag: tag } }, ["garage"]],
  ["a prefix and a tag", { Filter: { And: { Prefix: "a/", Tags: [tag] } } }, ["garage"]],
  ["a size", { Filter: { ObjectSizeGreaterThan: 1000 } }, droppingSizesAndVersionCount],
];

for (const storeName of STORE_NAMES) {
  describe(`bucket settings on ${storeName}`, function () {
    this.timeout(120_000);
    const servers: { stop(): Promise<void> }[] = [];
    let store: LocalStore, server: StoreDriver, name: string, inputs: Properties;
    let actionFor: FaultProxy["actionFor"] = () => "pass";
    let count = 0;
    const hasLifecycle = storeName !== "versitygw";
    const someSetting = hasLifecycle ? expiry(7) : { tags: { team: "shop" } };

    const driver = () =>
      driverReference(server.endpoint, {
        driverName: "s3.pulumi-cosi.dev",
        retryBudgetSeconds: 0.2,
        callTimeoutSeconds: 60,
      });
    const program = (settings?: Settings) => ({ driver: driver(), logicalName: name, settings, ...inputs });
    const create = async (settings?: Settings) => (await bucket.create(program(settings))).outputs;
    const exists = async () => (await administratorOf(store).buckets()).includes(name);

    async function hasChanges(olds: Properties, settings?: Settings): Promise<boolean | undefined> {
      const { changes, replaces } = await bucket.diff(
        olds,
        (await bucket.check(olds, program(settings))).inputs,
      );
      assert.deepEqual(replaces, []);
      return changes;
    }

    async function update(olds: Properties, settings?: Settings): Promise<Properties> {
      assert.equal(await hasChanges(olds, settings), true);
      return bucket.update(olds, program(settings));
    }

    async function refresh(olds: Properties): Promise<{ state: Properties; warnings: string }> {
      beginRun();
      let state = olds;
      const lines = await printed(async () => (state = (await bucket.read(olds)).outputs));
      return { state, warnings: lines.join("\n") };
    }

    async function assertNoDrift(state: Properties): Promise<void> {
      assert.deepEqual(await refresh(state), { state, warnings: "" });
    }

    function destroy(state: Properties): Promise<void> {
      beginRun();
      return bucket.delete(state);
    }

    before(async function () {
      servers.unshift((store = await startStoreOrSkip(this, storeName)));
      servers.unshift(
        (server = await startStoreDriver(store, { actionFor: (request) => actionFor(request) })),
      );
    });
    beforeEach(() => {
      beginRun();
      actionFor = () => "pass";
      name = `bucket-${++count}`;
      inputs = { name, deletionPolicy: "Delete" };
    });
    after(async () => {
      await closeConnections();
      for (const running of servers) await running.stop();
    });

    if (!/^(minio|rustfs|ceph)/.test(storeName)) {
      it("rejects notifications in the preview", async () => {
        const { endpoint } = server;
        const resource = new Lifecycle(driverProvider);
        const declared = { ...quickSettings(endpoint), logicalName: "store" };
        const { outputs } = await resource.create(declared);
        beginRun();
        await resource.diff(outputs, (await resource.check(outputs, declared)).inputs);
        const notifications = [{ target: "arn:aws:sns:default::a", events: ["s3:ObjectCreated:*"] }];
        const { failures } = await bucket.check(
          {},
          { ...program({ notifications }), driver: { ...driver(), seed: outputs["seed"] } },
        );
        assertCode(failures.join(), "UnsupportedFeature", "notifications");
      });
    }

    for (const [feature, settings, lacking] of features) {
      if (lacking.includes(storeName) || !/^(lifecycleRules|website|policy)$/.test(feature)) continue;
      if (storeName === "versitygw" && rejectedByVersitygw.test(feature)) continue;
      it(`removes the ${feature} that an adopter has added when it leaves [DATA-016]`, async () => {
        await create();
        inputs = { existingBucketId: name };
        const state = await create(settings);
        const [field = assert.fail()] = declaredFields(settings) as HazardField[];
        const target = { bucket: name, subject: name, driverName: "s3.pulumi-cosi.dev" };
        const isInForce = async () => {
          const client = extensionClient(connect(ctx, driver()), target);
          const stored = await client.getBucketSettings({ bucketId: name, fields: [field] });
          return hazards[field].mayBeIn(stored.settings ?? assert.fail());
        };
        assert.equal(await isInForce(), true);
        await printed(() => destroy(state));
        assert.equal(await isInForce(), false);
      });
    }

    const encryption = encryptionOf(storeName);
    const all = features.concat([["encryption", { encryption }, withoutEncryption]]);
    for (const [feature, settings, lacking] of all) {
      if (lacking.includes(storeName)) {
        it(`rejects ${feature} before the bucket is created`, async () => {
          await assert.rejects(create(settings), errorWith("UnsupportedFeature", feature, name));
          assert.equal(await exists(), false);
        });
        continue;
      }
      if (storeName === "versitygw" && rejectedByVersitygw.test(feature)) {
        it(`reports that the store rejects ${feature} [DATA-012]`, async () => {
          const failed = await failedResource(update(await create(), settings));
          assertCode(failed, "SettingRejected", name, "NotImplemented");
        });
        continue;
      }
      it(`adds, removes and restores ${feature} in place, without a diff from the store's defaults [CASE-P20]`, async () => {
        const applied = await update(await create(), settings);
        await assertNoDrift(applied);
        assert.equal(await hasChanges(applied, settings), false);
        // For the earlier state, the removal is drift.
        await update(applied, undefined);
        const { state, warnings } = await refresh(applied);
        assert.match(warnings, /changed in the store/);
        await assertNoDrift(await update(state, settings));
        await destroy(applied);
      });
    }

    const lifecycle = (rule: object) => ({
      bucketLifecycle: JSON.stringify({ Rules: [{ Status: "Enabled", Expiration: { Days: 1 }, ...rule }] }),
    });

    /** The rules as the store returns them. Garage 2.5 shows them only to a key that owns the bucket. */
    async function storedRules() {
      const { admin, accessKeyId } = store;
      if (admin !== undefined) {
        const { id: bucketId } = await garageCall<{ id: string }>(admin, `GetBucketInfo?globalAlias=${name}`);
        await garageCall(admin, "AllowBucketKey", {
          bucketId,
          accessKeyId,
          permissions: { read: true, owner: true },
        });
      }
      return (await s3Client(store).getBucketLifecycleConfiguration({ Bucket: name })).Rules ?? [];
    }

    if (hasLifecycle) {
      it("changes the expiry from 7 to 30 days and keeps the data until emptyOnDelete", async () => {
        const week = await create(expiry(7));
        const s3 = s3Client(await server.grant(name, name));
        const object = { Bucket: name, Key: "seed" };
        await s3.putObject({ ...object, Body: "data" });
        let month = week;
        const warnings = await printed(async () => (month = await update(week, expiry(30))));
        assert.equal(warnings.join().includes("still expire"), storeName === "seaweedfs-4.18");
        assert.deepEqual((await refresh(week)).state["settings"], expiry(30));
        await assert.rejects(destroy(month), /not empty/);
        assert.equal(await (await s3.getObject(object)).Body?.transformToString(), "data");
        await destroy(await update(month, { emptyOnDelete: true }));
        assert.equal(await exists(), false);
      });

      it("keeps the prefix of a bucketLifecycle rule that has no filter [DATA-012]", async () => {
        inputs["parameters"] = lifecycle({ Prefix: "tmp/", Expiration: { Date: "2100-01-01T00:00:00Z" } });
        await create();
        assert.deepEqual(
          (await storedRules()).map(({ Status, Filter }) => [Status, Filter?.Prefix]),
          [["Enabled", "tmp/"]],
        );
      });

      for (const [condition, rule, dropping] of conditions) {
        const isDropped = dropping.includes(storeName);
        it(`${isDropped ? "never enables" : "stores"} a bucketLifecycle rule with ${condition} [DATA-012]`, async () => {
          await server.client.create(name, lifecycle({ ID: "old", Filter: { Prefix: "old/" } }));
          const before = await storedRules();
          const written: string[] = [];
          actionFor = ({ method, url, body }) => {
            if (method === "PUT" && url.includes("lifecycle")) written.push(body);
            return "pass";
          };
          const changing = server.client.create(name, lifecycle({ ID: "new", Filter: {}, ...rule }));
          if (!isDropped) {
            await changing;
            assert.match(JSON.stringify(await storedRules()), /"Key":"keep"|"ObjectSizeGreaterThan":1000/);
            return;
          }
          await assert.rejects(changing, /key "bucketLifecycle": (Garage has no|.*dropped)/);
          assert.deepEqual(await storedRules(), before);
          const tried = written.filter((body) => body.includes("<ID>new<"));
          assert.deepEqual(
            tried.map((body) => /<Status>(\w+)/.exec(body)?.[1]),
            storeName === "garage" ? [] : ["Disabled"],
          );
        });
      }

      for (const [member, rule, lacking] of [
        [
          "ObjectSizeLessThan",
          { prefix: "a/", objectSizeGreaterThan: 5, objectSizeLessThan: 9, expirationDays: 1 },
          [],
        ],
        [
          "NewerNoncurrentVersions",
          { noncurrentVersionExpirationDays: 1, newerNoncurrentVersions: 9 },
          ["garage"],
        ],
      ] as const) {
        it(`stores ${member} from lifecycleRules, or leaves the bucket without the rule [DATA-012]`, async () => {
          const creating = create({ lifecycleRules: [{ id: "narrow", ...rule }] });
          if (lacking.some((other) => other === storeName))
            return assert.rejects(creating, errorWith("UnsupportedFeature", "newerNoncurrentVersions"));
          if (droppingSizesAndVersionCount.includes(storeName)) {
            await assert.rejects(creating, errorWith("SettingRejected", "dropped", member));
            return assert.rejects(storedRules(), { name: "NoSuchLifecycleConfiguration" });
          }
          await assertNoDrift(await creating);
          assert.match(JSON.stringify(await storedRules()), new RegExp(`"${member}":9`));
        });
      }
    }

    for (const route of storeName === "garage" ? [] : ["setting", "parameter"]) {
      it(`warns of a Deny in the policy ${route} unless the store applies it to keys [DATA-012]`, async () => {
        const denial = { ...publicRead, Effect: "Deny", Action: "s3:DeleteObject" };
        const policy = JSON.stringify({ Version: "2012-10-17", Statement: [denial] });
        if (route === "parameter") inputs["parameters"] = { bucketPolicy: policy };
        const warnings = await printed(() => create(route === "setting" ? { policy } : undefined));
        const s3 = s3Client(await server.grant(name, name));
        const object = { Bucket: name, Key: "seed" };
        await s3.putObject({ ...object, Body: "data" });
        const isDeleted = await s3.deleteObject(object).then(Boolean, () => false);
        assert.equal(isDeleted, storeName === "minio");
        assert.equal(
          /^warning: bucket bucket-\d+: MinIO .*not to keys.*Deny/.test(warnings.join()),
          isDeleted,
        );
      });
    }

    if (storeName === "garage" || storeName === "minio") {
      it("warns of a cleanup action in bucketLifecycle that the store ignores, and applies the others", async () => {
        inputs["parameters"] = lifecycle({
          Filter: {},
          AbortIncompleteMultipartUpload: { DaysAfterInitiation: 1 },
          NoncurrentVersionExpiration: { NoncurrentDays: 1 },
        });
        const ignored =
          storeName === "minio" ? "AbortIncompleteMultipartUpload" : "NoncurrentVersionExpiration";
        assert.match(
          (await printed(() => create())).join(),
          new RegExp(`${ignored} in bucketLifecycle has no effect`),
        );
        assert.equal((await storedRules())[0]?.Expiration?.Days, 1);
      });
    }

    if (!/^(seaweedfs|versitygw)/.test(storeName)) {
      it("rejects an upload above maxSize until the quota is removed", async () => {
        const limited = await create({ quota: { maxSize: "8Ki" } });
        const s3 = s3Client(await server.grant(name, name));
        const put = () => s3.putObject({ Bucket: name, Key: "large", Body: "x".repeat(20_000) });
        await assert.rejects(put(), /quota/i);
        await update(limited, undefined);
        await put();
      });
    }

    if (storeName === "garage" || storeName.startsWith("ceph")) {
      it("enforces a quota that is set, raised, lowered below the usage and removed [CASE-P14]", async () => {
        const limit = (maxObjects: number) => ({ quota: { maxObjects } });
        let state = await create(limit(1));
        const s3 = s3Client(await server.grant(name, name));
        const put = (Key: string) => s3.putObject({ Bucket: name, Key, Body: Key });
        await put("a");
        await assert.rejects(put("b"), /quota/i);
        state = await update(state, limit(5));
        await put("b");
        state = await update(state, limit(1));
        await assert.rejects(put("c"), /quota/i);
        assert.equal((await s3.listObjectsV2({ Bucket: name })).KeyCount, 2);
        state = await update(state, { emptyOnDelete: true });
        await put("c");
        await destroy(state);
      });
    }

    if (storeName !== "minio") {
      const cors = (...allowedOrigins: string[]) => ({
        corsRules: [{ allowedMethods: ["PUT"], allowedOrigins }],
      });
      const allowed = async (from: string) => {
        const headers = { origin: from, "access-control-request-method": "PUT" };
        const response = await directFetch(`${store.endpoint}/${name}/upload`, {
          method: "OPTIONS",
          headers,
        });
        return response.ok && response.headers.get("access-control-allow-origin");
      };

      it("answers a browser's preflight request with its own origin, and only for the allowed ones", async () => {
        const local = "http://localhost:5173";
        await assertNoDrift(await update(await create(), cors(origin, local)));
        assert.deepEqual(
          [await allowed(origin), await allowed(local), await allowed("https://other.example.org")],
          [origin, local, false],
        );
      });

      it("matches an origin pattern in a preflight request, or rejects the pattern", async () => {
        const creating = create(cors("https://*.example.org"));
        if (storeName === "garage") await assert.rejects(creating, errorWith("SettingRejected", "patterns"));
        else await creating;
        assert.equal(await allowed(origin), storeName !== "garage" && origin);
      });
    }

    if (storeName === "garage") {
      it("publishes a bucket as a website until the setting is removed, and rejects publicRead", async () => {
        await assert.rejects(create({ publicRead: true }), errorWith("UnsupportedFeature", "use website"));
        const published = await create({
          website: { indexDocument: "index.html", errorDocument: "404.html" },
        });
        const s3 = s3Client(await server.grant(name, name));
        for (const Key of ["index.html", "404.html"]) await s3.putObject({ Bucket: name, Key, Body: Key });
        const page = async (path: string) => {
          const request = get(`${store.websiteEndpoint ?? ""}${path}`, {
            headers: { host: `${name}.localhost` },
          });
          const [response] = (await once(request, "response")) as [IncomingMessage];
          return `${response.statusCode ?? 0} ${await text(response)}`;
        };
        assert.deepEqual([await page("/"), await page("/missing")], ["200 index.html", "404 404.html"]);
        await update(published, undefined);
        assert.match(await page("/"), /^404 (?!404.html)/);
      });
    } else {
      it("lets anyone read with publicRead, but not list, write or read what the policy denies", async () => {
        const denial = { ...publicRead, Effect: "Deny", Resource: "arn:aws:s3:::${bucket}/private/*" };
        const settings = {
          publicRead: true,
          policy: JSON.stringify({ Version: "2012-10-17", Statement: [denial] }),
        };
        const published = await create(settings);
        await assertNoDrift(published);
        for (const Key of ["a", "private/a"])
          await s3Client(store).putObject({ Bucket: name, Key, Body: Key });
        // A reused connection can be reset after a denied request, and fetch does not retry.
        const headers = { connection: "close" };
        const status = async (path: string, method = "GET") =>
          (await directFetch(`${store.endpoint}/${name}${path}`, { method, headers })).status;
        assert.deepEqual(
          [await status("/a"), await status("/private/a"), await status("/"), await status("/b", "PUT")],
          [200, 403, 403, 403],
        );
        await update(published, { publicRead: false });
        assert.equal(await status("/a"), 403);
        await update((await refresh(published)).state, { publicRead: true });
        assert.equal(await status("/private/a"), 200);
      });
    }

    if (storeName === "garage") {
      it("rejects the expiry of noncurrent versions before the bucket is created", async () => {
        const creating = create({ lifecycleRules: [{ id: "old", noncurrentVersionExpirationDays: 1 }] });
        await assert.rejects(creating, errorWith("UnsupportedFeature", "versioning"));
        assert.equal(await exists(), false);
      });
    } else {
      it("keeps an overwritten object while versioning is declared", async () => {
        const versioned = await create({ versioning: true });
        const s3 = s3Client(await server.grant(name, name));
        const object = { Bucket: name, Key: "a" };
        const { VersionId } = await s3.putObject({ ...object, Body: "first" });
        await s3.putObject({ ...object, Body: "second" });
        await update(versioned, undefined);
        for (const Body of ["third", "fourth"]) await s3.putObject({ ...object, Body });
        assert.equal(await (await s3.getObject({ ...object, VersionId })).Body?.transformToString(), "first");
        assert.equal((await s3.listObjectVersions({ Bucket: name })).Versions?.length, 3);
      });

      it("lets not even the administrator delete a version under the default retention", async () => {
        await create({ objectLock: { mode: "COMPLIANCE", days: 1 } });
        const object = { Bucket: name, Key: "a" };
        const key = s3Client(await server.grant(name, name));
        const { VersionId } = await key.putObject({
          ...object,
          Body: "data",
          ContentMD5: "jXd/OF09/siBXSD3SWAm3A==",
        });
        await assert.rejects(s3Client(store).deleteObject({ ...object, VersionId }), {
          name: /AccessDenied|InvalidRequest/,
        });
        assert.equal((await key.headObject({ ...object, VersionId })).ContentLength, 4);
      });
    }

    // The other stores do not report when an object expires.
    if (storeName === "minio" || storeName.startsWith("ceph")) {
      it("schedules the expiry of only the objects below a rule's prefix", async () => {
        await create({ lifecycleRules: [{ id: "tmp", prefix: "tmp/", expirationDays: 3 }] });
        const s3 = s3Client(store);
        const daysLeft = async (Key: string) => {
          await s3.putObject({ Bucket: name, Key, Body: "data" });
          const { Expiration = "" } = await s3.headObject({ Bucket: name, Key });
          const date = /expiry-date="([^"]+)"/.exec(Expiration)?.[1];
          return date === undefined ? undefined : (Date.parse(date) - Date.now()) / 86_400_000;
        };
        const days = (await daysLeft("tmp/a")) ?? 0;
        // Stores round up to midnight.
        assert.ok(days > 2.9 && days <= 4, `The object expires in ${days} days.`);
        assert.equal(await daysLeft("keep/a"), undefined);
      });
    }

    if (!withoutEncryption.includes(storeName) && storeName !== "versitygw") {
      it("encrypts uploads while encryption is declared", async () => {
        const encrypted = await create({ encryption });
        const s3 = s3Client(await server.grant(name, name));
        const upload = async (Key: string) => {
          await s3.putObject({ Bucket: name, Key, Body: "data" });
          const { ServerSideEncryption, Body } = await s3.getObject({ Bucket: name, Key });
          return [ServerSideEncryption, await Body?.transformToString()];
        };
        assert.deepEqual(await upload("a"), [encryption.algorithm, "data"]);
        await update(encrypted, undefined);
        assert.deepEqual(await upload("b"), [undefined, "data"]);
      });
    }

    it("enables object lock permanently if the store supports it", async () => {
      const creating = create({ objectLock: { mode: "GOVERNANCE", days: 1 } });
      if (storeName === "garage")
        return assert.rejects(creating, errorWith("UnsupportedFeature", "objectLock"));
      const locked = await creating;
      await assertNoDrift(locked);
      assert.equal((await s3Client(store).getBucketVersioning({ Bucket: name })).Status, "Enabled");
      await assert.rejects(hasChanges(locked, {}), errorWith("IrreversibleSetting", name));
      await assertNoDrift(await update(locked, { objectLock: {} }));
    });

    it("configures an adopted bucket, and neither deletes it nor leaves a key behind", async () => {
      const admin = administratorOf(store);
      await admin.createBucket(name);
      const before = await inventory(admin);
      inputs = { existingBucketId: name };
      let state: Properties = {};
      const lines = await printed(
        async () => (state = await create({ ...someSetting, emptyOnDelete: true })),
      );
      assert.match(lines.join(), /emptyOnDelete has no effect/);
      await assertNoDrift(state);
      await destroy(state);
      // The removal undoes an expiry that the adopter has added, and no other setting.
      const left = hasLifecycle ? { lifecycleRules: [] } : someSetting;
      assert.deepEqual((await refresh(state)).state["settings"], { ...left, emptyOnDelete: true });
      assert.deepEqual(await inventory(admin), before);
    });

    it("reports a missing bucket and does not recreate it", async () => {
      inputs["parametersChange"] = "resend";
      const created = await create(someSetting);
      await destroy(created);
      const { state, warnings } = await refresh(created);
      assertCode(warnings, "BucketMissing", name);
      await assert.rejects(update(state, someSetting), errorWith("BucketMissing", name));
      const resent = { ...program(someSetting), parameters: { bucketLifecycle: "" } };
      await assert.rejects(bucket.update(created, resent), errorWith("BucketMissing", name));
      assert.equal(await exists(), false);

      await administratorOf(store).createBucket(name);
      // This version gives the new bucket the deleted one's rules, so the same expiry would add no risk.
      if (storeName === "seaweedfs-4.18") await s3Client(store).deleteBucketLifecycle({ Bucket: name });
      // A bucket that was created by hand has no ownership record, so an expiry needs a confirmation.
      if (hasLifecycle) await assert.rejects(update(state, someSetting), errorWith("RecordMissing", name));
      beginRun();
      const restored = await withEnvironment({ PULUMI_COSI_ACCEPT_BUCKET: name }, () =>
        update(state, someSetting),
      );
      const refreshed = await refresh(restored);
      assert.deepEqual(refreshed.state, restored);
      assert.doesNotMatch(refreshed.warnings, /RecordMissing/);
      assert.equal(await hasChanges(restored, someSetting), false);
    });

    it("changes the buckets of one key, and revokes all of them", async () => {
      const admin = administratorOf(store);
      await create();
      await admin.createBucket("second");
      const before = await inventory(admin);
      const key = await server.grant(name, name);
      const second = { ...key, bucket: "second" };
      const account = { bucketId: name, accountId: key.accountId };
      const client = extensionClient(connect(ctx, driver()), {
        bucket: name,
        subject: name,
        driverName: driver().driverName,
      });
      const set = (...additionalBuckets: { bucketId: string; accessMode?: string }[]) =>
        client.updateBucketAccess({ ...account, additionalBuckets });

      await set({ bucketId: "second" });
      for (const Bucket of [name, "second"])
        await s3Client(key).putObject({ Bucket, Key: "seed", Body: "data" });
      await set({ bucketId: "second", accessMode: "ro" });
      assert.deepEqual(await objectPermissions(second), ["list", "get"]);
      await set();
      await assert.rejects(set({ bucketId: "*" }), /NOT_FOUND/);
      await assertDenied(second);
      assert.deepEqual(await objectPermissions(key), ["list", "get", "put", "delete"]);

      await set({ bucketId: "second" });
      await server.client.revoke(name, key.accountId);
      await assertDenied(second);
      assert.deepEqual(await inventory(admin), before);
    });

    // The remaining behaviour does not depend on the store.
    if (storeName !== "minio") return;

    it("fails the preview from the capabilities that the Driver recorded", async () => {
      const resource = new Lifecycle(driverProvider);
      const args = { ...quickSettings(server.endpoint), logicalName: "store" };
      const { outputs } = await resource.create(args);
      beginRun();
      assert.equal((await resource.diff((await resource.read(outputs)).outputs, args)).changes, false);
      inputs["driver"] = { ...driver(), seed: outputs["seed"] };
      assert.deepEqual((await bucket.check({}, program(expiry(7)))).failures, []);
      assertCode(
        (await bucket.check({}, program({ corsRules: [] }))).failures.join(),
        "UnsupportedFeature",
        "corsRules",
      );
    });

    it("leaves undeclared settings alone, even after a rejected update is reverted", async () => {
      const s3 = s3Client(store);
      inputs["parameters"] = {
        bucketLifecycle: '{"Rules":[{"ID":"own","Status":"Enabled","Filter":{},"Expiration":{"Days":9}}]}',
      };
      const failed = await failedResource(update(await create(), { ...expiry(7), objectLock: {} }));
      assertCode(failed, "SettingRejected", "objectLock", "only for a new bucket");
      await update(wire(failed.properties), undefined);
      assert.equal((await s3.getBucketVersioning({ Bucket: name })).Status, "Suspended");
      assert.equal((await s3.getBucketLifecycleConfiguration({ Bucket: name })).Rules?.[0]?.ID, "own");
    });

    it("schedules the expiry of only the objects that match a rule's tag and size", async () => {
      await create({
        lifecycleRules: [{ id: "a", tags: { keep: "no" }, objectSizeGreaterThan: 3, expirationDays: 1 }],
      });
      const s3 = s3Client(store);
      const expires = async (Body: string, Tagging: string) => {
        await s3.putObject({ Bucket: name, Key: "a", Body, Tagging });
        return (await s3.headObject({ Bucket: name, Key: "a" })).Expiration !== undefined;
      };
      const results = [
        await expires("large", "keep=no"),
        await expires("large", "keep=yes"),
        await expires("s", "keep=no"),
      ];
      assert.deepEqual(results, [true, false, false]);
    });

    it("detects a lifecycle filter that the program does not declare", async () => {
      const created = await create(expiry(7));
      const rule = {
        ID: "old",
        Status: "Enabled",
        Filter: { Tag: { Key: "a", Value: "b" } },
        Expiration: { Days: 7 },
      };
      await server.client.create(name, { bucketLifecycle: JSON.stringify({ Rules: [rule] }) });
      await assertNoDrift(await update((await refresh(created)).state, expiry(7)));
    });

    it("detects and removes MinIO's action that expires all versions", async () => {
      const created = await create(expiry(7));
      const Rules = await storedRules();
      const put = new PutBucketLifecycleConfigurationCommand({
        Bucket: name,
        LifecycleConfiguration: { Rules },
      });
      put.middlewareStack.add(
        (next) => (args) => {
          const request = args.request as { body: string };
          const action = "<ExpiredObjectAllVersions>true</ExpiredObjectAllVersions>";
          request.body = request.body.replace("</Days>", `</Days>${action}`);
          return next(args);
        },
        { step: "build", priority: "high" },
      );
      await s3Client(store).send(put);
      const { state, warnings } = await refresh(created);
      assert.match(warnings, /lifecycleRules changed in the store/);
      await assertNoDrift(await update(state, expiry(7)));
    });

    it("finds no drift in an address that MinIO rewrites as a network", async () => {
      const Condition = { IpAddress: { "aws:SourceIp": "10.0.0.1" } };
      await assertNoDrift(
        await create({
          policy: JSON.stringify({ Version: "2012-10-17", Statement: [{ ...publicRead, Condition }] }),
        }),
      );
      assert.match((await s3Client(store).getBucketPolicy({ Bucket: name })).Policy ?? "", /10\.0\.0\.1\/32/);
    });

    it("only warns if the store fails during a refresh, and completes a failed update later", async () => {
      const created = await create(expiry(7));
      actionFor = ({ url }) => (url.includes("lifecycle") ? "refuse" : "pass");
      const { state, warnings } = await refresh(created);
      assert.deepEqual(state, created);
      assert.match(warnings, /could not be checked.*\n\w+: UNAVAILABLE/);
      const failed = await failedResource(update(created, expiry(30)));
      actionFor = () => "pass";
      await assertNoDrift(await update(wire(failed.properties), expiry(30)));
    });

    it("applies settings again after resent parameters", async () => {
      inputs["parametersChange"] = "resend";
      const created = await create(expiry(7));
      inputs["parameters"] = { bucketLifecycle: "" };
      await assertNoDrift(await update(created, expiry(7)));
    });
  });
}
