import assert from "node:assert/strict";
import { scoreOf, type FileReport } from "../../../tools/mutation/score";

/** A report in which each mutant replaces its text with `false`. */
function reportOf(source: string, ...mutants: (readonly [text: string, status: string])[]): FileReport {
  const positionOf = (offset: number) => {
    const lines = source.slice(0, offset).split("\n");
    return { line: lines.length, column: (lines.at(-1) ?? "").length + 1 };
  };
  return {
    source,
    mutants: mutants.map(([text, status]) => {
      const start = source.lastIndexOf(text);
      const mutatorName = /^["`]/.test(text) ? "StringLiteral" : "ConditionalExpression";
      const location = { start: positionOf(start), end: positionOf(start + text.length) };
      return { mutatorName, replacement: "false", status, location };
    }),
  };
}

const outcomesOf = (report: FileReport) => scoreOf(report, 100).mutants.map(({ outcome }) => outcome);

describe("the mutation score", () => {
  it("counts a mutant as survived unless a test has failed or timed out", () => {
    const statuses = ["Killed", "Timeout", "Survived", "NoCoverage", "Ignored", "RuntimeError"];
    const report = reportOf("a", ...statuses.map((status) => ["a", status] as const));
    assert.deepEqual(outcomesOf(report), ["detected", "timed out", ...Array<string>(4).fill("survived")]);
  });

  it("fails below the required percentage, and for a file without mutants", () => {
    const report = reportOf(
      "a",
      ["a", "Survived"],
      ...Array.from({ length: 19 }, () => ["a", "Killed"] as const),
    );
    assert.deepEqual(scoreOf(report, 95).problems, []);
    assert.match(scoreOf(report, 100).problems.join(), /19 of 20/);
    assert.match(scoreOf(reportOf("a"), 95).problems.join(), /0 of 0/);
  });

  it("excludes the text of messages, but no value and no condition inside a message", () => {
    const texts = [
      '"Retain"',
      '""',
      '" "',
      "`${a ?? b}/c`",
      '"is not ours"',
      "`${a} was ${isOld && b}`",
      "isOld && b",
    ];
    const report = reportOf(
      texts.slice(0, -1).join("\n"),
      ...texts.map((text) => [text, "Survived"] as const),
    );
    assert.deepEqual(outcomesOf(report), [
      ...Array<string>(4).fill("survived"),
      "message",
      "message",
      "survived",
    ]);
  });

  const comment = "// Equivalent mutant: `a && b` to `false`, because of a\n// long reason.";
  const code = "\nif (a &&\n  b || c) stop();";

  it("disables only the mutant that a comment names", () => {
    const report = reportOf(comment + code, ["a &&\n  b", "Survived"], ["a &&\n  b || c", "Survived"]);
    assert.deepEqual(outcomesOf(report), ["disabled", "survived"]);
  });

  it("fails if a disabled mutant is detected, has moved, or has no reason", () => {
    for (const [source, status] of [
      [comment + code, "Killed"],
      [`${comment}\nother();${code}`, "Survived"],
      [comment.replace(/, because.*/, ".") + code, "Survived"],
    ] as const)
      assert.match(scoreOf(reportOf(source, ["a &&\n  b", status]), 0).problems.join(), /comment in line 1/);
  });
});
