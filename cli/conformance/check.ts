import type { Context } from "./context";
import type { Level, Specification } from "./requirements/requirement";

/** A prerequisite of a check. */
export type Need = "bucket" | "access" | "command" | "store" | "proc";

/** A deviation from the expected behaviour. Part of the `--json` format. */
export interface Problem {
  /** The request or process action, without secrets. */
  readonly sent: string;
  readonly answered: string;
  readonly wanted: string;
  /** The expectation is this package's own, not the specification's. */
  readonly recommendation?: true;
  /** An input that works around the problem, with its reason. */
  readonly option?: string;
}

/** `violated` fails a MUST and is a warning otherwise. `suspect` is always a warning. */
export type Verdict =
  | { readonly is: "met"; readonly note?: string }
  | { readonly is: "violated" | "suspect"; readonly problems: readonly Problem[] }
  | {
      readonly is: "skipped";
      readonly reason: string;
      /** The check should have run but could not finish. For a MUST, the run has no verdict. */
      readonly unfinished?: true;
    };

/** Tests all or part of a requirement. Checks are shared by the contracts, which differ mainly in names. */
export interface Check {
  /** The requirement's ID in each specification that has it. */
  readonly ids: Readonly<Partial<Record<Specification, string>>>;
  /** Lowers the level of this part of the requirement. */
  readonly level?: "SHOULD";
  /** The check is skipped if one is missing. */
  readonly needs?: readonly Need[];
  /** Earlier requirements that this check builds on. It is not run if one has failed, so the cause is reported once. */
  readonly dependsOn?: readonly Check["ids"][];
  /** Runs after all other checks, because it inspects their calls. */
  readonly last?: boolean;
  /** Only inspects recorded calls, so it also runs after a crash. */
  readonly recordsOnly?: boolean;
  /**
   * @returns `undefined` if the check does not apply.
   * @throws InconclusiveError if its setup fails.
   */
  run(context: Context): Verdict | undefined | Promise<Verdict | undefined>;
}

export interface Finding {
  readonly level: Level;
  readonly verdict: Verdict;
}
