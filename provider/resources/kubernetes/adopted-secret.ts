/*
 * A Secret with `adoptSecret`. The component owns single entries, and only while they have the values that it wrote. The
 * values that it overwrites return when it is removed.
 *
 * The cluster has both records, so that a killed run or an older state loses neither (DATA-016). The overwritten data is
 * in a second Secret: an annotation would reveal it, and a key of the same Secret would hand it to the workloads.
 */
import {
  adoptedAnnotation,
  adoptionOf,
  backupOf,
  isAdopted,
  type Adoption,
  type Entries,
} from "../../kubernetes/adoption";
import type { KubernetesClient } from "../../kubernetes/client";
import {
  addedKeyIn,
  decoded,
  isLocked,
  objectOf,
  secretFormat,
  type DataObjectContent,
} from "../../kubernetes/data-object-format";
import { stringAt } from "../../kubernetes/fields";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { retryOnConflict, withNulls } from "../../kubernetes/metadata";
import { describe, pathOf, secretKind, type KubernetesObject } from "../../kubernetes/object";
import { isOwnedByUid } from "../../kubernetes/ownership";
import type { DataObjectRecord, WrittenMetadata } from "../../lifecycle/data-object";
import type { Logger } from "../../util/logger";
import { select } from "../../util/select";
import { canonical, isRecord, mapValues, sha256 } from "../../util/values";

const backupAnnotation = "pulumi-cosi/backup-of";
/** Marks a backup that an edit has caused, so it is younger than the component's values. */
const afterEditAnnotation = "pulumi-cosi/after-edit";

export type SharedContent = DataObjectContent & { readonly adoptSecret?: boolean };

/** What the state says that the component wrote. */
export type Written = WrittenMetadata & Partial<Pick<DataObjectContent, "data"> & DataObjectRecord>;

/** True if the component manages single entries of the Secret, or will after its next write. */
export function isShared(found: KubernetesObject, { adoptSecret }: SharedContent): boolean {
  return adoptSecret === true || isAdopted(found);
}

/** True if the component owns the whole Secret. Older state does not say whether the program had `adoptSecret`. */
export function isExclusive(found: KubernetesObject, state: { readonly __exclusive?: boolean }): boolean {
  return state.__exclusive === true && !isAdopted(found);
}

/** The content with which the Secret is created if it does not exist. */
export function withCreationRecord<Content extends SharedContent>(content: Content): Content {
  if (content.adoptSecret !== true) return content;
  const record = { ...recordOfOwnSecret(content), digests: mapValues(content.data, digestOf) };
  return { ...content, annotations: { ...content.annotations, [adoptedAnnotation]: JSON.stringify(record) } };
}

/** The Secret without the keys that others manage. */
export function managedPart(found: KubernetesObject, content: SharedContent): KubernetesObject {
  if (!isShared(found, content)) return found;
  const keys = [...(adoptionOf(found)?.keys ?? []), ...Object.keys(content.data)];
  return { ...found, data: select(dataOf(found), keys) };
}

/** The data that the component last wrote, even if the state is older. It has no value of anyone else. */
export function writtenData(found: KubernetesObject, { data }: DataObjectContent): Record<string, string> {
  const record = adoptionOf(found);
  return { ...data, ...(record && ownValues(found, record, data)) };
}

/**
 * The record of a Secret that this stack has written. Until this release writes it with `adoptSecret`, it has no digests,
 * and the API server knows who wrote each value. The state does not: a refresh of release 0.5.0 stored those of others.
 *
 * @param written Decides only if `managedFields` were cleared, or the Secret was restored from a copy.
 */
export async function currentRecord(
  client: KubernetesClient,
  found: KubernetesObject,
  ...written: readonly Written[]
): Promise<Adoption> {
  const record = adoptionOf(found) ?? recordOfOwnSecret(...written);
  if (record.digests !== undefined) return record;
  const ownKeys = await client.getWrittenKeys(found.metadata);
  if (ownKeys.length === 0 && record.created !== true) return record;
  // A write does not change the manager of a value that it leaves as it is.
  const backup = record.created === true ? undefined : await readBackup(client, found);
  const saved = backup === undefined ? {} : decoded(secretFormat, backup);
  const isOwnValue = ([key, value]: [string, string]) =>
    ownKeys.length === 0
      ? written.some(({ data }) => data?.[key] === value)
      : ownKeys.includes(key) || saved[key] === value;
  const own = Object.fromEntries(Object.entries(decoded(secretFormat, found)).filter(isOwnValue));
  const keys = record.created === true ? [...new Set([...record.keys, ...ownKeys])] : record.keys;
  return { ...record, keys, digests: mapValues(own, digestOf) };
}

/** The record of a Secret that the stack does not own. If its backup remains, it has only lost its annotations. */
export async function recordOfForeignSecret(
  client: KubernetesClient,
  found: KubernetesObject,
  ...written: readonly Written[]
): Promise<Adoption> {
  const live = decoded(secretFormat, found);
  const wasAdopted = (await readBackup(client, found)) !== undefined;
  const keys = Object.keys(live).filter(
    (key) => wasAdopted && written.some(({ data }) => data?.[key] === live[key]),
  );
  return { keys, labels: {}, annotations: {} };
}

/**
 * Backs up the values of others that the content overwrites, and returns the conditional patch that writes it.
 *
 * @returns `undefined` if the Secret must be recreated, and nothing of others is lost by that.
 */
export async function prepareAdoptedWrite(
  log: Logger,
  client: KubernetesClient,
  [found, before]: readonly [KubernetesObject, Adoption],
  content: DataObjectContent,
  former: Written | undefined,
): Promise<object | undefined> {
  const { resourceVersion, deletionTimestamp, labels, annotations } = found.metadata;
  const isStuck = deletionTimestamp !== undefined || isLocked(secretFormat, found, content);
  if (isStuck && (await isDispensable(client, found, before))) return undefined;

  const earlierLabels = stillManaged(before.labels, labels, former?.labels);
  const earlierAnnotations = stillManaged(before.annotations, annotations, former?.annotations);
  const after: Adoption = {
    ...select(before, ["created"]),
    keys: Object.keys(content.data).sort(),
    digests: mapValues(content.data, digestOf),
    labels: earlierValues(content.labels, { ...labels, ...earlierLabels }),
    annotations: earlierValues(content.annotations, { ...annotations, ...earlierAnnotations }),
  };
  // Without digests, an older state could take the component's later values for those of others.
  const own = ownValues(found, before);
  const overwritten = select(
    dataOf(found),
    after.keys.filter((key) => own[key] === undefined),
  );
  const dropped = Object.keys(ownValues(found, before, former?.data)).filter((key) => !(key in content.data));
  const saved = dropped.length === 0 ? {} : dataOf(await readBackup(client, found));
  const patch = {
    metadata: {
      resourceVersion,
      labels: { ...earlierLabels, ...content.labels },
      annotations: {
        ...withNulls(ownAnnotations(former?.annotations)),
        ...earlierAnnotations,
        ...content.annotations,
        [adoptedAnnotation]: JSON.stringify(after),
      },
    },
    data: {
      ...Object.fromEntries(dropped.map((key) => [key, saved[key] ?? null])),
      ...objectOf(secretFormat, content).data,
    },
  };
  if (Object.keys(overwritten).length === 0) return patch;
  // A rejected adoption leaves no resource that would delete the backup.
  await client.patch(secretKind, content, patch, { dryRun: true });
  const edited = Object.keys(overwritten).filter(
    (key) => before.created === true || before.keys.includes(key),
  );
  await addToBackup(client, found, overwritten, edited.length > 0);
  if (edited.length > 0) {
    const text = `Overwrites the edited values of ${edited.join(", ")}. The Secret ${backupOf(found).name} has them.`;
    log.warn("Secret", pathOf(content), text);
  }
  return patch;
}

/** True if the component created the Secret, and neither it nor a backup has a value of others. */
export async function isDispensable(
  client: KubernetesClient,
  found: KubernetesObject,
  record: Adoption,
  written?: Written["data"],
): Promise<boolean> {
  const own = ownValues(found, record, written);
  if (record.created !== true || Object.keys(dataOf(found)).some((key) => own[key] === undefined))
    return false;
  return (await readBackup(client, found)) === undefined;
}

/** The managed keys to which others have written values. */
export function editedKeys(found: KubernetesObject, record: Adoption, written: Written["data"]): string[] {
  const own = ownValues(found, record, written);
  return record.keys.filter((key) => key in dataOf(found) && own[key] === undefined);
}

/** Since when Pods can have read the component's values, if restoring the backup would change one. */
export async function overwrittenSince(
  client: KubernetesClient,
  found: KubernetesObject,
  record: Adoption,
  written: Written["data"],
): Promise<string | undefined> {
  const backup = await readBackup(client, found);
  if (backup === undefined) return undefined;
  const saved = decoded(secretFormat, backup);
  const own = Object.entries(ownValues(found, record, written));
  const differs = own.some(([key, value]) => (saved[key] ?? value) !== value);
  const { metadata } = backup.metadata.annotations?.[afterEditAnnotation] === undefined ? backup : found;
  return differs ? (stringAt(metadata, "creationTimestamp") ?? undefined) : undefined;
}

/** Call once the Secret has no managed entries. */
export async function endAdoption(client: KubernetesClient, found: KubernetesObject): Promise<void> {
  const backup = await readBackup(client, found);
  if (backup !== undefined) await deleteBackup(client, backup);
  await retryOnConflict(client, secretKind, found.metadata, async ({ metadata }) => {
    const { uid, resourceVersion } = metadata;
    if (uid !== found.metadata.uid) return;
    const annotations = withNulls(ownAnnotations(metadata.annotations));
    await client.patch(secretKind, metadata, { metadata: { resourceVersion, annotations } });
  });
}

/** Describes a Secret that the component has created. A refresh of release 0.5.0 stored the keys of others too. */
function recordOfOwnSecret(...written: readonly Written[]): Adoption {
  const keys = written.flatMap(({ data = {}, drift }) =>
    Object.keys(data).filter((key) => !(drift ?? []).map(addedKeyIn).includes(key)),
  );
  const withoutEarlier = (part: keyof WrittenMetadata) =>
    earlierValues(Object.fromEntries(written.flatMap((each) => Object.entries(each[part] ?? {}))), {});
  return {
    created: true,
    keys: [...new Set(keys)].sort(),
    labels: withoutEarlier("labels"),
    annotations: withoutEarlier("annotations"),
  };
}

/**
 * The managed entries that still have the component's values.
 *
 * @param written Stands in for the digests of a record that has none. Without either, every managed entry counts.
 */
function ownValues(
  found: KubernetesObject,
  { keys, digests }: Adoption,
  written?: Written["data"],
): Record<string, string> {
  const isUnchanged = ([key, value]: [string, string]) =>
    digests === undefined
      ? written === undefined || written[key] === value
      : digests[key] === digestOf(value, key);
  const managed = Object.entries(decoded(secretFormat, found)).filter(([key]) => keys.includes(key));
  return Object.fromEntries(managed.filter(isUnchanged));
}

function digestOf(value: string, key: string): string {
  return sha256(canonical([key, value]), 16);
}

/** Omits the labels or annotations that others have changed since the component wrote them. */
function stillManaged(earlier: Entries, live: Entries | undefined, written?: Entries | null): Entries {
  return select(
    earlier,
    Object.keys(earlier).filter((key) => (written?.[key] ?? live?.[key]) === live?.[key]),
  );
}

const isOwn = (key: string) => key.startsWith("pulumi-cosi/");

export function ownAnnotations(all: WrittenMetadata["annotations"]): Record<string, string> {
  return Object.fromEntries(Object.entries(all ?? {}).filter(([key]) => isOwn(key)));
}

function earlierValues(declared: Entries | null | undefined, earlier: Entries): Entries {
  const keys = Object.keys(declared ?? {}).filter((key) => !isOwn(key));
  return Object.fromEntries(keys.map((key) => [key, earlier[key] ?? null]));
}

/** The values stay encoded, because they may be binary. */
function dataOf(secret: KubernetesObject | undefined): Entries {
  return isRecord(secret?.["data"]) ? secret["data"] : {};
}

/** Ignores the backup of a deleted Secret of the same name, which the garbage collector has not removed yet. */
async function readBackup(client: KubernetesClient, secret: KubernetesObject) {
  const found = await client.get(secretKind, backupOf(secret));
  return found && isBackupOf(secret, found) && !isOutdated(secret, found) ? found : undefined;
}

function isOutdated({ metadata: { uid = "" } }: KubernetesObject, backup: KubernetesObject): boolean {
  return backup.metadata.ownerReferences !== undefined && !isOwnedByUid(backup, uid);
}

function isBackupOf(secret: KubernetesObject, { metadata }: KubernetesObject): boolean {
  return metadata.annotations?.[backupAnnotation] === secret.metadata.name;
}

async function addToBackup(
  client: KubernetesClient,
  secret: KubernetesObject,
  data: Entries,
  isEdit: boolean,
): Promise<void> {
  const { name, uid = "" } = secret.metadata;
  const backup = backupOf(secret);
  const found = await client.get(secretKind, backup);
  if (found !== undefined && !isBackupOf(secret, found)) {
    throw new RejectedError(
      "ForeignObject",
      `${describe(secretKind, secret.metadata)} was not changed, because another Secret has the name of its backup, ` +
        `${backup.name}. Rename that Secret, or set another secretName.`,
    );
  }
  if (found !== undefined && !isOutdated(secret, found)) {
    await client.patch(secretKind, backup, { data });
    return;
  }
  if (found !== undefined) await deleteBackup(client, found);
  const ownerReferences = [{ apiVersion: "v1", kind: "Secret", name, uid }];
  const annotations = { [backupAnnotation]: name, ...(isEdit && { [afterEditAnnotation]: "true" }) };
  const metadata = { ...backup, annotations, ownerReferences };
  await client.create(secretKind, { metadata, data });
}

async function deleteBackup(client: KubernetesClient, { metadata }: KubernetesObject): Promise<void> {
  await client.delete(secretKind, metadata, { uid: metadata.uid ?? "" });
}
