import assert from "node:assert/strict";
import { toWire } from "../../../../provider/contracts/extension/convert";
import { sameSetting } from "../../../../provider/contracts/extension/fields";
import {
  allowsEveryone,
  gainsAllow,
  losesDeny,
  onlyLosesAllow,
  samePolicyOutline,
  withoutConditionValues,
} from "../../../../provider/contracts/extension/policy";

const allow = { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::photos/*" };
const deny = { ...allow, Effect: "Deny", Action: "s3:DeleteObject" };
const { Principal: _principal, ...withoutPrincipal } = allow;
const user = { AWS: "arn:aws:iam::123456789012:user/shop" };
const of = (...Statement: object[]) => JSON.stringify({ Version: "2012-10-17", Statement });
const lowerKeys = (policy: string) => policy.replaceAll(/"\w+":/g, (key) => key.toLowerCase());
const isSame = (one: string, other: string) =>
  sameSetting("policy", toWire({ policy: one }, "photos"), toWire({ policy: other }, "photos"));

const duplicateKey = of(deny).replace('"Effect"', '"Effect":"Allow","Effect"');
const unreadable = {
  "a duplicate key": duplicateKey,
  "a key in two spellings": of({ ...deny, effect: "Allow" }),
  "an unknown key": of({ ...deny, Comment: "a" }),
  "an effect in lower case": of({ ...allow, Effect: "allow" }),
  "a comment": `/**/${of(deny)}`,
  "20,000 levels": `{"Statement":${"[".repeat(20_000)}${"]".repeat(20_000)}}`,
};

describe("a change of a bucket policy [DATA-011]", () => {
  const changes: [title: string, before: string, after: string, results: string[]][] = [
    ["a first Allow", "", of(allow), ["gainsAllow"]],
    ["a first Deny", "", of(deny), []],
    ["another order", of(allow, deny), of(deny, allow), []],
    ["a removed Allow", of(allow, deny), of(deny), ["onlyLosesAllow"]],
    ["a removed Deny", of(allow, deny), of(allow), ["losesDeny"]],
    ["a removed policy", of(allow, deny), "", ["losesDeny"]],
    ["a Deny in place of an Allow", of(allow), of(deny), []],
    ["another action", of(allow), of({ ...allow, Action: "s3:*" }), ["gainsAllow"]],
    ["a condition on a Deny", of(deny), of({ ...deny, Condition: { Bool: { a: true } } }), ["losesDeny"]],
    ["NotAction for Action", of(allow), of(allow).replace("Action", "NotAction"), ["gainsAllow"]],
    ["NotPrincipal for Principal", of(deny), of(deny).replace("Principal", "NotPrincipal"), ["losesDeny"]],
    ["a list for a single value", of(allow), of({ ...allow, Action: [allow.Action] }), []],
    ["a single statement for a list", of(allow), JSON.stringify({ Statement: allow }), []],
    ["a label", of(allow), of({ ...allow, Sid: "a" }), []],
  ];
  const resultsOf = (before: string, after: string) =>
    Object.entries({ gainsAllow, losesDeny, onlyLosesAllow })
      .filter(([, check]) => check(before, after))
      .map(([name]) => name);

  for (const [title, before, after, results] of changes) {
    it(`is ${results.join() || "harmless"} for ${title}, in any case of the keys`, () => {
      for (const old of [before, lowerKeys(before)])
        for (const next of [after, lowerKeys(after)]) assert.deepEqual(resultsOf(old, next), results);
    });
  }

  for (const [title, policy] of Object.entries(unreadable)) {
    it(`gains an Allow and loses a Deny if either policy has ${title}, unless nothing changes`, () => {
      for (const other of ["", of(deny), `${policy} `]) {
        assert.deepEqual(resultsOf(other, policy), ["gainsAllow", "losesDeny"]);
        assert.deepEqual(resultsOf(policy, other), ["gainsAllow", "losesDeny"]);
      }
      assert.deepEqual(resultsOf(policy, policy), []);
    });
  }
});

describe("a bucket policy that a store returns", () => {
  it("is no drift in the store's spelling", () => {
    const stored = of({ ...allow, Sid: "", Principal: { AWS: ["*"] }, Action: [allow.Action] });
    assert.ok(isSame(lowerKeys(of({ ...allow, Principal: { AWS: "*" } })), stored));
    assert.ok(isSame(of(allow), stored));
    assert.ok(!isSame(lowerKeys(of(deny)), stored));
  });

  it("is no drift if it is ambiguous, and the store returns it as written or with the last duplicate", () => {
    for (const policy of Object.values(unreadable)) {
      assert.ok(isSame(policy, policy));
      assert.ok(!isSame(policy, ""));
    }
    assert.ok(isSame(duplicateKey, of(deny)));
  });

  const root = "arn:aws:iam::123456789012:root";
  const from = (address: string) => ({ Condition: { IpAddress: { "aws:SourceIp": address } } });
  const named = (AWS: string) => ({ Principal: { AWS } });
  const rewrites: [isSame: boolean, string, declared: object, stored: object][] = [
    [true, "an account as its root user", named("123456789012"), named(root)],
    [true, "the bucket in its own partition", {}, { Resource: "arn:aws-cn:s3:::photos/*" }],
    [true, "an IPv4 address as a network", from("192.0.2.1"), from("192.0.2.1/32")],
    [true, "an IPv6 address as a network", from("2001:db8::1"), from("2001:db8::1/128")],
    [true, "null or nothing for an absent element", { NotAction: null }, { Condition: {} }],
    [
      true,
      "everyone as a kind of principal in NotPrincipal",
      { NotPrincipal: "*" },
      { NotPrincipal: { AWS: "*" } },
    ],
    [false, "everyone for a user", { Principal: user }, {}],
    [false, "another account", named(root), named(root.replace("1", "9"))],
    [false, "another address", from("192.0.2.1/32"), from("192.0.2.2/32")],
    [false, "a larger network", from("192.0.2.1"), from("192.0.2.1/24")],
  ];
  for (const [expected, title, declared, stored] of rewrites) {
    it(`is ${expected ? "no " : ""}drift if it has ${title}`, () => {
      assert.equal(isSame(of({ ...allow, ...declared }), of({ ...allow, ...stored })), expected);
    });
  }

  it("is drift if a part of an object's key has changed like an account, a partition or an address", () => {
    const under = (key: string) => of({ ...allow, Resource: `arn:aws:s3:::photos/${key}` });
    const keys = [
      [root, "123456789012"],
      ["arn:aws-cn:s3:::", "arn:aws:s3:::"],
      ["1/32", "1"],
      ["a/128", "a"],
    ] as const;
    for (const [one, other] of keys) assert.ok(!isSame(under(one), under(other)), one);
    const listing = (prefix: string) =>
      of({ ...allow, Condition: { StringEquals: { "s3:prefix": prefix } } });
    const prefixes = [
      ["1/32/a", "1/a"],
      ["a/128/b", "a/b"],
      [`${root}/a`, "123456789012/a"],
    ] as const;
    for (const [one, other] of prefixes) assert.ok(!isSame(listing(one), listing(other)), one);
  });

  it("has the same outline if only values differ, but not the effect or the elements", () => {
    assert.ok(samePolicyOutline(lowerKeys(of(allow)), of({ ...allow, Action: "s3:*" })));
    assert.ok(!samePolicyOutline(of(allow), of(deny)));
    assert.ok(!samePolicyOutline(of(allow), of(withoutPrincipal)));
  });

  it("is shown without the values of its conditions, however their key is spelled", () => {
    const condition = { StringLike: { "aws:Referer": "token" } };
    const hidden = { StringLike: { "aws:Referer": "[secret]" } };
    const shown = { ...allow, Principal: { AWS: "*" } };
    assert.deepEqual(withoutConditionValues(of({ ...allow, condition })), [{ ...shown, Condition: hidden }]);
    assert.deepEqual(withoutConditionValues(of({ ...allow, Conditions: condition })), [
      { ...shown, Conditions: hidden },
    ]);
  });

  it("is shown without empty statements, and without the values of unknown keys", () => {
    assert.deepEqual(
      withoutConditionValues(of({}, { Effect: "Deny", Actions: "token", MyAction: "token" })),
      [{ Effect: "Deny", Actions: "[secret]", MyAction: "[secret]" }],
    );
  });
});

describe("a public bucket policy", () => {
  it("has an Allow for everyone, or with NotPrincipal", () => {
    const everyoneElse = { ...withoutPrincipal, NotPrincipal: user };
    for (const policy of [of(deny, allow), lowerKeys(of(allow)), of(everyoneElse)])
      assert.ok(allowsEveryone(policy), policy);
    for (const policy of ["", of(deny), lowerKeys(of({ ...allow, Principal: user }))])
      assert.ok(!allowsEveryone(policy), policy);
  });

  it("keeps the declared statements beside that of publicRead, in any case of the keys", () => {
    const { policy } = toWire({ policy: lowerKeys(of(deny)), publicRead: true }, "photos");
    assert.equal(policy, of(deny, allow));
  });
});
