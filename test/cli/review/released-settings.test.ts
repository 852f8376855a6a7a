import assert from "node:assert/strict";
import { findingsOf, languages, step, unknownText, withStates } from "./steps";

const bucketLifecycle = JSON.stringify({
  Rules: [{ Status: "Enabled", Filter: {}, Expiration: { Days: 7 } }],
});
const policy = (Effect: string) => ({
  bucketPolicy: JSON.stringify({
    Statement: [{ Effect, Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::shop-logs/*" }],
  }),
});
const parent = "urn:pulumi:prod::shop::cosi:objectbucket:ObjectBucketClaim::logs";

describe("the review of a change of additionalConfig without configChange [OBC-076]", () => {
  const bucket = (before: unknown, after: unknown) => {
    const inputs = (parameters: unknown) => ({ name: "shop-logs", parameters, parametersChange: "refuse" });
    return step("update", languages.TypeScript("Bucket"), "logs", inputs(before), inputs(after), { parent });
  };
  const claim = (before: unknown, after: unknown, parameters = {}) =>
    step(
      "update",
      "pulumi-nodejs:dynamic/cosi/objectbucket:Claim",
      "logs",
      { additionalConfig: before },
      { additionalConfig: after },
      { parent, outputs: { storageClass: { parameters } } },
    );
  const categories = (...steps: object[]) => [
    ...new Set(findingsOf(...steps).map(({ category }) => category)),
  ];
  const [expiring, denying] = [{ bucketLifecycle }, policy("Deny")];

  it("reports the removal of a Deny as wider access, also if the class is only in the cluster", () => {
    assert.deepEqual(categories(bucket(denying, {})), ["access-widening"]);
    assert.deepEqual(categories(claim(denying, undefined), bucket(denying, unknownText)), [
      "access-widening",
    ]);
  });

  it("reports a new expiry, also if the class is only in the cluster", () => {
    assert.deepEqual(categories(bucket({}, expiring)), ["data-loss"]);
    assert.deepEqual(categories(claim({}, expiring), bucket({}, unknownText)), ["data-loss"]);
  });

  it("assumes the worst of secret parameters only if the claim changes", () => {
    const hidden = bucket("[secret]", "[secret]");
    assert.ok(categories(claim("[secret]", "[secret]"), hidden).includes("data-loss"));
    assert.deepEqual(categories(hidden), []);
  });

  it("takes the bucket's own parameters if they are known, and otherwise only the claim's", () => {
    assert.deepEqual(categories(claim({}, {}), bucket({}, expiring)), ["data-loss"]);
    assert.ok(categories(claim({}, "[secret]"), bucket({}, unknownText)).includes("data-loss"));
    const stored = withStates(bucket({}, unknownText), { before: { outputs: { parameters: denying } } });
    assert.deepEqual(categories(claim({}, {}, denying), stored), []);
  });

  it("passes the removal of an expiry, a quota and a public policy, and of a Deny that the class keeps", () => {
    const all = { ...expiring, ...policy("Allow"), maxSize: "2G" };
    for (const steps of [
      [bucket(all, {})],
      [claim(all, {}), bucket(all, unknownText)],
      [claim(denying, denying), bucket(denying, unknownText)],
      [claim(denying, {}, denying), bucket(denying, unknownText)],
    ])
      assert.deepEqual(categories(...steps), [], JSON.stringify(steps));
  });
});
