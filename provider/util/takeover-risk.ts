import { readRecord } from "./values";

/**
 * The warning of the preview and `review` about an explicit `bucketName`.
 * A bucket that was created outside Kubernetes has no ObjectBucket, so no check can find it.
 *
 * @param inputs Of a new ObjectBucketClaim.
 * @param isHidden True for a value that the caller cannot show.
 */
export function takeoverRisk(inputs: unknown, isHidden: (value: unknown) => boolean): string | undefined {
  const { spec, classPolicy: policy, adopt } = readRecord(inputs);
  const name = readRecord(spec)["bucketName"];
  if ((name ?? "") === "" || policy === "Retain" || adopt === true) return undefined;
  const bucket = isHidden(name) ? "a bucket with this bucketName" : `bucket ${JSON.stringify(name)}`;
  const condition = policy === "Delete" ? "" : ", unless the class has the policy Retain";
  return `if ${bucket} already exists, Rook takes it over and will delete it with the claim${condition}`;
}
