import assert from "node:assert/strict";
import { graphOf } from "../graph/fixtures";
import { findingsOf, found, secretOfState, step, unknownText } from "./steps";

const prefix = "pulumi-nodejs:dynamic/cosi/controller:";
const [claim, obc, access] = [`${prefix}BucketClaim`, `${prefix}ObjectBucketClaim`, `${prefix}BucketAccess`];
const photos = { namespace: "shop", name: "photos", spec: { bucketClassName: "gold" } };
const bound = (deletionPolicy: string | null, adopted = false) => ({
  outputs: { bucketName: "gold-1", driverName: "rgw.example.com", deletionPolicy, adopted },
});

describe("review and graph in controller mode", () => {
  for (const [policy, category, effect] of [
    ["Delete", "data-loss", /^DELETES/],
    [null, "data-loss", /^MAY DELETE/],
    ["Retain", "orphaned-data", /^keeps/],
  ] as const) {
    it(`reports ${category} for a claim with policy ${policy ?? "unreadable"}`, () => {
      for (const op of ["delete", "replace"]) {
        const findings = findingsOf(
          step(op, claim, "c", photos, op === "delete" ? undefined : photos, bound(policy)),
        );
        assert.deepEqual(
          findings.map((each) => [each.category, each.object, each.driver]),
          [[category, "gold-1", "rgw.example.com"]],
        );
      }
      assert.deepEqual(found(step("update", claim, "c", photos, photos, bound(policy))), []);
      const unprotected = found(
        step("update", claim, "c", photos, { ...photos, protectData: false }, bound(policy)),
      );
      assert.deepEqual(unprotected, policy === "Retain" ? [] : ["protection-lowered BucketClaim c"]);
    });

    it(`draws a claim with policy ${policy ?? "unreadable"}`, () => {
      const component = "urn:pulumi:prod::shop::cosi:objectstorage:BucketClaim";
      const parent = `${component}::c`;
      const resources = [
        { urn: parent },
        { urn: `${component}$${claim}::c`, parent, custom: true, inputs: photos, ...bound(policy) },
      ];
      const [node] = graphOf(JSON.stringify({ deployment: { resources } })).nodes;
      assert.deepEqual(node?.details, ["controller mode", "bucket gold-1", "class gold"]);
      assert.match(node.onDestroy?.text ?? "", effect);
    });
  }

  it("reports no loss for an adopted or renamed claim", () => {
    assert.deepEqual(found(step("delete", claim, "c", photos, undefined, bound("Delete", true))), []);
    const renamed = (inputs: object) =>
      found(
        step("create", claim, "new", undefined, inputs),
        step("delete", claim, "old", photos, undefined, bound("Delete")),
      );
    assert.deepEqual(renamed(photos), []);
    for (const other of [{ namespace: "lab" }, { kubernetes: { context: "other" } }]) {
      assert.deepEqual(renamed({ ...photos, ...other }), ["data-loss BucketClaim old"]);
    }
  });

  it("reports a rename without an alias unless the claim returns to its first name or is lost", () => {
    const of = (name: string) => ({ ...photos, resource: `cosi:objectstorage:BucketClaim::${name}` });
    const renamed = (first: string, more = {}) =>
      found(
        step("create", claim, "new", undefined, of("new")),
        step("delete", claim, "old", of(first), undefined, {
          outputs: { ...bound("Delete").outputs, ...more },
        }),
      );
    assert.deepEqual(renamed("old"), ["workload-disrupted BucketClaim old"]);
    assert.deepEqual([renamed("new"), renamed("old", { lost: true })], [[], []]);
  });

  it("knows the policy of a replaced claim, which the program does not set", () => {
    const [finding] = findingsOf(step("replace", claim, "c", photos, photos, bound("Delete")));
    assert.deepEqual([finding?.what, finding?.policy], ["bucket gold-1 is deleted and replaced", "Delete"]);
  });

  it("names the changed arguments of a replacement, but no hidden value", () => {
    const reasonOf = (inputs: object, reason: string) =>
      findingsOf({
        ...step("replace", claim, "c", photos, { ...photos, ...inputs }, bound("Delete")),
        replaceReasons: [reason],
      })[0]?.why;
    assert.equal(reasonOf({ namespace: "lab" }, "namespace"), "namespace shop → lab");
    assert.equal(reasonOf({ spec: { bucketClassName: "safe" } }, "spec"), "class gold → safe");
    for (const hidden of ["[secret]", secretOfState, unknownText])
      assert.equal(reasonOf({ spec: { bucketClassName: hidden } }, "spec"), "spec changed");
  });

  it("reports the credentials and additionalConfig of an ObjectBucketClaim", () => {
    assert.equal(findingsOf(step("create", obc, "c", undefined, photos))[0]?.secret, "shop/photos");
    assert.deepEqual(found(step("create", obc, "c", undefined, { ...photos, adopt: true })), []);
    assert.deepEqual(found(step("delete", obc, "c", photos, undefined, bound("Delete"))), [
      "data-loss ObjectBucketClaim c",
      "credential-revoked ObjectBucketClaim c",
    ]);
    const additionalConfig = {
      bucketLifecycle: '{"Rules":[{"Status":"Enabled","Expiration":{"Days":1}}]}',
      bucketPolicy: '{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:*"}]}',
    };
    assert.deepEqual(
      found(step("update", obc, "c", photos, { ...photos, spec: { additionalConfig } }, bound("Retain"))),
      ["data-loss ObjectBucketClaim c", "access-widening ObjectBucketClaim c"],
    );
  });

  it("warns that a new ObjectBucketClaim takes over an existing bucket of its name", () => {
    const named = (more = {}, bucketName = "outside") => ({ ...photos, spec: { bucketName }, ...more });
    const takeovers = (...steps: object[]) =>
      findingsOf(...steps)
        .filter(({ category }) => category === "protection-lowered")
        .map(({ object, what }) => `${object}: ${what}`);
    const created = (inputs: object) => takeovers(step("create", obc, "c", undefined, inputs));
    const text =
      'outside: if bucket "outside" already exists, Rook takes it over and will delete it with the claim';
    assert.deepEqual(created(named({ classPolicy: "Delete" })), [text]);
    assert.deepEqual(created(named()), [`${text}, unless the class has the policy Retain`]);
    assert.match(created(named({}, "[secret]")).join(), /^c: if a bucket with this bucketName/);
    for (const harmless of [photos, named({ classPolicy: "Retain" }), named({ adopt: true })])
      assert.deepEqual(created(harmless), []);
    assert.deepEqual(takeovers(step("update", obc, "c", named(), named(), bound("Delete"))), []);
  });

  it("reports a retained ObjectBucketClaim whose class changes to Delete", () => {
    const changed = (classPolicy: string, state: object) =>
      found(step("update", obc, "c", photos, { ...photos, classPolicy }, state));
    assert.deepEqual(changed("Delete", bound("Retain")), ["protection-lowered ObjectBucketClaim c"]);
    assert.deepEqual(changed("Retain", bound("Retain")), []);
    for (const state of [bound("Delete"), bound("Retain", true)])
      assert.deepEqual(changed("Delete", state), []);
  });

  it("reports a rotation and a change of the access class", () => {
    const inputs = (bucketAccessClassName: string) => ({
      ...photos,
      workloadSecretName: "app",
      spec: { bucketAccessClassName, credentialsSecretName: "creds" },
    });
    const replaced = (className: string, reason: string) => ({
      ...step("replace", access, "a", inputs("readers"), inputs(className)),
      replaceReasons: [reason],
    });
    assert.deepEqual(
      findingsOf(replaced("readers", "rotation")).map(({ category, secret }) => [category, secret]),
      [["credential-rotated", "shop/app"]],
    );
    assert.deepEqual(found(replaced("writers", "spec")), [
      "access-widening BucketAccess a",
      "credential-revoked BucketAccess a",
      "credential-minted BucketAccess a",
    ]);
  });
});
