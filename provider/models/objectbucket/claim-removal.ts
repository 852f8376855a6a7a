import type { KubernetesClient } from "../../kubernetes/client";
import { deletionTargets, requireDeletable } from "../../kubernetes/dry-run";
import { releaseAndDelete } from "../../kubernetes/finalizers";
import { ownedBy, requireOwnedForDelete } from "../../kubernetes/foreign-object";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import {
  configMapKind,
  describe,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
  type ObjectReference,
} from "../../kubernetes/object";
import { isOwnedByUid, isWrittenBy } from "../../kubernetes/ownership";
import type { BucketToDelete } from "../../lifecycle/model";
import { createSentAnnotation } from "../../lifecycle/pending-operation";
import { untrackedCauses } from "../../lifecycle/untracked";
import type { RunContext } from "../../run/context";
import type { ClaimInputs, ClaimId } from "./claim-state";
import { accountAnnotation, finalizer, group, objectBucketClaimKind, objectBucketKind } from "./kinds";
import {
  belongsToClaim,
  bucketStateKey,
  driverStateKey,
  readObjectBucket,
  type ObjectBucketRecord,
} from "./records";
import type { UidReference } from "./status";

/** OBC-083: deletes the ObjectBucket, any Secret and ConfigMap left by an interrupted run, and then the claim. */
export async function removeClaim(
  ctx: RunContext,
  client: KubernetesClient,
  { uid: recorded }: ClaimId,
  inputs: ClaimInputs,
): Promise<void> {
  const { namespace, name, objectBucketName, secretName, configMapName, adopt } = inputs;
  const found = await client.get(objectBucketClaimKind, inputs);
  const uid = recorded === "" ? findUid(found, inputs) : recorded;
  if (uid === undefined) return;
  // Another component's claim with this name is no error, because nothing here is deleted by name alone.
  const { owner, kubernetes } = inputs;
  requireOwnedForDelete(ctx.identity, objectBucketClaimKind, inputs, found, uid, { owner, kubernetes });
  if (found?.metadata.uid === uid && !adopt) {
    requireNothingUntracked(found, [createSentAnnotation, accountAnnotation]);
  }
  await removeOwn(client, objectBucketKind, { name: objectBucketName }, (object) => {
    const record = readObjectBucket(object);
    return belongsToClaim(record, uid) || (record.claimRef === undefined && isWrittenBy(object, inputs));
  });
  const isOwned = (object: KubernetesObject): boolean => isOwnedByUid(object, uid);
  await removeOwn(client, secretKind, { namespace, name: secretName }, isOwned);
  await removeOwn(client, configMapKind, { namespace, name: configMapName }, isOwned);
  await removeOwn(client, objectBucketClaimKind, { namespace, name }, ownedBy(ctx.identity, uid, inputs));
}

/** Finds the claim of a create whose response was lost. */
function findUid(found: KubernetesObject | undefined, inputs: ClaimInputs): string | undefined {
  return found !== undefined && isWrittenBy(found, inputs) ? found.metadata.uid : undefined;
}

/** Throws if one of the annotations shows a bucket or account that no resource in the state has handled. */
export function requireNothingUntracked({ metadata }: KubernetesObject, wanted: readonly string[]): void {
  const { annotations = {} } = metadata;
  const present = wanted.filter((key) => annotations[key] !== undefined);
  if (present.length === 0) return;
  throw new RejectedError(
    "UntrackedResource",
    `${describe(objectBucketClaimKind, metadata)} was not deleted: it may have a bucket or an account that ` +
      `is not in the state (${untrackedCauses}). Run \`pulumi up\` first to adopt it. To delete only the ` +
      `Kubernetes objects, run: kubectl annotate -n ${metadata.namespace ?? ""} objectbucketclaims.${group} ` +
      `${metadata.name} ${present.join("- ")}-`,
  );
}

async function removeOwn(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  isOwn: (object: KubernetesObject) => boolean,
): Promise<void> {
  const found = await client.get(kind, reference);
  if (found !== undefined && isOwn(found)) await releaseAndDelete(client, kind, found, [finalizer]);
}

/**
 * Checks by dry run that the claim and its ObjectBucket can be deleted, before the backend is changed.
 *
 * @param found The live claim, which may be a copy restored from a backup.
 */
export async function requireRemovable(
  client: KubernetesClient,
  { name }: { readonly name: string },
  { uid }: UidReference,
  found: KubernetesObject | undefined,
): Promise<void> {
  const bucket = await client.get(objectBucketKind, { name });
  const ownsBucket = bucket !== undefined && belongsToClaim(readObjectBucket(bucket), uid);
  await requireDeletable(client, [
    ...deletionTargets(objectBucketKind, ownsBucket ? bucket : undefined, [finalizer]),
    ...deletionTargets(objectBucketClaimKind, found, [finalizer]),
  ]);
}

interface BackendBucket {
  readonly bucket: string;
  readonly driver: string;
}

/**
 * Prevents deleting a bucket that another claim uses.
 *
 * @param name The claim's own ObjectBucket. Both it and the state identify the bucket, because it may be missing.
 */
export async function requireUnsharedBucket(
  client: KubernetesClient,
  claim: UidReference,
  name: string,
  deleted: BucketToDelete,
): Promise<void> {
  const found = await client.get(objectBucketKind, { name });
  const own = found === undefined ? undefined : readObjectBucket(found);
  // If the create's outcome is unknown, only the name is available.
  const known = [
    { bucket: deleted.bucketId ?? deleted.name, driver: deleted.driverName },
    ...(own !== undefined && belongsToClaim(own, claim.uid) ? recordedBucket(own) : []),
  ];
  for (const object of await client.list(objectBucketKind)) {
    const record = readObjectBucket(object);
    const { claimRef } = record;
    if (claimRef === undefined || claimRef.uid === claim.uid) continue;
    const shared = recordedBucket(record).find(({ bucket, driver }) =>
      known.some((one) => one.bucket === bucket && one.driver === driver),
    );
    if (shared === undefined) continue;
    throw new RejectedError(
      "BucketInUse",
      `Bucket ${shared.bucket} of driver ${shared.driver} was not deleted with ` +
        `${describe(objectBucketClaimKind, claim)}, because it is also used by ` +
        `${describe(objectBucketClaimKind, claimRef)}. Remove that claim first.`,
    );
  }
}

function recordedBucket({ additionalState }: ObjectBucketRecord): BackendBucket[] {
  const [bucket, driver] = [additionalState[bucketStateKey], additionalState[driverStateKey]];
  return bucket === undefined || driver === undefined ? [] : [{ bucket, driver }];
}
