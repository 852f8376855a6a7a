/*
 * A Secret that existed before its component. Only the declared entries are managed, and the values that they overwrite
 * return when they are removed.
 *
 * The cluster has both records, so that a killed run or an older state loses neither (DATA-016). The overwritten data is
 * in a second Secret: an annotation would reveal it, and a key of the same Secret would hand it to the workloads.
 */
import type { KubernetesClient } from "../../kubernetes/client";
import { decoded, objectOf, secretFormat, type DataObjectContent } from "../../kubernetes/data-object-format";
import { stringAt } from "../../kubernetes/fields";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { retryOnConflict, withNulls } from "../../kubernetes/metadata";
import { describe, secretKind, type KubernetesObject } from "../../kubernetes/object";
import type { WrittenMetadata } from "../../lifecycle/data-object";
import { select } from "../../util/select";
import { isRecord, sha256 } from "../../util/values";

/** Holds the {@link Adoption} as JSON. */
const adoptedAnnotation = "pulumi-cosi/adopted";
const backupAnnotation = "pulumi-cosi/backup-of";

type Entries = Readonly<Record<string, unknown>>;

/** The managed data keys, and the managed labels and annotations with their earlier values or `null`. */
interface Adoption {
  readonly keys: readonly string[];
  readonly labels: Entries;
  readonly annotations: Entries;
}

export function isAdopted({ metadata }: KubernetesObject): boolean {
  return metadata.annotations?.[adoptedAnnotation] !== undefined;
}

/** The Secret without the keys that others manage. */
export function managedPart(
  found: KubernetesObject,
  { data }: Pick<DataObjectContent, "data">,
): KubernetesObject {
  if (!isAdopted(found)) return found;
  return { ...found, data: select(dataOf(found), [...adoptionOf(found).keys, ...Object.keys(data)]) };
}

/** Backs up the values that the content overwrites, and returns the conditional patch that writes it. */
export async function prepareAdoptedWrite(
  client: KubernetesClient,
  found: KubernetesObject,
  content: DataObjectContent,
  former: WrittenMetadata | undefined,
): Promise<object> {
  const { resourceVersion, labels, annotations } = found.metadata;
  const before = adoptionOf(found);
  const after: Adoption = {
    keys: Object.keys(content.data).sort(),
    labels: earlierValues(content.labels, { ...labels, ...before.labels }),
    annotations: earlierValues(content.annotations, { ...annotations, ...before.annotations }),
  };
  const added = after.keys.filter((key) => !before.keys.includes(key));
  const dropped = before.keys.filter((key) => !after.keys.includes(key));
  // An interrupted adoption may have left one with older values.
  if (!isAdopted(found)) await deleteBackup(client, found);
  const saved = dropped.length === 0 ? {} : dataOf(await readBackup(client, found));
  const patch = {
    metadata: {
      resourceVersion,
      labels: { ...before.labels, ...content.labels },
      annotations: {
        ...withNulls(ownAnnotations(former?.annotations)),
        ...before.annotations,
        ...content.annotations,
        [adoptedAnnotation]: JSON.stringify(after),
      },
    },
    data: {
      ...Object.fromEntries(dropped.map((key) => [key, saved[key] ?? null])),
      ...objectOf(secretFormat, content).data,
    },
  };
  const overwritten = select(dataOf(found), added);
  if (Object.keys(overwritten).length > 0) {
    // A rejected adoption leaves no resource that would delete the backup.
    await client.patch(secretKind, content, patch, { dryRun: true });
    await addToBackup(client, found, overwritten);
  }
  return patch;
}

/** The time of the backup, if restoring it would change a value. */
export async function overwrittenSince(
  client: KubernetesClient,
  found: KubernetesObject,
): Promise<string | undefined> {
  const backup = await readBackup(client, found);
  if (backup === undefined) return undefined;
  const [saved, live] = [decoded(secretFormat, backup), decoded(secretFormat, found)];
  const differs = adoptionOf(found).keys.some((key) => key in saved && saved[key] !== live[key]);
  return differs ? (stringAt(backup.metadata, "creationTimestamp") ?? undefined) : undefined;
}

/** Call once the Secret has no managed entries. */
export async function endAdoption(client: KubernetesClient, found: KubernetesObject): Promise<void> {
  await deleteBackup(client, found);
  await retryOnConflict(client, secretKind, found.metadata, async ({ metadata }) => {
    const { uid, resourceVersion } = metadata;
    if (uid !== found.metadata.uid) return;
    const annotations = withNulls(ownAnnotations(metadata.annotations));
    await client.patch(secretKind, metadata, { metadata: { resourceVersion, annotations } });
  });
}

function adoptionOf({ metadata }: KubernetesObject): Adoption {
  const text = metadata.annotations?.[adoptedAnnotation];
  if (text === undefined) return { keys: [], labels: {}, annotations: {} };
  try {
    const { keys, labels, annotations } = JSON.parse(text) as Entries;
    if (Array.isArray(keys) && isRecord(labels) && isRecord(annotations))
      return { keys: keys.map(String), labels, annotations };
  } catch {
    // Reported below.
  }
  throw new RejectedError(
    "ForeignObject",
    `${describe(secretKind, metadata)} has an invalid annotation ${adoptedAnnotation}, so its managed keys are ` +
      "unknown. Remove all its pulumi-cosi/ annotations, and run `pulumi up --refresh` with adoptSecret.",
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

function backupOf({ metadata: { namespace = "", name } }: KubernetesObject) {
  const suffix = "-before-adoption";
  return {
    namespace,
    name: (name.length + suffix.length > 253 ? sha256(name) : name) + suffix,
  };
}

async function readBackup(client: KubernetesClient, secret: KubernetesObject) {
  const found = await client.get(secretKind, backupOf(secret));
  return found && isBackupOf(secret, found) ? found : undefined;
}

function isBackupOf(secret: KubernetesObject, { metadata }: KubernetesObject): boolean {
  return metadata.annotations?.[backupAnnotation] === secret.metadata.name;
}

async function addToBackup(client: KubernetesClient, secret: KubernetesObject, data: Entries): Promise<void> {
  const { name, uid = "" } = secret.metadata;
  const backup = backupOf(secret);
  const found = await client.get(secretKind, backup);
  if (found === undefined) {
    const ownerReferences = [{ apiVersion: "v1", kind: "Secret", name, uid }];
    const metadata = { ...backup, annotations: { [backupAnnotation]: name }, ownerReferences };
    await client.create(secretKind, { metadata, data });
  } else if (isBackupOf(secret, found)) await client.patch(secretKind, backup, { data });
  else {
    throw new RejectedError(
      "ForeignObject",
      `${describe(secretKind, secret.metadata)} was not changed, because another Secret has the name of its backup, ` +
        `${backup.name}. Rename that Secret, or set another secretName.`,
    );
  }
}

async function deleteBackup(client: KubernetesClient, secret: KubernetesObject): Promise<void> {
  const found = await readBackup(client, secret);
  if (found !== undefined) await client.delete(secretKind, found.metadata, { uid: found.metadata.uid ?? "" });
}
