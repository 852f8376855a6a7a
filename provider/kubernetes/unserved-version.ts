// An API server returns 404 for every object of a version that it no longer serves, although the objects may still exist.
import { AsyncLocalStorage } from "node:async_hooks";
import { RejectedError } from "./kubernetes-error";
import { describe, type KubernetesKind, type ObjectReference } from "./object";

/** The cluster serves a kind only in other versions, so nothing is known about its objects. */
export class UnservedVersionError extends RejectedError {
  /** The cause, without advice. Completes the name of an object. */
  readonly problem: string;

  /** @param reference With the name `*` for all objects of the kind. */
  constructor(
    readonly kind: KubernetesKind,
    readonly reference: ObjectReference,
    readonly served: readonly string[],
  ) {
    const problem = `needs ${kind.apiVersion}, but the cluster serves only ${served.join(", ")}.`;
    super("UnusableCrd", [
      `${reference.name === "*" ? `The kind ${kind.kind}` : describe(kind, reference)} ${problem}`,
      "Have the cluster serve the required version, or use an AppBucket with a driver, which needs no CRDs",
      "(docs/clusters.md#an-api-version-that-is-no-longer-served).",
    ]);
    this.problem = problem;
  }
}

/** Finds the error in a thrown value or its causes. */
export function unservedVersionIn(error: unknown): UnservedVersionError | undefined {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (cause instanceof UnservedVersionError) return cause;
  }
  return undefined;
}

const abandoned = new AsyncLocalStorage<string>();

/** Runs an action whose reads and deletes find no objects of this API version, if the cluster does not serve it. */
export function abandoningVersion<T>(apiVersion: string, action: () => Promise<T>): Promise<T> {
  return abandoned.run(apiVersion, action);
}

/** Rethrows the error, unless it is about a version that the caller has abandoned. */
export function ignoreIfAbandoned(error: unknown): undefined {
  if (error instanceof UnservedVersionError && error.kind.apiVersion === abandoned.getStore())
    return undefined;
  throw error;
}
