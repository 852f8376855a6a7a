import assert from "node:assert/strict";
import { isSecretOutput } from "../../../provider/util/values";
import { kindOf } from "../../../provider/plugin/kinds";
import { nearName } from "../../../provider/util/near-name";
import { check } from "../../../provider/plugin/resource-calls";
import { inputsOfResource } from "../../../provider/plugin/schema-types";
import { assertCode } from "../../support/errors";
import type { Properties } from "../../support/lifecycle";
import { beginRun, ctx } from "../../support/run";
import { secret, unknown } from "./support/wire-values";

const hush = "hush-hush-word";
const driver = { contract: "cosi.v1alpha1", driverName: "cosi.example.com", seed: "00ff" };
const database = { ...driver, contract: "deployment.v1alpha1" };
const bucket = { name: "photos-1", bucketId: "photos-id", driver };
const deployment = { name: "orders-1", deploymentId: "orders-id", driver: database };

/** The required inputs of each type. */
const needed: Readonly<Record<string, Properties>> = {
  Driver: {},
  Bucket: { driver },
  BucketAccess: { bucket },
  Deployment: { driver: database },
  DeploymentAccess: { deployment },
};

async function failuresOf(type: string, inputs: Properties, olds: Properties = {}): Promise<string[]> {
  const urn = `urn:pulumi:dev::shop::cosi:index:${type}::one`;
  const kind = kindOf(`cosi:index:${type}`);
  const { failures } = await check(ctx, kind, urn, olds, { ...needed[type], ...inputs });
  return failures.map(({ property, reason }) => `${property}${reason}`);
}

/** Invalid untyped inputs and their expected errors. */
const wrong: readonly (readonly [type: string, inputs: Properties, message: RegExp])[] = [
  [
    "Driver",
    { command: ["cosi-driver-s3"], env: { S3_SECRET_ACCESS_KEY: hush } },
    /^env .*not an input .*cosi:Driver.*"environment"\?$/,
  ],
  [
    "Driver",
    { command: ["cosi-driver-s3"], environment: `S3_SECRET=${hush}` },
    /^environment .*map, not a string$/,
  ],
  [
    "Driver",
    { command: ["cosi-driver-s3"], environment: { "S3 PORT": 9000 } },
    /^environment\["S3 PORT"\] .*string, not a number.*quotes/,
  ],
  [
    "Driver",
    { command: ["cosi-driver-s3"], environment: { KEY: null } },
    /^environment.KEY .*string, not null$/,
  ],
  ["Driver", { command: "cosi-driver-s3" }, /^command .*list, not a string$/],
  ["Driver", { command: ["cosi-driver-s3", secret(5)] }, /^command\[1\] .*string, not a number/],
  ["Driver", { endpoint: 5 }, /^endpoint .*string, not a number/],
  ["Driver", { endpoint: [hush] }, /^endpoint .*string, not a list$/],
  ["Driver", { contract: 1 }, /^contract .*string, not a number/],
  ["Driver", { callTimeoutSeconds: "60" }, /^callTimeoutSeconds .*number, not a string$/],
  ["Driver", { largeFields: "yes" }, /^largeFields .*true or false, not a string$/],
  ["Driver", { tls: { ca: 3 } }, /^tls.ca .*string, not a number/],
  ["Driver", { tls: { ca_file: hush } }, /^tls.ca_file .*not a known.*"caFile"\?$/],
  ["Driver", { tls: true }, /^tls .*map with ca, caFile, /],
  ["Driver", { logicalName: "other" }, /^logicalName .*not an input .*cosi:Driver.*Valid names/],
  [
    "Bucket",
    { existing_bucket_id: "company-archive", deletionPolicy: "Delete" },
    /^existing_bucket_id .*not an input .*cosi:Bucket.*"existingBucketId"\?$/,
  ],
  ["Bucket", { existingBucketId: 5 }, /^existingBucketId .*string, not a number/],
  ["Bucket", { parameters: secret({ tier: 1 }) }, /^parameters.tier .*string, not a number.*quotes/],
  ["Bucket", { parameters: [hush] }, /^parameters .*map, not a list$/],
  ["Bucket", { objects: { kind: hush } }, /^objects .*not an input .*cosi:Bucket/],
  [
    "Bucket",
    { driver: { ...driver, seed: null } },
    /^driver is not a reference: driver.seed is required .* a cosi:Driver/,
  ],
  [
    "Bucket",
    { driver: { ...driver, endpoint: 5 } },
    /^driver is not a reference: driver.endpoint .*string, not a number/,
  ],
  ["Bucket", { driver: hush }, /^driver is not a reference\. .*cosi:Driver/],
  [
    "BucketAccess",
    { existing_account: { accessSecretKey: hush } },
    /^existing_account .*not an input .*cosi:BucketAccess.*"existingAccount"\?$/,
  ],
  [
    "BucketAccess",
    { existingAccount: { accessKeyId: "AK", accessSecretKey: hush } },
    /^existingAccount.accountId is required.* string$/,
  ],
  [
    "BucketAccess",
    { existingAccount: secret({ accountId: 5, accessToken: hush }) },
    /^existingAccount.accountId .*string, not a number/,
  ],
  ["BucketAccess", { rotation: { every_days: 30 } }, /^rotation.every_days .*not a known.*"everyDays"\?$/],
  ["BucketAccess", { rotation: { everyDays: "30" } }, /^rotation.everyDays .*number, not a string$/],
  ["BucketAccess", { policyActions: { allow: "read" } }, /^policyActions.allow .*list, not a string$/],
  [
    "BucketAccess",
    { bucket: { ...bucket, name: null } },
    /^bucket is not a reference: bucket.name is required/,
  ],
  [
    "BucketAccess",
    { bucket: { ...bucket, driver: { ...driver, seed: null } } },
    /bucket.driver.seed is required/,
  ],
  [
    "BucketAccess",
    { driver: { ...driver, contract: 1 } },
    /^driver is not a reference: driver.contract .*string, not a number/,
  ],
  ["Deployment", { deploymentName: "orders" }, /^deploymentName .*not an input .*cosi:Deployment.*"name"\?$/],
  [
    "Deployment",
    { deploymentContext: { size: hush } },
    /^deploymentContext is not an input .*"parameters"\?$/,
  ],
  [
    "DeploymentAccess",
    { existingAccount: { accountId: "a" } },
    /^existingAccount.credentials is required.* map$/,
  ],
  [
    "DeploymentAccess",
    { existingAccount: { accountId: "a", credentials: { postgres: { url: [hush] } } } },
    /^existingAccount.credentials.postgres.url .*string, not a list$/,
  ],
];

/** Formats inputs for a test title, with a word in place of the secret signature. */
function inWords(inputs: Properties): string {
  return JSON.stringify(inputs, (_, value: unknown) =>
    isSecretOutput(value) ? { secret: value.value } : value,
  );
}

describe("inputs of an untyped program", () => {
  beforeEach(() => {
    beginRun();
  });

  it("keep existingAccount.waitForPods readable beside an unknown key", async () => {
    const urn = "urn:pulumi:dev::shop::cosi:index:BucketAccess::one";
    const key = { accountId: unknown, accessKeyId: unknown, accessSecretKey: unknown };
    const news = { bucket, existingAccount: { ...key, waitForPods: true } };
    const { inputs } = await check(ctx, kindOf("cosi:index:BucketAccess"), urn, {}, news);
    assert.deepEqual([inputs["__waitForPods"], inputs["existingAccount"]], [true, secret(key)]);
  });

  for (const [type, inputs, pattern] of wrong) {
    it(`are validated against the schema: ${type} with ${inWords(inputs)}`, async () => {
      const failures = await failuresOf(type, inputs);
      assert.equal(failures.length, 1, failures.join("\n"));
      assertCode(failures.join(), "InvalidArgument");
      assert.match(failures.join().replace("[InvalidArgument] ", ""), pattern);
      assert.doesNotMatch(failures.join(), new RegExp(hush));
    });
  }

  for (const type of Object.keys(needed)) {
    it(`are accepted for a ${type} with its required values, or with all values unknown`, async () => {
      assert.deepEqual(await failuresOf(type, {}), []);
      const names = Object.keys(inputsOfResource(type).properties).filter(
        (name) => !(name in (needed[type] ?? {})),
      );
      const exclusive = [
        "command",
        "environment",
        "tls",
        "existingBucketId",
        "existingDeploymentId",
        "bucketIdentifier",
      ];
      for (const name of names.filter((known) => !exclusive.includes(known))) {
        const failures = await failuresOf(type, { [name]: unknown });
        // An input that the contract does not support is reported regardless of its value.
        assert.doesNotMatch(failures.join(), /must be|is required|not an input/, name);
      }
    });
  }

  it("may be partly unknown or null", async () => {
    const environment = { KEY: unknown, OTHER: secret(unknown) };
    assert.deepEqual(
      await failuresOf("Driver", { command: ["x", unknown], environment, endpoint: null }),
      [],
    );
    assert.deepEqual(await failuresOf("Driver", { reference: null, seed: null }), []);
    assert.deepEqual(
      await failuresOf("Bucket", { driver: { ...driver, endpoint: unknown, seed: unknown } }),
      [],
    );
    assert.deepEqual(await failuresOf("BucketAccess", { bucket: { ...bucket, driver: unknown } }), []);
    const rotation = { everyDays: 30, trigger: null };
    assert.deepEqual(await failuresOf("BucketAccess", { rotation }), []);
    const existingAccount = { accountId: "a", accessKeyId: "AK", accessSecretKey: hush, accessToken: null };
    assert.deepEqual(await failuresOf("BucketAccess", { existingAccount }), []);
    assert.deepEqual(await failuresOf("BucketAccess", { existingAccount: secret(existingAccount) }), []);
  });

  it("may contain reference fields from a newer package version", async () => {
    assert.deepEqual(await failuresOf("Bucket", { driver: { ...driver, later: 1 } }), []);
  });

  it("may contain internal values that ignoreChanges copied from the state, but no others under those names", async () => {
    const olds = {
      ...needed["Bucket"],
      logicalName: "photos",
      onDelete: "keeps it",
      __provider: "text",
      env: "a",
    };
    assert.deepEqual(await failuresOf("Bucket", { logicalName: "photos", __provider: "text" }, olds), []);
    const failures = await failuresOf("Bucket", { onDelete: "deletes it", env: "a" }, olds);
    assert.deepEqual(
      failures.map((failure) => failure.split(" ")[1]),
      ["onDelete", "env"],
    );
  });

  it("are all validated together", async () => {
    assert.equal(
      (await failuresOf("Driver", { env: {}, endpoint: 5, tls: { ca: 1, cafile: "x" } })).length,
      4,
    );
  });
});

describe("the suggested name", () => {
  const names = ["endpoint", "environment", "caFile", "ca", "driverName"];
  for (const [wrongName, meant] of [
    ["ca_file", "caFile"],
    ["CA", "ca"],
    ["env", "environment"],
    ["endpoin", "endpoint"],
    ["endpoimt", "endpoint"],
    ["environments", "environment"],
    ["en", undefined],
    ["zone", undefined],
  ] as const) {
    it(`for ${wrongName} is ${meant ?? "none"}`, () => {
      assert.equal(nearName(wrongName, names), meant);
    });
  }
});
