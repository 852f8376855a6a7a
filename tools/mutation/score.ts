// Classifies the mutants in Stryker's report. docs/development/test-suites.md describes the rules.

interface Position {
  /** Both count from 1. */
  readonly line: number;
  readonly column: number;
}

/** The part of Stryker's JSON report that describes one file. */
export interface FileReport {
  readonly source: string;
  readonly mutants: readonly {
    readonly mutatorName: string;
    readonly replacement: string;
    readonly status: string;
    readonly location: { readonly start: Position; readonly end: Position };
  }[];
}

export interface Mutant {
  readonly line: number;
  readonly original: string;
  readonly replacement: string;
  readonly outcome: "detected" | "timed out" | "survived" | "disabled" | "message";
}

export interface Score {
  readonly mutants: readonly Mutant[];
  /** The detected and timed-out mutants, as a percentage of those and the survivors. */
  readonly percent: number;
  /** The reasons why the file fails. */
  readonly problems: readonly string[];
}

/** Any other status counts as survived: no test reaches the mutant, or its run gave no result. */
const outcomes: Readonly<Record<string, Mutant["outcome"]>> = { Killed: "detected", Timeout: "timed out" };

/** @param required The lowest percentage that passes. */
export function scoreOf({ source, mutants: reported }: FileReport, required: number): Score {
  const lines = source.split("\n");
  const mutants = reported.map(({ mutatorName, replacement, status, location: { start, end } }): Mutant => {
    const original = oneLine(textBetween(lines, start, end));
    const isMessage = mutatorName === "StringLiteral" && isProse(original);
    const outcome = isMessage ? "message" : (outcomes[status] ?? "survived");
    return { line: start.line, original, replacement: oneLine(replacement), outcome };
  });
  const problems = disableEquivalents(lines, mutants);
  const detected = count(mutants, "detected") + count(mutants, "timed out");
  const total = detected + count(mutants, "survived");
  const percent = total === 0 ? 0 : (100 * detected) / total;
  if (percent < required)
    problems.push(`The tests detect ${detected} of ${total} mutants, but must detect ${required}%.`);
  return { mutants: mutants.toSorted((one, other) => one.line - other.line), percent, problems };
}

export function count(mutants: readonly Mutant[], outcome: Mutant["outcome"]): number {
  return mutants.filter((mutant) => mutant.outcome === outcome).length;
}

/**
 * Applies the comments of the form "Equivalent mutant: `a` to `b`, because ...". Each disables one mutant on the next
 * line of code. Stryker's own comment would disable every mutant of a kind on that line, even the harmful ones.
 *
 * @returns A problem for each comment that gives no reason or names no survivor.
 */
function disableEquivalents(lines: readonly string[], mutants: Mutant[]): string[] {
  return lines.flatMap((text, index) => {
    if (!text.includes("// Equivalent mutant")) return [];
    const [, original, replacement] = /: `(.+)` to `(.+?)`, because \S/.exec(text) ?? [];
    const line = 1 + lines.findIndex((code, at) => at > index && !code.trim().startsWith("//"));
    const survivor = mutants.find(
      (one) =>
        one.outcome === "survived" &&
        one.line === line &&
        one.original === original &&
        one.replacement === replacement,
    );
    if (survivor === undefined)
      return [
        `The comment in line ${index + 1} must name a surviving mutant of line ${line}, and give a reason.`,
      ];
    mutants[mutants.indexOf(survivor)] = { ...survivor, outcome: "disabled" };
    return [];
  });
}

/** A string is the text of a message if it has a space next to a word. Values such as "Retain" or "," have none. */
function isProse(literal: string): boolean {
  return /[a-z] | [a-z]/i.test(literal.replace(/\$\{[^}]*\}/g, "0"));
}

function textBetween(lines: readonly string[], start: Position, end: Position): string {
  const before = [
    ...lines.slice(start.line - 1, end.line - 1),
    lines[end.line - 1]?.slice(0, end.column - 1),
  ];
  return before.join("\n").slice(start.column - 1);
}

function oneLine(code: string): string {
  return code.replace(/\s*\n\s*/g, " ");
}
