import { status } from "@grpc/grpc-js";

export type Recovery = "retry" | "three-attempts" | "final";

export function codeName(code: number): string {
  return status[code] ?? `code ${code}`;
}

const recoveries = new Map<number, Recovery>([
  [status.CANCELLED, "retry"],
  [status.DEADLINE_EXCEEDED, "retry"],
  [status.RESOURCE_EXHAUSTED, "retry"],
  [status.ABORTED, "retry"],
  [status.UNAVAILABLE, "retry"],
  [status.INVALID_ARGUMENT, "final"],
  [status.NOT_FOUND, "final"],
  [status.ALREADY_EXISTS, "final"],
  [status.PERMISSION_DENIED, "final"],
  [status.FAILED_PRECONDITION, "final"],
  [status.OUT_OF_RANGE, "final"],
  [status.UNIMPLEMENTED, "final"],
  [status.DATA_LOSS, "final"],
  [status.UNAUTHENTICATED, "final"],
]);

/** UNKNOWN, INTERNAL and unrecognized codes get three attempts. Source: COSI specification, Error Scheme. */
export function recoveryOf(code: number): Recovery {
  return recoveries.get(code) ?? "three-attempts";
}

const unknownOutcomes = new Set<number>([
  status.CANCELLED,
  status.UNKNOWN,
  status.DEADLINE_EXCEEDED,
  status.INTERNAL,
  status.UNAVAILABLE,
]);

/** True if a call that failed with this code may have taken effect. */
export function leavesOutcomeUnknown(code: number): boolean {
  return unknownOutcomes.has(code) || status[code] === undefined;
}

/** The short name of an RPC, such as `DriverCreateBucket`. */
export function rpcName(method: { readonly path: string }): string {
  return method.path.slice(method.path.lastIndexOf("/") + 1);
}
