import assert from "node:assert/strict";
import { unknownValue as unknown } from "../../../../provider/util/values";
import { errorWith } from "../../../support/errors";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { bucketProvider } from "../../../support/providers";
import { configureMoves, beginRun } from "../../../support/run";
import { driverReference } from "../../../support/settings";

const bucket = new Lifecycle(bucketProvider);
const base = {
  driver: driverReference("unix:///unused.sock"),
  logicalName: "logs",
  name: "logs",
  protectData: false,
};
const setting = (rule: object = {}) => ({
  settings: { lifecycleRules: [{ id: "tmp", expirationDays: 1, ...rule }] },
});
const parameter = (...rules: object[]) => {
  const Rules = rules.map((rule) => ({ ID: "tmp", Status: "Enabled", Expiration: { Days: 1 }, ...rule }));
  return { parameters: { bucketLifecycle: JSON.stringify({ Rules }) }, parametersChange: "resend" };
};

async function preview(before: Properties, after: Properties): Promise<void> {
  beginRun();
  const { inputs: olds } = await bucket.check({}, { ...base, ...before });
  beginRun();
  await printed(async () => {
    const { inputs, failures } = await bucket.check(olds, { ...base, ...after });
    assert.deepEqual(failures, []);
    await bucket.diff({ ...olds, bucketId: "logs", adopted: false, schemaVersion: 1 }, inputs);
  });
}

describe("a lifecycle rule that loses its filter", () => {
  const [prefix, tags, Tag] = ["tmp/", { kind: "scratch" }, { Key: "kind", Value: "scratch" }];
  const [prefixed, all] = [{ Filter: { Prefix: prefix } }, { Filter: {} }];
  const versions = { expirationDays: undefined, noncurrentVersionExpirationDays: 1 };
  const unnamed = { ID: undefined };
  type Edits = Record<string, [Properties, Properties]>;

  const rejected: Edits = {
    "a missing prefix": [setting({ prefix }), setting()],
    "a null prefix": [setting({ prefix }), setting({ prefix: null })],
    "an empty prefix": [setting({ prefix }), setting({ prefix: "" })],
    "a missing tag value": [setting({ tags }), setting({ tags: { kind: undefined } })],
    "a missing minimum size": [setting({ objectSizeGreaterThan: 9 }), setting()],
    "a missing maximum size": [setting({ objectSizeLessThan: 9 }), setting()],
    "an expiry of old versions": [setting({ ...versions, prefix }), setting(versions)],
    "a rule that the same edit enables": [setting({ prefix, enabled: false }), setting()],
    "Filter.Prefix": [parameter(prefixed), parameter(all)],
    "a top-level Prefix": [parameter({ Prefix: prefix }), parameter({ Prefix: "" })],
    "Filter.Tag": [parameter({ Filter: { Tag } }), parameter(all)],
    "Filter.And": [
      parameter({ Filter: { And: { Tags: [Tag] } } }),
      parameter({ Filter: { And: { Tags: [] } } }),
    ],
    "a rule without an ID": [parameter({ ...prefixed, ...unnamed }), parameter({ ...all, ...unnamed })],
    "a setting that overrides the parameter": [parameter(prefixed), { ...parameter(prefixed), ...setting() }],
  };
  for (const [name, edit] of Object.entries(rejected)) {
    it(`is rejected for ${name}`, () =>
      assert.rejects(preview(...edit), errorWith("DataProtected", "bucket logs", "new id")));
  }

  const partial: Edits = {
    "a prefix beside tags": [setting({ prefix, tags }), setting({ tags })],
    "one of two tags": [setting({ tags: { ...tags, team: "a" } }), setting({ tags })],
    "the end of a prefix": [setting({ prefix: "tmp/a/" }), setting({ prefix })],
    "a part of Filter.And": [
      parameter({ Filter: { And: { Prefix: prefix, Tags: [Tag] } } }),
      parameter(prefixed),
    ],
  };
  for (const [name, edit] of Object.entries(partial)) {
    it(`is rejected for ${name}`, () =>
      assert.rejects(
        preview(...edit),
        errorWith("DataProtected", "bucket logs", "a part of its filter", "new id"),
      ));
  }

  const accepted: Edits = {
    "a new id": [setting({ prefix }), setting({ id: "all" })],
    "another prefix": [setting({ prefix }), setting({ prefix: "cache/" })],
    "a disabled rule": [setting({ prefix }), setting({ enabled: false })],
    "a disabled rule of bucketLifecycle": [parameter(prefixed), parameter({ ...all, Status: "Disabled" })],
    "a rule that only aborts uploads": [
      setting({ prefix }),
      setting({ expirationDays: undefined, abortIncompleteMultipartUploadDays: 1 }),
    ],
    "unknown tags": [setting({ tags }), setting({ tags: unknown })],
    "an unknown rule": [setting({ tags }), { settings: { lifecycleRules: [unknown] } }],
    "unknown settings": [setting({ tags }), { settings: unknown }],
    "a replaced bucket": [setting({ prefix }), { ...setting(), name: "other" }],
    "a bucket that may be replaced": [setting({ prefix }), { ...setting(), name: unknown }],
    "an added rule without an ID": [
      parameter({ ...prefixed, ...unnamed }),
      parameter({ ...all, ...unnamed }, { ...prefixed, ...unnamed }),
    ],
  };
  for (const [name, edit] of Object.entries(accepted)) {
    it(`passes for ${name}`, () => {
      configureMoves({ logs: "other" });
      return assert.doesNotReject(preview(...edit));
    });
  }

  it("is named by its position if it is secret", async () => {
    const secret = { secretSettings: true };
    await assert.rejects(
      preview({ ...setting({ prefix }), ...secret }, { ...setting(), ...secret }),
      ({ message }: Error) => message.includes("lifecycleRules[0]") && !message.includes("tmp"),
    );
  });
});
