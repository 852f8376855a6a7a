// Amazon S3 matches the prefix and suffix of a notification against the URL-encoded object key.
import { tryDecodeUri } from "../../util/values";

const ENCODED = /^([\w!.*'()/+-]|%[\dA-F]{2})*$/i;

/** The filter as Amazon S3 needs it. A value that is already in that form is not encoded twice. */
export function encodeAmazonFilter(filter: string): string {
  if (decoded(filter) !== undefined) return filter;
  return encodeURIComponent(filter).replaceAll("%2F", "/").replaceAll("%20", "+").replaceAll("~", "%7E");
}

/** The part of an object key that a filter selects, in whichever form it was declared or stored. */
export function decodeAmazonFilter(filter: string): string {
  return decoded(filter) ?? filter;
}

function decoded(filter: string): string | undefined {
  // Escapes that are not UTF-8, as in "50%ab", cannot be decoded either.
  return ENCODED.test(filter) ? tryDecodeUri(filter.replaceAll("+", " ")) : undefined;
}
