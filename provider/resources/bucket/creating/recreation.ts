// `--replace` creates a lost bucket or database again under its old name and ID. Its keys are then dead or without rights,
// although no input of their accesses has changed. So the bucket stores when that happened, and its accesses treat every
// earlier key as the key of another bucket, also in a retry (DATA-016).
import { ownerOf } from "../../../contracts/metadata";
import type { RunContext } from "../../../run/context";
import { askStore, scopeInAnyStore } from "../../store/store-presence";
import type { BucketHistory, BucketInputs } from "../state";

/** Call before a create. Adds `__recreatedAt` to its inputs, from which it reaches the outputs, even after a failure. */
export async function withRecreation(
  ctx: RunContext,
  inputs: BucketInputs,
  history: BucketHistory,
): Promise<BucketInputs> {
  const { driver, name = "", logicalName, objects, existingBucketId } = inputs;
  // `--replace` passes no state. The accesses of a claim are replaced with it in any case.
  const mayBeForced = (history.stored ?? objects ?? existingBucketId) === undefined;
  if (!mayBeForced || ctx.drivers.of(driver.seed).isNew) return inputs;
  const stored = (await ctx.state.read())?.createdBucket(name, driver.seed);
  if (stored === undefined) return inputs;
  const subject = { driver, name: logicalName, bucketId: stored.bucketId, askingOwner: ownerOf(driver) };
  const scope = await scopeInAnyStore(ctx, subject);
  if (scope !== undefined) await askStore(ctx, subject, scope, "bucket");
  // The retry of a failed update can repeat `--replace`, and then finds the new bucket.
  const time = scope?.presence === "missing" ? new Date().toISOString() : stored.recreatedAt;
  return withRecreationOf({ __recreatedAt: time }, inputs);
}

/** Keeps the time through an update. */
export function withRecreationOf(
  { __recreatedAt }: { readonly __recreatedAt?: string | undefined },
  inputs: BucketInputs,
): BucketInputs {
  return __recreatedAt === undefined ? inputs : { ...inputs, __recreatedAt };
}
