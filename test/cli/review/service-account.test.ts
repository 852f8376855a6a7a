import assert from "node:assert/strict";
import { driver, findingsOf, languages, step, unknownText } from "./steps";

const widenings = (one: object) =>
  findingsOf(one)
    .filter(({ category }) => category === "access-widening")
    .map(({ what, why }) => `${what}; ${why}`);

const keyless = (namespace: string, name: string) => ({
  authenticationType: "IAM",
  serviceAccount: { namespace, name },
});

describe("the review of access for a ServiceAccount", () => {
  for (const [language, typeOf] of Object.entries(languages)) {
    it(`reports another ServiceAccount or namespace (${language})`, () => {
      const replace = (before: object, after: object) =>
        widenings(step("replace", typeOf("BucketAccess"), "a", before, after));
      const app = keyless("shop", "app");
      assert.deepEqual(replace(app, keyless("blog", "app")), [
        "ServiceAccount blog/app can use the account; previously shop/app",
      ]);
      assert.deepEqual(replace(app, keyless("shop", unknownText)), [
        "ServiceAccount shop/(not shown) can use the account; previously shop/app",
      ]);
      assert.deepEqual(replace({}, app), ["ServiceAccount shop/app can use the account; previously a key"]);
      assert.deepEqual([replace(app, app), replace(app, {})], [[], []]);
    });
  }

  const access = languages.TypeScript("BucketAccess");

  it("reads the ServiceAccount of a BucketAccess object", () => {
    const named = (serviceAccountName: string) => ({
      authenticationType: "IAM",
      objects: { access: { namespace: "shop" }, serviceAccountName },
    });
    assert.deepEqual(widenings(step("replace", access, "a", named("app"), named("web"))), [
      "ServiceAccount shop/web can use the account; previously shop/app",
    ]);
  });

  it("reports another issuer, but not for a key", () => {
    const trusting = (issuer: string) => ({
      driver: { ...driver, s3: { oidc: { issuer, audience: "sts" } } },
    });
    const update = (inputs: object) =>
      widenings(
        step(
          "update",
          access,
          "a",
          { ...inputs, ...trusting("https://a") },
          { ...inputs, ...trusting("https://b") },
        ),
      );
    assert.deepEqual(update(keyless("shop", "app")), [
      "the account accepts tokens of https://b for the audience sts; the Driver's s3.oidc changed",
    ]);
    assert.deepEqual(update({ authenticationType: "Key" }), []);
  });
});
