import assert from "node:assert/strict";
import {
  digestOf,
  hazardFields,
  hazards,
  valueAfterLeaving,
  type HazardField,
} from "../../../../provider/contracts/extension/added-settings";
import { toWire } from "../../../../provider/contracts/extension/convert";
import type { Settings } from "../../../../provider/contracts/extension/settings";

describe("the expiry or public access that an adopter has added [DATA-016]", () => {
  const wire = (settings: Settings) => toWire(settings, "photos");
  const statement = (Effect: string, Principal: unknown) => ({
    Effect,
    Principal,
    Action: "s3:*",
    Resource: "*",
  });
  const policyOf = (...Statement: object[]) => JSON.stringify({ Version: "2012-10-17", Statement });
  const harmlessPolicy = policyOf(statement("Deny", "*"), statement("Allow", { AWS: "123456789012" }));
  const harmlessRules = [
    { id: "uploads", abortIncompleteMultipartUploadDays: 1 },
    { id: "off", expirationDays: 1, enabled: false },
  ];
  const expiry = { id: "old", expirationDays: 1 };

  const cases: [HazardField, added: Settings, rest: Settings][] = [
    ["lifecycleRules", { lifecycleRules: [expiry] }, {}],
    ["lifecycleRules", { lifecycleRules: [{ id: "versions", noncurrentVersionExpirationDays: 1 }] }, {}],
    ["lifecycleRules", { lifecycleRules: [expiry, ...harmlessRules] }, { lifecycleRules: harmlessRules }],
    ["website", { website: { indexDocument: "index.html" } }, {}],
    ["policy", { publicRead: true }, {}],
    ["policy", { publicRead: true, policy: harmlessPolicy }, { policy: harmlessPolicy }],
  ];
  for (const [field, added, rest] of cases) {
    const record = { owner: "a", digests: ["earlier", digestOf(field, wire(added))] };

    it(`is taken out of ${JSON.stringify(added)}`, () => {
      assert.deepEqual(valueAfterLeaving(field, record, wire(added)), wire(rest));
      assert.deepEqual(
        [added, rest].map((one) => hazards[field].mayBeIn(wire(one))),
        [true, false],
      );
    });

    it(`stays in ${JSON.stringify(added)} if the resource wrote another value`, () => {
      assert.equal(valueAfterLeaving(field, { owner: "a", digests: ["other"] }, wire(added)), undefined);
    });
  }

  it("covers these settings, by the names that messages use", () => {
    assert.deepEqual(
      hazardFields.map((field) => hazards[field].noun),
      ["expiry", "website", "public access"],
    );
  });

  it("writes an empty value again, but not someone else's harmless one", () => {
    const record = { owner: "a", digests: [digestOf("policy", wire({ publicRead: true }))] };
    assert.deepEqual(valueAfterLeaving("policy", record, wire({})), wire({}));
    assert.equal(valueAfterLeaving("policy", record, wire({ policy: harmlessPolicy })), undefined);
  });

  it("may be in a value that the program's form cannot express", () => {
    const withRules = (...Rules: object[]) => ({ ...wire({}), lifecycleDocument: JSON.stringify({ Rules }) });
    const moving = { Status: "Enabled", Transitions: [{ Days: 1, StorageClass: "COLD" }] };
    const dated = withRules(moving, { Status: "Enabled", Expiration: { Date: "2100-01-01T00:00:00Z" } });
    assert.deepEqual([dated, withRules(moving)].map(hazards.lifecycleRules.mayBeIn), [true, false]);
    assert.equal(valueAfterLeaving("lifecycleRules", { owner: "a", digests: [] }, dated), undefined);
    assert.equal(hazards.policy.mayBeIn(wire({ policy: "{" })), true);
  });
});
