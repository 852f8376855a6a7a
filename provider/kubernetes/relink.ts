import { sameValue } from "../util/values";
import type { KubernetesClient } from "./client";
import { changeObject, retryOnConflict, type ObjectChange } from "./metadata";
import type { KubernetesKind, KubernetesObject, ObjectReference, OwnerReference } from "./object";
import { type StackOwner, isWrittenBy } from "./ownership";

/**
 * Points an object that outlived its claim at the recreated claim. Objects of other stacks and components are not changed.
 *
 * @param writers The component as the program and the state describe it.
 */
export async function relink(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  writers: readonly (StackOwner & { readonly resource: string })[],
  change: ObjectChange,
): Promise<void> {
  await changeObject(client, kind, reference, (object) =>
    writers.some((writer) => isWrittenBy(object, writer)) ? change : undefined,
  );
}

/** Points the ownerReference of a Secret or ConfigMap at its recreated owner, if `isOurs` accepts the object. */
export async function relinkOwner(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  { apiVersion, kind: ownerKind, name, uid }: Pick<OwnerReference, "apiVersion" | "kind" | "name" | "uid">,
  isOwned: (object: KubernetesObject) => boolean,
): Promise<void> {
  await retryOnConflict(client, kind, reference, async (object) => {
    if (!isOwned(object)) return;
    const { resourceVersion, ownerReferences: present = [] } = object.metadata;
    const others = present.filter((owner) => owner.kind !== ownerKind || owner.name !== name);
    const ownerReferences = [...others, { apiVersion, kind: ownerKind, name, uid, controller: true }];
    await client.patch(kind, reference, { metadata: { resourceVersion, ownerReferences } });
  });
}

/**
 * True for a Secret or ConfigMap that has no owner and exactly the data of `original`. A restore from a backup may drop
 * ownerReferences, which leaves only the data to identify the object.
 */
export function isOwnerlessCopy(object: KubernetesObject, original: KubernetesObject): boolean {
  return (object.metadata.ownerReferences ?? []).length === 0 && sameValue(object["data"], original["data"]);
}
