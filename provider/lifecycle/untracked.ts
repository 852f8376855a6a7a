import { removeFinalizersCommand } from "../kubernetes/delete-advice";
import { describe, type KubernetesKind, type KubernetesObject } from "../kubernetes/object";
import { step, type Message } from "../util/errors";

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
): Message {
  const command = removeFinalizersCommand(kind, object, finalizers);
  return [
    `${describe(kind, object.metadata)} was not deleted: it may have ${what} in the backend (finalizers: ${finalizers.join(", ")}) ` +
      `that is not in the state (${untrackedCauses}). Run \`pulumi up\` first with the resource declared, then destroy it.`,
    canAbandon
      ? step(`To delete only the Kubernetes object, first run: ${command}`, { do: "kubectl", command })
      : "",
  ];
}
