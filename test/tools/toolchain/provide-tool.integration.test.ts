import assert from "node:assert/strict";

import { provideFrom, ToolUnavailableError } from "../../../tools/toolchain/provide-tool";
import type { Answer, ToolSource } from "../../../tools/toolchain/tool-source";
import { fakeTool } from "../fixtures/fake-tool";

describe("tool lookup", () => {
  const asked: string[] = [];
  const source = (label: string, answer: Answer): ToolSource => ({
    label,
    description: `the ${label} place`,
    find: () => {
      asked.push(label);
      return Promise.resolve(answer);
    },
  });
  beforeEach(() => {
    asked.length = 0;
  });

  it("stops at the first source that has the tool", async () => {
    const sources = [
      source("first", { reason: "it is empty" }),
      source("second", { path: "/tools/fake", version: "1.2.4" }),
      source("third", { path: "/elsewhere/fake", version: "9.9.9" }),
    ];
    assert.deepEqual(await provideFrom(sources, fakeTool, () => undefined), {
      name: "cosi-fake-tool",
      version: "1.2.4",
      path: "/tools/fake",
      source: "second",
    });
    assert.deepEqual(asked, ["first", "second"]);
  });

  it("fails with one error that names the tool, the sources tried and the remedy", async () => {
    const sources = [
      source("first", { reason: "it is empty", remedy: "put it there" }),
      source("second", { reason: "it is closed" }),
    ];
    await assert.rejects(
      provideFrom(sources, fakeTool, () => undefined),
      (error) => {
        assert.ok(error instanceof ToolUnavailableError);
        assert.equal(
          error.message,
          [
            "cosi-fake-tool 1.2.3 is unavailable. Tried, in this order:",
            "  - the first place: it is empty",
            "  - the second place: it is closed",
            "To fix this, do one of the following:",
            "  - put it there",
          ].join("\n"),
        );
        return true;
      },
    );
  });
});
