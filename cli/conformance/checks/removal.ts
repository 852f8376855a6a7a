import type { Check, Verdict } from "../check";
import type { Context } from "../context";
import type { Exchange } from "../exchange";
import { expectOk, verdict } from "../expectations";

/** Such as "failed to get bucket", or the API server's `buckets.objectstorage.k8s.io "name" not found`. */
const failedLookup =
  /objectstorage\.k8s\.io|\bbucket (object|CR)\b|\b(get|fetch)(t?ing)? (the )?bucket\s*($|:)/i;

function neverWorks(context: Context, verb: "delete" | "revoke"): Exchange | undefined {
  const failure = context.removalFailures.get(verb);
  const works = failure?.code === undefined || context.hasSucceeded(verb) || context.isUnimplemented(failure);
  return works ? undefined : failure;
}

function lookupFailure(context: Context, failure: Exchange | undefined): string | null {
  if (context.contract.list !== "cosi" || failure === undefined || !failedLookup.test(failure.message))
    return null;
  return `${failure.rpc} returned ${failure.answered}. The driver seems to need the Kubernetes Bucket object, which this command does not create`;
}

/** Why the driver cannot be tested, if it reads the Bucket object. The specification does not forbid that. */
export function missingBucketObject(context: Context): string | null {
  return (
    lookupFailure(context, neverWorks(context, "revoke")) ??
    lookupFailure(context, neverWorks(context, "delete"))
  );
}

/** A removal that never works is reported here, once. The checks that would repeat it are not run. */
function removalVerdict(context: Context, verb: "delete" | "revoke"): Verdict | undefined {
  const failure = neverWorks(context, verb);
  if (failure === undefined) return undefined;
  const reason = lookupFailure(context, failure);
  if (reason !== null) return { is: "skipped", reason, unfinished: true };
  return verdict([expectOk(failure, "the driver returned this id in this run")]);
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
