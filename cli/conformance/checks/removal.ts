import type { Check, Verdict } from "../check";
import type { Context } from "../context";
import { expectOk, verdict } from "../expectations";

/** A removal that never works is reported here, once. The checks that would repeat it are not run. */
function removalVerdict(context: Context, verb: "delete" | "revoke"): Promise<Verdict | undefined> {
  const failure = context.removalFailures.get(verb);
  if (failure?.code === undefined || context.hasSucceeded(verb) || context.isUnimplemented(failure)) {
    return Promise.resolve(undefined);
  }
  return Promise.resolve(verdict([expectOk(failure, "the driver returned this id in this run")]));
}

export const removalChecks: readonly Check[] = [
  {
    ids: { cosi: "GRPC-023", deployment: "DEP-024" },
    recordsOnly: true,
    run: (context) => removalVerdict(context, "delete"),
  },
  {
    ids: { cosi: "GRPC-026", deployment: "DEP-027" },
    recordsOnly: true,
    run: (context) => removalVerdict(context, "revoke"),
  },
];
