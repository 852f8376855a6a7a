// Keeps the list of waiting keys, in both modes. Pulumi drops a replaced state entry at the end of the update, so the
// new entry lists the keys that stay valid, and its later updates and its delete revoke them.
import type { Account } from "../run/access-records";
import type { RunContext } from "../run/context";
import { gatherRevokeFacts, type Observations, type OldKey } from "./facts";
import { withCode } from "../util/errors";
import { decideRevoke } from "./decision";
import { pick } from "../util/select";
import { overlapEnd, type WaitingKey } from "./waiting-key";
import { revokeKey, workloadsOf, type RevokePermit } from "./revoke";
import type { DeleteStep } from "../run/steps";

/** How a mode revokes a waiting key. */
export interface Revoker<Key extends WaitingKey> {
  observe(key: Key): Observations;
  send(permit: RevokePermit, key: Key): Promise<void>;
}

/** Says what happens to each waiting key. @returns True if an update has to decide about one. */
export function announceWaitingKeys(ctx: RunContext, account: Account): boolean {
  const { label, rotation, credentials, waitingKeys } = account;
  // After a failed grant the Secret still has the listed key, so even an overlap of 0 does not end it.
  const isCancelled = rotation?.overlapHours === 0 && credentials !== undefined;
  const ends = waitingKeys.map((key) => {
    // Many stores use the access key ID as the account's ID. The Secret has masked it, so unmask it for the warning.
    ctx.log.secrets.forget(key.accountId);
    const end = overlapEnd(key, rotation);
    const until = Number.isFinite(end) ? new Date(end).toISOString() : "its overlap ends";
    const condition = isCancelled ? "" : ", unless it is kept for Pods that still use it";
    const text =
      Date.now() < end
        ? `stays valid until ${until}. The first update after that revokes it${condition}.`
        : `is still valid. This update revokes it${condition}.`;
    ctx.log.warn("access", label, withCode("OldKeyValid", `The old account ${key.accountId} ${text}`));
    return end;
  });
  return ends.some((end) => Date.now() >= end);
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
): Promise<{ keys: Key[]; announce: (listed: readonly Key[]) => void }> {
  const { record, rotation, label } = successor;
  if (record.replaced === undefined) return { keys: [], announce: () => undefined };
  // A record belongs to one mode, so its accounts have the same type of key.
  const account = record.replaced.account as Account<Key>;
  const own = record.replaced.adopted ? undefined : account.credentials?.key;
  const holders = new Map<Key, string>();
  const call = { method: "create", account, successor } as const;
  for (const key of own === undefined ? account.waitingKeys : [...account.waitingKeys, own]) {
    const facts = await gatherRevokeFacts(ctx, { ...call, key, startedAt: Date.now() });
    const { secrets = [], overwrittenAt } = facts;
    if (overwrittenAt !== undefined) record.recordKey(key.name, { overwrittenAt });
    // If the Pods cannot be read, the delete may find some. It can still revoke a listed key, so assume that one stays.
    const assumed =
      facts.holders === "unknown" ? { leaving: [], upcoming: [], staying: [{}] } : facts.holders;
    if (decideRevoke({ ...facts, holders: assumed }).action !== "keep") continue;
    const listed: Key = {
      secrets: secrets.map((secret) => pick(secret, ["namespace", "name"])),
      ...(overwrittenAt !== undefined && { overwrittenAt: new Date(overwrittenAt).toISOString() }),
      ...withOverlap(key, successor),
      cause: facts.cause === "trigger" ? "trigger" : "routine",
    };
    holders.set(listed, workloadsOf(facts));
  }
  const announce = (listed: readonly Key[]) => {
    const waitingKeys = listed.filter((key) => Date.now() < overlapEnd(key, rotation));
    announceWaitingKeys(ctx, { ...successor, waitingKeys });
    for (const key of rotation?.overlapHours === 0 ? listed : waitingKeys) {
      const workloads = holders.get(key) ?? "";
      if (workloads === "") continue;
      const deadline = waitingKeys.includes(key)
        ? "its overlap ends"
        : "the next update, which revokes it because rotation.overlapHours is 0";
      const text = `Restart the workloads that use the old account ${key.accountId} before ${deadline}: ${workloads}.`;
      ctx.log.warn("access", label, withCode("OldKeyValid", text));
    }
  };
  return { keys: [...holders.keys()], announce };
}

/** Revokes the waiting keys of an updated account that need not stay. @returns The others. */
export async function updateWaitingKeys<Key extends WaitingKey>(
  ctx: RunContext,
  account: Account<Key>,
  revoker: Revoker<Key>,
): Promise<Key[]> {
  // After a failed grant there is no new key yet, so every key stays and its overlap starts again.
  const remaining =
    account.credentials === undefined
      ? account.waitingKeys.map((key) => ({ ...key, since: new Date().toISOString() }))
      : await revokeWaitingKeys(
          ctx,
          { method: "update", account, successor: account, startedAt: Date.now() },
          revoker,
        );
  return remaining.map((key) => withOverlap(key, account));
}

/** A call from Pulumi, before one of the account's keys is chosen. */
export type KeyCall<Key extends WaitingKey> = Omit<OldKey, "key"> & { readonly account: Account<Key> };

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
    const { action } = await revokeKey(ctx, { ...call, key }, revoker.observe(key), send);
    if (action === "keep") kept.push(key);
    if (action === "revoke") record.recordKey(key.name, { revokedAs: "waiting" });
  }
  return kept;
}

function withOverlap<Key extends WaitingKey>(key: Key, { rotation }: Account): Key {
  return { ...key, overlapHours: rotation?.overlapHours ?? key.overlapHours ?? 0 };
}
