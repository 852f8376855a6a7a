import { bucketIn, continues, driverOf, type BucketSpec } from "./program";
import type { Run } from "./world";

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
  return isRenamed || isMoved || later.adopts !== earlier.adopts || later.parameter !== earlier.parameter;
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
