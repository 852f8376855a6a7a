import assert from "node:assert/strict";
import { collectWarnings } from "../../../../drivers/common/calls/call-warnings";
import type { Statement } from "../../../../drivers/s3/backends/access-policy";
import { putUserPolicy } from "../../../../drivers/s3/backends/iam/policy";
import { checkDriverParameters } from "../../../../drivers/s3/contracts/cosi-2020-02/fields";
import {
  checkParameters,
  formatAccessRecord,
  parseAccessRecord,
  permissionOf,
  requireConsistentRights,
} from "../../../../drivers/s3/core/parameters";

const amazon = { region: "cn-north-1", iamEndpoint: undefined };
const other = { region: "us-east-1", iamEndpoint: "http://127.0.0.1:1" };
const permission = (bucket: string, parameters = {}) =>
  permissionOf(bucket, new Map(Object.entries(parameters)));

/** The policy that a fake store accepts. It rejects the actions that match `unknown`. */
async function policyOf(
  store: typeof amazon | typeof other,
  permissions: ReturnType<typeof permission>[],
  unknown = /^$/,
  reason = "bad",
): Promise<{ text: string; kms: Statement[] }> {
  let text = "";
  await putUserPolicy(store, permissions, [], (document) => {
    text = document;
    const rejection = { name: "MalformedPolicyDocument", $metadata: { httpStatusCode: 400 } };
    return unknown.test(document)
      ? Promise.reject(Object.assign(new Error(reason), rejection))
      : Promise.resolve();
  });
  const { Statement: statements } = JSON.parse(text) as { Statement: Statement[] };
  return { text, kms: statements.filter(({ Action }) => Action.join().includes("kms:")) };
}

describe("the access policy", () => {
  it("allows KMS on AWS only through S3, for the key's own objects", async () => {
    assert.deepEqual((await policyOf(amazon, [permission("photos", { prefix: "a/" })])).kms, [
      {
        Effect: "Allow",
        Action: ["kms:Decrypt", "kms:GenerateDataKey"],
        Resource: "*",
        Condition: {
          StringLike: {
            "kms:ViaService": "s3.*.amazonaws.com",
            "kms:EncryptionContext:aws:s3:arn": ["arn:aws-cn:s3:::photos", "arn:aws-cn:s3:::photos/a/*"],
          },
        },
      },
    ]);
    const reader = await policyOf(amazon, [permission("photos", { accessMode: "ro" })]);
    assert.deepEqual(reader.kms[0]?.Action, ["kms:Decrypt"]);
    assert.deepEqual((await policyOf(other, [permission("photos")])).kms, []);
  });

  it("leaves out the KMS rights with a warning if AWS would reject the length", async () => {
    const permissions = Array.from({ length: 7 }, (_, index) => permission(String(index).repeat(63)));
    const warnings: string[] = [];
    const { text, kms } = await collectWarnings(warnings, () => policyOf(amazon, permissions));
    assert.deepEqual([text.length <= 2048, kms], [true, []]);
    assert.match(warnings.join(), /KMS rights for 7 buckets/);
  });

  it("omits only the attribute reads for a store that does not know them", async () => {
    const { text } = await policyOf(other, [permission("photos", { prefix: "a/" })], /Attributes/);
    assert.match(text, /"s3:GetObjectRetention".*photos\/a\/\*/);
  });

  it("rejects the rights that SeaweedFS 4.18 cannot separate, instead of granting more", async () => {
    const coarse = (parameters: object) =>
      policyOf(
        other,
        [permission("photos", parameters)],
        /Attributes|GetObjectTagging/,
        "not a valid action",
      );
    assert.match((await coarse({})).text, /s3:PutObject"/);
    await assert.rejects(coarse({ prefix: "a/" }), /key "prefix"/);
    await assert.rejects(coarse({ allowDelete: "false" }), /key "allowDelete"/);
    await assert.rejects(coarse({ allowBucketListing: "true" }), /key "allowBucketListing"/);
    await assert.rejects(coarse({ accessMode: "ro", allowRetention: "true" }), /key "allowRetention"/);
  });

  it("rejects a prefix that a policy could read as more than text, without quoting it", () => {
    const check = (prefix: string) => () => {
      checkParameters("parameters", new Map([["prefix", prefix]]));
    };
    const wrong = [
      "",
      "/",
      "xy",
      "/xy/",
      "xy//",
      "xy/../",
      "./",
      "xy*/",
      "xy?/",
      "${aws:userid}/",
      "xy:z/",
      "xy z/",
      'xy"/',
      "xy+/",
      "xy\n/",
      `${"ü".repeat(64)}/`,
    ];
    for (const prefix of wrong) assert.throws(check(prefix), /^(?!.*xy).*key "prefix"/, prefix);
    for (const prefix of ["a/", "year=2026/.cache/ü@b_c-d/", `${"a".repeat(127)}/`]) check(prefix)();
  });

  it("rejects deletePrefixes that a policy could read as more than text, without quoting them", () => {
    for (const entry of [
      "",
      "/",
      "/xy",
      "xy*",
      "xy?/",
      "${aws:userid}",
      "xy:z",
      "xy/..",
      "../xy/",
      'xy"',
      " xy/",
    ]) {
      assert.throws(
        () => {
          checkParameters("parameters", new Map([["deletePrefixes", `locks/,${entry}`]]));
        },
        /^(?!.*xy).*key "deletePrefixes"/,
        entry,
      );
    }
  });

  it("accepts only deletePrefixes that limit the key, and that fit into a tag", () => {
    const longest = {
      accessMode: "rw",
      prefix: `${"a".repeat(127)}/`,
      allowDelete: "false",
      deletePrefixes: ".pulumi/locks/,a.tflock",
      allowRetention: "false",
      allowBucketListing: "false",
    };
    const parameters = (changes = {}) => new Map(Object.entries({ ...longest, ...changes }));
    const fitting = parameters({ deletePrefixes: longest.deletePrefixes.slice(1) });
    requireConsistentRights(fitting);
    assert.match(formatAccessRecord(fitting), /^[\w .:/=+@-]{1,256}$/);
    assert.deepEqual(parseAccessRecord(formatAccessRecord(fitting)), fitting);
    assert.throws(() => {
      requireConsistentRights(parameters());
    }, /longer than 150 bytes/);
    assert.throws(() => {
      requireConsistentRights(parameters({ allowDelete: "true" }));
    }, /set allowDelete to false/);
  });

  it("rejects the access parameters in the contract that would ignore them", () => {
    assert.throws(() => {
      checkDriverParameters(new Map([["allowDelete", "false"]]));
    }, /key "allowDelete": not supported/);
  });
});
