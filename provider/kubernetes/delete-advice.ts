// Tells the user how to delete an object that has this package's finalizers, on which a plain `kubectl delete` hangs.
import { shellWord } from "../../gen/libraries";
import { step, type Action, type Message } from "../util/errors";
import type { KubernetesClient } from "./client";
import { hasFinalizer, type KubernetesKind, type KubernetesObject } from "./object";
import { usageOfData, userKinds, type Claimant, type Usage } from "./object-users";

/**
 * The sentences that say what to do about an object whose name is needed. They advise deleting it only if it is known to
 * be unused. A restore from a backup can drop the ownerReference and keep the finalizer, and an older state can lack the
 * owner. Nothing removes the finalizer then.
 *
 * @param alternative What to do without the object, as the start of a sentence: "Choose another name".
 */
export function deleteAdvice(
  kind: KubernetesKind,
  object: KubernetesObject,
  usage: Usage,
  alternative: string,
): Message {
  const { namespace, name } = object.metadata;
  const rename: Action = { do: "chooseName", of: kind.kind };
  const remove: Action = { do: "deleteObject", kind: kind.kind, namespace, name };
  if (usage.is === "used")
    return [`Do not delete it, because ${usage.reason}.`, step(`${alternative}.`, rename)];
  if (usage.is === "unknown") {
    return [
      `It is unknown whether an access or a claim uses it, because ${usage.reason}.`,
      step(`${alternative}, or fix that cause and run the command again.`, rename, { do: "repeat" }),
    ];
  }
  const own = (object.metadata.finalizers ?? []).filter((finalizer) =>
    userKinds.some(({ finalizers }) => finalizer.startsWith(finalizers)),
  );
  if (own.length === 0) return step(`${alternative}, or delete it first.`, rename, remove);
  return step(
    `${alternative}, or remove its finalizers (${own.join(", ")}) and delete it first: ${forceDeleteCommand(kind, object, own)}`,
    rename,
    remove,
  );
}

/** {@link deleteAdvice} for a Secret or ConfigMap whose name the claimant needs. */
export async function takenNameAdvice(
  client: KubernetesClient,
  kind: KubernetesKind,
  object: KubernetesObject,
  claimant: Claimant,
  alternative: string,
): Promise<Message> {
  return deleteAdvice(kind, object, await usageOfData(client, kind, object, claimant), alternative);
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
  return `kubectl patch${where} ${resourceOf(kind)} ${name} --type=merge -p ${shellWord(patch)}`;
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
