import assert from "node:assert/strict";
import type { PolicyStatement } from "../../../../provider/contracts/extension/policy-document";
import { isPublic } from "../../../../provider/contracts/extension/public-statement";

const user = "arn:aws:iam::123456789012:user/shop";
const allows = (statement: PolicyStatement) => isPublic({ Effect: "Allow", Principal: "*", ...statement });

/** Asserts for each value whether its statement is public. */
function check<T>(expected: boolean, values: readonly T[], statementOf: (value: T) => PolicyStatement): void {
  for (const value of values) assert.equal(allows(statementOf(value)), expected, JSON.stringify(value));
}

describe("whether a statement may allow something to anonymous callers", () => {
  const withPrincipal = (Principal: unknown) => ({ Principal });
  const withCondition = (Condition: unknown) => ({ Condition });
  const withOperator = (operator: string) => withCondition({ [operator]: { "aws:PrincipalArn": user } });
  const withKey = (key: string) => withCondition({ StringEquals: { "s3:prefix": "a", [key]: "b" } });

  it("is false only for the effect Deny, spelled exactly", () => {
    assert.deepEqual(
      ["Deny", "deny", undefined].map((Effect) => allows({ Effect })),
      [false, true, true],
    );
  });

  it("is false if every principal is named", () => {
    const names = [user, `${user}-anonymous`, "anonymous-reader"];
    check(false, [user, { AWS: names }, { AWS: user, Service: "logging.s3.amazonaws.com" }], withPrincipal);
  });

  it("is true for a wildcard, a variable or the anonymous user, also beside a named principal", () => {
    const names = [
      "*",
      `${user}*`,
      `?${user}`,
      "${aws:userid}",
      "Anonymous",
      "arn:aws:iam:::user/anonymous",
      "tenant:anonymous",
    ];
    check(true, names, (name) => withPrincipal({ AWS: [user, name] }));
    check(true, names, (name) => withPrincipal({ AWS: user, CanonicalUser: name }));
  });

  it("is true for a principal that is absent, empty or not understood, and for NotPrincipal", () => {
    check(true, [undefined, "", [], {}, { AWS: [] }, { AWS: 1 }, { Other: user }], withPrincipal);
    assert.equal(allows({ Principal: user, NotPrincipal: user }), true);
  });

  it("is false if any part of the condition needs a caller's identity", () => {
    const keys = ["Account", "Arn", "OrgID", "OrgPaths", "ServiceName"].map((name) => `aws:Principal${name}`);
    check(false, [...keys, "aws:userid"], withKey);
    check(false, ["StringEqualsIgnoreCase", "StringLike", "ArnEquals", "ForAnyValue:ArnLike"], withOperator);
    assert.equal(
      allows(
        withCondition({ Bool: { "aws:SecureTransport": "true" }, ArnLike: { "aws:PrincipalArn": user } }),
      ),
      false,
    );
  });

  it("is true if an anonymous caller can satisfy the condition", () => {
    check(true, ["aws:SourceIp", "aws:PrincipalTag/team"], withKey);
    check(true, ["StringNotEquals", "StringEqualsIfExists", "ForAllValues:StringEquals"], withOperator);
    const conditions = [null, { StringLike: null }, { StringLike: { "aws:userid": "*" } }];
    check(true, conditions, withCondition);
  });
});
