import type { KubernetesClient } from "../../kubernetes/client";
import { changeStatus } from "../../kubernetes/metadata";
import type { KubernetesKind, ObjectReference } from "../../kubernetes/object";
import { readStatus } from "./records";
import type { Phase } from "./specs";

export interface PhaseStatus {
  readonly phase: Phase;
  /** Must not contain credentials. Kinds without a `message` field drop it. */
  readonly message?: string;
}

/** Patches the status if it differs. Does nothing if the object is missing or has another UID. */
export async function setPhase(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference & { readonly uid?: string | undefined },
  { phase, message = "" }: PhaseStatus,
): Promise<void> {
  await changeStatus(client, kind, { namespace: reference.namespace, name: reference.name }, (object) => {
    if (reference.uid !== undefined && object.metadata.uid !== reference.uid) return undefined;
    const now = readStatus(object);
    const same = now.phase === phase && now.message === message;
    return same ? undefined : { phase, message: message === "" ? null : message };
  });
}
