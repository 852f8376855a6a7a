import type { Run } from "./model/world";

/** The classes of a sequence's results, worst first. docs/development/sequences.md defines them. */
export const findingClasses = ["harm", "dead end", "safe stop", "wording"] as const;
export type FindingClass = (typeof findingClasses)[number];

export interface Finding {
  readonly class: FindingClass;
  /** The broken rule, or the error code of a stop. It is the same in every sequence that has the fault. */
  readonly title: string;
  readonly message: string;
  /** The error code of the stop whose advice was followed. */
  readonly stop?: string;
}

/** How a run ended, with its warnings and errors. */
export function runText({ stack, command, result }: Pick<Run, "stack" | "command" | "result">): string {
  return `${stack.name}'s ${command.command} ${result.status}:\n${result.output.trim()}`;
}

export function isFailure(finding: Pick<Finding, "class">): boolean {
  return finding.class === "harm" || finding.class === "dead end";
}
