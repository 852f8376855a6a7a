import { randomUUID } from "node:crypto";
import { sha256 } from "../../../../provider/util/values";

/** Account and bucket names have at most 63 characters. */
const READABLE = 42;
const HASH = 20;

/** The deterministic name of the account that is created with a bucket. */
export function createdAccountName(bucket: string): string {
  return nameOf(bucket, "create");
}

/**
 * The account name for a grant, which has no name in this contract.
 *
 * @param id Identifies the request across retries. Without it, every grant creates a new account.
 */
export function grantedAccountName(bucket: string, id: string = randomUUID()): string {
  return nameOf(bucket, "grant", id);
}

/** A readable name that does not collide with the account names of other contracts. */
function nameOf(bucket: string, ...parts: readonly string[]): string {
  const text = ["cosi-2020-02", bucket, ...parts].join("\n");
  return `${bucket.slice(0, READABLE)}-${sha256(text, HASH)}`;
}
