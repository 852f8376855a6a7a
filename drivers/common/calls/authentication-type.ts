import { DriverError } from "../driver-error";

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
