import type { KubernetesClient } from "../kubernetes/client";
import {
  isLocked,
  objectOf,
  type DataFormat,
  type DataObjectContent,
  type DataObjectInputs,
} from "../kubernetes/data-object-format";
import { requireCreatable } from "../kubernetes/dry-run";
import { fieldAt } from "../kubernetes/fields";
import { releaseAndDelete } from "../kubernetes/finalizers";
import { requireOwnedByUid } from "../kubernetes/foreign-object";
import { customEntriesAnnotation, customEntriesPatch } from "../kubernetes/keyless-entries";
import { KubernetesError, RejectedError } from "../kubernetes/kubernetes-error";
import { retryOnConflict, withNulls } from "../kubernetes/metadata";
import { adoptedAnnotation, isAdopted } from "../kubernetes/adoption";
import {
  issuedAnnotation,
  keyWrittenAtAnnotation,
  ownKeysSinceAnnotation,
  writtenAtAnnotation,
} from "../kubernetes/names";
import { describe, secretKind, type KubernetesObject } from "../kubernetes/object";
import { targetOutput } from "../kubernetes/target";
import { stateFormat } from "../pulumi/state-format";
import { readRecord } from "../util/values";

/** The outputs that a Secret or ConfigMap has in addition to its inputs. */
export interface DataObjectRecord {
  uid: string | null;
  /** Differences that the last refresh found. */
  drift?: string[] | null | undefined;
  /** The annotation that a Secret last got. A new schedule changes it, but not the Secret's inputs. */
  __nextRotation?: string;
}

/** The inputs that Secret and ConfigMap share. */
export const dataObjectKeys = [
  "kubernetes",
  "namespace",
  "name",
  "owner",
  "data",
  "labels",
  "annotations",
  "finalizer",
] as const satisfies readonly (keyof DataObjectInputs)[];

export function dataObjectOutputs(outputs: DataObjectInputs & DataObjectRecord) {
  const { kubernetes, namespace, name, owner, data, labels, annotations, finalizer, uid, drift } = outputs;
  return {
    kubernetes: targetOutput(kubernetes),
    namespace,
    name,
    owner,
    data,
    labels: labels ?? null,
    annotations: annotations ?? null,
    finalizer: finalizer ?? null,
    uid,
    drift,
    schemaVersion: stateFormat,
  };
}

/** Labels and annotations that an earlier run wrote. */
export type WrittenMetadata = Pick<DataObjectInputs, "labels" | "annotations">;

/** {@link writeDataObject} for an object that belongs to its ownerReference. @throws RejectedError for another owner. */
export function createOrUpdate(
  client: KubernetesClient,
  format: DataFormat,
  inputs: DataObjectInputs,
  former?: WrittenMetadata,
): Promise<KubernetesObject> {
  return writeDataObject(client, format, inputs, former, async (found) => {
    await requireOwnedByUid(client, format.kind, found, inputs.owner);
    return undefined;
  });
}

/**
 * Creates a Secret or ConfigMap, or updates it in place. Recreates it if it is terminating, or if it is immutable
 * and its data must change.
 *
 * @param former The previous labels and annotations, so that obsolete ones are removed.
 * @param prepare Throws if an existing object must not be changed. Returns a patch if only a part may be.
 */
export async function writeDataObject(
  client: KubernetesClient,
  format: DataFormat,
  inputs: DataObjectContent,
  former: WrittenMetadata | undefined,
  prepare: (found: KubernetesObject) => Promise<object | undefined> | undefined,
): Promise<KubernetesObject> {
  const { kind } = format;
  const { __customEntries: custom } = inputs;
  const create = () => {
    const recorded = { ...inputs.annotations, ...(custom && { [customEntriesAnnotation]: custom }) };
    return client.create(kind, objectOf(format, custom ? { ...inputs, annotations: recorded } : inputs));
  };
  // On the first write, a conflict reveals an existing object without an extra read.
  let found = former === undefined ? undefined : await client.get(kind, inputs);
  if (found === undefined) {
    try {
      return await create();
    } catch (error) {
      if (!(error instanceof KubernetesError && error.conflict)) throw error;
      found = await client.get(kind, inputs);
      if (found === undefined) throw error;
    }
  }
  const update = async (object: KubernetesObject): Promise<KubernetesObject | undefined> => {
    const partial = await prepare(object);
    const write = (patch: object) =>
      client.patch(kind, inputs, kind === secretKind ? withHolderNotes(object, patch, custom) : patch);
    if (partial !== undefined) return write(partial);
    if (object.metadata.deletionTimestamp === undefined && !isLocked(format, object, inputs))
      return write(patchOf(format, inputs, object, former));
    await requireRecreatable(client, format, inputs);
    await removeDataObject(client, format, inputs, object);
    return undefined;
  };
  return (await retryOnConflict(client, kind, inputs, update, found)) ?? create();
}

/** Adds the annotations from which keys/ later tells which Pods hold a key. */
function withHolderNotes(found: KubernetesObject, patch: object, custom: string | undefined): object {
  const metadata = readRecord(fieldAt(patch, "metadata"));
  const written = readRecord(metadata["annotations"]);
  const notes = { ...writeTimes(found, patch, written), ...customEntriesPatch(found, patch, custom) };
  return { ...patch, metadata: { ...metadata, annotations: { ...written, ...notes } } };
}

/** Dates a write that changes the data: Pods that started earlier may have the old data. */
function writeTimes(
  found: KubernetesObject,
  patch: object,
  written: Readonly<Record<string, unknown>>,
): object {
  const changesData = Object.entries(readRecord(fieldAt(patch, "data"))).some(
    ([key, value]) => value !== (fieldAt(found, "data", key) ?? null),
  );
  if (!changesData) return {};
  // Whole seconds, like the times of Pods.
  const time = new Date().toISOString().replace(/\.\d+/, "");
  return Object.fromEntries(
    [writtenAtAnnotation, ...keyTimeAnnotations(found, written)].map((name) => [name, time]),
  );
}

/**
 * The annotations that date a write which replaces the Secret's key. With them, `status` can tell a Pod with a revoked key
 * from a Pod that is only older than some other write, or that has the user's own key.
 */
function keyTimeAnnotations(found: KubernetesObject, written: Readonly<Record<string, unknown>>): string[] {
  const [before, after] = [found.metadata.annotations?.[issuedAnnotation], written[issuedAnnotation]];
  if (typeof after !== "string" || after === before) return [];
  if (before !== undefined)
    return [keyWrittenAtAnnotation, ...(before === "unknown" ? [ownKeysSinceAnnotation] : [])];
  const isAdoption = adoptedAnnotation in written && !isAdopted(found);
  return isAdoption ? [keyWrittenAtAnnotation, ownKeysSinceAnnotation] : [];
}

/** Prevents deleting an object that workloads use if the API server would reject its replacement. */
export async function requireRecreatable(
  client: KubernetesClient,
  format: DataFormat,
  inputs: DataObjectContent,
): Promise<void> {
  try {
    await requireCreatable(client, format.kind, objectOf(format, inputs));
  } catch (error) {
    if (!(error instanceof KubernetesError && error.rejected)) throw error;
    throw new RejectedError(
      "KubernetesRejected",
      `${describe(format.kind, inputs)} must be recreated, but a dry run failed, so it was left unchanged. ` +
        error.detail,
      { cause: error },
    );
  }
}

/** A merge patch replaces whole lists, so it includes foreign owners and finalizers and is conditional. */
function patchOf(
  format: DataFormat,
  inputs: DataObjectContent,
  found: KubernetesObject,
  former: WrittenMetadata | undefined,
): object {
  const { metadata, data } = objectOf(format, inputs);
  const otherOwners = (found.metadata.ownerReferences ?? []).filter(({ uid }) => uid !== inputs.owner?.uid);
  const otherFinalizers = (found.metadata.finalizers ?? []).filter((entry) => entry !== inputs.finalizer);
  return {
    metadata: {
      resourceVersion: found.metadata.resourceVersion,
      labels: { ...withNulls(former?.labels), ...metadata.labels },
      annotations: { ...withNulls(former?.annotations), ...metadata.annotations },
      ownerReferences: [...otherOwners, ...(metadata.ownerReferences ?? [])],
      finalizers: [...otherFinalizers, ...(metadata.finalizers ?? [])],
    },
    data: { ...withNulls(found["data"]), ...data },
  };
}

export async function removeDataObject(
  client: KubernetesClient,
  { kind }: DataFormat,
  inputs: DataObjectContent,
  found: KubernetesObject,
): Promise<void> {
  await releaseAndDelete(client, kind, found, typeof inputs.finalizer === "string" ? [inputs.finalizer] : []);
}
