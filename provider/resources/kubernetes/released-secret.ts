// A cluster's move to COSI v1alpha2 deletes every claim. So the platform first removes the owner references to claims.
import type { KubernetesClient } from "../../kubernetes/client";
import type { DataObjectInputs } from "../../kubernetes/data-object-format";
import { describe, secretKind, type KubernetesObject } from "../../kubernetes/object";
import type { DataObjectRecord } from "../../lifecycle/data-object";
import { bucketClaimKind, group } from "../../models/objectstorage-v1alpha1/kinds";
import { refreshAfterMove } from "../../models/objectstorage-v1alpha2/moved";
import { servedKind } from "../../models/objectstorage-v1alpha2/served-kind";
import { CosiError } from "../../util/errors";

type Recorded = DataObjectInputs & DataObjectRecord;

export function hasCosiClaim({ owner }: Recorded): boolean {
  return owner.kind === bucketClaimKind.kind && owner.apiVersion.startsWith(`${group}/`);
}

/** True for the very Secret of the state, if it has no claim as its owner and the recorded claim has gone with v1alpha1. */
export async function isReleasedForMove(
  client: KubernetesClient,
  found: KubernetesObject | undefined,
  recorded: Recorded,
): Promise<boolean> {
  const { namespace, owner, uid } = recorded;
  if (!hasCosiClaim(recorded) || found?.metadata.uid !== uid) return false;
  if (found.metadata.ownerReferences?.some(({ kind }) => kind === owner.kind)) return false;
  const kind = await servedKind(client, bucketClaimKind);
  if (kind === bucketClaimKind) return false;
  return (await client.get(kind, { namespace, name: owner.name }))?.metadata.uid !== owner.uid;
}

/** Kubernetes would delete a Secret that names the old claim as its owner again. */
export function ownerIsGone(secret: Recorded): CosiError {
  return new CosiError(
    "UnusableCrd",
    `${describe(secretKind, secret)} belongs to a claim of ${bucketClaimKind.apiVersion}, which the cluster no longer serves. ${refreshAfterMove}`,
  );
}
