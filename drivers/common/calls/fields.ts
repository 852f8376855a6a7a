import { mapBytes, maximumMapBytes, maximumStringBytes } from "../../../provider/contracts/fields/limits";
import { DriverError } from "../driver-error";

/**
 * Checks a field that is REQUIRED.
 *
 * @throws DriverError `invalid-argument` if it is missing or too long.
 */
export function checkRequired(field: string, value: string): void {
  if (value === "") {
    throw new DriverError("invalid-argument", `${field} is required and was not given`);
  }
  checkSize(field, Buffer.byteLength(value), maximumStringBytes);
}

/**
 * Checks the size of a map field.
 *
 * @throws DriverError `invalid-argument` if it is too large.
 */
export function checkMapSize(field: string, map: ReadonlyMap<string, string>): void {
  checkSize(field, mapBytes(map), maximumMapBytes);
}

function checkSize(field: string, bytes: number, limit: number): void {
  if (bytes > limit) {
    throw new DriverError("invalid-argument", `${field} has ${bytes} bytes, ${limit} are allowed`);
  }
}

/** Values of `AuthenticationType`, which are the same in all contracts. */
const UNKNOWN = 0;
const KEY = 1;
const IAM = 2;

/** Accepts only `Key`. @throws DriverError `invalid-argument` */
export function checkAuthenticationType(type: number): void {
  switch (type) {
    case KEY:
      return;
    case UNKNOWN:
      throw new DriverError("invalid-argument", "authentication_type is required and was not given");
    case IAM:
      throw new DriverError("invalid-argument", "authentication_type IAM is not supported; use Key");
    default:
      throw new DriverError("invalid-argument", `authentication_type ${type} is unknown`);
  }
}
