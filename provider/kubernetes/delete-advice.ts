// Tells the user how to delete an object that has this package's finalizers, on which a plain `kubectl delete` hangs.
import { hasFinalizer, type KubernetesKind, type KubernetesObject } from "./object";

/** Matches the finalizers of all API models. */
const modelFinalizer = /^(cosi\.objectstorage\.k8s\.io|objectbucket\.io|cosi\.io|deployment\.pulumi-cosi)\//;

/**
 * The end of a sentence that says how to free an object's name. A restore from a backup can drop the ownerReference and
 * keep the finalizer, and an older state can lack the owner. Nothing removes the finalizer then.
 *
 * @param claimant The object that needs the name. An owner of the same kind and name is its lost predecessor.
 */
export function deleteAdvice(
  kind: KubernetesKind,
  object: KubernetesObject,
  claimant?: { readonly kind: string; readonly name: string },
): string {
  const { ownerReferences = [], finalizers = [] } = object.metadata;
  const own = finalizers.filter((finalizer) => modelFinalizer.test(finalizer));
  if (own.length === 0) return "delete it first.";
  const other = ownerReferences.find(
    (owner) => owner.kind !== claimant?.kind || owner.name !== claimant.name,
  );
  // The finalizer protects the key of another application.
  if (other !== undefined) return `first remove ${other.kind} ${other.name}, which owns it.`;
  return `remove its finalizers (${own.join(", ")}) and delete it first: ${forceDeleteCommand(kind, object, own)}`;
}

/** Builds a command that removes the given finalizers and preserves all others. */
export function removeFinalizersCommand(
  kind: KubernetesKind,
  { metadata }: KubernetesObject,
  finalizers: readonly string[],
): string {
  const { namespace, name, finalizers: present = [] } = metadata;
  const remaining = present.filter((finalizer) => !finalizers.includes(finalizer));
  const patch = JSON.stringify({ metadata: { finalizers: remaining } });
  const where = namespace === undefined ? "" : ` -n ${namespace}`;
  return `kubectl patch${where} ${resourceOf(kind)} ${name} --type=merge -p '${patch}'`;
}

/** Builds a command that deletes an object without changing the backend. */
export function forceDeleteCommand(
  kind: KubernetesKind,
  object: KubernetesObject,
  own: readonly string[],
): string {
  const { namespace, name } = object.metadata;
  const where = namespace === undefined ? "" : ` -n ${namespace}`;
  const finalizers = own.filter((finalizer) => hasFinalizer(object, finalizer));
  return [
    ...(finalizers.length === 0 ? [] : [removeFinalizersCommand(kind, object, finalizers)]),
    ...(object.metadata.deletionTimestamp === undefined
      ? [`kubectl delete${where} ${resourceOf(kind)} ${name} --ignore-not-found --wait=false`]
      : []),
  ].join(" && ");
}

/** Includes the group, because `buckets` alone is ambiguous. */
function resourceOf({ apiVersion, plural }: KubernetesKind): string {
  return apiVersion.includes("/") ? `${plural}.${apiVersion.split("/", 1).join()}` : plural;
}
