import type { KubernetesClient } from "../../../provider/kubernetes/client";
import type { KubernetesKind, ObjectReference } from "../../../provider/kubernetes/object";

/** Force-deletes an object by removing its finalizers first. */
export async function forceDelete(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
): Promise<void> {
  await client.patch(kind, reference, { metadata: { finalizers: null } });
  await client.delete(kind, reference);
  if ((await client.get(kind, reference)) !== undefined) throw new Error(`${reference.name} is still there`);
}

/** Makes a harmless change, so that an earlier watch sees the object's current content. */
export async function touch(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
): Promise<void> {
  await client.patch(kind, reference, { metadata: { labels: { touched: String(Date.now()) } } });
}
