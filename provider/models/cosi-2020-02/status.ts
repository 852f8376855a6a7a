import type { KubernetesClient } from "../../kubernetes/client";
import { changeStatus } from "../../kubernetes/metadata";
import type { KubernetesKind, KubernetesObject, ObjectReference } from "../../kubernetes/object";
import { conditionsOf } from "./records";
import type { BucketPhase, ContentPhase } from "./specs";

/** Omitted fields are unchanged. */
export interface StatusChange {
  readonly phase?: BucketPhase | ContentPhase;
  /** BucketContent only. `""` removes the message. Must not contain credentials. */
  readonly message?: string;
  /** The condition `Deleting`. */
  readonly isDeleting?: boolean;
  readonly bucketContentName?: string;
}

/** Without `uid`, any object of the name matches. */
export type StatusTarget = ObjectReference & { readonly uid?: string | undefined };

/** Patches the status fields that differ. Does nothing if the object is missing or has another UID. */
export async function writeStatus(
  client: KubernetesClient,
  kind: KubernetesKind,
  { namespace, name, uid }: StatusTarget,
  change: StatusChange | ((object: KubernetesObject) => StatusChange | undefined),
): Promise<void> {
  await changeStatus(client, kind, { namespace, name }, (object) => {
    if (uid !== undefined && object.metadata.uid !== uid) return undefined;
    const desired = typeof change === "function" ? change(object) : change;
    return desired === undefined ? undefined : patchOf(object, desired);
  });
}

function patchOf(
  object: KubernetesObject,
  { isDeleting, ...fields }: StatusChange,
): Record<string, unknown> | undefined {
  const status = (object["status"] ?? {}) as Record<string, unknown>;
  const patch: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(fields)) {
    if ((status[key] ?? "") !== value) patch[key] = value === "" ? null : value;
  }
  const conditions = isDeleting === undefined ? undefined : withDeleting(object, isDeleting);
  if (conditions !== undefined) patch["conditions"] = conditions;
  return Object.keys(patch).length === 0 ? undefined : patch;
}

/** The updated conditions; `undefined` if nothing changes. */
function withDeleting(object: KubernetesObject, isDeleting: boolean): Record<string, unknown>[] | undefined {
  const conditions = conditionsOf(object);
  const others = conditions.filter(({ type }) => type !== "Deleting");
  const now = conditions.find(({ type }) => type === "Deleting");
  if ((now?.["status"] === "True") === isDeleting && (isDeleting || now === undefined)) return undefined;
  if (!isDeleting) return others;
  return [
    ...others,
    {
      type: "Deleting",
      status: "True",
      reason: "ResourceDeleted",
      message: "the resource was deleted from its Pulumi stack",
      lastTransitionTime: new Date().toISOString(),
    },
  ];
}
