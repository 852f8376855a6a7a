import assert from "node:assert/strict";
import { ineffectiveDeny } from "../../../../provider/contracts/extension/ineffective-deny";

const objects = (pattern: string) => `arn:aws:s3:::photos/${pattern}`;
const allow = { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: objects("public/*") };
const deny = { ...allow, Effect: "Deny" };
const policy = (...Statement: object[]) => JSON.stringify({ Version: "2012-10-17", Statement });
const isRejected = (...statements: object[]) =>
  ineffectiveDeny("MinIO", policy(...statements), []) !== undefined;

describe("a Deny statement that the store does not apply to keys [DATA-012]", () => {
  it("is rejected on a private bucket of MinIO or Silo, with the inputs that work", () => {
    for (const product of ["MinIO", "Silo"] as const)
      assert.match(
        ineffectiveDeny(product, policy(deny), []) ?? "",
        new RegExp(`no effect\\. ${product} .*allowDelete: false or prefix`),
      );
    for (const product of ["Ceph", "RustFS", "Amazon S3", undefined] as const)
      assert.equal(ineffectiveDeny(product, policy(deny), []), undefined);
    assert.ok(isRejected({ ...allow, Principal: { AWS: "auditor" } }, deny));
    assert.ok(!isRejected({ ...allow, Principal: { AWS: "auditor" } }));
    assert.ok(!isRejected());
  });

  it("passes if an earlier policy has it, in any form", () => {
    const rewritten = { ...deny, Sid: "Old", Principal: { AWS: ["*"] }, Action: [deny.Action] };
    assert.equal(ineffectiveDeny("MinIO", policy(deny), ["", policy(allow, rewritten)]), undefined);
    assert.ok(ineffectiveDeny("MinIO", policy(deny, { ...deny, Action: "s3:*" }), [policy(deny)]));
  });

  for (const [limits, change] of [
    [true, {}],
    [true, { Action: "S3:get*" }],
    [true, { Action: ["s3:PutObject", "s3:*"], Condition: { Bool: { "aws:SecureTransport": false } } }],
    [true, { Action: undefined, NotAction: "s3:ListBucket" }],
    [true, { Resource: objects("*.key") }],
    [true, { Resource: objects("p?blic/drafts/a") }],
    [true, { Resource: objects("public/drafts/a") }],
    [true, { Resource: objects("${aws:username}/a") }],
    [true, { Resource: "arn:aws:s3:::photos*" }],
    [true, { Resource: "arn:aws:s3:::${bucket}/public/a" }],
    [true, { Resource: undefined, NotResource: objects("public/a") }],
    [false, { Action: "s3:DeleteObject" }],
    [false, { Action: "s3:Delete*" }],
    [false, { Action: "s3:GetObjectTagging" }],
    [false, { Resource: objects("private/*") }],
    [false, { Resource: objects("pub/lic/a") }],
    [false, { Resource: "arn:aws:s3:::photos" }],
    [false, { Principal: { AWS: "app" } }],
  ] as const) {
    it(`${limits ? "passes" : "is rejected"} beside public reads of public/ with ${JSON.stringify(change)}`, () => {
      assert.equal(isRejected(allow, { ...deny, ...change }), !limits);
    });
  }

  it("passes if it limits any part of the public access", () => {
    const listing = { ...allow, Action: "s3:ListBucket", Resource: "arn:aws:s3:::photos" };
    assert.ok(!isRejected(listing, allow, deny));
    assert.ok(!isRejected(listing, { ...deny, Action: "s3:*", Resource: objects("*") }));
    assert.ok(!isRejected({ ...allow, Resource: [objects("a"), allow.Resource] }, deny));
    assert.ok(!isRejected({ ...allow, Action: undefined, NotAction: "s3:PutObject" }, deny));
  });
});
