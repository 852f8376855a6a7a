import assert from "node:assert/strict";
import { findingsOf, languages, step, unknownText, withStates } from "./steps";

const access = languages.TypeScript("BucketAccess");
const texts = (wanted: string, ...steps: object[]) =>
  findingsOf(...steps)
    .filter(({ category }) => category === wanted)
    .map(({ what }) => what);

/** The inputs of a key, from the mode of each bucket. */
function key(modes: Record<string, string>) {
  const [first, ...additionalBuckets] = Object.entries(modes).map(([name, accessMode]) => ({
    bucketName: name,
    bucketId: name,
    accessMode,
  }));
  const { accessMode, ...bucket } = first ?? assert.fail();
  return { driver: { s3: {} }, ...bucket, parameters: { accessMode }, additionalBuckets };
}

describe("the buckets and rights of a key in a review", () => {
  const wider = (before: object, after: object, ...others: object[]) =>
    texts("access-widening", step("replace", access, "a", before, after, { parent: "component" }), ...others);

  it("are not wider in another order", () => {
    assert.deepEqual(wider(key({ b: "rw", a: "rw" }), key({ a: "rw", b: "rw" })), []);
    assert.deepEqual(wider(key({ b: "ro", a: "rw" }), key({ a: "rw", b: "ro" })), []);
  });

  it("are wider if the new first bucket is added or gets more rights", () => {
    const gained = ["the account can read and write bucket a"];
    assert.deepEqual(wider(key({ b: "rw" }), key({ a: "rw", b: "rw" })), gained);
    assert.deepEqual(wider(key({ b: "rw", a: "ro" }), key({ a: "rw" })), gained);
  });

  it("are named for a new key", () => {
    const [minted = ""] = texts(
      "credential-minted",
      step("create", access, "a", undefined, key({ a: "ro", b: "rw" })),
    );
    assert.match(minted, /bucket a \(read\) and bucket b \(read, write, delete\)/);
  });

  it("are named if the same update adopts the bucket", () => {
    const bucket = step("create", languages.TypeScript("Bucket"), "b", undefined, {
      existingBucketId: "payroll",
    });
    const inputs = { ...key({ [unknownText]: "rw" }), parameters: { prefix: "2026/" } };
    const added = withStates(step("create", access, "a", undefined, inputs), {
      after: { dependencies: [bucket.urn] },
    });
    assert.match(
      texts("credential-minted", bucket, added).join(),
      /bucket payroll \(read, write, delete; only below 2026\/\)/,
    );
  });

  describe("while its class is read again", () => {
    const named = (authenticationType: string, serviceAccountName: string | null, parameters: unknown) => ({
      bucketAccessClassName: "keys",
      authenticationType,
      parameters,
      objects: { access: { namespace: "shop" }, serviceAccountName },
    });
    const unknown = named(unknownText, unknownText, unknownText);
    const object = (spec: object) =>
      step(
        "replace",
        "kubernetes:objectstorage.k8s.io/v1alpha1:BucketAccess",
        "a",
        {},
        { spec },
        { parent: "component" },
      );

    it("may be wider only with another class", () => {
      const before = named("Key", null, { accessMode: "ro" });
      assert.deepEqual(wider(before, unknown, object({})), []);
      assert.deepEqual(wider(before, { ...unknown, bucketAccessClassName: "other" }, object({})), [
        "the account may get more access (the preview does not show parameters)",
      ]);
    });

    it("go to the ServiceAccount that the access's object names", () => {
      const before = named("IAM", "app", {});
      assert.deepEqual(wider(before, unknown, object({ serviceAccountName: "app" })), []);
      assert.deepEqual(wider(before, unknown, object({ serviceAccountName: "web" })), [
        "ServiceAccount shop/web can use the account",
      ]);
    });
  });
});
