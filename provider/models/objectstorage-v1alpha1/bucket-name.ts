import { s3NameProblem } from "../../contracts/fields/s3-name";
import { objectNameProblem } from "../../kubernetes/names";

/** The COSI release whose naming scheme for Bucket objects is used. */
export type BucketNameFormat = "v0.2.2" | "v0.2.0";

const formats: readonly string[] = ["v0.2.2", "v0.2.0"] satisfies BucketNameFormat[];

/** Leaves room for a 36-character UID in a 63-character name. */
const longestClassName = 27;

/** Names a claim's Bucket object. The driver receives the same name. */
export function bucketNameOf(format: BucketNameFormat, claimUid: string, className: string): string {
  return format === "v0.2.0" ? `${className}${claimUid}` : `bucket-${claimUid}`;
}

/** The UID makes the name unique, so that no other claim can have used it. */
export function prefixedBucketName(prefix: string, claimUid: string): string {
  return `${prefix.replace(/-$/, "")}-${claimUid}`;
}

/** The name is that of the Bucket object too. */
export function bucketNameProblem(name: string): string | undefined {
  return s3NameProblem(name) ?? objectNameProblem(name);
}

export function bucketNamePrefixProblem(prefix: string): string | undefined {
  const base = prefix.replace(/-$/, "");
  // A dash and a 36-character UID follow.
  return s3NameProblem(base, { minLength: 1, maxLength: 26 }) ?? objectNameProblem(base);
}

export function bucketNameFormatProblem(format: BucketNameFormat, className: string): string | undefined {
  if (!formats.includes(format)) return `is ${JSON.stringify(format)}. Use "v0.2.2" or "v0.2.0"`;
  if (format !== "v0.2.0" || className.length <= longestClassName) return undefined;
  return (
    `"v0.2.0" allows class names of at most ${longestClassName} characters, but ${JSON.stringify(className)} ` +
    `has ${className.length}. Use "v0.2.2" or a shorter class name`
  );
}
