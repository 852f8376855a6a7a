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
