import { reportText, type FailureReport } from "../../provider/contracts/failure-report";

/**
 * Contract-independent error kinds, named after the gRPC codes. `permission-denied` and `unauthenticated` refer to the
 * driver's own backend credentials. `out-of-range` is a valid value that the backend does not support.
 */
export type ErrorKind =
  | "invalid-argument"
  | "out-of-range"
  | "not-found"
  | "already-exists"
  | "failed-precondition"
  | "permission-denied"
  | "unauthenticated"
  | "resource-exhausted"
  | "aborted"
  | "unavailable"
  | "internal";

export interface DriverErrorOptions extends ErrorOptions, Omit<FailureReport, "cause"> {
  /** The operation and its object, such as `create bucket "photos"`. */
  readonly attempt?: string;
}

/** An expected failure. Its texts contain no secrets. The handler adds the operation and the object. */
export class DriverError extends Error {
  override readonly name = "DriverError";
  readonly report: FailureReport;

  /** @param problem - what is wrong, without advice. It may start with "it" or "its" for the object of the call. */
  constructor(
    readonly kind: ErrorKind,
    problem: string,
    { reason, advice, attempt, ...options }: DriverErrorOptions = {},
  ) {
    const report = { reason, cause: problem, advice };
    super(attempt === undefined ? reportText(report) : `cannot ${attempt}: ${reportText(report)}`, options);
    this.report = report;
  }
}
