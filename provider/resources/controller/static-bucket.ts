// COSI's controller deletes a Bucket object along with its claim, even one that the claim names in `existingBucketName`.
// In v1alpha2 it keeps a retained Bucket object, but lets no other claim bind it (OS2-050).
// A replacement deletes first, so the new claim cannot use the same Bucket object, and neither can a revert.
import { stringAt } from "../../kubernetes/fields";
import { describe } from "../../kubernetes/object";
import { bucketClaimKind } from "../../models/objectstorage-v1alpha1/kinds";
import type { RunContext } from "../../run/context";
import { CosiError, revert } from "../../util/errors";
import { containsUnknown } from "../../util/values";
import { hasControllerFinalizer } from "./claim-repair";
import type { Operation, Replacement } from "./kind";
import type { ControlledInputs, ControlledOutputs } from "./state";
import { storedKind } from "./versions";

type Change = Pick<Replacement, "olds" | "news">;

/** The command that keeps the data of a Bucket object when its claim is deleted. */
export function retainCommand(bucket: string): string {
  return `kubectl patch buckets.objectstorage.k8s.io ${bucket} --type=merge -p '{"spec":{"deletionPolicy":"Retain"}}'`;
}

/** `null` if the claim asks for a new bucket. */
export function existingBucketOf({ spec }: ControlledInputs): string | null {
  return stringAt(spec, "existingBucketName");
}

/**
 * Decides from the state, so that the preview stops. Every case in doubt is left to {@link requireBucketOutlivesClaim}.
 *
 * @param changed The inputs that replace the claim. An unknown namespace or name may turn out to be the same.
 */
export async function rejectKeptBucket(
  ctx: RunContext,
  change: Change,
  changed: readonly string[],
): Promise<void> {
  const { olds, news } = change;
  const known = changed.filter(
    (key) => !((key === "namespace" || key === "name") && containsUnknown(news[key])),
  );
  if (!keepsBucketName(change) || known.length === 0 || olds.lost || !olds.ready) return;
  // A replacement whose create has failed has already deleted the claim, and no refresh would show that.
  if ((await ctx.state.read())?.awaitsReplacement(olds.uid) ?? true) return;
  throw keptBucketError(olds, `the change to ${known.join(", ")}`);
}

/** Decides from the live claim, before anything is deleted. Without its finalizer, the controller misses the deletion. */
export async function requireBucketOutlivesClaim({ client }: Operation, change: Change): Promise<void> {
  if (!keepsBucketName(change)) return;
  const { olds } = change;
  const claim = await client.get(storedKind(bucketClaimKind, olds), {
    namespace: olds.namespace,
    name: olds.objectName,
  });
  if (claim === undefined) return;
  if (hasControllerFinalizer(claim) || stringAt(claim, "status", "boundBucketName") !== null)
    throw keptBucketError(olds, "the change");
}

function keepsBucketName({ olds, news }: Change): boolean {
  return existingBucketOf(olds) !== null && existingBucketOf(olds) === existingBucketOf(news);
}

function keptBucketError(olds: ControlledOutputs, change: string): CosiError {
  const bucket = existingBucketOf(olds) ?? "";
  const retain =
    olds.deletionPolicy === "Retain"
      ? ""
      : `First have your platform team run \`${retainCommand(bucket)}\`, and run \`pulumi refresh\`. `;
  const [effect, reference] =
    olds.servedVersion === undefined
      ? [`delete the Bucket object ${bucket}, which the new claim needs as its existingBucketName`, ""]
      : [
          `leave the new claim without a bucket, because the Bucket object ${bucket} can be bound only once`,
          "the new claim in bucketClaimRef, ",
        ];
  return new CosiError("ObjectConflict", [
    `Replacing ${describe(bucketClaimKind, olds)} would ${effect}.`,
    revert(`Revert ${change}, or take these steps to apply it and keep the data.`),
    `${retain}Have a second Bucket object created, with another name, ${reference}the policy Retain, and the status.bucketID of ${bucket} ` +
      "as its existingBucketID. Then set existingBucketName to that name, and repeat the update " +
      "(docs/claims-reference.md#move-a-claim). If the claim no longer exists, run `pulumi up --refresh` instead.",
  ]);
}
