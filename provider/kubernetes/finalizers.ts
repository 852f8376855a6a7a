import type { KubernetesClient } from "./client";
import { RefusedError, attemptAll } from "./kubernetes-error";
import {
  changeMetadata,
  requireNotTerminating,
  requireUid,
  type MetadataChange,
  requireMetadataPersisted,
} from "./metadata";
import { describe, type KubernetesKind, type KubernetesObject, type ObjectReference } from "./object";
import { setTimeout as pause } from "node:timers/promises";

/**
 * Puts finalizers on an object, beside those that are there.
 *
 * @param known As of {@link changeMetadata}.
 * @throws RefusedError if the object is gone, is another one of the same name, or is being deleted: the server
 *   takes no new finalizer then.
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
  if (object === undefined) {
    throw new RefusedError(
      "ObjectMissing",
      `${describe(kind, reference)} does not exist, so it cannot be protected; ` +
        "`pulumi refresh` and `pulumi up` make it again",
    );
  }
  return object;
}

/**
 * Takes finalizers off an object; one that is gone, or another one of the same name, is left as it is.
 *
 * @param ours UID of the object, or what tells by its marks that it is ours; absent: whichever has the name.
 * @param known As of {@link changeMetadata}.
 */
export async function removeFinalizers(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  ours: string | ((object: KubernetesObject) => boolean) | undefined,
  finalizers: readonly string[],
  known?: KubernetesObject,
): Promise<void> {
  const isOurs =
    typeof ours === "function"
      ? ours
      : ({ metadata }: KubernetesObject): boolean => ours === undefined || metadata.uid === ours;
  const change = (found: KubernetesObject): MetadataChange | undefined => {
    if (!isOurs(found)) return undefined;
    const present = found.metadata.finalizers ?? [];
    const left = present.filter((finalizer) => !finalizers.includes(finalizer));
    return left.length === present.length ? undefined : { finalizers: left };
  };
  await changeMetadata(client, kind, reference, change, known);
}

/**
 * Creates an object, and takes it away again where the server has not kept its marks: nothing is made for it, and no later
 * run would know it.
 *
 * @throws RefusedError of {@link requireMetadataPersisted}.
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

const longestWaitMs = 30_000;
/** The API server tries again, at ever longer intervals, while it cannot list the objects of a definition yet. */
const longestServerWaitMs = 180_000;
const pauseMs = 100;

/** What the API server itself sets on a definition, and takes off when it has removed the objects of the kind. */
const ofServer = "customresourcecleanup.apiextensions.k8s.io";

/**
 * Waits until an object that was deleted is gone.
 *
 * @param uid Of the deleted object: another one of the same name counts as gone.
 * @param own Finalizers that this package sets on objects of this kind.
 * @throws RefusedError after 30 seconds, naming the finalizers that hold the object; after 180 where only the API server's
 * own does.
 */
export async function waitForDeletion(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  uid: string | undefined,
  own: readonly string[] = [],
): Promise<void> {
  const began = Date.now();
  for (;;) {
    const object = await client.get(kind, reference);
    if (object === undefined || object.metadata.uid !== uid) return;
    const finalizers = object.metadata.finalizers ?? [];
    const longest = isOfServer(finalizers) ? longestServerWaitMs : longestWaitMs;
    if (Date.now() - began >= longest) {
      throw new RefusedError(
        "ObjectConflict",
        `${describe(kind, reference)} was deleted but is still there after ${longest / 1000} s: ` +
          holderText(finalizers, own),
      );
    }
    await pause(pauseMs);
  }
}

function isOfServer(finalizers: readonly string[]): boolean {
  return finalizers.length === 1 && finalizers[0] === ofServer;
}

/** Who holds an object, and what to do: ours is taken off by a resource of a stack, any other by whoever set it. */
function holderText(finalizers: readonly string[], own: readonly string[]): string {
  if (finalizers.length === 0) return "no finalizer holds it; run the command again";
  if (isOfServer(finalizers))
    return `the API server has not yet removed what its finalizer ${ofServer} is for; run the command again`;
  const ours = finalizers.filter((finalizer) => own.includes(finalizer));
  const others = finalizers.filter((finalizer) => !own.includes(finalizer));
  const steps = [
    ...(ours.length === 0
      ? []
      : [
          `${ours.join(", ")} is set by pulumi-cosi, and was put on by another run meanwhile: let that run end, and ` +
            "`pulumi up` with the resource in the program takes up what it made",
        ]),
    ...(others.length === 0
      ? []
      : [
          `${ours.length === 0 ? "" : `${others.join(", ")} is not: `}whoever set the finalizer has to take it off`,
        ]),
  ];
  return `held by ${finalizers.join(", ")}; ${steps.join("; ")}, then run the command again`;
}
