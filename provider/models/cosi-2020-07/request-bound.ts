import { RefusedError } from "../../kubernetes/kubernetes-error";
import { describe } from "../../kubernetes/object";
import type { Kinds } from "./kinds";
import { isBoundThrough, type RequestName } from "./names";

/** K07-100: a request cannot be deleted while accesses are bound through it. */
export function refuseBound(kinds: Kinds, request: RequestName, bindings: readonly string[]): void {
  const own = bindings.filter((entry) => isBoundThrough(entry, request));
  if (own.length === 0) return;
  throw new RefusedError(
    "BucketStillBound",
    `${describe(kinds.bucketRequest, request)} is still bound: ${own.join(", ")}. ` +
      "Delete those BucketAccessRequests first, in the stacks that manage them.",
  );
}
