import { DriverError, type ErrorKind } from "./driver-error";

/** Callers take these to mean that the object does not exist, and forget it. */
const NOT_CREATED: readonly ErrorKind[] = ["invalid-argument", "out-of-range"];

/**
 * Runs a repeated call's work on an existing object. Argument errors become `failed-precondition`, so that the caller
 * keeps tracking the object.
 *
 * @param object - for example `the bucket`.
 * @param attempt - for example `change its settings`.
 */
export async function updateExisting<T>(
  object: string,
  attempt: string,
  explain: (error: unknown, attempt: string) => DriverError,
  work: () => Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const { kind, report } = explain(error, attempt);
    if (!NOT_CREATED.includes(kind)) throw error;
    throw new DriverError(
      "failed-precondition",
      `${object} exists, but the driver cannot ${attempt}: ${report.cause}`,
      { ...report, cause: error },
    );
  }
}
