/*
 * A move ends when the user disables the application's old key. The backup of the adopted Secret still has that key, so
 * restoring it would lock the application out.
 *
 * A store also rejects the keys of other services, and those must be restored. So each write tries the keys in the
 * backup, and the state records which of them have worked at this store, or may have. If the state lacks the write that
 * overwrote a key, as after the import of an older state, that key may have worked too.
 */
import type { DriverReference } from "../../driver/reference";
import { backupOf, isAdopted, wasCreatedByComponent } from "../../kubernetes/adoption";
import type { KubernetesClient } from "../../kubernetes/client";
import type { DataObjectContent } from "../../kubernetes/data-object-format";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { describe, pathOf, secretKind, type KubernetesObject } from "../../kubernetes/object";
import { overwrittenValues, type KeyParts } from "../../kubernetes/old-key-entries";
import type { AccessRecord } from "../../run/access-records";
import type { RunContext } from "../../run/context";
import { CosiError, repeat, repeatWith, step, withCode, type Step } from "../../util/errors";
import { containsSecret } from "../../util/secrets/held-secret";
import { select } from "../../util/select";
import { plain } from "../../util/values";
import { tryEarlierKey } from "../bucket-access/checking/earlier-key-trial";
import { overrideVariable, type KeyTrial } from "../bucket-access/checking/key-verifier";
import { sameReference } from "../driver/driver-reference";
import { goneConfirmation } from "../store/gone-store";
import { savedValues, writtenData } from "./adopted-secret";
import { ownKeyOf, standardEntriesOf, type EntryInputs } from "./app-secret-entries";
import { declaredKeyOf } from "./declared-key";

export interface EarlierKeysOutput {
  /** {@link EarlierKeys} as one secret JSON string. Absent if no key of the backup has worked, or may have. */
  __earlierKeys?: string;
}

/** This is a stored format. */
interface EarlierKeys {
  /** A `destroy` runs no program, and gives the Secret no other way to the store. Absent until a write records a key. */
  readonly driver?: DriverReference | undefined;
  /** The identity of the store, if the driver reports one. */
  readonly store?: string | undefined;
  readonly keys: readonly EarlierKey[];
}

interface EarlierKey {
  readonly id: string;
  readonly secretEntries: readonly string[];
  /** The secret of `existingAccount`, if the component's entries do not show its place in the backup. */
  readonly secret?: string | undefined;
  /** The key's trial at its overwrite proved nothing or is not in the state, and the store has not accepted it since. */
  readonly isUnverified?: true | undefined;
}

/** A key in the backup. */
interface SavedKey extends EarlierKey {
  readonly value: string;
  readonly idEntries: readonly string[];
}

type Data = Readonly<Record<string, string>>;

/**
 * Call after a write. Returns the output to store.
 *
 * @param write `takesOver`: a new resource writes a Secret that was adopted before, as after a rename without an alias.
 * `former`: what this resource has written before.
 */
export async function earlierKeysAfterWrite(
  ctx: RunContext,
  client: KubernetesClient,
  live: KubernetesObject,
  secret: EntryInputs & EarlierKeysOutput,
  write: {
    readonly access: AccessRecord;
    readonly takesOver: boolean;
    readonly former: EntryInputs | undefined;
  },
): Promise<EarlierKeysOutput> {
  const { current } = write.access;
  const driver = current?.driver?.reference;
  if (driver === undefined || !mayHaveEarlierKeys(live, secret)) return {};
  const before = earlierKeysIn(secret);
  const recorded = new Map(before?.keys.map((key) => [key.id, key]));
  // A failed step would keep a replaced key valid. The record stays as it is, and the next write reads the backup again.
  const saved = await savedValues(client, live).catch((error: unknown) => {
    if (!(error instanceof CosiError)) throw error;
    return {};
  });
  const keys = keysIn(secret, saved, [declaredKeyOf(write.access), ...recorded.values()]).filter(
    ({ id }) => !recorded.has(id) || recorded.get(id)?.isUnverified === true,
  );
  // Only the write that overwrites a key is sure to precede the user's disabling of it. Later ones, which may have to end
  // a leaked key, do not wait.
  const isNew = (key: SavedKey) =>
    key.secretEntries.some((entry) => !Object.hasOwn(write.former?.data ?? {}, entry));
  const tried = await Promise.all(
    keys.map(async (key) => ({ ...key, trial: await tryKey(ctx, driver, secret, key, isNew(key)) })),
  );
  for (const [id, candidates] of Map.groupBy(tried, (key) => key.id)) {
    const accepted = candidates.filter(({ trial }) => trial?.isRejected === false);
    const unknown = candidates.filter((key) => key.trial && key.trial.isRejected === undefined && isNew(key));
    if (accepted.length > 0) recorded.set(id, recordOf(id, accepted));
    else if (write.takesOver && candidates.some(({ trial }) => trial) && (await mayHaveWorked(ctx, live)))
      recorded.set(id, recordOf(id, candidates));
    else if (unknown.length > 0) {
      recorded.set(id, { ...recordOf(id, unknown), isUnverified: true });
      warnOfUnknownKey(ctx, live, unknown, "A removal tries the key again before it restores those entries.");
    }
  }
  const store = ctx.bucketRecords.get(driver, current?.buckets[0] ?? "")?.store?.identity ?? before?.store;
  const stored: EarlierKeys = { driver, store, keys: [...recorded.values()] };
  return recorded.size === 0 ? {} : { __earlierKeys: JSON.stringify(stored) };
}

function mayHaveEarlierKeys(live: KubernetesObject, secret: EntryInputs): boolean {
  const isOfUser = isAdopted(live) && !wasCreatedByComponent(live);
  return isOfUser && "AWS_SECRET_ACCESS_KEY" in standardEntriesOf(secret);
}

/**
 * Returns what the state lacks of the component's last write, after a killed run or the import of an older state: its
 * entries, its key, and the keys that it has overwritten.
 */
export async function laterWriteOf(
  client: KubernetesClient,
  found: KubernetesObject,
  stored: DataObjectContent & EntryInputs & EarlierKeysOutput,
): Promise<Partial<Pick<EntryInputs, "data" | "__standardData">> & EarlierKeysOutput> {
  if (!mayHaveEarlierKeys(found, stored)) return {};
  const data = writtenData(found, stored);
  const { __standardData: standard } = stored;
  const later = { data, ...(standard && { __standardData: { ...standard, ...laterKeyIn(data, stored) } }) };
  const isAdded = (entry: string) => !Object.hasOwn(stored.data, entry);
  if (!Object.keys(data).some(isAdded)) return later;
  const before = earlierKeysIn(stored);
  const recorded = new Map(before?.keys.map((key) => [key.id, key]));
  const overwritten = keysIn(later, await savedValues(client, found), []).filter(
    ({ id, idEntries, secretEntries }) =>
      !recorded.has(id) && idEntries.some(isAdded) && secretEntries.some(isAdded),
  );
  if (overwritten.length === 0) return later;
  for (const [id, candidates] of Map.groupBy(overwritten, (key) => key.id))
    recorded.set(id, { ...recordOf(id, candidates), isUnverified: true });
  const earlier: EarlierKeys = { ...before, keys: [...recorded.values()] };
  return { ...later, __earlierKeys: JSON.stringify(earlier) };
}

/** The standard entries of the key that `data` has in the place of the stored one. It lacks the parts that are the same. */
function laterKeyIn(data: Data, stored: EntryInputs): Data {
  const overwrite = { written: stored.data, key: ownKeyOf(stored), earlier: data };
  const names = { id: "AWS_ACCESS_KEY_ID", secret: "AWS_SECRET_ACCESS_KEY" };
  return Object.fromEntries(
    (["id", "secret"] as const).flatMap((part) =>
      overwrittenValues(overwrite, part)
        .filter(({ entry, value }) => data[entry] !== stored.data[entry] && value !== overwrite.key[part])
        .map(({ value }) => [names[part], value] as const),
    ),
  );
}

function recordOf(id: string, keys: readonly SavedKey[]): EarlierKey {
  const secretEntries = [...new Set(keys.flatMap((key) => key.secretEntries))];
  return { id, secretEntries, secret: keys.find((key) => key.secret !== undefined)?.secret };
}

function entriesOf(keys: readonly SavedKey[]): string[] {
  return [...new Set(keys.flatMap((key) => [...key.idEntries, ...key.secretEntries]))];
}

function warnOfUnknownKey(
  ctx: RunContext,
  secret: KubernetesObject,
  keys: readonly (SavedKey & { trial: KeyTrial | undefined })[],
  consequence: string,
): void {
  const detail = keys.find(({ trial }) => trial?.isRejected === undefined)?.trial?.detail ?? "";
  const text = `Could not verify the earlier key in ${entriesOf(keys).join(", ")} (${detail}). ${consequence}`;
  ctx.log.warn("Secret", pathOf(secret.metadata), withCode("KeyUnverified", text));
}

/** The user may have disabled a key since the Secret's former resource has tried it. */
async function mayHaveWorked(ctx: RunContext, secret: KubernetesObject): Promise<boolean> {
  return (await ctx.state.read())?.hasEarlierKeys(secret.metadata) ?? true;
}

/** True if the stored way to the store is outdated. */
export function hasOtherDriver(stored: EarlierKeysOutput, { current }: AccessRecord): boolean {
  const [before, after] = [earlierKeysIn(stored)?.driver, current?.driver?.reference];
  return before !== undefined && after !== undefined && !sameReference(before, after);
}

/**
 * Call before entries of an adopted Secret are restored from its backup.
 *
 * @param stored The Secret in the state.
 * @param restored The names of those entries.
 * @throws RejectedError if that restores a key which has worked, and the store rejects it now or does not respond. An
 * unverified key stops it only if the store rejects it. A lost bucket stops nothing, and nor does a store that the user
 * has confirmed to be gone.
 */
export async function requireRestorableKey(
  ctx: RunContext,
  client: KubernetesClient,
  [secret, stored]: readonly [KubernetesObject, EntryInputs & EarlierKeysOutput],
  restored: readonly string[],
  { current }: AccessRecord,
): Promise<void> {
  const earlier = earlierKeysIn(stored);
  if (earlier === undefined || restored.length === 0) return;
  const driver = earlier.driver ?? current?.driver?.reference;
  if (driver === undefined && process.env[overrideVariable] === "false") return;
  const saved = await savedValues(client, secret);
  const keys = keysIn(stored, select(saved, restored) as Data, earlier.keys);
  for (const { id, secretEntries, isUnverified } of earlier.keys) {
    const candidates = keys.filter(
      (key) => key.id === id && key.secretEntries.some((entry) => secretEntries.includes(entry)),
    );
    // With `existingAccount`, the Secret may have that key already.
    if (candidates.length === 0 || candidates.some((key) => key.value === ownKeyOf(stored).secret)) continue;
    if (driver === undefined) throw notTried(secret, entriesOf(candidates));
    const gone = earlier.store === undefined ? undefined : goneConfirmation(earlier.store);
    // One throttled or lost request must not stop a removal.
    const repeats = isUnverified !== true && gone?.isConfirmed !== true;
    const tried = await Promise.all(
      candidates.map(async (key) => ({
        ...key,
        trial: await tryKey(ctx, driver, stored, key, repeats),
      })),
    );
    if (tried.some(({ trial }) => trial === undefined || trial.isRejected === false || trial.lacksBucket))
      continue;
    const unknown = tried.find(({ trial }) => trial?.isRejected === undefined)?.trial;
    if (unknown !== undefined && isUnverified === true) {
      warnOfUnknownKey(
        ctx,
        secret,
        tried,
        "It is restored. If you have disabled it, put a working key there.",
      );
      continue;
    }
    if (unknown !== undefined && gone?.isConfirmed === true) continue;
    const facts = { entries: entriesOf(candidates), saved: Object.keys(saved), failure: unknown?.detail };
    const ifForeign =
      "This store was never seen to accept it. If it belongs to another service, restore it with";
    throw notRestored(
      secret,
      facts,
      unknown ? gone?.advice : isUnverified && repeatWith(overrideVariable, "false", ifForeign),
    );
  }
}

function notTried(secret: KubernetesObject, entries: string[]): RejectedError {
  const [own, backup] = [secret.metadata, backupOf(secret)].map((one) => describe(secretKind, one));
  return new RejectedError("OldKeyRejected", [
    `${own} was not restored, because the state is older than the update that overwrote its earlier key in ` +
      `${entries.join(", ")}, and cannot try that key.`,
    step(
      `If you have disabled it, put a working key into those entries of ${backup}, from which the values are restored.`,
      {
        do: "correctBackup",
        ...backupOf(secret),
        entries,
      },
    ),
    repeatWith(overrideVariable, "false", "To restore them without a check, repeat the command with"),
  ]);
}

function notRestored(
  secret: KubernetesObject,
  { entries, saved, failure }: { entries: string[]; saved: string[]; failure: string | undefined },
  alternative: Step | undefined,
): RejectedError {
  const [own, backup] = [secret.metadata, backupOf(secret)].map((one) => describe(secretKind, one));
  const key = `its earlier key in ${entries.join(", ")}`;
  const lastResort =
    `If no application needs that key, delete ${backup} instead. That loses the earlier values of ` +
    `${saved.sort().join(", ")}, and the removal then deletes those entries.`;
  return new RejectedError(
    "OldKeyRejected",
    failure === undefined
      ? [
          `${own} was not restored, because the store now rejects ${key}.`,
          step(`Put a working key into those entries of ${backup}, from which the values are restored.`, {
            do: "correctBackup",
            ...backupOf(secret),
            entries,
          }),
          repeat(),
          alternative ?? [],
          lastResort,
        ]
      : [
          `${own} was not restored, because it is unknown whether the store still accepts ${key} (${failure}).`,
          repeat("Repeat the command once the store responds."),
          alternative ?? [],
          repeatWith(overrideVariable, "false", "To restore the key without a check, repeat it with"),
          lastResort,
        ],
  );
}

function earlierKeysIn({ __earlierKeys: text }: EarlierKeysOutput): EarlierKeys | undefined {
  return text === undefined ? undefined : (JSON.parse(plain(text) as string) as EarlierKeys);
}

/**
 * A Secret rarely has more than two keys, so each ID is paired with each secret.
 *
 * @param known Keys that count in any place of an entry that the component writes.
 */
function keysIn(secret: EntryInputs, earlier: Data, known: readonly KeyParts[]): SavedKey[] {
  const overwrite = { written: secret.data, key: ownKeyOf(secret), earlier };
  const [ids, secrets] = (["id", "secret"] as const).map((part) => [
    ...Map.groupBy(overwrittenValues(overwrite, part), ({ value }) => value),
  ]);
  const placed = (ids ?? []).flatMap(([id, withId]) =>
    (secrets ?? []).map(([value, withSecret]) => ({
      id,
      value,
      idEntries: withId.map(({ entry }) => entry),
      secretEntries: withSecret.map(({ entry }) => entry),
    })),
  );
  const unplaced = known.flatMap(({ id, secret: value = "" }) => {
    if (id === undefined || value === "") return [];
    const found = placed.find((key) => key.id === id && key.value === value)?.secretEntries ?? [];
    const secretEntries = Object.keys(secret.data).filter((entry) => {
      const text = Object.hasOwn(earlier, entry) && !found.includes(entry) ? (earlier[entry] ?? "") : "";
      return text.includes(value) || containsSecret(text, value);
    });
    return secretEntries.length === 0 ? [] : [{ id, value, secret: value, idEntries: [], secretEntries }];
  });
  return [...placed, ...unplaced];
}

function tryKey(
  ctx: RunContext,
  driver: DriverReference,
  secret: EntryInputs,
  key: SavedKey,
  repeats: boolean,
) {
  const {
    BUCKET_NAME: bucketName = "",
    AWS_ENDPOINT_URL_S3: endpoint = "",
    AWS_REGION: region = "",
  } = standardEntriesOf(secret);
  const secrets = { accessKeyID: key.id, accessSecretKey: key.value, bucketName, endpoint, region };
  return tryEarlierKey(ctx, driver, secrets, repeats);
}
