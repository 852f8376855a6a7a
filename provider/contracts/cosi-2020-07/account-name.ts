import { sha256 } from "../../util/values";

/** Names in the core have at most 63 characters; an access object's may have 253. */
const READABLE = 46;
const HASH = 16;

/**
 * The name that the bundled driver gives the account of an access. It includes a hash of the bucket, because accesses in
 * two clusters can have the same name.
 */
export function accountNameOf(bucket: string, access: string): string {
  const hash = sha256(`${bucket}\n${access}`, HASH);
  return `${access.slice(0, READABLE)}-${hash}`;
}
