import assert from "node:assert/strict";
import { recordStatement } from "../../../../drivers/s3/backends/access-policy";
import { minioPolicy } from "../../../../drivers/s3/backends/minio/policy";
import {
  comparePolicy,
  narrowedPolicy,
  statementsIn,
  unreadable,
} from "../../../../drivers/s3/backends/policy-comparison";
import { permissionOf } from "../../../../drivers/s3/core/parameters";
import type { PolicyStatement } from "../../../../provider/contracts/extension/policy-document";

const policyOf = (parameters: Record<string, string>, omit: string[] = []) =>
  minioPolicy(
    [permissionOf("photos", new Map(Object.entries(parameters)))],
    [recordStatement({ a: "b" })],
    omit,
  );
const written = policyOf({ prefix: "in/", allowDelete: "false" });
const own = statementsIn(written);
const allow = (Action: unknown, Resource: unknown, more = {}) => ({
  Effect: "Allow",
  Action,
  Resource,
  ...more,
});
const denial = { Effect: "Deny", Action: "s3:PutObject", Resource: "arn:aws:s3:::photos/*" };
const fromOffice = { Condition: { IpAddress: { "aws:SourceIp": "192.0.2.0/24" } } };
const denials = own.filter(({ Effect }) => Effect === "Deny");

const table: [title: string, actual: readonly PolicyStatement[], isWider: boolean, isNarrower: boolean][] = [
  ["the written policy", own, false, false],
  ["the same in another order", own.toReversed(), false, false],
  [
    "the policy of an earlier release",
    statementsIn(
      policyOf({ prefix: "in/", allowDelete: "false" }, ["s3:GetObjectRetention", "admin:ChangeMyPassword"]),
    ),
    false,
    false,
  ],
  ["an added action", [...own, allow("s3:DeleteObject", "arn:aws:s3:::photos/in/*")], true, false],
  ["an added bucket", [...own, allow("s3:GetObject", "arn:aws:s3:::other/*")], true, false],
  ["a listing without its condition", [...own, allow("s3:ListBucket", "arn:aws:s3:::photos")], true, false],
  [
    "an Allow with NotAction",
    [...own, { Effect: "Allow", NotAction: "s3:PutObject", Resource: "*" }],
    true,
    false,
  ],
  ["removed denials", own.filter(({ Effect }) => Effect === "Allow"), true, false],
  ["everything in its place", [allow("s3:*", "*")], true, false],
  ["everything from one network", [allow("s3:*", "*", fromOffice)], true, true],
  ["a read-only policy for every bucket", [allow(["s3:GetObject"], ["arn:aws:s3:::*"])], true, true],
  ["an added denial", [...own, denial], false, true],
  ["an added denial and an added bucket", [...own, denial, allow("s3:*", "arn:aws:s3:::other")], true, true],
  ["a narrower prefix", [...denials, allow("s3:GetObject", "arn:aws:s3:::photos/in/a/*")], false, true],
  ["no policy", [], false, true],
];

describe("the comparison of an account's policy", () => {
  for (const [title, actual, isWider, isNarrower] of table) {
    it(`finds ${title} ${isWider ? "" : "not "}wider, and ${isNarrower ? "" : "not "}narrower`, () => {
      const { extra, lost } = comparePolicy(actual, written);
      assert.deepEqual(
        [extra.length > 0, lost.length > 0],
        [isWider, isNarrower],
        JSON.stringify({ extra, lost }),
      );
      if (!isWider) return;
      // Narrowing removes what is extra, and returns nothing that was lost.
      assert.deepEqual(comparePolicy(statementsIn(narrowedPolicy(actual, written)), written), {
        extra: [],
        lost,
      });
    });
  }

  it("reads keys in any case", () => {
    const lowerCase = written.replaceAll(/"(Statement|Effect|Action|Resource)":/g, (key) =>
      key.toLowerCase(),
    );
    assert.deepEqual(comparePolicy(statementsIn(lowerCase), written), { extra: [], lost: [] });
  });

  it("has no result for a policy that cannot be read, and no statements to rewrite", () => {
    assert.equal(unreadable(written, undefined), undefined);
    const duplicate = written.replace('"Effect"', '"Effect":"Deny","Effect"');
    for (const policy of ["{", duplicate, written.replace('"Allow"', '"allow"')]) {
      assert.equal(unreadable(written, policy)?.isPermanent, false);
      assert.throws(() => statementsIn(policy), { kind: "failed-precondition" });
    }
  });

  it("names the actions and their resource", () => {
    const actual = [...own, denial, allow(["s3:PutObject", "s3:GetObject"], "arn:aws:s3:::other/*")];
    assert.deepEqual(comparePolicy(actual, written), {
      extra: ["s3:GetObject, s3:PutObject on arn:aws:s3:::other/*"],
      lost: ["a denial of s3:PutObject on arn:aws:s3:::photos/*"],
    });
  });
});
