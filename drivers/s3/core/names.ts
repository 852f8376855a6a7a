import { DriverError } from "../../common/driver-error";

/** The maximum length of a name in a request. Source: COSI specification, "Size Limits". */
const MAX_NAME = 63;

/**
 * Names that are safe in a path or policy without escaping. Most stores also require lower case, at least three
 * characters and no underscore.
 */
const BUCKET_NAME = /^[A-Za-z0-9][A-Za-z0-9._-]*$/;

/** The characters of IAM user names, which include the account name. */
const ACCOUNT_NAME = /^[A-Za-z0-9+=,.@_-]+$/;

/**
 * Checks the name of a bucket to be created.
 *
 * @throws DriverError `invalid-argument`
 */
export function checkBucketName(field: string, name: string): void {
  checkName(
    field,
    name,
    BUCKET_NAME,
    "letters, digits, dots, dashes and underscores, the first a letter or digit",
  );
}

/**
 * Checks the name of an account.
 *
 * @throws DriverError `invalid-argument`
 */
export function checkAccountName(field: string, name: string): void {
  checkName(field, name, ACCOUNT_NAME, "letters, digits and + = , . @ _ -");
}

/** False for an id that no bucket can have. Such an id is unsafe in a request. */
export function canBeBucket(id: string): boolean {
  return BUCKET_NAME.test(id);
}

function checkName(field: string, name: string, form: RegExp, words: string): void {
  if (name.length > MAX_NAME) {
    throw new DriverError(
      "invalid-argument",
      `${field} has ${name.length} characters, ${MAX_NAME} are allowed`,
    );
  }
  if (!form.test(name)) {
    throw new DriverError("invalid-argument", `${field} must contain only ${words}`);
  }
}
