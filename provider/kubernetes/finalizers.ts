import type { KubernetesClient } from "./client";
import { KubernetesError, RejectedError, attemptAll } from "./kubernetes-error";
import {
  changeMetadata,
  requireNotTerminating,
  requireUid,
  type MetadataChange,
  requireMetadataPersisted,
  missingObject,
} from "./metadata";
import {
  describe,
  type KubernetesKind,
  type KubernetesObject,
  type ObjectReference,
  hasFinalizer,
} from "./object";
import { setTimeout as pause } from "node:timers/promises";

/** The object's finalizers with one more, for a patch. */
export function withFinalizer({ metadata }: KubernetesObject, finalizer: string): string[] {
  return [...new Set([...(metadata.finalizers ?? []), finalizer])];
}

export function withoutFinalizer({ metadata }: KubernetesObject, finalizer: string): string[] {
  return (metadata.finalizers ?? []).filter((entry) => entry !== finalizer);
}

/** @param subject The object in the message, such as `Bucket`. */
export function finalizerDrift(subject: string, object: KubernetesObject, finalizer: string): string[] {
  return hasFinalizer(object, finalizer) ? [] : [`${subject}'s finalizer ${finalizer} is missing`];
}

/**
 * Adds the finalizers that are missing.
 *
 * @param known See {@link changeMetadata}.
 * @throws RejectedError if the object is missing, has another UID or is terminating.
 */
export async function addFinalizers(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  uid: string | undefined,
  finalizers: readonly string[],
  known?: KubernetesObject,
): Promise<KubernetesObject> {
  const change = (found: KubernetesObject): MetadataChange | undefined => {
    requireUid(kind, reference, found, uid);
    const present = found.metadata.finalizers ?? [];
    const missing = finalizers.filter((finalizer) => !present.includes(finalizer));
    if (missing.length === 0) return undefined;
    requireNotTerminating(kind, reference, found);
    return { finalizers: [...present, ...missing] };
  };
  const object = await changeMetadata(client, kind, reference, change, known);
  if (object === undefined) throw missingObject(kind, reference);
  return object;
}

/**
 * Removes finalizers. Does nothing if the object is missing or belongs to someone else.
 *
 * @param owned The object's UID or an ownership test. If absent, any object with the name matches.
 * @param known See {@link changeMetadata}.
 */
export async function removeFinalizers(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  owned: string | ((object: KubernetesObject) => boolean) | undefined,
  finalizers: readonly string[],
  known?: KubernetesObject,
): Promise<void> {
  const isOwned =
    typeof owned === "function"
      ? owned
      : ({ metadata }: KubernetesObject): boolean => owned === undefined || metadata.uid === owned;
  const change = (found: KubernetesObject): MetadataChange | undefined => {
    if (!isOwned(found)) return undefined;
    const present = found.metadata.finalizers ?? [];
    const left = present.filter((finalizer) => !finalizers.includes(finalizer));
    return left.length === present.length ? undefined : { finalizers: left };
  };
  await changeMetadata(client, kind, reference, change, known);
}

/**
 * Creates an object, and deletes it again if admission removed its ownership metadata: no later run would
 * recognize it.
 *
 * @throws RejectedError
 */
export async function createVerified(
  client: KubernetesClient,
  kind: KubernetesKind,
  object: KubernetesObject,
): Promise<KubernetesObject> {
  const created = await client.create(kind, object);
  const { uid } = created.metadata;
  const { finalizers = [] } = object.metadata;
  try {
    requireMetadataPersisted(kind, object.metadata, object.metadata, created);
  } catch (error) {
    if (uid !== undefined) {
      await attemptAll([
        () => removeFinalizers(client, kind, object.metadata, uid, finalizers),
        () => client.delete(kind, object.metadata, { uid }),
      ]);
    }
    throw error;
  }
  return created;
}

/** Like {@link createVerified}. If the name is taken, returns the existing object for the caller to validate. */
export async function createOrGet(
  client: KubernetesClient,
  kind: KubernetesKind,
  object: KubernetesObject,
): Promise<{ found: KubernetesObject; existed: boolean }> {
  try {
    return { found: await createVerified(client, kind, object), existed: false };
  } catch (error) {
    if (!(error instanceof KubernetesError && error.conflict)) throw error;
    const found = await client.get(kind, object.metadata);
    if (found === undefined) throw error;
    return { found, existed: true };
  }
}

/** Removes the given finalizers from an object that was just read, deletes it and waits for the deletion. */
export async function releaseAndDelete(
  client: KubernetesClient,
  kind: KubernetesKind,
  found: KubernetesObject,
  own: readonly string[],
): Promise<void> {
  const { uid, namespace, name } = found.metadata;
  const reference = { namespace, name };
  await removeFinalizers(client, kind, reference, uid, own, found);
  const isDeleted = uid !== undefined && (await client.delete(kind, reference, { uid }));
  if (!isDeleted) await waitForDeletion(client, kind, reference, uid, own);
}

const deletionTimeoutMs = 30_000;
/** The API server's CRD cleanup backs off while it cannot list the custom resources. */
const crdCleanupTimeoutMs = 180_000;
const pauseMs = 100;

const crdCleanupFinalizer = "customresourcecleanup.apiextensions.k8s.io";

/**
 * Waits until a deleted object is gone, or replaced by one with another UID.
 *
 * @param own The finalizers that this package sets on the kind.
 * @throws RejectedError after 30 seconds, or after 180 if only the API server's CRD finalizer remains.
 */
export async function waitForDeletion(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  uid: string | undefined,
  own: readonly string[] = [],
): Promise<void> {
  const startedAt = Date.now();
  for (;;) {
    const object = await client.get(kind, reference);
    if (object === undefined || object.metadata.uid !== uid) return;
    const finalizers = object.metadata.finalizers ?? [];
    const timeoutMs = isCrdCleanup(finalizers) ? crdCleanupTimeoutMs : deletionTimeoutMs;
    if (Date.now() - startedAt >= timeoutMs) {
      throw new RejectedError(
        "DeletionBlocked",
        `${describe(kind, reference)} is still terminating after ${timeoutMs / 1000} s. ${describeBlockers(finalizers, own)}`,
      );
    }
    await pause(pauseMs);
  }
}

function isCrdCleanup(finalizers: readonly string[]): boolean {
  return finalizers.length === 1 && finalizers[0] === crdCleanupFinalizer;
}

/** Explains which finalizers block a deletion and who must remove them. */
function describeBlockers(finalizers: readonly string[], own: readonly string[]): string {
  if (finalizers.length === 0) return "It has no finalizers. Run the command again.";
  if (isCrdCleanup(finalizers))
    return `The API server has not finished its cleanup (${crdCleanupFinalizer}). Run the command again.`;
  const owned = finalizers.filter((finalizer) => own.includes(finalizer));
  const others = finalizers.filter((finalizer) => !own.includes(finalizer));
  const steps = [
    ...(owned.length === 0
      ? []
      : [
          `Another Pulumi operation added ${owned.join(", ")}. Wait for it to finish, then run \`pulumi up\` with ` +
            `the resource declared to adopt what it created.`,
        ]),
    ...(others.length === 0 ? [] : [`The owner of ${others.join(", ")} must remove it.`]),
  ];
  return `Blocking finalizers: ${finalizers.join(", ")}. ${steps.join(" ")} Then run the command again.`;
}
