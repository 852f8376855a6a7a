import { DriverError } from "../../../common/driver-error";
import { rejectionReason } from "../store-error";

/**
 * Waits for a request that applies a setting, and attributes a rejection to the parameter `key`.
 *
 * @throws DriverError `invalid-argument` with the key and the store's response.
 */
export async function setting<T>(key: string, request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    const rejection = rejectionReason(error);
    throw rejection === undefined
      ? error
      : invalidSetting(key, `${rejection}; change or remove the parameter`);
  }
}

/** The error for a setting that cannot be applied. */
export function invalidSetting(key: string, reason: string): DriverError {
  return new DriverError("invalid-argument", `parameters: key "${key}": ${reason}`);
}

/** The error codes for a setting that a bucket does not have. Garage returns status 404 without a code. */
const UNSET = /^NoSuch(BucketPolicy|\w+Configuration)$|ConfigurationNotFound|^NotFound$/;

/** Returns the result of a request, or undefined if the bucket does not have the setting. */
export async function unlessUnset<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof Error && UNSET.test(error.name))) throw error;
    return undefined;
  }
}
