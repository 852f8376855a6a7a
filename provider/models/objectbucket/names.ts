import { s3NameProblem } from "../../contracts/fields/s3-name";
import { sha256 } from "../../util/values";

/**
 * How a bucket is named if the claim sets no `bucketName`. `prefixAndUid` appends the claim's UID to
 * `generateBucketName`. `namespaceAndName` joins the claim's namespace, its name and a hash of both.
 */
export type BucketNaming = "prefixAndUid" | "namespaceAndName";

/** How a claim's ObjectBucket is named. `hashed` appends a hash, so that names cannot collide. */
export type ObjectBucketNaming = "plain" | "hashed";

export interface ClaimName {
  readonly namespace: string;
  readonly name: string;
}

/** From the S3 bucket naming rules. */
const maxBucketName = 63;

/** Leaves room for a hyphen and a 36-character UID. */
const maxPrefix = 26;

/** The limit for a DNS subdomain name (RFC 1123). */
const maxObjectName = 253;

const hashLength = 8;

/** OBC-052. Operators append a random UUID, but the claim's UID makes retries idempotent. */
export function generatedBucketName(prefix: string, uid: string): string {
  return `${truncate(prefix, maxPrefix)}-${uid}`;
}

/** OBC-054. The hash distinguishes `a-b`/`c` from `a`/`b-c`. */
export function namedBucketName(claim: ClaimName): string {
  return hashed(`${claim.namespace}-${claim.name}`, claim, maxBucketName);
}

/** OBC-055, OBC-056: the name that existing tools expect. A name that is too long is truncated and hashed. */
export function objectBucketNameOf(claim: ClaimName, naming: ObjectBucketNaming = "plain"): string {
  const plain = `obc-${claim.namespace}-${claim.name}`;
  if (naming === "plain" && plain.length <= maxObjectName) return plain;
  return hashed(plain, claim, maxObjectName);
}

/** OBC-057. The UID prevents a new claim from getting the account of an earlier one. */
export function accountNameOf({ namespace, name, uid }: ClaimName & { readonly uid: string }): string {
  const readable = `obc-${namespace}-${name}`.replace(/[^a-z0-9-]/g, "-").slice(0, maxPrefix);
  return `${readable}-${uid}`;
}

/** Set on all four objects. Its value may be truncated, so use it only for listing. */
export const provisionerLabel = "bucket-provisioner";

/** OBC-053: a bucket's name must follow the naming rules of S3. */
export function bucketNameProblem(name: string): string | undefined {
  return s3NameProblem(name);
}

/** OBC-053. The appended UID satisfies the minimum length. */
export function bucketPrefixProblem(prefix: string): string | undefined {
  const problem = s3NameProblem(prefix, { minLength: 1 });
  return problem && `${problem}. A "-" and the claim's UID are appended to it`;
}

/** Appends a hash of the claim, truncating the name to fit. */
function hashed(name: string, { namespace, name: claimName }: ClaimName, maxLength: number): string {
  const hash = sha256(`${namespace}/${claimName}`, hashLength);
  return `${truncate(name, maxLength - hashLength - 1)}-${hash}`;
}

/** Also removes trailing separators, which are invalid. */
function truncate(name: string, length: number): string {
  return name.slice(0, length).replace(/[.-]+$/, "");
}
