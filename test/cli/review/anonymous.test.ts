import assert from "node:assert/strict";
import { findingsOf, found, languages, secretOfState, step, unknownText, type StateOptions } from "./steps";

const allowing = (...actions: readonly string[]) =>
  JSON.stringify({ Statement: [{ Effect: "Allow", Principal: "*", Action: actions }] });
const [read, write] = [allowing("s3:GetObject"), allowing("s3:GetObject", "s3:PutObject")];
const parameters = (bucketPolicy: unknown) => ({ parameters: { bucketPolicy } });
const resent = (bucketPolicy: unknown) => ({ ...parameters(bucketPolicy), parametersChange: "resend" });
const wider = ["access-widening Bucket b"];

for (const [language, typeOf] of Object.entries(languages)) {
  describe(`anonymous access through a bucket policy (${language})`, () => {
    const bucket = typeOf("Bucket");
    const only = (categories: readonly string[]) => categories.filter((found) => found.startsWith("access"));

    it("is reported on create", () => {
      const [finding] = findingsOf(step("create", bucket, "b", undefined, parameters(write)));
      assert.equal(finding?.category, "access-widening");
      assert.match(
        finding.what,
        /^anyone can read and write without credentials \(parameters.bucketPolicy is/,
      );
      const named = JSON.stringify({
        Statement: { Effect: "Allow", Principal: { AWS: "1" }, Action: "s3:*" },
      });
      assert.deepEqual(found(step("create", bucket, "b", undefined, parameters(named))), []);
      const taken = { ...parameters(write), existingBucketId: "b" };
      assert.deepEqual(found(step("create", bucket, "b", undefined, taken)), [], "nothing is sent for it");
      const later = { ...parameters(write), existingBucketId: unknownText };
      assert.deepEqual(found(step("create", bucket, "b", undefined, later)), wider, "there may be none");
    });

    it("is reported when a replacement widens it", () => {
      const replaced = (was: object, is: object) => only(found(step("replace", bucket, "b", was, is)));
      assert.deepEqual(replaced(parameters(read), parameters(write)), wider);
      assert.deepEqual(replaced({}, parameters(read)), wider);
      assert.deepEqual(replaced(parameters(write), parameters(read)), []);
      assert.deepEqual(replaced({ anonymousAccess: "rw" }, parameters(write)), []);
    });

    it("is reported if the new or old policy cannot be parsed reliably", () => {
      const replaced = (was: string, is: string) =>
        only(found(step("replace", bucket, "b", parameters(was), parameters(is))));
      const doubled =
        '{"Statement":[{"Principal":{"AWS":"1"},"principal":"*","Effect":"Allow","Action":"s3:*"}]}';
      for (const text of ["{", doubled, write.toLowerCase().replace("allow", "Allow")]) {
        assert.deepEqual(found(step("create", bucket, "b", undefined, parameters(text))), wider, text);
      }
      assert.deepEqual(replaced("{", write), wider);
      assert.deepEqual(replaced("{", "{"), []);
      assert.deepEqual(replaced("[secret]", write), wider);
    });

    it("is reported on update only if the parameters are resent", () => {
      const updated = (was: object, is: object, more: StateOptions = {}) =>
        found(step("update", bucket, "b", was, is, more));
      assert.deepEqual(updated(resent(read), resent(write)), wider);
      assert.deepEqual(updated({}, resent(read)), wider);
      assert.deepEqual(updated(resent(write), resent(read)), []);
      assert.deepEqual(updated(resent(write), resent(write)), []);
      assert.deepEqual(updated(parameters(read), parameters(write)), []);
      // The state stores both the accepted and the sent parameters.
      const unsettled = { outputs: { ...parameters(read), parametersUnsettled: true } };
      assert.deepEqual(updated(resent(write), resent(write), unsettled), wider);
    });

    it("is reported when an update retries a failed create", () => {
      const updated = (bucketId: unknown) =>
        found(
          step(
            "update",
            bucket,
            "b",
            { anonymousAccess: "private", deletionPolicy: "Retain" },
            { anonymousAccess: "rw" },
            { outputs: { bucketId } },
          ),
        );
      assert.deepEqual(updated(null), wider);
      assert.deepEqual(updated("b"), []);
    });

    it("is assumed if the preview hides the value", () => {
      for (const hidden of ["[secret]", secretOfState, unknownText]) {
        assert.deepEqual(found(step("create", bucket, "b", undefined, parameters(hidden))), wider);
        assert.deepEqual(found(step("create", bucket, "b", undefined, { anonymousAccess: hidden })), wider);
        assert.deepEqual(found(step("update", bucket, "b", resent(hidden), resent(hidden))), wider);
        assert.deepEqual(found(step("update", bucket, "b", parameters(hidden), parameters(hidden))), []);
      }
      const [finding] = findingsOf(step("create", bucket, "b", undefined, { parameters: "[secret]" }));
      assert.match(finding?.what ?? "", /the preview does not show parameters\)/);
      // A new claim's bucket looks like this in a preview. Whether it has a policy is unknown.
      assert.deepEqual(found(step("create", bucket, "b", undefined, { parameters: unknownText })), []);
    });
  });
}

describe("anonymous access through an ObjectBucketClaim", () => {
  const parent = "urn:pulumi:prod::shop::cosi:objectbucket:ObjectBucketClaim::b";
  const bucket = step(
    "create",
    "pulumi-nodejs:dynamic/cosi:Bucket",
    "b",
    undefined,
    { parameters: unknownText },
    { parent },
  );
  const claim = (inputs: object, above = parent) =>
    step("create", "pulumi-nodejs:dynamic/cosi/objectbucket:Claim", "b", undefined, inputs, {
      parent: above,
    });

  it("is reported once, for the bucket, if only the claim's inputs reveal the parameters", () => {
    assert.deepEqual(found(claim({ additionalConfig: { bucketPolicy: write } }), bucket), wider);
    assert.deepEqual(found(claim({ storageClass: parameters(write) }), bucket), wider);
    assert.deepEqual(found(claim({ storageClass: parameters(""), additionalConfig: {} }), bucket), []);
    assert.deepEqual(found(claim({ storageClass: parameters(write) }, `${parent}2`), bucket), []);
  });

  it("is reported for a bucket that an administrator offers (COSI proposal of 2020-07-08)", () => {
    const type = "pulumi-nodejs:dynamic/cosi/cosi20200708:AdminBucket";
    const offered = ["access-widening AdminBucket b"];
    assert.deepEqual(found(step("create", type, "b", undefined, parameters(write))), offered);
    assert.deepEqual(
      found(step("create", type, "b", undefined, { anonymousAccessMode: "publicRead" })),
      offered,
    );
  });
});
