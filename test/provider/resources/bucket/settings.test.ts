import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { toWire } from "../../../../provider/contracts/extension/convert";
import { classRestrictionProblem } from "../../../../provider/contracts/extension/declared";
import { sameSetting } from "../../../../provider/contracts/extension/fields";
import { withEnvironment } from "../../../support/environment";
import { assertCode, errorWith } from "../../../support/errors";
import { Lifecycle, printed } from "../../../support/lifecycle";
import { bucketProvider, driverProvider } from "../../../support/providers";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference, quickSettings } from "../../../support/settings";
import { StoringDriver } from "../../../support/models/objectstorage/storing-driver";

describe("the settings of a Bucket", () => {
  const bucket = new Lifecycle(bucketProvider);
  const unknown = pulumi.runtime.unknownValue;
  const rule = { id: "old", expirationDays: 1 };
  const cors = { allowedMethods: ["GET"], allowedOrigins: ["*"] };
  let fake: StoringDriver;
  const program = (settings: unknown, driver = {}) => ({
    driver: driverReference(fake.fake.endpoint, driver),
    logicalName: "logs",
    settings,
  });
  const failuresOf = async (settings: unknown, driver = {}) =>
    (await bucket.check({}, program(settings, driver))).failures.join("\n");

  beforeEach(async () => {
    beginRun();
    fake = await new StoringDriver().start();
  });
  afterEach(async () => {
    await closeConnections();
    fake.fake.stop();
  });

  for (const [path, settings] of Object.entries({
    versionning: { versionning: true },
    prefx: { lifecycleRules: [{ ...rule, prefx: "tmp/" }] },
    "lifecycleRules[0] ": { lifecycleRules: [{ id: "old" }] },
    "lifecycleRules[1].id": { lifecycleRules: [rule, rule] },
    "lifecycleRules[0].expirationDays": { lifecycleRules: [{ ...rule, expirationDays: 0 }] },
    expiredObjectDeleteMarker: { lifecycleRules: [{ ...rule, expiredObjectDeleteMarker: true }] },
    "lifecycleRules[0].tags": { lifecycleRules: [{ ...rule, tags: { "": "a" } }] },
    objectSizeLessThan: { lifecycleRules: [{ ...rule, objectSizeGreaterThan: 9, objectSizeLessThan: 9 }] },
    newerNoncurrentVersions: { lifecycleRules: [{ ...rule, newerNoncurrentVersions: 1 }] },
    "tag or size filter": {
      lifecycleRules: [{ ...rule, tags: { a: "b" }, abortIncompleteMultipartUploadDays: 1 }],
    },
    "allowedMethods[0]": { corsRules: [{ ...cors, allowedMethods: ["PATCH"] }] },
    "allowedOrigins[0]": { corsRules: [{ ...cors, allowedOrigins: ["https://example.org/"] }] },
    "quota.maxSize": { quota: { maxSize: "10GB" } },
    "quota.maxObjects": { quota: { maxObjects: 1.5 } },
    tags: { tags: { "cosi-driver": "mine" } },
    policy: { policy: "{" },
    "website.indexDocument": { website: { indexDocument: "a/index.html" } },
    "notifications[0].target": {
      notifications: [{ target: "https://example.org", events: ["s3:ObjectCreated:*"] }],
    },
    "notifications[0].events ": { notifications: [{ target: "arn:aws:sns:default::a", events: [] }] },
    "notifications[0].events[0]": { notifications: [{ target: "arn:aws:sns:default::a", events: ["put"] }] },
    objectLock: { objectLock: { days: 1 } },
    "versioning: false": { objectLock: {}, versioning: false },
    "encryption.kmsKeyId": { encryption: { algorithm: "AES256", kmsKeyId: "key" } },
  })) {
    it(`rejects ${JSON.stringify(settings)}`, async () => {
      assertCode(await failuresOf(settings), "InvalidArgument", path);
    });
  }

  it("accepts unknown and null values", async () => {
    const keys = [
      "versioning",
      "lifecycleRules",
      "corsRules",
      "quota",
      "tags",
      "policy",
      "notifications",
      "objectLock",
      "encryption",
    ];
    for (const settings of [
      unknown,
      ...[unknown, null].map((value) => Object.fromEntries(keys.map((key) => [key, value]))),
      {
        lifecycleRules: [unknown, { id: unknown, expirationDays: unknown }],
        corsRules: [{ allowedMethods: unknown, allowedOrigins: [unknown] }],
      },
    ]) {
      assert.equal(await failuresOf(settings), "");
    }
  });

  describe("that two resources share", () => {
    const lifecycle = { lifecycleRules: [rule] };
    const check = async (logicalName: string, settings: unknown, inputs: object) =>
      (await bucket.check({}, { ...program(settings), logicalName, ...inputs })).failures.join("\n");

    for (const first of [{ name: "logs" }, { existingBucketId: "logs" }]) {
      it(`fails the preview if both set one setting: ${JSON.stringify(first)} [CASE-P30]`, async () => {
        assert.equal(await check("first", lifecycle, first), "");
        const failures = await check("second", lifecycle, { existingBucketId: "logs" });
        assertCode(failures, "InvalidArgument", "lifecycleRules", "first");
      });
    }

    it("allows different settings, other buckets, other drivers and a repeated check", async () => {
      const settings = { ...lifecycle, emptyOnDelete: true };
      const adopted = { existingBucketId: "logs" };
      const elsewhere = driverReference("127.0.0.1:1", { seed: "other" });
      assert.deepEqual(
        [
          await check("owner", settings, { name: "logs" }),
          await check("owner", settings, { name: "logs" }),
          await check("cors", { corsRules: [cors], emptyOnDelete: true }, adopted),
          await check("other-bucket", settings, { existingBucketId: "other" }),
          await check("other-driver", settings, { ...adopted, driver: elsewhere }),
          await check("unknown-1", settings, { existingBucketId: unknown }),
          await check("unknown-2", settings, { existingBucketId: unknown }),
        ].filter(Boolean),
        [],
      );
    });
  });

  it("creates no bucket with a driver that lacks the extension", async () => {
    await assert.rejects(
      bucket.create(program({ versioning: true })),
      errorWith("UnsupportedFeature", "versioning", "extension"),
    );
    assert.equal(fake.buckets.size, 0);
  });

  it("fails the preview for such a driver, unless its capabilities are checked again", async () => {
    const driver = new Lifecycle(driverProvider);
    const args = { ...quickSettings(fake.fake.endpoint), logicalName: "store" };
    const { outputs } = await driver.create(args);
    const preview = async (state = outputs) => {
      beginRun();
      const { changes } = await driver.diff(state, args);
      return [changes, await failuresOf({ versioning: true }, { seed: outputs["seed"] })];
    };
    assertCode((await preview())[1], "UnsupportedFeature", "PULUMI_COSI_RECHECK_CAPABILITIES=1");
    assert.deepEqual(await withEnvironment({ PULUMI_COSI_RECHECK_CAPABILITIES: "1" }, () => preview()), [
      true,
      "",
    ]);
    assert.deepEqual(await preview({ ...outputs, __capabilities: undefined }), [false, ""]);
  });

  it("makes no extension call without settings", async () => {
    const lines = await withEnvironment({ PULUMI_COSI_TRACE: "1" }, () =>
      printed(async () => {
        const { outputs } = await bucket.read((await bucket.create(program(undefined))).outputs);
        await bucket.update(outputs, { ...program({}), protectData: false });
      }),
    );
    assert.deepEqual(
      lines.map((line) => /\/(\w+) /.exec(line)?.[1]),
      ["DriverGetInfo", "DriverCreateBucket"],
    );
  });

  it("compares policies by meaning [CASE-P19]", () => {
    const statement = {
      Effect: "Allow",
      Principal: "*",
      Action: ["a", "b"],
      Resource: "${bucket}/*",
      Condition: { Bool: { tls: true } },
    };
    const policy = (Statement: object) => toWire({ policy: JSON.stringify({ Statement }) }, "logs");
    const equals = (changes: object) =>
      sameSetting("policy", policy(statement), policy([{ ...statement, ...changes }]));
    assert.ok(
      equals({
        Sid: "",
        Principal: { AWS: ["*"] },
        Action: ["b", "a"],
        Resource: ["logs/*"],
        Condition: { Bool: { tls: ["true"] } },
      }),
    );
    const reordered = JSON.stringify(
      { Statement: Object.fromEntries(Object.entries(statement).reverse()) },
      null,
      2,
    );
    assert.ok(sameSetting("policy", policy(statement), toWire({ policy: reordered }, "logs")));
    for (const changes of [
      { Effect: "Deny" },
      { Action: "a" },
      { Principal: { AWS: "me" } },
      { Condition: {} },
    ])
      assert.ok(!equals(changes));
  });

  it("applies the restrictions of a class", () => {
    const quota = { quota: { maxSize: "1Gi" } };
    assert.equal(classRestrictionProblem(quota, {}, ["maxSize"]), undefined);
    assert.equal(
      classRestrictionProblem({ objectLock: {} }, { versioning: "true" }, ["objectLock"]),
      undefined,
    );
    assert.match(
      classRestrictionProblem(quota, { bucketMaxSize: "1M" }, ["maxSize"]) ?? "",
      /parameter "bucketMaxSize"/,
    );
    assert.match(
      classRestrictionProblem({ policy: "" }, {}, ["maxSize"]) ?? "",
      /"bucketPolicy" to allowedAdditionalConfig/,
    );
  });
});
