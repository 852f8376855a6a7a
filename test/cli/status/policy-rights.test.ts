import assert from "node:assert/strict";
import { describePermissions, holdersIn } from "../../../cli/status/bucket-holders";
import { GetBucketReachResponse } from "../../../gen/extension.v1/pulumicosi/extension/v1/reach";
import { denialsIn, permissionsIn } from "../../../provider/contracts/extension/policy-rights";

const arn = (path: string) => `arn:aws:s3:::${path}`;
const allow = (Action: unknown, path: string, more = {}) => ({
  Effect: "Allow",
  Action,
  Resource: arn(path),
  ...more,
});
const deny = (...args: Parameters<typeof allow>) => ({ ...allow(...args), Effect: "Deny" });
const Condition = { IpAddress: { "aws:SourceIp": "10.0.0.0/8" } };

describe("the rights that a policy gives on the bucket photos", () => {
  for (const [title, statements, expected] of [
    ["everything", [allow("s3:*", "*")], "list, read, write, delete, configure"],
    ["another bucket", [allow("s3:*", "photos-old/*"), allow("s3:*", "photo")], ""],
    ["a pattern of buckets", [allow("S3:Get*", "ph?to*")], "read"],
    ["only the bucket itself", [allow(["s3:GetObject", "s3:ListBucket"], "photos")], "list"],
    ["a prefix", [allow("s3:PutObject", "photos/in/*")], "write in/*"],
    [
      "a prefix and the whole bucket",
      [allow("s3:GetObject", "photos/in/*"), allow("s3:GetObject", "photos/*")],
      "read",
    ],
    ["a condition", [allow("s3:GetObject", "photos/*", { Condition })], "read under conditions"],
    ["a variable", [allow("s3:GetObject", "${jwt:team}/*")], "read under conditions"],
    [
      "a denial of the whole bucket",
      [allow(["s3:*Object"], "photos/*"), deny("s3:Delete*", "*")],
      "read, write",
    ],
    ["a conditional denial", [allow("s3:GetObject", "photos/*"), deny("s3:*", "*", { Condition })], "read"],
    ["a denial of a prefix", [allow("s3:GetObject", "photos/*"), deny("s3:*", "photos/a/*")], "read"],
    ["a denial of the objects", [allow("s3:*", "photos"), deny("s3:*", "photos/*")], "list, configure"],
    [
      "a denial of the bucket itself",
      [allow("s3:*", "photos*"), deny("s3:*", "photos")],
      "read, write, delete",
    ],
    [
      "everything but the objects",
      [{ Effect: "Allow", Action: "s3:*", NotResource: arn("photos/*") }],
      "list, configure",
    ],
    ["a wildcard that includes the slash", [allow("s3:GetObject", "*.txt")], "read *.txt"],
    [
      "a denial with NotAction",
      [allow("s3:GetObject", "photos/*"), deny(undefined, "*", { NotAction: "s3:Put*" })],
      "read",
    ],
    ["NotAction", [allow(undefined, "photos/*", { NotAction: ["s3:Put*", "s3:Delete*"] })], "list, read"],
    ["NotResource", [{ Effect: "Allow", Action: "s3:GetObject", NotResource: arn("logs/*") }], "read"],
    ["an excluded bucket", [{ Effect: "Allow", Action: "s3:GetObject", NotResource: arn("photos/*") }], ""],
  ] as const) {
    it(`are "${expected}" for ${title}`, () => {
      assert.equal(describePermissions(permissionsIn(statements, "photos")), expected);
    });
  }

  it("belong to anyone only if the bucket policy needs no credentials", () => {
    const Statement = [
      allow("s3:GetObject", "photos/*", { Principal: { AWS: ["*"] } }),
      allow("s3:PutObject", "photos/*", { Principal: { AWS: "arn:aws:iam:::user/ci" } }),
      allow("s3:DeleteObject", "photos/*", {
        Principal: "*",
        Condition: { StringEquals: { "aws:PrincipalOrgID": "o-1" } },
      }),
    ];
    const response = GetBucketReachResponse.create({ policy: JSON.stringify({ Statement }) });
    assert.deepEqual(
      holdersIn(response, "photos", []).map(({ kind, id, permissions }) => [
        kind,
        id,
        describePermissions(permissions),
      ]),
      [
        ["anonymous", "", "read"],
        ["foreign", "arn:aws:iam:::user/ci", "write"],
        ["foreign", "*", "delete under conditions"],
      ],
    );
  });
});

describe("the denials of reading for an account with the prefix in/", () => {
  const user = (name: string) => ({ Principal: { AWS: `arn:aws:iam::123456789012:${name}` } });
  const everyone = { Principal: "*" };
  for (const [title, statement, expected] of [
    ["everyone", deny("s3:Get*", "photos/*", everyone), "certain"],
    ["the account's prefix", deny("s3:GetObject", "photos/in/*", everyone), "certain"],
    ["the account under a path", deny("s3:*", "*", user("user/cosi/app")), "certain"],
    ["another user", deny("s3:*", "*", user("user/ci")), "none"],
    ["another bucket", deny("s3:*", "logs/*", everyone), "none"],
    ["only earlier versions", deny("s3:GetObjectVersion", "photos/*", everyone), "none"],
    ["the root user", deny("s3:*", "*", user("root")), "possible"],
    ["NotPrincipal", deny("s3:*", "*", { NotPrincipal: user("user/ci").Principal }), "possible"],
    ["a condition", deny("s3:*", "*", { ...everyone, Condition }), "partial"],
    ["some of its objects", deny("s3:*", "photos/in/a*", everyone), "partial"],
    ["a suffix", deny("s3:*", "photos/*.exe", everyone), "partial"],
  ] as const) {
    it(`are ${expected} for ${title}`, () => {
      const account = { principal: "arn:*:user/*app", prefix: "in/" };
      const { certain, possible, isPartial } = denialsIn({ Statement: statement }, "photos", "read", account);
      const kinds = [
        certain.length > 0 && "certain",
        possible.length > 0 && "possible",
        isPartial && "partial",
      ];
      assert.equal(kinds.filter(Boolean).join() || "none", expected);
    });
  }
});
