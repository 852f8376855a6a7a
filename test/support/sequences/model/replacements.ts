import { bucketIn, continues, driverOf, type BucketSpec } from "./program";
import { declarationsFor, type Address, type Run } from "./world";

/** The declaration that takes an earlier one's place in this run; `undefined` if the resource is deleted. */
export function successorOf({ stack, command }: Run, earlier: BucketSpec): BucketSpec | undefined {
  if (command.command === "destroy") return undefined;
  return stack.program.buckets.find((bucket) => continues(bucket, earlier));
}

/** True if the edit changes an input that identifies the bucket. */
export function changesIdentity(earlier: BucketSpec, later: BucketSpec): boolean {
  // Removing an explicit name keeps it.
  const isRenamed = later.bucket !== earlier.bucket && (later.bucket !== undefined || later.adopts);
  const isMoved =
    !later.usesOtherNamespace !== !earlier.usesOtherNamespace || driverOf(later) !== driverOf(earlier);
  const hasOtherClass = !later.ownClass !== !earlier.ownClass;
  return (
    isRenamed ||
    isMoved ||
    hasOtherClass ||
    later.adopts !== earlier.adopts ||
    later.parameter !== earlier.parameter
  );
}

/** True if `--replace`, `replacementTrigger` or `replaceWith` can replace the resource. */
export function isForced(run: Run, bucket: BucketSpec): boolean {
  const { stack, command } = run;
  if (command.replace === bucket.slot && command.role === undefined) return true;
  const earlier = stack.inForce.flatMap(({ buckets }) => buckets);
  const options = [bucket, ...earlier.filter((each) => continues(bucket, each))];
  if (options.some(({ trigger }) => trigger !== undefined && trigger !== bucket.trigger)) return true;
  return options
    .flatMap(({ replaceWith }) => bucketIn(stack.program, replaceWith) ?? [])
    .some(
      (leader) =>
        stack.program.buckets.indexOf(leader) < stack.program.buckets.indexOf(bucket) &&
        mayBeReplaced(run, leader),
    );
}

export function mayBeReplaced(run: Run, bucket: BucketSpec): boolean {
  const earlier = run.stack.inForce
    .flatMap(({ buckets }) => buckets)
    .filter((each) => continues(bucket, each));
  // A resource that shares a bucket is replaced along with it.
  const isShared = bucket.shares !== undefined;
  return isShared || isForced(run, bucket) || earlier.some((each) => changesIdentity(each, bucket));
}

export function isDisposable({ policy, protectData }: BucketSpec): boolean {
  return policy === "Delete" && !protectData;
}

export function wasDeclaredBeforeFailure({ stack, reverts }: Run, address: Address): boolean {
  return declarationsFor(address, stack.inForce.slice(0, 1), reverts?.state ?? []).length > 0;
}

// `replaceWith` on a disposable bucket asks for its deletion whenever the other bucket is replaced. The manual describes
// that under "Limits of `protectData`". But the advice of an error must not be what causes the deletion.

/**
 * True if the bucket is replaced by force, and not only because the user has followed advice: to replace the bucket that
 * its `replaceWith` names, or to remove that option. A user who has emptied a bucket repeats their own command.
 */
export function isForcedOnPurpose(run: Run, bucket: BucketSpec): boolean {
  const { stack, command } = run;
  if (command.isAdvised !== true || command.emptied !== undefined) return isForced(run, bucket);
  const inForce = stack.inForce.map((program) => ({
    ...program,
    buckets: program.buckets.map((each) => ({ ...each, replaceWith: undefined })),
  }));
  return isForced(
    { ...run, stack: { ...stack, inForce }, command: { ...command, replace: undefined } },
    bucket,
  );
}

/** Without `emptyOnDelete` such a revert stops, and its advice must keep the data. */
export function isResetByRevert(run: Run, address: Address): boolean {
  return (
    wasDeclaredBeforeFailure(run, address) &&
    declarationsFor(address, [run.stack.program], run.stack.state).some(
      (bucket) =>
        isDisposable(bucket) &&
        bucket.settings.includes("empty") &&
        bucket.replaceWith !== undefined &&
        isForcedOnPurpose(run, bucket),
    )
  );
}
