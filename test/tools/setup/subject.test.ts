import assert from "node:assert/strict";
import { subjectOf } from "../../../tools/setup/subject";

describe("the subject of a batch", () => {
  for (const [names, subject] of [
    ["cli/review/allow", "cli/review/allow"],
    ["cli/review/allow cli/review/mode", "cli/review (allow, mode)"],
    ["cli/graph/diagram cli/review/allow cli/review/mode", "cli (graph, review)"],
    ["cli/graph cli/graph/diagram cli/input", "cli (graph, input)"],
    ["cli/graph/diagram docs/pages", "cli/graph, docs"],
    ["a/x b/x c/x d/x e/x f/x", "a, b, c, d, 2 more"],
  ] as const) {
    it(`is "${subject}" for ${names}`, () => {
      assert.equal(subjectOf(names.split(" ").map((name) => `test/${name}.test.ts`)), subject);
    });
  }
});
