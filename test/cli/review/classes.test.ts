import assert from "node:assert/strict";
import { InputError } from "../../../cli/input";
import { withoutAllowed } from "../../../cli/review/allowed";
import { additionalConfigProblem } from "../../../provider/models/objectbucket/additional-config";
import { SETTING_RULES } from "../../../provider/contracts/s3-parameters/rules";
import { findingsOf, languages, step, unknownText } from "./steps";

const bucketClass = "kubernetes:objectstorage.k8s.io/v1alpha1:BucketClass";
const accessClass = "kubernetes:objectstorage.k8s.io/v1alpha1:BucketAccessClass";
const databaseClass = "kubernetes:platform.plural.sh/v1alpha1:DeploymentClass";
const loginClass = "kubernetes:platform.plural.sh/v1alpha1:DeploymentAccessClass";
const storageClass = "kubernetes:storage.k8s.io/v1:StorageClass";

const gold = { metadata: { name: "gold" }, provisioner: "ceph.rook.io/bucket" };
const edit = (type: string, before: object, after: object) =>
  step(
    type === storageClass ? "replace" : "update",
    type,
    "c",
    { ...gold, ...before },
    { ...gold, ...after },
  );
const categories = (...steps: object[]) => findingsOf(...steps).map(({ category }) => category);
const of = (parameters: unknown) => ({ parameters });

const expiry = JSON.stringify({ Rules: [{ Status: "Enabled", Expiration: { Days: 1 } }] });
const policy = (Principal: unknown) =>
  JSON.stringify({ Statement: [{ Effect: "Allow", Principal, Action: "s3:GetObject", Resource: "*" }] });
const readOnly = of({ accessMode: "ro" });

describe("the review of a class", () => {
  const buckets = [bucketClass, storageClass];
  const keys = [accessClass, storageClass];
  const edits: [types: string[], safe: object, risky: object, category: string, scope: string][] = [
    [keys, readOnly, of({ accessMode: "rw" }), "access-widening", "next rotation"],
    [keys, of({ prefix: "a/" }), {}, "access-widening", "next rotation"],
    [keys, of({ allowDelete: "false" }), {}, "access-widening", "next rotation"],
    [[loginClass], of({ mode: "readonly" }), {}, "access-widening", "next rotation"],
    [
      [bucketClass, databaseClass],
      { deletionPolicy: "Retain" },
      { deletionPolicy: "Delete" },
      "protection-lowered",
      "new",
    ],
    [[storageClass], { reclaimPolicy: "Retain" }, {}, "protection-lowered", "with Rook, to existing"],
    [buckets, {}, of({ emptyOnDelete: "true" }), "protection-lowered", "new buckets"],
    [buckets, of({ versioning: "true" }), {}, "protection-lowered", "new buckets"],
    [buckets, of({ objectLock: "true" }), {}, "protection-lowered", "new buckets"],
    [buckets, {}, of({ bucketLifecycle: expiry }), "data-loss", "new buckets"],
    [buckets, {}, of({ bucketPolicy: policy("*") }), "access-widening", "new buckets"],
    [
      buckets,
      {},
      of({ bucketPolicy: policy({ AWS: "arn:aws:iam:::user/a" }) }),
      "access-widening",
      "new buckets",
    ],
    [[databaseClass], {}, of({ onDelete: "drop" }), "protection-lowered", "new deployments"],
    [[storageClass], {}, of({ bucketName: "payroll" }), "access-widening", "new claims"],
  ];
  for (const [types, safe, risky, category, scope] of edits) {
    it(`reports ${JSON.stringify(safe)} → ${JSON.stringify(risky)}, but not the reverse or a new class`, () => {
      for (const type of types) {
        const findings = findingsOf(edit(type, safe, risky));
        assert.deepEqual(
          findings.map((one) => [one.category, one.object]),
          [[category, "gold"]],
        );
        assert.match(findings[0]?.what ?? "", new RegExp(`applies to .*${scope}.*other stacks`));
        assert.deepEqual(categories(edit(type, risky, safe)), []);
        assert.deepEqual(categories(edit(type, risky, risky)), []);
        assert.deepEqual(categories(step("create", type, "c", undefined, { ...gold, ...risky })), []);
      }
    });
  }

  for (const [key, list] of [
    ["bucketPolicy", "Statement"],
    ["bucketLifecycle", "Rules"],
  ] as const) {
    it(`rejects a ${key} that is nested beyond the limit, as the preview does, and accepts its removal`, () => {
      const deep = `{"${list}":[{"a":${"[".repeat(20_000)}${"]".repeat(20_000)}}]}`;
      assert.throws(
        () => findingsOf(edit(bucketClass, {}, of({ [key]: deep }))),
        (error) =>
          error instanceof InputError && error.message.includes(`${key} of c exceeds the nesting limit`),
      );
      assert.ok(!categories(edit(bucketClass, of({ [key]: deep }), {})).includes("data-loss"));
      assert.match(SETTING_RULES[key](deep) ?? "", /nesting limit|unknown/);
      const problem = additionalConfigProblem({ [key]: deep }, { allowed: [key], parameters: {} });
      assert.match(problem ?? "", /nesting limit/);
    });
  }

  it("follows the object's name, not the resource's", () => {
    const removed = step("delete", accessClass, "old", { ...gold, ...readOnly });
    assert.deepEqual(categories(step("create", accessClass, "new", undefined, gold), removed), [
      "access-widening",
    ]);
    assert.deepEqual(categories(edit(storageClass, readOnly, { metadata: { name: "silver" } })), []);
  });

  describe("of v1alpha2 [OS2-015]", () => {
    const type = accessClass.replace("v1alpha1", "v1alpha2");
    const withSpec = (spec: object) => ({ ...gold, spec });
    const replaced = (before: object, after: object) =>
      step("replace", type, "c", withSpec(before), withSpec(after));

    it("compares the class with the one of v1alpha1 that it follows", () => {
      const removed = step("delete", accessClass, "c", { ...gold, ...readOnly });
      const created = (spec: object) => step("create", type, "c", undefined, withSpec(spec));
      assert.deepEqual(categories(created({}), removed), ["access-widening"]);
      assert.deepEqual(categories(created(readOnly), removed), []);
    });

    it("reports a mode that is no longer disallowed, but not one that newly is", () => {
      const without = (...objectData: string[]) => ({ disallowedBucketAccessModes: { objectData } });
      const [strict, loose] = [without("ReadWrite", "WriteOnly"), without("ReadWrite")];
      assert.match(
        findingsOf(replaced(strict, loose))[0]?.what ?? "",
        /may ask for WriteOnly for objectData;/,
      );
      assert.deepEqual(categories(replaced(loose, {})), ["access-widening"]);
      assert.deepEqual(categories(replaced(loose, strict)), []);
    });
  });

  it("counts hidden parameters as the worst case, unless they are unchanged", () => {
    assert.deepEqual(categories(edit(accessClass, readOnly, of(unknownText))), ["access-widening"]);
    assert.ok(categories(edit(bucketClass, {}, of(unknownText))).includes("data-loss"));
    const secret = edit(accessClass, of("[secret]"), of("[secret]"));
    assert.deepEqual(categories({ ...secret, detailedDiff: { "parameters.a": {} } }), ["access-widening"]);
    assert.deepEqual(categories({ ...secret, detailedDiff: { "metadata.labels": {} } }), []);
  });

  it("ignores a StorageClass for volumes", () => {
    const volumes = { provisioner: "ebs.csi.aws.com" };
    assert.deepEqual(categories(edit(storageClass, { ...volumes, reclaimPolicy: "Retain" }, volumes)), []);
  });

  it("is allowed separately from a bucket of the same name", () => {
    const findings = findingsOf(
      step("delete", languages.TypeScript("Bucket"), "b", { name: "gold", deletionPolicy: "Delete" }),
      edit(bucketClass, { driverName: "db.example.com" }, of({ bucketLifecycle: expiry })),
    );
    const left = (entry: string) => withoutAllowed(findings, [entry]).left.map(({ resource }) => resource);
    assert.deepEqual(left("gold"), ["Bucket b", "BucketClass c"]);
    assert.deepEqual(left("BucketClass/gold"), ["Bucket b"]);
    assert.deepEqual(left("data-loss:gold@db.example.com"), ["BucketClass c"]);
  });
});
