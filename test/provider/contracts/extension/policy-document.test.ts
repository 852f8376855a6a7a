import assert from "node:assert/strict";
import { principalsOf, readPolicy, textsIn } from "../../../../provider/contracts/extension/policy-document";

const statement = {
  Sid: "Public",
  Effect: "Allow",
  Principal: { AWS: "*" },
  Action: "s3:GetObject",
  Resource: ["arn:aws:s3:::photos/*"],
  Condition: { StringLike: { "aws:Referer": "https://example.org/*" } },
};
const negated = { Effect: "Deny", NotPrincipal: { Service: "a" }, NotAction: "s3:Get*", NotResource: "*" };
const policyOf = (...Statement: unknown[]) => JSON.stringify({ Version: "2012-10-17", Id: "a", Statement });
const nested = (levels: number) => "[".repeat(levels) + "]".repeat(levels);

describe("the reader of S3 policies", () => {
  const text = policyOf(statement, negated);
  const expected = { document: JSON.parse(text) as unknown, statements: [statement, negated] };

  it("reads a policy from its text and from its JSON value", () => {
    assert.deepEqual(readPolicy(text), expected);
    assert.deepEqual(readPolicy(expected.document), expected);
  });

  const keys = ["Version", "Id", "Statement", "AWS", "Service", ...Object.keys({ ...statement, ...negated })];
  for (const key of keys) {
    it(`gives the key ${key} its standard spelling [DATA-011]`, () => {
      for (const spelling of [key.toLowerCase(), key.toUpperCase()])
        assert.deepEqual(readPolicy(text.replaceAll(`"${key}":`, `"${spelling}":`)), expected, spelling);
    });
  }

  it("knows every kind of principal, and keeps an unknown one", () => {
    const Principal = { canonicaluser: "a", federated: "b", other: "c" };
    assert.deepEqual(readPolicy(policyOf({ Effect: "Allow", Principal })).statements, [
      { Effect: "Allow", Principal: { CanonicalUser: "a", Federated: "b", other: "c" } },
    ]);
  });

  it("reads a key with an escape sequence", () => {
    assert.deepEqual(readPolicy(text.replace('"Effect"', String.raw`"\u0065ffect"`)), expected);
  });

  it("keeps the case of values and of the keys in a condition", () => {
    const given = {
      Effect: "Allow",
      Principal: "Aws",
      Action: "S3:getobject",
      Condition: { bool: { sid: "A" } },
    };
    assert.deepEqual(readPolicy(policyOf(given)).statements, [given]);
  });

  it("reads a single statement like a list of one", () => {
    assert.deepEqual(readPolicy('{"statement":{"effect":"Deny"}}'), {
      document: { Statement: { Effect: "Deny" } },
      statements: [{ Effect: "Deny" }],
    });
  });

  it("finds neither a statement nor a problem if there is no policy, or an empty one", () => {
    for (const none of ["", undefined]) assert.deepEqual(readPolicy(none), { statements: [] });
    assert.deepEqual(readPolicy("{}"), { document: {}, statements: [] });
    assert.deepEqual(readPolicy('{"Statement":[]}'), { document: { Statement: [] }, statements: [] });
  });

  it("does not take the content of a string for keys or nesting", () => {
    for (const Sid of ['"Effect": "Deny"', "ends with \\", "[".repeat(300)])
      assert.equal(readPolicy(policyOf({ ...statement, Sid })).problem, undefined, Sid);
  });

  const withMember = (member: string) => `{"Statement":[{"Effect":"Deny"},{"Effect":"Allow",${member}}]}`;
  const problems = {
    malformed: {
      "invalid JSON": "{",
      "only white space": " ",
      "a comment": `/* Ceph accepts this. */${text}`,
      "a byte order mark": `\ufeff${text}`,
      "text after the document": `${text}{}`,
      "a list for a document": `[${text}]`,
      "null for a document": "null",
      "a text for its statements": '{"Statement":"*"}',
      "a statement that is null": policyOf(statement, null),
      "a statement in a list of its own": policyOf([statement]),
      "201 levels": withMember(`"Action":${nested(198)}`),
      "20,000 levels": withMember(`"Action":${nested(20_000)}`),
    },
    ambiguous: {
      "a duplicate key": withMember('"Effect":"Allow"'),
      "a duplicate key in another case": withMember('"effect":"Deny"'),
      "a duplicate key with an escape sequence": withMember(String.raw`"\u0045ffect":"Deny"`),
      "a duplicate kind of principal": withMember('"Principal":{"AWS":"1","aws":"*"}'),
      "a duplicate operator": withMember('"Condition":{"Bool":{"a":"true"},"Bool":{"b":"true"}}'),
      "two lists of statements": '{"Statement":[],"statement":[]}',
      "an unknown key in a statement": withMember('"Principals":"*"'),
      "an unknown key in the document": '{"Statements":[]}',
      // Go's JSON decoder takes the long s for an s.
      "a key that only some stores fold to a known one": '{"\u017ftatement":[]}',
      "the key __proto__": withMember('"__proto__":{"Principal":"*"}'),
      "null for its statements": '{"Statement":null}',
    },
    "unknown-effect": {
      "allow in lower case": policyOf(negated, { ...statement, Effect: "allow" }),
      "deny in upper case": policyOf({ ...statement, Effect: "DENY" }),
      "a list of effects": policyOf({ ...statement, Effect: ["Allow"] }),
      "no effect": policyOf({ ...statement, Effect: undefined }),
    },
  };
  for (const [problem, policies] of Object.entries(problems)) {
    for (const [title, policy] of Object.entries(policies)) {
      it(`reports the problem "${problem}" for a policy with ${title}`, () => {
        assert.equal(readPolicy(policy).problem, problem);
      });
    }
  }

  it("accepts 200 levels", () => {
    assert.equal(readPolicy(withMember(`"Action":${nested(197)}`)).problem, undefined);
  });

  it("keeps what it can read of a policy with a problem", () => {
    assert.deepEqual(readPolicy("{"), { statements: [], problem: "malformed" });
    assert.deepEqual(readPolicy(policyOf("*", statement)).statements, [statement]);
    assert.deepEqual(readPolicy('{"Statement":{"effect":"Allow","EFFECT":"Deny","action":"*"}}').statements, [
      { effect: "Allow", EFFECT: "Deny", Action: "*" },
    ]);
  });

  it("reads the strings of an element from a single value or a list", () => {
    assert.deepEqual(["a", ["a", 1, "b"], undefined, {}].map(textsIn), [["a"], ["a", "b"], [], []]);
  });

  it("lists the principals of every kind, but not those of NotPrincipal", () => {
    assert.deepEqual(principalsOf({ Principal: { AWS: ["a", "b"], Service: "c" } }), ["a", "b", "c"]);
    assert.deepEqual(principalsOf({ Principal: "*" }), ["*"]);
    assert.deepEqual(principalsOf({ NotPrincipal: "*" }), []);
  });
});
