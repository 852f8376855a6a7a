import assert from "node:assert/strict";
import { parameterEffects, parameterFindings } from "../../../cli/review/parameters";
import { readPreview } from "../../../cli/review/preview";
import { findingsOf, found, languages, linesBy, secretOfState, step, unknownText } from "./steps";

const rules = (...given: readonly object[]): string => JSON.stringify({ Rules: given });
const rule = { ID: "old", Status: "Enabled", Filter: {} };
const expiring = { ...rule, Expiration: { Days: 1 } };
const policy = (changes: object): string =>
  JSON.stringify({
    Statement: [
      {
        Effect: "Allow",
        Principal: { AWS: "1" },
        Action: "s3:GetObject",
        Resource: "arn:aws:s3:::b/*",
        ...changes,
      },
    ],
  });
const [loss, wider] = [["data-loss Bucket b"], ["access-widening Bucket b"]];

for (const [language, typeOf] of Object.entries(languages)) {
  describe(`reapplied bucket settings (${language})`, () => {
    const bucket = typeOf("Bucket");
    const resent = (parameters: unknown) => ({ parameters, parametersChange: "resend" });
    const update = (was: unknown, is: unknown) => step("update", bucket, "b", resent(was), resent(is));
    const foundBy = (was: unknown, is: unknown): string[] => found(update(was, is));

    it("names a new or lower quota, by the strictest of its two keys", () => {
      const [finding] = findingsOf(update({ maxSize: "10Gi" }, { maxSize: "10Gi", bucketMaxSize: "1Gi" }));
      assert.deepEqual(
        [finding?.category, finding?.why],
        ["quota-tightened", "its quota changed (10Gi → 1Gi)"],
      );
      assert.deepEqual(foundBy({}, { maxObjects: "5" }), ["quota-tightened Bucket b"]);
      assert.deepEqual(foundBy({ maxSize: "1Gi" }, { maxSize: "2Gi" }), []);
      assert.deepEqual(foundBy({ maxSize: "1Gi" }, { maxSize: "" }), []);
    });

    it("may delete objects if the lifecycle rules change", () => {
      const lifecycle = (bucketLifecycle: unknown) => ({ bucketLifecycle });
      const [finding] = findingsOf(update({}, lifecycle(rules(expiring))));
      assert.equal(finding?.category, "data-loss");
      assert.equal(finding.what, "objects in bucket b may expire sooner");
      assert.equal(finding.why, "parameters.bucketLifecycle changed (expiry none → 1 day)");
      const later = lifecycle(rules({ ...rule, Expiration: { Days: 9 } }));
      const [shortened] = findingsOf(update(later, lifecycle(rules(expiring))));
      assert.equal(shortened?.why, "parameters.bucketLifecycle changed (expiry 9 → 1 day)");
      const told = [
        rules({ ...rule, Expiration: { Days: 1 } }, expiring),
        rules({ ...rule, NoncurrentVersionExpiration: { NoncurrentDays: 1 } }),
        rules({ ...expiring, Status: "disabled" }),
        rules({ ...expiring, status: "Enabled", Status: "Disabled" }),
        rules({ ...rule, Transitions: [], Expire: {} }),
        '{"Rules":[],"rules":[{}]}',
        "no JSON",
        "{}",
      ];
      for (const text of told) assert.deepEqual(foundBy(lifecycle("{}"), lifecycle(text + " ")), loss, text);
      for (const text of [
        "",
        rules({ ...expiring, Status: "Disabled" }),
        rules({ ...rule, Transitions: [] }),
      ]) {
        assert.deepEqual(foundBy({}, lifecycle(text)), [], text);
      }
      const both = rules(expiring, { ...expiring, ID: "more" });
      assert.deepEqual(foundBy(lifecycle(both), lifecycle(rules(expiring))), [], "less of it");
      assert.deepEqual(foundBy(lifecycle(rules(expiring)), lifecycle(both)), [], "the same objects");
      assert.deepEqual(foundBy(lifecycle(rules(expiring)), {}), [], "it ends");
    });

    it("are judged like settings.lifecycleRules if they are lifecycle rules", () => {
      const lifecycle = (fields: object) => ({ bucketLifecycle: rules({ ...rule, ...fields }) });
      const days = (Days: number, Filter = {}) => lifecycle({ Expiration: { Days }, Filter });
      const on = (Date: string) => lifecycle({ Expiration: { Date } });
      const unreadable = lifecycle({ Expiration: { Days: 90, ExpiredObjectAllVersions: true } });
      const rows: [before: object, after: object, change?: string][] = [
        [days(30), days(90)],
        [days(30), lifecycle({ expiration: { days: 90 } })],
        [days(30), days(30, { Prefix: "tmp/" })],
        [unreadable, days(30), "expiry none → 30 days"],
        [unreadable, { bucketLifecycle: "" }],
        [days(30), unreadable, "a rule cannot be read unambiguously"],
        [days(30), lifecycle({ expiration: { days: 7 } }), "expiry 30 → 7 days"],
        [days(30, { prefix: "tmp/" }), days(90), "expiry none → 90 days"],
        [days(30), days(7, { prefix: "tmp/" }), "expiry below tmp/ 30 → 7 days"],
        [on("2031-01-01"), on("2030-01-01"), "expiry 2031-01-01 → 2030-01-01"],
      ];
      for (const [before, after, change] of rows) {
        assert.deepEqual(
          findingsOf(update(before, after)).map(({ category, why }) => `${category}: ${why}`),
          change === undefined ? [] : [`data-loss: parameters.bucketLifecycle changed (${change})`],
          JSON.stringify([before, after]),
        );
      }
    });

    it("give a user full access if the owner changes", () => {
      const owned = (bucketOwner: unknown) => ({ bucketOwner });
      assert.deepEqual(foundBy({}, owned("somebody")), wider);
      assert.match(findingsOf(update({}, owned("some"))).at(0)?.what ?? "", /^user "some" gets full control/);
      assert.deepEqual(foundBy(owned("somebody"), owned("")), []);
      assert.deepEqual(foundBy(owned("somebody"), { ...owned("somebody"), maxSize: "" }), []);
    });

    it("widen access if the bucket policy is wider", () => {
      const given = (bucketPolicy: string) => ({ bucketPolicy });
      const everybody = { Principal: "*" };
      const wide: readonly [was: object, is: object][] = [
        [{}, { Principal: { AWS: "2" } }],
        [{ ...everybody, Resource: "arn:aws:s3:::b/public/*" }, everybody],
        [{ ...everybody, Condition: { IpAddress: { "aws:SourceIp": "10.0.0.0/8" } } }, everybody],
      ];
      for (const [was, is] of wide) {
        assert.deepEqual(foundBy(given(policy(was)), given(policy(is))), wider);
        assert.deepEqual(foundBy(given(policy(is)), given(policy(is))), []);
      }
      assert.deepEqual(foundBy({}, given(policy({}))), wider);
      assert.deepEqual(foundBy(given(policy(everybody)), given(policy({}))), [], "less for it");
      assert.deepEqual(foundBy(given("{"), given("{ ")), wider, "what nobody can read");
      assert.deepEqual(foundBy(given("{"), { ...given("{"), maxSize: "" }), []);
      assert.deepEqual(foundBy(given("{"), given(policy(everybody))), wider, "what was may have been less");
    });

    it("are compared with the same bucket for ${bucket} in both policies", () => {
      const on = (objects: string) => ({
        bucketPolicy: policy({ Resource: `arn:aws:s3:::\${bucket}/${objects}` }),
      });
      assert.deepEqual(foundBy(on("*"), on("public/*")), []);
      assert.deepEqual(foundBy(on("public/*"), on("*")), wider);
    });

    it("count as the worst case if the preview hides them, and are not printed", () => {
      for (const hidden of ["[secret]", secretOfState, unknownText]) {
        assert.deepEqual(foundBy({}, { bucketLifecycle: hidden }), loss);
        assert.deepEqual(foundBy({}, { bucketOwner: hidden }), wider);
        assert.deepEqual(foundBy({ bucketLifecycle: hidden }, { bucketLifecycle: rules(expiring) }), loss);
        assert.deepEqual(foundBy({ bucketOwner: hidden }, { bucketOwner: "" }), []);
        const [finding] = findingsOf(update({}, { bucketOwner: hidden }));
        assert.equal(finding?.what, "a user gets full control of bucket b");
        assert.equal(finding.why, "the preview does not show parameters.bucketOwner");
      }
      assert.deepEqual([...new Set(foundBy({}, "[secret]"))], [...loss, ...wider]);
      assert.deepEqual(foundBy({}, unknownText), [], "of which nothing is said");
      const change = { parameters: { bucketOwner: "somebody" }, parametersChange: "[secret]" };
      assert.deepEqual(found(step("update", bucket, "b", resent({}), change)), wider);
    });

    it("are not reported if they are not sent", () => {
      const parameters = { bucketOwner: "somebody", bucketLifecycle: rules(expiring) };
      assert.deepEqual(found(step("update", bucket, "b", { parameters: {} }, { parameters })), []);
      assert.deepEqual(found(step("create", bucket, "b", undefined, resent(parameters))), [], "it is empty");
      const failed = { outputs: { bucketId: null } };
      assert.deepEqual(found(step("update", bucket, "b", resent({}), resent(parameters), failed)), []);
      const existing = { ...resent(parameters), existingBucketId: "b" };
      assert.deepEqual(found(step("update", bucket, "b", { ...existing, parameters: {} }, existing)), []);
    });
  });
}

describe("the findings about parameters", () => {
  const lines = linesBy(parameterFindings);
  const bucket = languages.TypeScript("Bucket");
  const resent = (parameters: unknown) => ({ name: "logs", parameters, parametersChange: "resend" });
  const update = (was: unknown, is: unknown) => step("update", bucket, "b", resent(was), resent(is));
  const sooner = "data-loss: objects in bucket logs may expire sooner";
  const owner = 'access-widening: user "b" gets full control of bucket logs';
  const opened =
    "access-widening: the policy of bucket logs may allow more access (parameters.bucketPolicy changed)";
  const oneDay = { bucketLifecycle: rules(expiring) };

  it("leave out the secret parameters of a claim if the preview lists only other changes", () => {
    const [inputs, ofClaim] = [{ ...resent("[secret]"), parametersChange: "refuse" }, { parent: "claim" }];
    const claim = step("update", "pulumi-nodejs:dynamic/cosi/objectbucket:Claim", "b", {}, {}, ofClaim);
    const after = (detailedDiff: object) =>
      lines(claim, { ...step("update", bucket, "b", inputs, inputs, ofClaim), detailedDiff })[0];
    const hidden = `${sooner} (the preview does not show parameters)`;
    assert.equal(after({ driver: {} }), undefined);
    assert.equal(after({ driver: {}, parameters: {} }), hidden);
    assert.equal(after({}), hidden);
  });

  it("give the old and the new value only if the preview shows both", () => {
    const two = rules({ ...expiring, NoncurrentVersionExpiration: { NoncurrentDays: 2 } });
    const rows: [before: unknown, after: unknown, line?: string][] = [
      [
        {},
        { bucketLifecycle: two },
        `${sooner} (parameters.bucketLifecycle changed (expiry none → 1 day, expiry of old versions none → 2 days))`,
      ],
      [{ bucketLifecycle: "[secret]" }, oneDay, `${sooner} (parameters.bucketLifecycle changed)`],
      [{}, { bucketLifecycle: 7 }, `${sooner} (the preview does not show parameters.bucketLifecycle)`],
      [{}, { bucketOwner: "b" }, `${owner} (parameters.bucketOwner changed (unset → b))`],
      [{ bucketOwner: "a" }, { bucketOwner: "b" }, `${owner} (parameters.bucketOwner changed (a → b))`],
      [
        { bucketOwner: "[secret]" },
        { bucketOwner: "?" },
        `${owner.replace('"b"', '"?"')} (parameters.bucketOwner changed)`,
      ],
      [{}, { bucketPolicy: policy({}) }, opened],
      [{ bucketPolicy: "[secret]" }, { bucketPolicy: "" }, opened],
      ["[secret]", { tier: "2" }],
      ["[secret]", undefined],
      [{}, unknownText],
    ];
    for (const [before, after, line] of rows)
      assert.deepEqual(lines(update(before, after)), line === undefined ? [] : [line], JSON.stringify(after));
    assert.equal(lines(update({}, "[secret]"))[0], `${sooner} (the preview does not show parameters)`);
  });

  it("cover the bucket that a renamed resource keeps, but not the new bucket of a replacement", () => {
    const renamed = [
      step("delete", bucket, "old", resent({})),
      step("create", bucket, "b", undefined, resent(oneDay)),
    ];
    assert.equal(lines(...renamed).length, 1);
    assert.deepEqual(lines(step("replace", bucket, "b", resent({}), { ...resent(oneDay), name: "new" })), []);
  });

  it("count a missing state as one without parameters", () => {
    const steps = [
      step("create", bucket, "b", undefined, resent(oneDay)),
      step("delete", bucket, "c", resent(oneDay)),
    ];
    const effects = readPreview(JSON.stringify({ steps }), "a test").map((one) =>
      parameterEffects("bucket", one, false),
    );
    assert.deepEqual(
      effects.map(({ length }) => length),
      [1, 0],
    );
  });
});
