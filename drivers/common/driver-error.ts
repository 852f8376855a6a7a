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

/**
 * An expected failure. The message gives the reason without secrets. The handler adds the operation and the object.
 */
export class DriverError extends Error {
  override readonly name = "DriverError";

  constructor(
    readonly kind: ErrorKind,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}
