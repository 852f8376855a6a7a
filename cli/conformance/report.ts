import type { Finding, Problem } from "./check";
import type { Leftover } from "./cleanup";
import { recommendationSection, type Level, type Requirement } from "./requirements/requirement";
import type { Summary } from "./summary";
import type { TestedContractName } from "./tested-contract";

export type LineStatus = "pass" | "fail" | "warning" | "skipped";

/** The result for one requirement. */
export interface ReportLine {
  readonly id: string;
  readonly title: string;
  readonly level: Level;
  /** Section of the specification, or "pulumi-cosi recommendation". */
  readonly section: string;
  readonly status: LineStatus;
  readonly problems: readonly Problem[];
  /** Why it was skipped, or which part was not verified. */
  readonly reason: string | null;
}

/** The result of a run, and the format of `--json`. Contains no secrets or parameter values. */
export interface Report {
  readonly contract: TestedContractName;
  /** The driver's endpoint or command. */
  readonly target: string;
  /** The name from DriverGetInfo. */
  readonly driver: string | null;
  readonly summary: Summary;
  readonly lines: readonly ReportLine[];
  /** True if the run is complete and no MUST failed. */
  readonly compliant: boolean;
  /** Why there is no verdict, or `null` for a complete run. */
  readonly incomplete: string | null;
  readonly leftovers: readonly Leftover[];
}

/** The worst first. */
const statuses: readonly LineStatus[] = ["fail", "warning", "pass", "skipped"];

/** Combines a requirement's findings, worst first. A partly verified requirement passes with a note. */
export function lineOf({ id, title, level, section }: Requirement, findings: readonly Finding[]): ReportLine {
  const found = findings.map((finding) => ({ finding, status: statusOf(finding) }));
  const status = statuses.find((one) => found.some((entry) => entry.status === one)) ?? "skipped";
  const problems = statuses
    .flatMap((one) => found.flatMap((entry) => (entry.status === one ? problemsOf(entry.finding) : [])))
    .map((problem): Problem =>
      section === recommendationSection ? { ...problem, recommendation: true } : problem,
    );
  const reasons = new Set(findings.flatMap(({ verdict }) => reasonOf(verdict)));
  const reason = problems.length > 0 || reasons.size === 0 ? null : [...reasons].join("; ");
  return { id, title, level, section, problems, reason, status };
}

export function statusOf({ level, verdict }: Finding): LineStatus {
  switch (verdict.is) {
    case "met":
      return "pass";
    case "skipped":
      return "skipped";
    case "suspect":
      return "warning";
    case "violated":
      return level === "MUST" ? "fail" : "warning";
  }
}

function problemsOf({ verdict }: Finding): readonly Problem[] {
  return verdict.is === "violated" || verdict.is === "suspect" ? verdict.problems : [];
}

function reasonOf(verdict: Finding["verdict"]): string[] {
  if (verdict.is === "skipped") return [verdict.reason];
  return verdict.is === "met" && verdict.note !== undefined ? [verdict.note] : [];
}
