import { GetBucketLocationCommand, type S3Client, S3ServiceException } from "@aws-sdk/client-s3";
import { DriverError, type DriverErrorOptions } from "../../../common/driver-error";
import { isRejection, rejectionReason } from "../store-error";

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
    throw rejection === undefined ? error : rejectedParameter(key, rejection);
  }
}

/** The error for a setting that cannot be applied. */
export function invalidSetting(key: string, reason: string, options?: DriverErrorOptions): DriverError {
  return new DriverError("invalid-argument", `parameters: key "${key}": ${reason}`, options);
}

/** The error for a parameter whose setting the store has rejected. */
export function rejectedParameter(key: string, problem: string): DriverError {
  return invalidSetting(key, problem, {
    reason: "ParameterRejected",
    advice: "change or remove the parameter",
  });
}

/** The error codes for a setting that a bucket does not have. */
const UNSET = /^NoSuch(BucketPolicy|\w+Configuration)$|ConfigurationNotFound/;

/** Returns the result of a request, or undefined if the bucket does not have the setting. */
export async function unlessUnset<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    const isStores404 = isBare404(error) && error.$metadata.requestId !== undefined;
    if (!isStores404 && !(error instanceof Error && UNSET.test(error.name))) throw error;
    return undefined;
  }
}

/**
 * Like {@link unlessUnset}, for the settings whose absence Garage reports with an empty 404. Envoy sends the same if it
 * has no route, so that response counts only if it comes both before and after one from the store.
 */
export async function unlessUnsetOrEmpty<T>(
  s3: S3Client,
  Bucket: string,
  read: () => Promise<T>,
): Promise<T | undefined> {
  const isEmpty = (error: unknown) => isBare404(error) && !Number(error.$response?.headers["content-length"]);
  try {
    return await unlessUnset(read());
  } catch (error) {
    if (!isEmpty(error)) throw error;
  }
  await s3.send(new GetBucketLocationCommand({ Bucket })).catch((error: unknown) => {
    if (!isRejection(error)) throw error;
  });
  return unlessUnset(read()).catch((error: unknown) => {
    if (!isEmpty(error)) throw error;
    return undefined;
  });
}

/** The SDK makes this name up for a 404 without an error code. */
function isBare404(error: unknown): error is S3ServiceException {
  return error instanceof S3ServiceException && error.name === "NotFound";
}
