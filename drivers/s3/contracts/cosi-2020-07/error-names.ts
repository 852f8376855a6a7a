import { ForeignAccountError } from "../../../common/calls/owner-guard";
import { DriverError, type ErrorKind } from "../../../common/driver-error";

/** The RPC prefixes of the proposal's error names. */
export type Call = "CREATE" | "DELETE" | "GRANT" | "REVOKE";

const everywhere: Partial<Record<ErrorKind, string>> = {
  "invalid-argument": "INVALID_ARGUMENT",
  "out-of-range": "INVALID_ARGUMENT",
  "permission-denied": "INVALID_CREDENTIALS",
  unauthenticated: "INVALID_CREDENTIALS",
  internal: "INTERNAL_ERROR",
};

/**
 * The proposal's error names by kind. Other kinds, such as an unreachable store, get only a gRPC code, because the
 * closest name would stop callers from retrying. Source: COSI proposal of 2020-07-08, gRPC Definitions.
 */
const suffixes: Readonly<Record<Call, Partial<Record<ErrorKind, string>>>> = {
  CREATE: { ...everywhere, "already-exists": "ALREADY_EXISTS" },
  DELETE: { ...everywhere, aborted: "DELETE_INPROGRESS" },
  GRANT: { ...everywhere, "not-found": "BUCKET_DOESNOT_EXIST" },
  REVOKE: everywhere,
};

/** An error whose name in the proposal cannot be derived from its kind. */
export class NamedError extends DriverError {
  constructor(
    readonly errorName: string,
    message: string,
  ) {
    super("invalid-argument", message);
  }
}

/** The proposal's name for an error, if it has one. */
export function errorNamesOf(call: Call): (error: unknown, kind: ErrorKind) => string | undefined {
  return (error, kind) => {
    if (error instanceof NamedError) return error.errorName;
    if (error instanceof ForeignAccountError) return `${call}_INVALID_PRINCIPAL`;
    const suffix = suffixes[call][kind];
    return suffix === undefined ? undefined : `${call}_${suffix}`;
  };
}
