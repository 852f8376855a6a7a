// After a cluster's move to v1alpha2, another object continues each claim and access of v1alpha1. It has the old name
// and the old ownership annotations, but a new UID.
import type { KubernetesClient } from "../../../kubernetes/client";
import { stringAt } from "../../../kubernetes/fields";
import { isDeletableBy } from "../../../kubernetes/foreign-object";
import { describe, type KubernetesObject } from "../../../kubernetes/object";
import { unservedVersionIn } from "../../../kubernetes/unserved-version";
import {
  apiVersion,
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
} from "../../../models/objectstorage-v1alpha2/kinds";
import { movedFrom, refreshAfterMove } from "../../../models/objectstorage-v1alpha2/moved";
import type { RunContext } from "../../../run/context";
import { CosiError } from "../../../util/errors";
import { ifAllowed } from "../kind";
import type { ControlledOutputs } from "../state";

/** True if a request has failed because the cluster serves COSI's v1alpha2 instead. */
export function isUpgraded(error: unknown): boolean {
  return unservedVersionIn(error)?.served.includes(apiVersion) === true;
}

/** The object that continues an entry of v1alpha1. A claim counts only if it has the entry's own bucket. */
export async function findCounterpart(
  ctx: RunContext,
  client: KubernetesClient,
  state: ControlledOutputs,
): Promise<KubernetesObject | undefined> {
  const isClaim = state.claimUid === undefined;
  const reference = { namespace: state.namespace, name: state.objectName };
  const found = await client.get(isClaim ? bucketClaimKind : bucketAccessKind, reference);
  if (found === undefined || movedFrom(found) === undefined) return undefined;
  if (!isDeletableBy(ctx.identity, found, state.uid, state)) return undefined;
  return !isClaim || (await hasBucketOf(client, found, state)) ? found : undefined;
}

async function hasBucketOf(
  client: KubernetesClient,
  claim: KubernetesObject,
  { uid, bucketName, bucketId }: ControlledOutputs,
): Promise<boolean> {
  // A claim that became ready only after its update had failed has no bucket in the state.
  if (bucketName === undefined) return movedFrom(claim) === uid;
  if (stringAt(claim, "spec", "existingBucketName") !== bucketName) return false;
  const bucket = await ifAllowed(client.get(bucketKind, { name: bucketName }));
  if (bucket === null) return true;
  // A user who could not read the old Bucket has stored its name in place of its ID.
  const isOwnId = bucketId === bucketName || stringAt(bucket, "spec", "existingBucketID") === bucketId;
  return bucket !== undefined && isOwnId;
}

/**
 * Call with the error of an update or a delete, before the way through for an unserved version. That way would abandon an
 * object that a refresh can still reach.
 *
 * @throws CosiError if the entry's object has been moved.
 */
export async function rejectIfMoved(
  ctx: RunContext,
  state: ControlledOutputs,
  error: unknown,
): Promise<void> {
  if (!isUpgraded(error)) return;
  const client = await ctx.clusters.connect(state.kubernetes ?? {});
  const found = await findCounterpart(ctx, client, state);
  if (found === undefined) return;
  const kind = state.claimUid === undefined ? bucketClaimKind : bucketAccessKind;
  throw new CosiError(
    "UnusableCrd",
    `${describe(kind, found.metadata)} has been moved to ${apiVersion}. ${refreshAfterMove}`,
  );
}
