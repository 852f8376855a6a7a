import { fieldAt } from "../../kubernetes/fields";

// Warnings that need no cluster, shared by the preview and `review`.

/**
 * A bucket that was created outside Kubernetes has no ObjectBucket, so no check can find it.
 *
 * @param inputs Of a new ObjectBucketClaim.
 * @param isHidden True for a value that the caller cannot show.
 */
export function takeoverRisk(inputs: unknown, isHidden: (value: unknown) => boolean): string | undefined {
  const name = fieldAt(inputs, "spec", "bucketName");
  const policy = fieldAt(inputs, "classPolicy");
  if ((name ?? "") === "" || policy === "Retain" || fieldAt(inputs, "adopt") === true) return undefined;
  const bucket = isHidden(name) ? "a bucket with this bucketName" : `bucket ${JSON.stringify(name)}`;
  const condition = policy === "Delete" ? "" : ", unless the class has the policy Retain";
  return `if ${bucket} already exists, Rook takes it over and will delete it with the claim${condition}`;
}

export function retainIncomplete(objectBucket: string): string {
  return (
    "its class has the policy Retain, but its ObjectBucket still has Delete, so deleting the claim deletes the bucket. " +
    `To keep the data, run \`pulumi refresh\` after: ${retainCommand(objectBucket)}`
  );
}

export function retainCommand(objectBucket: string): string {
  return `kubectl patch objectbucket ${objectBucket} --type=merge -p '{"spec":{"reclaimPolicy":"Retain"}}'`;
}
