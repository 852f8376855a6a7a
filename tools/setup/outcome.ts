import type { MissingTool } from "../toolchain/provide-tool";

/** How many checks and tests passed and failed, and what the summary at the end of a run says about them. */
export interface Outcome {
  readonly passed: number;
  readonly failed: number;
  /** A description of each failure. */
  readonly failures: readonly string[];
  /** The processes that tests left running. */
  readonly leaks?: readonly string[];
  /** The tools whose absence made tests skip. */
  readonly missing?: readonly MissingTool[];
  /** Lines about the whole run. */
  readonly notes?: readonly string[];
}

export const NOTHING_RAN: Outcome = { passed: 0, failed: 0, failures: [] };

export function sumOf(outcomes: readonly Outcome[]): Outcome {
  const leaks = outcomes.flatMap((outcome) => outcome.leaks ?? []);
  const missing = outcomes.flatMap((outcome) => outcome.missing ?? []);
  const notes = outcomes.flatMap((outcome) => outcome.notes ?? []);
  return {
    passed: outcomes.reduce((sum, { passed }) => sum + passed, 0),
    failed: outcomes.reduce((sum, { failed }) => sum + failed, 0),
    failures: outcomes.flatMap(({ failures }) => failures),
    ...(leaks.length > 0 ? { leaks } : {}),
    ...(missing.length > 0 ? { missing } : {}),
    ...(notes.length > 0 ? { notes } : {}),
  };
}

/** Lines per failure in the summary. The whole failure was printed when it happened. */
const LINES_OF_FAILURE = 5;

/** What failed, what did not run, and the counts. */
export function lastLinesOf(outcome: Outcome): string {
  const { passed, failed, failures, leaks = [], missing = [], notes = [] } = outcome;
  const lines = failures.map((failure) => `✗ ${failure.split("\n", LINES_OF_FAILURE).join("\n  ")}\n`);
  return [
    ...leaks.map((leak) => `Warning: ${leak.replaceAll("\n", "\n  ")}`),
    ...(lines.length > 0 ? ["", "What failed:", ""] : []),
    ...lines,
    ...notes,
    ...(missing.length > 0 ? [skippedLine(missing)] : []),
    `${passed} passed, ${failed} failed`,
  ].join("\n");
}

function skippedLine(missing: readonly MissingTool[]): string {
  const groups = [...Map.groupBy(missing, ({ remedy }) => remedy)].map(
    ([remedy, tools]) => `${[...new Set(tools.map(({ name }) => name))].sort().join(", ")} (${remedy})`,
  );
  return `Skipped the tests that need ${groups.sort().join("; ")}.`;
}
