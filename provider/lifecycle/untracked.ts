import { describe, type KubernetesKind, type KubernetesObject } from "../kubernetes/object";

export function presentFinalizers({ metadata }: KubernetesObject, own: readonly string[]): string[] {
  return own.filter((finalizer) => metadata.finalizers?.includes(finalizer) === true);
}

/** The reasons why a backend object can be missing from the state. */
export const untrackedCauses =
  "after `retainOnDelete` on a single child, `pulumi state delete` or an interrupted run";

/**
 * The message for an object whose finalizers no resource in the state would remove.
 *
 * @param what The backend object, such as "an account".
 * @param canAbandon False if the Kubernetes object is the only record of it.
 */
export function untrackedMessage(
  kind: KubernetesKind,
  object: KubernetesObject,
  finalizers: readonly string[],
  what: string,
  canAbandon = true,
): string {
  return (
    `${describe(kind, object.metadata)} was not deleted: it may have ${what} in the backend (finalizers: ${finalizers.join(", ")}) ` +
    `that is not in the state (${untrackedCauses}). Run \`pulumi up\` first with the resource declared, then destroy it.` +
    (canAbandon
      ? ` To delete only the Kubernetes object, first run: ${removeFinalizersCommand(kind, object, finalizers)}`
      : "")
  );
}

/** Builds a command that removes the given finalizers and preserves all others. */
function removeFinalizersCommand(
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
  const finalizers = presentFinalizers(object, own);
  return [
    ...(finalizers.length === 0 ? [] : [removeFinalizersCommand(kind, object, finalizers)]),
    ...(object.metadata.deletionTimestamp === undefined
      ? [`kubectl delete${where} ${resourceOf(kind)} ${name} --ignore-not-found --wait=false`]
      : []),
  ].join(" && ");
}

/** Includes the group, because `buckets` alone is ambiguous. */
function resourceOf({ apiVersion, plural }: KubernetesKind): string {
  return `${plural}.${apiVersion.split("/", 1).join()}`;
}
