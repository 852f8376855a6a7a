import { sha256 } from "../../../provider/util/values";

/** Longest name of an IAM user (IAM user guide, "IAM and AWS STS quotas"). */
const MAX_USER_NAME = 64;

const ACCOUNT_HASH = 20;
const INTENT_HASH = 40;

/** True for a user name that any instance of this driver could have generated. */
export function isDriversUserName(name: string): boolean {
  return name.startsWith("cosi-");
}

/**
 * The deterministic user name of an account. Its hash rules out accidental collisions, so an untagged user with this
 * name was left by an interrupted grant.
 */
export function accountUserName(driver: string, account: string): string {
  return hashedName(driver, account, "");
}

/** The deterministic name of an account's role. No user of the driver has such a name. */
export function accountRoleName(driver: string, account: string): string {
  return plainUserName(hashedName(driver, account, "-role"));
}

/** True for the name of an account's user or role. */
export function isAccountName(name: string): boolean {
  return /^cosi-.+-[0-9a-f]{20}(-role)?$/s.test(name);
}

/** True for a role name that any instance of this driver could have generated. */
export function isRoleName(name: string): boolean {
  return /^cosi-.+-[0-9a-f]{20}-role$/.test(name);
}

function hashedName(driver: string, account: string, suffix: string): string {
  const hash = sha256(`${driver}\naccount\n${account}`).slice(0, ACCOUNT_HASH);
  const room = MAX_USER_NAME - "cosi--".length - ACCOUNT_HASH - suffix.length;
  // A lone surrogate cannot be encoded in a request.
  return `cosi-${account.slice(0, room).toWellFormed()}-${hash}${suffix}`;
}

/** The IAM user that stands for the intent to create a bucket. */
export function intentUserName(driver: string, bucket: string): string {
  return `cosi-intent-${sha256(`${driver}\nbucket\n${bucket}`).slice(0, INTENT_HASH)}`;
}

/** A user name without the characters that MinIO and Ceph mishandle. The hash in the name keeps it unique. */
export function plainUserName(user: string): string {
  return user.replace(/[+=,]/g, "_");
}
