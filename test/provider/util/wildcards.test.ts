import assert from "node:assert/strict";
import { matchesPattern } from "../../../provider/util/wildcards";

describe("a pattern with wildcards", () => {
  const table: [pattern: string, matching: string[], others: string[]][] = [
    ["", [""], ["a"]],
    ["**", ["", "a/b\n", "*"], []],
    ["a.c", ["a.c"], ["abc", "a.", "a.cd", "A.c"]],
    ["a*", ["a", "abc", "a*", "ab*"], ["", "ba", "*"]],
    ["*ab", ["ab", "aab", "abab"], ["aba", "b"]],
    ["a*b*c", ["abc", "acbbc"], ["acb", "ab"]],
    ["a?", ["ab", "a?", "a😀"], ["a", "abc", "a*"]],
    ["😀/*", ["😀/a"], ["😁/a"]],
    [`${"*a".repeat(50)}b`, [`${"a".repeat(500)}b`], ["a".repeat(500)]],
  ];
  for (const [pattern, matching, others] of table) {
    it(`"${pattern.slice(0, 12)}" matches whole texts, and the patterns that it includes`, () => {
      const matched = [...matching, ...others].filter((text) => matchesPattern(pattern, text));
      assert.deepEqual(matched, matching);
    });
  }

  it("can ignore case", () => {
    assert.ok(matchesPattern("S3:get*", "s3:GetObject", { ignoreCase: true }));
  });
});
