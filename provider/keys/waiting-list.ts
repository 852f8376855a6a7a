// Keeps the list of waiting keys, in both modes. Pulumi drops a replaced state entry at the end of the update, so the
// new entry lists the keys that stay valid, and its later updates and its delete revoke them.
import type { Account, KeyNotes, UnlistedKey } from "../run/access-records";
import type { RunContext } from "../run/context";
import { noted, restored, notesOf, withOverwrite, type ReplacedKey } from "./key-notes";
import { gatherRevokeFacts, type Observations, type OldKey } from "./facts";
import { decideRevoke, staysForPods } from "./decision";
import { describeUntracked } from "./lineage";
import { withCode } from "../util/errors";
import { pick } from "../util/select";
import { overlapEnd, type WaitingKey } from "./waiting-key";
import { doubtOf, revokeKey, warnOfValidKey, workloadsOf, type RevokePermit } from "./revoke";
import type { DeleteStep } from "../run/steps";

/** How a mode revokes a waiting key. */
export interface Revoker<Key extends WaitingKey> {
  observe(key: Key): Observations;
  send(permit: RevokePermit, key: Key): Promise<void>;
}

/** What a state entry stores about its old keys. */
export interface KeyList<Key extends WaitingKey> {
  readonly waitingKeys: readonly Key[];
  readonly notes: KeyNotes<Key> | undefined;
}

/** Says what happens to each waiting key. @returns True if an update has to decide about one. */
export async function announceWaitingKeys(ctx: RunContext, account: Account): Promise<boolean> {
  const { label, rotation, credentials, waitingKeys } = account;
  // After a failed grant the Secret still has the listed key, so even an overlap of 0 does not end it.
  const isCancelled = rotation?.overlapHours === 0 && credentials !== undefined;
  const due = waitingKeys.filter((key) => !announceOverlap(ctx, account, key));
  // The last update may have revoked the key after it stored the list, so this does not call it valid.
  for (const key of due) {
    const condition = isCancelled && !key.untracked?.isNewer ? "" : conditionOf(key, account);
    ctx.log.info(`This update revokes the old account ${key.accountId} of access ${label}${condition}.`);
  }
  return (await findLateKeys(ctx, account)) || due.length > 0;
}

function conditionOf({ cause = "routine" }: WaitingKey, { rotation }: Account): string {
  const stays = staysForPods({ cause, whenInUse: rotation?.whenInUse });
  return `, ${stays ? "unless" : "even if"} Pods still use it`;
}

/** @returns False if the key's overlap has ended. */
function announceOverlap(ctx: RunContext, account: Account, key: WaitingKey, workloads = ""): boolean {
  const { label, rotation } = account;
  // Many stores use the access key ID as the account's ID. The Secret has masked it, so unmask it for the message.
  ctx.log.secrets.forget(key.accountId);
  const end = overlapEnd(key, rotation);
  if (Date.now() >= end) return false;
  const until = Number.isFinite(end) ? new Date(end).toISOString() : "its overlap ends";
  const text =
    ` until ${until}${doubtOf(key)}. The first update after that revokes it${conditionOf(key, account)}.` +
    (workloads === "" ? "" : ` Restart the workloads that use it before its overlap ends: ${workloads}.`);
  warnOfValidKey(ctx, label, key, text);
  return true;
}

/**
 * The keys that a new account lists. It is stored before the old entry is deleted, so this predicts which keys that
 * delete will keep.
 *
 * @returns The keys, and a function that announces their overlaps once the account is granted.
 */
export async function inheritWaitingKeys<Key extends WaitingKey>(
  ctx: RunContext,
  successor: Account<Key>,
): Promise<KeyList<Key> & { announce: (listed: readonly Key[]) => void }> {
  const { replaced, earlierUpdate } = successor.record;
  // A record belongs to one mode, so its accounts have the same type of key.
  const account = (replaced?.account ?? successor) as Account<Key>;
  const own = replaced?.adopted === false ? account.credentials?.key : undefined;
  const undeleted = earlierUpdate === undefined ? [] : (account.notes?.unlisted ?? []);
  const holders = new Map<Key, string>();
  const unlisted: UnlistedKey<Key>[] = [];
  const secrets = [...(account.notes?.secrets ?? [])];
  const keys = [...account.waitingKeys, ...(own === undefined ? [] : [own])];
  for (const old of [
    ...undeleted.map((one) => restored(account, one)),
    ...keys.map((key) => ({ account, key })),
  ]) {
    const { listed, facts } = await predict(ctx, old, successor);
    if (facts.secret !== undefined) secrets.push(facts.secret);
    if (listed !== undefined) holders.set(listed, workloadsOf(facts));
    else if (facts.secret !== undefined) unlisted.push(noted(old, successor, facts));
  }
  return {
    waitingKeys: [...holders.keys()],
    notes: notesOf(successor, secrets, unlisted),
    announce(listed) {
      for (const key of listed) announceOverlap(ctx, successor, key, holders.get(key));
    },
  };
}

/**
 * The delete of a replaced entry fails if it finds Pods that the prediction missed, because no entry lists their key.
 *
 * @returns True if the retry has to list such a key.
 */
async function findLateKeys(ctx: RunContext, account: Account): Promise<boolean> {
  const { record, notes } = account;
  if (record.earlierUpdate !== "unfinished") return false;
  const lateKeys: WaitingKey[] = [];
  for (const old of notes?.unlisted ?? []) {
    const { listed } = await predict(ctx, restored(account, old), account);
    if (listed !== undefined) lateKeys.push(listed);
  }
  record.expect({ lateKeys });
  return lateKeys.length > 0;
}

/** @returns The key as the successor lists it, if the delete of its entry will keep it. */
async function predict<Key extends WaitingKey>(
  ctx: RunContext,
  { account, key, isFromNotes = false }: ReplacedKey<Key>,
  successor: Account<Key>,
) {
  const facts = await observe(ctx, account, successor, key);
  const isInOverlap = facts.overlap === "running";
  // If the Pods cannot be read, the delete may find some. It can still revoke a listed key, so assume that one stays.
  const assumed = facts.holders === "unknown" ? { leaving: [], upcoming: [], staying: [{}] } : facts.holders;
  // An earlier delete may have revoked an unlisted key, so only Pods that are seen to hold it keep it.
  if (isFromNotes && workloadsOf(facts, "staying") === "") return { facts };
  if (decideRevoke({ ...facts, holders: assumed }).action !== "keep") return { facts };
  const listed: Key = {
    secrets: (facts.secrets ?? []).map((secret) => pick(secret, ["namespace", "name"])),
    ...withOverwrite(withOverlap(key, successor), facts),
    cause: facts.cause === "trigger" ? "trigger" : "routine",
    ...((isFromNotes || !isInOverlap) && { mayBeRevoked: true }),
  };
  return { listed, facts };
}

function observe(ctx: RunContext, account: Account, successor: Account, key: WaitingKey) {
  return gatherRevokeFacts(ctx, { method: "create", account, successor, key, startedAt: Date.now() });
}

/** Revokes the waiting keys of an updated account that need not stay. @returns The others. */
export async function updateWaitingKeys<Key extends WaitingKey>(
  ctx: RunContext,
  account: Account<Key>,
  revoker: Revoker<Key>,
): Promise<KeyList<Key>> {
  const { record, notes } = account;
  const isFinished = record.earlierUpdate === undefined;
  // After a failed grant there is no new key yet, so every key stays and its overlap starts again.
  const remaining =
    account.credentials === undefined
      ? account.waitingKeys.map((key) => ({ ...key, since: new Date().toISOString() }))
      : await revokeWaitingKeys(
          ctx,
          { method: "update", account, successor: account, startedAt: Date.now() },
          revoker,
        );
  const waitingKeys = [...record.lateKeys] as Key[];
  for (const key of remaining) {
    // During an unfinished update, Pods can still read the key from a former Secret.
    const isDated = key.overwrittenAt !== undefined || !isFinished;
    const dated = isDated ? key : withOverwrite(key, await observe(ctx, account, account, key));
    waitingKeys.push(withOverlap(dated, account));
  }
  const unlisted = notes?.unlisted.filter(
    ({ key }) => !record.lateKeys.some(({ name }) => name === key.name),
  );
  return { waitingKeys, notes: notesOf(account, notes?.secrets ?? [], isFinished ? [] : (unlisted ?? [])) };
}

/** A call from Pulumi, before one of the account's keys is chosen. */
export type KeyCall<Key extends WaitingKey> = Omit<OldKey, "key" | "account"> & {
  readonly account: Account<Key>;
};

/** The call in which a state entry is deleted. */
export function deleteCall<Key extends WaitingKey>(
  ctx: RunContext,
  entry: Account<Key>,
  step: DeleteStep,
): KeyCall<Key> {
  const account = { ...entry, record: ctx.accesses.ofDeleted(entry, step.history) };
  const { current } = account.record;
  const isOwnFailedGrant = current?.name === account.name && current.credentials === undefined;
  const successor = isOwnFailedGrant ? undefined : current;
  const isDeclared = step.removal === "deleteFirst" || step.removal === "superseded";
  const isForced = step.isForced && current === undefined;
  return { method: "delete", account, successor, isDeclared, isForced, startedAt: Date.now() };
}

/** Decides about each waiting key, oldest first. @returns Those that are kept. */
export async function revokeWaitingKeys<Key extends WaitingKey>(
  ctx: RunContext,
  call: KeyCall<Key>,
  revoker: Revoker<Key>,
): Promise<Key[]> {
  const { record, waitingKeys } = call.account;
  const kept: Key[] = [];
  for (const key of waitingKeys) {
    if (record.key(key.name).revokedAs !== undefined) continue;
    const send = (permit: RevokePermit) => revoker.send(permit, key);
    const decision = await revokeKey(ctx, { ...call, key }, revoker.observe(key), send);
    const { action } = decision;
    if (action === "release" && decision.reason === "unseen") {
      const text = describeUntracked({ accountId: key.accountId, standing: "unseen" });
      ctx.log.warn("access", call.account.label, withCode("UntrackedKey", text));
    }
    if (action === "keep") kept.push(key);
    if (action === "revoke") record.recordKey(key.name, { revokedAs: "waiting" });
  }
  return kept;
}

/** The key as an update lists it. */
function withOverlap<Key extends WaitingKey>(key: Key, { rotation }: Account): Key {
  const listed = { ...key, overlapHours: rotation?.overlapHours ?? key.overlapHours ?? 0 };
  Reflect.deleteProperty(listed, "isFromLaterState");
  return listed;
}
