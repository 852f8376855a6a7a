import { setTimeout as pause } from "node:timers/promises";
import { readRecord } from "../util/values";
import type { KubernetesClient } from "./client";
import { KubernetesError, RejectedError } from "./kubernetes-error";
import {
  describe,
  type KubernetesKind,
  type KubernetesObject,
  type ObjectMetadata,
  type ObjectReference,
} from "./object";

/** How long to retry while others modify the object. */
const conflictWaitMs = 60_000;
/** Repeated conflicts at the same resourceVersion are not caused by concurrent writes. */
const maxUnexplainedConflicts = 10;
const maxDelayMs = 200;

export type MetadataChange = Partial<Pick<ObjectMetadata, "finalizers">> & {
  annotations?: Record<string, string | null>;
  labels?: Record<string, string | null>;
};

/** A JSON merge patch. */
export interface ObjectChange {
  readonly metadata?: MetadataChange;
  readonly spec?: Readonly<Record<string, unknown>>;
}

/**
 * Updates metadata by compare-and-swap, retrying on conflicts. `change` returns `undefined` to skip the write.
 *
 * @param known A recent copy of the object, which saves the first read.
 * @returns The updated object, or `undefined` if it does not exist.
 */
export function changeMetadata(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  change: (object: KubernetesObject) => MetadataChange | undefined,
  known?: KubernetesObject,
): Promise<KubernetesObject | undefined> {
  const step = (object: KubernetesObject): ObjectChange | undefined => {
    const metadata = change(object);
    return metadata === undefined ? undefined : { metadata };
  };
  return changeObject(client, kind, reference, step, known);
}

/**
 * Like {@link changeMetadata}, but can also change `spec`.
 *
 * @throws RejectedError if admission removes an added annotation or finalizer.
 */
export function changeObject(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  change: (object: KubernetesObject) => ObjectChange | undefined,
  known?: KubernetesObject,
): Promise<KubernetesObject | undefined> {
  const step = async (object: KubernetesObject): Promise<KubernetesObject> => {
    const changed = change(object);
    if (changed === undefined) return object;
    const { resourceVersion } = object.metadata;
    const written = await client.patch(kind, reference, {
      ...changed,
      metadata: { ...changed.metadata, resourceVersion },
    });
    requireMetadataPersisted(kind, reference, changed.metadata ?? {}, written, object);
    return written;
  };
  return retryOnConflict(client, kind, reference, step, known);
}

/** Like {@link changeMetadata}, for the status subresource. */
export function changeStatus(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  change: (object: KubernetesObject) => Readonly<Record<string, unknown>> | undefined,
  known?: KubernetesObject,
): Promise<KubernetesObject | undefined> {
  const step = async (object: KubernetesObject): Promise<KubernetesObject> => {
    const status = change(object);
    if (status === undefined) return object;
    return client.patchStatus(kind, reference, status, object.metadata.resourceVersion);
  };
  return retryOnConflict(client, kind, reference, step, known);
}

/**
 * Reads an object and runs `step` on it, repeating both after a 409.
 *
 * @param known See {@link changeMetadata}.
 * @returns The result of `step`, or `undefined` if the object does not exist.
 */
export async function retryOnConflict<Result>(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  step: (object: KubernetesObject) => Promise<Result>,
  known?: KubernetesObject,
): Promise<Result | undefined> {
  const deadline = Date.now() + conflictWaitMs;
  let version: string | undefined;
  let unexplained = 0;
  for (let count = 1; ; count += 1) {
    const object = (count === 1 ? known : undefined) ?? (await client.get(kind, reference));
    if (object === undefined) return undefined;
    unexplained = object.metadata.resourceVersion === version ? unexplained + 1 : 0;
    version = object.metadata.resourceVersion;
    try {
      return await step(object);
    } catch (error) {
      if (error instanceof KubernetesError && error.notFound) return undefined;
      if (!(error instanceof KubernetesError && error.conflict)) throw error;
      if (unexplained + 1 >= maxUnexplainedConflicts || Date.now() > deadline) throw error;
      // Jitter keeps concurrent writers from colliding again.
      await pause(Math.random() * Math.min(20 * count, maxDelayMs));
    }
  }
}

/** @throws RejectedError if the object does not have the recorded UID. */
export function requireUid(
  kind: KubernetesKind,
  reference: ObjectReference,
  object: KubernetesObject,
  uid: string | undefined,
): void {
  if (uid === undefined || object.metadata.uid === uid) return;
  throw new RejectedError(
    "ForeignObject",
    `${describe(kind, reference)} was replaced by another object: its UID is ` +
      `${object.metadata.uid ?? "absent"}, but ${uid} is recorded. Run \`pulumi refresh\`.`,
  );
}

/** @throws RejectedError if the object has a deletionTimestamp. */
export function requireNotTerminating(
  kind: KubernetesKind,
  reference: ObjectReference,
  object: KubernetesObject,
): void {
  if (object.metadata.deletionTimestamp === undefined) return;
  throw new RejectedError(
    "ObjectTerminating",
    `${describe(kind, reference)} is being deleted (since ${object.metadata.deletionTimestamp}). ` +
      "If that was a mistake, see docs/recovery.md. To finish the deletion, run " +
      "`pulumi destroy --target <URN> --target-dependents`. Under policy Delete, that also deletes the data.",
  );
}

/** Only this package's annotations are needed for recovery. */
const ownAnnotations = "pulumi-cosi/";

/** The metadata of a write. `null` removes an annotation. */
export interface RequestedMetadata extends Pick<ObjectMetadata, "finalizers" | "ownerReferences"> {
  readonly annotations?: Readonly<Record<string, string | null>>;
}

/**
 * Checks that mutating admission did not strip the annotations, finalizers or ownerReferences of a write. They
 * must be stored before the driver is called.
 *
 * @param before The object before the write. Metadata that it already had is not checked.
 * @throws RejectedError
 */
export function requireMetadataPersisted(
  kind: KubernetesKind,
  reference: ObjectReference,
  requested: RequestedMetadata,
  { metadata }: KubernetesObject,
  before?: KubernetesObject,
): void {
  const { annotations = {}, finalizers = [], ownerReferences = [] } = metadata;
  const had: RequestedMetadata = before?.metadata ?? {};
  const lost = [
    ...Object.entries(requested.annotations ?? {})
      .filter(([key, value]) => key.startsWith(ownAnnotations) && value !== null)
      .filter(([key, value]) => annotations[key] !== value && had.annotations?.[key] !== value)
      .map(([key]) => `annotation ${key}`),
    ...(requested.finalizers ?? [])
      .filter((finalizer) => !finalizers.includes(finalizer) && had.finalizers?.includes(finalizer) !== true)
      .map((finalizer) => `finalizer ${finalizer}`),
    ...(requested.ownerReferences ?? [])
      .filter(
        ({ uid }) => ![...ownerReferences, ...(had.ownerReferences ?? [])].some((one) => one.uid === uid),
      )
      .map((owner) => `ownerReference to ${owner.kind} ${owner.name}`),
  ];
  if (lost.length === 0) return;
  throw new RejectedError(
    "MetadataRemoved",
    `${describe(kind, reference)} was stored without its ${lost.join(", ")}, probably because of a mutating ` +
      `admission policy. This metadata is needed to track backend resources. Exempt ${ownAnnotations}* ` +
      `annotations and pulumi-cosi's finalizers and ownerReferences from the policy, then run the command ` +
      `again.`,
  );
}

/** The merge patch that removes every key of a map. */
export function withNulls(map: unknown): Record<string, null> {
  return Object.fromEntries(Object.keys(readRecord(map)).map((key) => [key, null]));
}

/** The error for a missing object that the stack manages. */
export function missingObject(kind: KubernetesKind, reference: ObjectReference): RejectedError {
  return new RejectedError(
    "ObjectMissing",
    `${describe(kind, reference)} does not exist. Run \`pulumi up --refresh\` to recreate it.`,
  );
}

/** Reads an object. @throws RejectedError if it is missing, or if the reference has another UID. */
export async function getRequired(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference & { readonly uid?: string },
): Promise<KubernetesObject> {
  const found = await client.get(kind, reference);
  if (found === undefined) throw missingObject(kind, reference);
  requireUid(kind, reference, found, reference.uid);
  return found;
}
