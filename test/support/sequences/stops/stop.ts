import type { Step } from "../../../../provider/util/errors";
import { isCausedByFault, isForeseen } from "../model/rejections";
import { shownSteps } from "../model/shown-advice";
import type { Run } from "../model/world";

/** A run that the package has ended with an error, although no injected fault has struck it. */
export interface Stop {
  readonly run: Run;
  /** The output from the first error on. */
  readonly error: string;
  readonly code: string;
  /** The advice in that output, in its order. */
  readonly steps: readonly Step[];
  /** The model knows a situation that calls for this error, and finds it in the programs and the stores. */
  readonly isForeseen: boolean;
  /** The run follows a failed update or an import, after which the package may stop instead of guessing. */
  readonly isInRecovery: boolean;
}

/** Call it before the model has recorded the run. */
export function stopOf(run: Run): Stop | undefined {
  const { result, stack } = run;
  if (result.status !== "failed" || isCausedByFault(run)) return undefined;
  const error = result.output.slice(Math.max(0, result.output.indexOf("error: ")));
  const [, code = "an error without a code"] = /\[([A-Z]\w+)\] /.exec(error) ?? [];
  const isInRecovery = stack.inForce.length > 1 || stack.hasImported;
  return {
    run,
    error,
    code,
    steps: shownSteps(result.steps, error),
    isForeseen: isForeseen(run),
    isInRecovery,
  };
}
