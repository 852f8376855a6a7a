/*
 * A Secret that an app component shares with others, because the program sets `adoptSecret`. The component owns only
 * the entries that it has written, and only while they still have its values. When the component is removed, the values
 * that it has overwritten are restored.
 *
 * Two records make that possible. The adoption record, an annotation of the Secret, lists the component's entries with
 * a digest of each value. The backup, a second Secret, has the overwritten values. Both are in the cluster and not in
 * Pulumi's state, so they survive a killed run and the import of an older state (DATA-016).
 *
 * The backup is a separate Secret because an annotation would reveal its values, and extra keys in the shared Secret
 * would hand them to the workloads.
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
import { otherView } from "../../kubernetes/joined-secret";
import { isDenied, KubernetesError, RejectedError } from "../../kubernetes/kubernetes-error";
import { retryOnConflict, withNulls } from "../../kubernetes/metadata";
import { describe, pathOf, secretKind, type KubernetesObject } from "../../kubernetes/object";
import { isOwnedByUid } from "../../kubernetes/ownership";
import type { DataObjectRecord, WrittenMetadata } from "../../lifecycle/data-object";
import type { AdoptedKey } from "../../run/access-records";
import { step } from "../../util/errors";
import type { Logger } from "../../util/logger";
import { select } from "../../util/select";
import { canonical, isRecord, mapValues, sha256 } from "../../util/values";
import { hasValue } from "../bucket-access/credentials/login";
import { otherSecretName } from "./foreign-secret";

/** Marks a backup with the name of its Secret. */
export const backupAnnotation = "pulumi-cosi/backup-of";
/**
 * Marks a backup that was created to save somebody's edit of the component's values. Such a backup is younger than the
 * component's first write, so its creation time does not show since when Pods can have the component's key.
 */
const afterEditAnnotation = "pulumi-cosi/after-edit";

export type SharedContent = DataObjectContent & { readonly adoptSecret?: boolean };

/** The data, labels and annotations that the component has written, according to its state or its inputs. */
export type Written = WrittenMetadata & Partial<Pick<DataObjectContent, "data"> & DataObjectRecord>;

/** True if the component manages single entries of the Secret, or will after its next write. */
export function isShared(found: KubernetesObject, { adoptSecret }: SharedContent): boolean {
  return adoptSecret === true || hasAdoptionRecord(found);
}

/**
 * True if the component owns the whole Secret, so that its removal may delete the Secret. The state of release 0.5.0
 * and earlier does not say whether the program had `adoptSecret`. Such a Secret counts as shared, which keeps the
 * values of others.
 */
export function isExclusive(found: KubernetesObject, state: { readonly __exclusive?: boolean }): boolean {
  return state.__exclusive === true && !hasAdoptionRecord(found);
}

/** A component with `joinSecret` can write its record before the update of the other component does. */
function hasAdoptionRecord(found: KubernetesObject): boolean {
  return isAdopted(found) || isAdopted(otherView(found));
}

/**
 * With `adoptSecret`, the component creates the Secret if it does not exist, and others may add entries later. This
 * adds the adoption record for that case, which says that the component created the Secret and which entries are its
 * own.
 */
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

/**
 * The data that the component last wrote to a shared Secret. The state may be older than that write, so a live value
 * takes precedence if the adoption record shows that the component wrote it. Values that others wrote are never
 * returned.
 */
export function writtenData(found: KubernetesObject, { data }: DataObjectContent): Record<string, string> {
  const record = adoptionOf(found);
  return { ...data, ...(record && ownValues(found, record, data)) };
}

/**
 * Returns the adoption record of a Secret that this stack has written, and reconstructs its digests if they are
 * missing.
 *
 * They are missing if release 0.5.0 wrote the record, or if the Secret has never been written with `adoptSecret`. The
 * API server's `managedFields` then show which values are the component's. The state is a worse source, because a
 * refresh of release 0.5.0 also stored the values that others had written.
 *
 * @param written The data in the state or the inputs. A value is compared with it only if `managedFields` attribute no
 * key to the component, as after they were cleared or the Secret was restored from a copy.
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
  // If the component wrote a value that the Secret already had, `managedFields` still attribute that value to the
  // earlier writer. So a value that equals its backup also counts as the component's.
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

/**
 * Returns the adoption record to start from when the component adopts a Secret that has no ownership annotations.
 * Normally no entry is the component's yet.
 *
 * If a backup exists, the component has adopted this Secret before, and somebody has removed the annotations. The
 * entries that have the component's values then count as its own. Otherwise they would replace the originals in the
 * backup.
 */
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

/** @throws RejectedError if `content` would overwrite somebody else's key with an adopted one that the store rejects. */
export async function requireWorkingSuccessor(
  [found, record]: readonly [KubernetesObject, Adoption],
  content: DataObjectContent,
  key: AdoptedKey | undefined,
): Promise<void> {
  const own = ownValues(found, record);
  const hasOtherKey = ([name, live]: [string, string]) =>
    live !== "" &&
    own[name] === undefined &&
    key?.parts.some((part) => hasValue(content.data[name] ?? "", part) && !hasValue(live, part));
  const entries = Object.entries(decoded(secretFormat, found));
  if (!entries.some(hasOtherKey)) return;
  await key?.requireAccepted(
    `Secret ${pathOf(content)} has another key, which adoptSecret has not overwritten.`,
    key.parts.map((part) => entries.find(([name]) => content.data[name] === part)?.[1]),
  );
}

/**
 * Prepares the write to a shared Secret. Copies the values of others that `content` would overwrite to the backup, and
 * returns the patch. The patch has the Secret's `resourceVersion`, so it fails if somebody changes the Secret in
 * between.
 *
 * @param former What the component wrote last time. Its entries that `content` lacks are removed, or restored from the
 * backup.
 * @returns `undefined` to let the caller recreate a Secret that is immutable or being deleted, if no value of others
 * would be lost.
 */
export async function prepareAdoptedWrite(
  log: Logger,
  client: KubernetesClient,
  [found, before]: readonly [KubernetesObject, Adoption],
  content: DataObjectContent,
  former: Written | undefined,
): Promise<object | undefined> {
  const { resourceVersion, deletionTimestamp, labels, annotations } = found.metadata;
  const needsRecreation = deletionTimestamp !== undefined || isLocked(secretFormat, found, content);
  if (needsRecreation && (await isDispensable(client, found, before))) return undefined;

  const earlierLabels = stillManaged(before.labels, labels, former?.labels);
  const earlierAnnotations = stillManaged(before.annotations, annotations, former?.annotations);
  const after: Adoption = {
    ...select(before, ["created"]),
    keys: Object.keys(content.data).sort(),
    digests: mapValues(content.data, digestOf),
    labels: earlierValues(content.labels, { ...labels, ...earlierLabels }),
    annotations: earlierValues(content.annotations, { ...annotations, ...earlierAnnotations }),
  };
  // This deliberately does not compare with `former`. If the record has no digests and the state is older than the
  // Secret, that would mistake our newer values for user edits, and save them in the backup.
  const own = ownValues(found, before);
  const overwritten = select(
    dataOf(found),
    after.keys.filter((key) => own[key] === undefined),
  );
  const dropped = droppedKeys(found, before, former?.data, content.data);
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
  // A removal has no input left with which to satisfy a policy that requires one of the component's labels.
  if (after.keys.length === 0 && Object.keys(earlierLabels).length > 0) {
    if (await client.patch(secretKind, content, patch, { dryRun: true }).then(() => false, isDenial))
      return { ...patch, metadata: { ...patch.metadata, labels: {} } };
  }
  if (Object.keys(overwritten).length === 0) return patch;
  // If the API server rejected the write after the backup was created, the state would have no resource that ever
  // deletes the backup. So try the write as a dry run first.
  await client.patch(secretKind, content, patch, { dryRun: true });
  const edited = Object.keys(overwritten).filter(
    (key) => before.created === true || before.keys.includes(key),
  );
  await addToBackup(client, found, overwritten, content, { isEdit: edited.length > 0 });
  if (edited.length > 0) {
    const text = `Overwrites the edited values of ${edited.join(", ")}. The Secret ${backupOf(found).name} has them.`;
    log.warn("Secret", pathOf(content), text);
  }
  return patch;
}

/**
 * True if deleting the Secret loses nothing of others: the component created it, wrote all its values, and has no
 * backup.
 */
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

/** The entries that a write of `next` removes, or restores from the backup. The state may be older, and have others. */
export function droppedKeys(
  found: KubernetesObject,
  record: Adoption,
  written: Written["data"],
  next: DataObjectContent["data"],
): string[] {
  return Object.keys(ownValues(found, record, written)).filter((key) => !(key in next));
}

/** The managed keys to which others have written values. */
export function editedKeys(found: KubernetesObject, record: Adoption, written: Written["data"]): string[] {
  const own = ownValues(found, record, written);
  return record.keys.filter((key) => key in dataOf(found) && own[key] === undefined);
}

/**
 * The earliest time at which Pods can have read the values that the component wrote over those in the backup. Returns
 * `undefined` if there is no backup, or if restoring it would change none of the component's values.
 */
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
  // An adoption creates the backup just before its first write. A backup of an edit is younger than that write, so the
  // only safe bound is then the creation of the Secret itself.
  const { metadata } = backup.metadata.annotations?.[afterEditAnnotation] === undefined ? backup : found;
  return differs ? (stringAt(metadata, "creationTimestamp") ?? undefined) : undefined;
}

/** The values that a removal restores. */
export async function savedValues(
  client: KubernetesClient,
  found: KubernetesObject,
): Promise<Record<string, string>> {
  const backup = await readBackup(client, found);
  return backup === undefined ? {} : decoded(secretFormat, backup);
}

/**
 * Deletes the backup and removes this package's annotations. Call it after the component's entries have been removed.
 */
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

/**
 * The adoption record for a Secret that has none, because the component created it without `adoptSecret`. The keys in
 * the state are the component's, except those that the state's `drift` reports as added by others: a refresh of release
 * 0.5.0 stored those in `data` too.
 */
function recordOfOwnSecret(...written: readonly Written[]): Adoption {
  const keys = written.flatMap(({ data = {}, drift }) =>
    Object.keys(data).filter((key) => !(drift ?? []).map(addedKeyIn).includes(key)),
  );
  const withoutEarlierValues = (part: keyof WrittenMetadata) =>
    earlierValues(Object.fromEntries(written.flatMap((each) => Object.entries(each[part] ?? {}))), {});
  return {
    created: true,
    keys: [...new Set(keys)].sort(),
    labels: withoutEarlierValues("labels"),
    annotations: withoutEarlierValues("annotations"),
  };
}

/**
 * The entries in the adoption record whose live values are still the ones that the component wrote.
 *
 * @param written The values to compare with if the record has no digests. If this is absent too, an edit cannot be
 * detected, and every entry in the record is returned.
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

/**
 * Selects the labels or annotations whose values from before the adoption may be restored. If somebody has changed one
 * since the component wrote it, it is omitted, so that their change stays.
 */
function stillManaged(earlier: Entries, live: Entries | undefined, written?: Entries | null): Entries {
  return select(
    earlier,
    Object.keys(earlier).filter((key) => (written?.[key] ?? live?.[key]) === live?.[key]),
  );
}

const isPackageKey = (key: string) => key.startsWith("pulumi-cosi/");

export function ownAnnotations(all: WrittenMetadata["annotations"]): Record<string, string> {
  return Object.fromEntries(Object.entries(all ?? {}).filter(([key]) => isPackageKey(key)));
}

/**
 * Maps each label or annotation that the user declares to its value from before the adoption, or to `null` if it had
 * none.
 */
function earlierValues(declared: Entries | null | undefined, earlier: Entries): Entries {
  const keys = Object.keys(declared ?? {}).filter((key) => !isPackageKey(key));
  return Object.fromEntries(keys.map((key) => [key, earlier[key] ?? null]));
}

/**
 * The data of a Secret, still in base64. Values that others wrote may be binary, and decoding them would corrupt them.
 */
function dataOf(secret: KubernetesObject | undefined): Entries {
  return isRecord(secret?.["data"]) ? secret["data"] : {};
}

/** Ignores the backup of a deleted Secret of the same name, which the garbage collector has not removed yet. */
async function readBackup(client: KubernetesClient, secret: KubernetesObject) {
  const found = await client.get(secretKind, backupOf(secret));
  return found && isBackupOf(secret, found) && !belongsToDeletedSecret(secret, found) ? found : undefined;
}

function belongsToDeletedSecret(
  { metadata: { uid = "" } }: KubernetesObject,
  backup: KubernetesObject,
): boolean {
  return backup.metadata.ownerReferences !== undefined && !isOwnedByUid(backup, uid);
}

function isBackupOf(secret: KubernetesObject, { metadata }: KubernetesObject): boolean {
  return metadata.annotations?.[backupAnnotation] === secret.metadata.name;
}

async function addToBackup(
  client: KubernetesClient,
  secret: KubernetesObject,
  data: Entries,
  declared: WrittenMetadata,
  { isEdit }: { readonly isEdit: boolean },
): Promise<void> {
  const { name, uid = "" } = secret.metadata;
  const backup = backupOf(secret);
  const found = await client.get(secretKind, backup);
  if (found !== undefined && !isBackupOf(secret, found)) {
    throw new RejectedError("ForeignObject", [
      `${describe(secretKind, secret.metadata)} was not changed, because another Secret has the name of its backup, ` +
        `${backup.name}.`,
      step("Rename that Secret, or set another secretName.", otherSecretName(secret.metadata)),
    ]);
  }
  if (found !== undefined && !belongsToDeletedSecret(secret, found)) {
    return writeBackup(declared, (metadata) => client.patch(secretKind, backup, { metadata, data }));
  }
  if (found !== undefined) await deleteBackup(client, found);
  const ownerReferences = [{ apiVersion: "v1", kind: "Secret", name, uid }];
  const annotations = { [backupAnnotation]: name, ...(isEdit && { [afterEditAnnotation]: "true" }) };
  await writeBackup(declared, (added) => {
    const metadata = {
      ...backup,
      ...added,
      annotations: { ...added.annotations, ...annotations },
      ownerReferences,
    };
    return client.create(secretKind, { metadata, data });
  });
}

/**
 * A label or an annotation can make a controller copy the backup, so the backup normally gets none of the user's. If an
 * admission policy denies the write, the labels are added, and after another denial also the annotations.
 */
async function writeBackup(
  declared: WrittenMetadata,
  write: (added: Pick<KubernetesObject["metadata"], "labels" | "annotations">) => Promise<unknown>,
): Promise<void> {
  const labels = declared.labels ?? {};
  const annotations = Object.fromEntries(
    Object.entries(declared.annotations ?? {}).filter(([key]) => !isPackageKey(key)),
  );
  for (const added of [{}, { labels }]) {
    try {
      await write(added);
      return;
    } catch (error) {
      if (!isDenial(error)) throw error;
    }
  }
  await write({ labels, annotations });
}

function isDenial(error: unknown): boolean {
  return error instanceof KubernetesError && isDenied(error.failure.detail);
}

async function deleteBackup(client: KubernetesClient, { metadata }: KubernetesObject): Promise<void> {
  await client.delete(secretKind, metadata, { uid: metadata.uid ?? "" });
}
