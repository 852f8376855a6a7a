import assert from "node:assert/strict";
import type { S3 } from "@aws-sdk/client-s3";
import type { Settings } from "../../../provider/contracts/extension/settings";
import { isSecretOutput } from "../../../provider/util/values";
import { ownerOf } from "../../../provider/contracts/metadata";
import { directFetch } from "../../../tools/local/direct-fetch";
import type { LocalStore } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { assertCode } from "../../support/errors";
import { failedResource, Lifecycle, printed, wire, type Properties } from "../../support/lifecycle";
import { bucketProvider, driverProvider } from "../../support/providers";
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

    it("stays in force if an update targets only the resource that gives it away, until a full update", async () => {
      const [first] = await apply(undefined, owner(moved));
      const giver = owner(undefined, { sharedSettings: ["versioning", "tags"] });
      beginRun();
      const [targeted, warnings] = await apply(first, giver);
      assert.match(warnings, /keeps versioning, tags, .*without --target/);
      assert.equal(targeted["sharedSettings"], undefined);
      await assertInForce();

      beginRun();
      await new Lifecycle(driverProvider).check({}, { endpoint: server.endpoint, logicalName: "store" });
      const [finished] = await apply(targeted, giver);
      assert.equal((await s3.getBucketVersioning({ Bucket })).Status, "Suspended");
      assert.equal(await hasChanges(finished, giver), false);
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

  describe("settings on an adopted bucket", () => {
    const rule = {
      ID: "drafts",
      Status: "Enabled",
      Filter: { Tag: { Key: "keep", Value: "no" } },
      Expiration: { Date: new Date("2100-01-01") },
    } as const;
    const deny = (Action: string) => ({
      Effect: "Deny",
      Principal: "*",
      Action,
      Resource: `arn:aws:s3:::${Bucket}/*`,
      Condition: { StringNotEquals: { "aws:Referer": "a-token" } },
    });
    const policy = (...Statement: object[]) => JSON.stringify({ Version: "2012-10-17", Statement });
    const retention = async () =>
      (await s3.getObjectLockConfiguration({ Bucket })).ObjectLockConfiguration?.Rule?.DefaultRetention;
    const kept = (state: Properties): unknown => JSON.parse(String(state["__overwrittenSettings"]));

    beforeEach(async () => {
      await s3.createBucket({ Bucket, ObjectLockEnabledForBucket: true });
      const Rule = { DefaultRetention: { Mode: "COMPLIANCE", Days: 365 } } as const;
      await s3.putObjectLockConfiguration({
        Bucket,
        ObjectLockConfiguration: { ObjectLockEnabled: "Enabled", Rule },
      });
      await s3.putBucketLifecycleConfiguration({ Bucket, LifecycleConfiguration: { Rules: [rule] } });
      await s3.putBucketTagging({ Bucket, Tagging: { TagSet: [{ Key: "cost", Value: "42" }] } });
      await s3.putBucketPolicy({ Bucket, Policy: policy(deny("s3:DeleteObject")) });
    });

    it("print the values that they overwrite, and keep them in the state [DATA-013]", async () => {
      const settings = { tags: { team: "shop" }, lifecycleRules: [], versioning: true };
      const [created, warnings] = await apply(undefined, adopter(settings));
      assert.match(
        warnings,
        /overwrite its lifecycleRules.*"Key":"keep".*\n.*overwrite its tags.*\{"cost":"42"\}$/,
      );
      assert.deepEqual((await s3.getBucketTagging({ Bucket })).TagSet, [{ Key: "team", Value: "shop" }]);
      const expected = { lifecycleRules: { Rules: [wire(rule)] }, tags: { cost: "42" } };
      assert.deepEqual(kept(created), expected);

      beginRun();
      const [relabelled] = await apply(
        (await bucket.read(created)).outputs,
        adopter(settings, { protectData: false }),
      );
      const stronger = { ...settings, tags: {}, objectLock: { mode: "COMPLIANCE", days: 400 } } as const;
      const [updated, later] = await apply(relabelled, adopter(stronger));
      assert.match(later, /^[^\n]*overwrite its objectLock.*365\}$/);
      assert.deepEqual(kept(updated), { ...expected, objectLock: { mode: "COMPLIANCE", days: 365 } });
    });

    for (const [title, settings, shown] of [
      [
        "a weaker lock mode",
        () => ({ objectLock: { mode: "GOVERNANCE", days: 365 } }) as const,
        "COMPLIANCE",
      ],
      ["a shorter lock", () => ({ objectLock: { mode: "COMPLIANCE", days: 1 } }) as const, "365"],
      ["a lost Deny", () => ({ policy: policy(deny("s3:PutObject")) }), "s3:DeleteObject"],
    ] as const) {
      it(`need protectData: false for ${title}, and write nothing before [DATA-013]`, async () => {
        const stored = async () =>
          JSON.stringify([await retention(), (await s3.getBucketPolicy({ Bucket })).Policy]);
        const before = await stored();
        const declared = { ...settings(), lifecycleRules: [] };
        const failed = await failedResource(bucket.create(adopter(declared)));
        assertCode(failed, "DataProtected", Bucket, shown, "protectData");
        assert.doesNotMatch(failed.message, /a-token/);
        await failedResource(bucket.update(wire(failed.properties), adopter(declared)));
        assert.equal(await stored(), before);
        assert.equal((await s3.getBucketLifecycleConfiguration({ Bucket })).Rules?.length, 1);

        const [state, warnings] = await apply(
          wire(failed.properties),
          adopter(declared, { protectData: false }),
        );
        assert.notEqual(await stored(), before);
        assert.ok(warnings.includes(shown) && !warnings.includes("a-token"), warnings);
        assert.ok(JSON.stringify(kept(state)).includes(shown));
      });
    }

    it("may extend a policy, whose earlier text is secret in the state", async () => {
      const { raw } = await bucket.create(
        adopter({ policy: policy(deny("s3:PutObject"), deny("s3:DeleteObject")) }),
      );
      assert.match((await s3.getBucketPolicy({ Bucket })).Policy ?? "", /s3:PutObject/);
      assert.ok(isSecretOutput(raw["__overwrittenSettings"]));
      assert.match(JSON.stringify(kept(wire(raw))), /a-token/);
    });
  });

  describe("settings on a bucket that another stack owns", () => {
    const otherDriver = () => ({ ...resource("", {}).driver, seed: "f".repeat(32) });
    const expiry = (expirationDays: number) => ({ lifecycleRules: [{ id: "old", expirationDays }] });
    const stored = () =>
      Promise.all(
        [
          s3.getBucketLifecycleConfiguration({ Bucket }).then(({ Rules }) => Rules?.[0]?.Expiration?.Days),
          s3.getBucketPolicy({ Bucket }).then(({ Policy }) => Policy),
          s3.getObjectLockConfiguration({ Bucket }).then((lock) => lock.ObjectLockConfiguration?.Rule),
        ].map((read: Promise<unknown>) => read.catch(() => undefined)),
      );
    const nothing = [undefined, undefined, undefined];

    beforeEach(async () => {
      const origin = { project: "shop", stack: "production" };
      await bucket.create(owner({ objectLock: {} }, { driver: otherDriver(), origin }));
      beginRun();
    });

    const publicPolicy = (effect: string) => ({
      policy: `{"Version":"2012-10-17","Statement":[{${effect},"Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::\${bucket}/*"}]}`,
    });
    const [lowerCaseKey, duplicateKey] = [
      publicPolicy('"effect":"Allow"'),
      publicPolicy('"Effect":"Deny","Effect":"Allow"'),
    ];

    for (const [effect, settings, how = ""] of [
      ["expire", expiry(1)],
      ["publish", { publicRead: true }],
      ["publish", lowerCaseKey, " with a lower-case key"],
      ["publish", duplicateKey, " with a duplicate key"],
      ["lock", { objectLock: { mode: "GOVERNANCE", days: 1 } }],
    ] as const) {
      it(`need protectData: false to ${effect} objects${how}, and the error names the owner [DATA-011]`, async () => {
        const failed = await failedResource(bucket.create(adopter(settings)));
        assertCode(
          failed,
          "DataProtected",
          ownerOf(otherDriver()),
          "stack=production",
          effect,
          "protectData",
        );
        await failedResource(bucket.update(wire(failed.properties), adopter(settings)));
        assert.deepEqual(await stored(), nothing);
        await apply(wire(failed.properties), adopter(settings, { protectData: false }));
        assert.notDeepEqual(await stored(), nothing);
      });
    }

    it("keep an expiry that is in force, and can extend and remove it, but not shorten it", async () => {
      const [confirmed] = await apply(undefined, adopter(expiry(7), { protectData: false }));
      const state = { ...confirmed, protectData: true };
      beginRun();
      assert.equal(await hasChanges(state, adopter(expiry(7))), false);
      const [labelled] = await apply(state, adopter({ ...expiry(7), tags: { team: "shop" } }));
      const [longer] = await apply(labelled, adopter(expiry(30)));
      const failed = await failedResource(bucket.update(longer, adopter(expiry(7))));
      assertCode(failed, "DataProtected");
      assert.equal((await stored())[0], 30);
      await apply(wire(failed.properties), adopter());
      assert.deepEqual(await stored(), nothing);
    });

    it("need no confirmation in the stack that owns the bucket", async () => {
      await apply(undefined, adopter(expiry(7), { driver: otherDriver() }));
      assert.equal((await stored())[0], 7);
    });

    it("can have an unusual policy in the stack that owns the bucket, without drift", async () => {
      for (const [index, settings] of [lowerCaseKey, duplicateKey].entries()) {
        Bucket = `unusual-${index}`;
        const [state, warnings] = await apply(undefined, owner(settings));
        assert.equal(warnings, "");
        assert.match(String((await stored())[1]), /"Effect":"Allow"/);
        beginRun();
        const { outputs } = await bucket.read(state);
        assert.equal(await hasChanges(outputs, owner(settings)), false);
      }
    });
  });

  describe("emptyOnDelete that the program does not declare", () => {
    const deleted = { deletionPolicy: "Delete" };

    async function assertKeepsObjects(deleting: () => Promise<unknown>): Promise<void> {
      await s3.putObject({ Bucket, Key: "photo", Body: "data" });
      beginRun();
      await assert.rejects(deleting(), /not empty/);
      assert.equal((await s3.listObjectsV2({ Bucket })).KeyCount, 1);
    }

    it("deletes nothing for a later resource of the bucket, or for another caller [DATA-013]", async () => {
      const [earlier] = await apply(undefined, owner({ emptyOnDelete: true }));
      beginRun();
      await bucket.delete(earlier);
      beginRun();
      const [later] = await apply(undefined, owner(undefined, deleted));
      await assertKeepsObjects(() => bucket.delete(later));
      await assertKeepsObjects(() => server.client.delete(Bucket));
    });

    it("deletes nothing if the state has lost the update that wrote it [DATA-013]", async () => {
      const [state] = await apply(undefined, owner(undefined, deleted));
      await apply(state, owner({ emptyOnDelete: true }, deleted));
      await assertKeepsObjects(() => bucket.delete(state));
    });

    it("deletes nothing after a refresh has found it, and is turned off by the next update", async () => {
      const program = owner({ emptyOnDelete: false }, deleted);
      const [state] = await apply(undefined, program);
      await apply(state, owner({ emptyOnDelete: true }, deleted));
      let refreshed = state;
      const warnings = await printed(async () => (refreshed = (await bucket.read(state)).outputs));
      assert.match(warnings.join(), /emptyOnDelete changed/);
      assert.equal(await hasChanges(refreshed, program), true);
      await assertKeepsObjects(() => bucket.delete(refreshed));
    });
  });

  describe("a released bucket", () => {
    const lifecycleRules = [{ id: "all", expirationDays: 1 }];
    const Statement = [
      { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::${bucket}/*" },
    ];
    const policy = JSON.stringify({ Version: "2012-10-17", Statement });
    const release = async (state: Properties) => (await printed(() => bucket.delete(state))).join("\n");

    it("is named with the settings that stay after its id is corrected, and the advice removes them [DATA-013]", async () => {
      await s3.createBucket({ Bucket });
      await s3.putObject({ Bucket, Key: "photo", Body: "data" });
      const anonymousRead = async () => (await directFetch(`${store.endpoint}/${Bucket}/photo`)).status;
      // An expiry and public access stay only if the bucket had them before.
      const Rules = [
        { ID: "old", Status: "Enabled" as const, Filter: { Prefix: "" }, Expiration: { Days: 9 } },
      ];
      await s3.putBucketLifecycleConfiguration({ Bucket, LifecycleConfiguration: { Rules } });
      await s3.putBucketPolicy({ Bucket, Policy: policy.replace("${bucket}", Bucket) });
      const settings = { lifecycleRules, policy, tags: {} };
      const [wrong] = await apply(undefined, adopter(settings));
      beginRun();
      await bucket.check(wrong, adopter(settings, { existingBucketId: `${Bucket}-tmp` }));
      const warning = await release(wrong);
      assert.match(
        warning,
        new RegExp(`bucket ${Bucket}: .*keeps settings.lifecycleRules, settings.policy: `),
      );
      assert.match(warning, /existingBucketId and settings: \{ lifecycleRules: \[\], policy: "" \}/);
      assert.equal(await anonymousRead(), 200);
      assert.equal((await s3.getBucketLifecycleConfiguration({ Bucket })).Rules?.length, 1);

      beginRun();
      const [cleaned] = await apply(undefined, adopter({ lifecycleRules: [], policy: "" }));
      assert.equal(await anonymousRead(), 403);
      await assert.rejects(s3.getBucketLifecycleConfiguration({ Bucket }), /does not exist/);
      beginRun();
      assert.equal(await release(cleaned), "");
    });

    it("is named with its parameters if it is retained, but not with what another resource declares", async () => {
      const parameters = { bucketPolicy: policy };
      const [state] = await apply(undefined, owner({ lifecycleRules, versioning: true }, { parameters }));
      beginRun();
      await apply(undefined, adopter({ lifecycleRules }));
      assert.match(await release(state), /keeps settings.versioning, parameters.bucketPolicy: its policy/);
      assert.match((await s3.getBucketPolicy({ Bucket })).Policy ?? "", /GetObject/);
    });

    it("is not named if it is deleted", async () => {
      const [state] = await apply(undefined, owner({ lifecycleRules }, { deletionPolicy: "Delete" }));
      beginRun();
      assert.equal(await release(state), "");
      await assert.rejects(s3.headBucket({ Bucket }), { name: "NotFound" });
    });
  });
});
