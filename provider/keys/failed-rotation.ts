// Adds to the error of a failed rotation which old keys still work. After a leak, the user has to know that.
import { stringAt } from "../kubernetes/fields";
import type { AccessRecord, Account } from "../run/access-records";
import { withSentence } from "../util/errors";
import { maybeRevokedSuffix } from "./messages";
import type { WaitingKey } from "./waiting-key";

/**
 * Runs a step of an access or of its Secret. If the step fails and the access has old keys, the error says for each
 * whether it is valid. It does not advise ending one, because the Secret may still lack the new key.
 *
 * @param deleted The state entry that the step deletes.
 */
export async function reportingOldKeys<Result>(
  record: AccessRecord | undefined,
  step: () => Promise<Result>,
  deleted?: Account,
): Promise<Result> {
  // A delete without a successor is a removal.
  if (record === undefined || (deleted !== undefined && record.current === undefined)) return step();
  // A grant overwrites the record's current account, and with it the list of old keys.
  const keys = oldKeysOf(record, deleted);
  // An access without a Secret stores no list of the accounts that it replaces.
  const unnamed = repeatsFailedGrant(record)
    ? "If this grant replaces an account, that account stays valid."
    : "";
  try {
    return await step();
  } catch (error) {
    const text = keys.map((key) => validityOf(record, key)).join(" ") || unnamed;
    throw text !== "" && error instanceof Error ? withSentences(error, text) : error;
  }
}

function repeatsFailedGrant({ current }: AccessRecord): boolean {
  if (current === undefined || current.credentials !== undefined) return false;
  return (stringAt(current.rotation, "firstName") ?? current.name) !== current.name;
}

function oldKeysOf({ current, replaced, earlierUpdate }: AccessRecord, deleted?: Account): WaitingKey[] {
  const accounts = [deleted, current, replaced?.account];
  const unlisted = earlierUpdate === undefined ? [] : accounts.flatMap((one) => one?.notes?.unlisted ?? []);
  // An earlier update can have revoked a key that it replaced, and then failed before the key left the state.
  const inDoubt = [...unlisted.map(({ key }) => key), deleted?.credentials?.key];
  // The last entry of a name counts.
  const keys = [
    ...inDoubt.map((key) => key && { ...key, mayBeRevoked: true }),
    ...accounts.flatMap((one) => one?.waitingKeys ?? []).filter(({ untracked }) => untracked === undefined),
    replaced?.account.credentials?.key,
  ].filter((key) => key !== undefined);
  const byName = new Map(keys.map((key) => [key.name, key]));
  return [...byName.values()].filter(({ name }) => name !== current?.name);
}

function validityOf(record: AccessRecord, key: WaitingKey): string {
  const { replaced } = record;
  const isAdopted = replaced?.adopted === true && replaced.name === key.name;
  const subject = `The old account ${key.accountId}`;
  const validity = isAdopted ? "adopted" : record.key(key.name).validity;
  switch (validity) {
    case "adopted":
      return `${subject} is adopted, so it is not revoked. Only you or its provider can delete its key.`;
    case "revoked":
      return `${subject} is revoked.`;
    case "revokeStarted":
      return `${subject} may still be valid, because its revoke did not complete.`;
    case "valid":
      return `${subject} stays valid.`;
    default:
      return `${subject} stays valid${maybeRevokedSuffix(key)}.`;
  }
}

/** Keeps the error's class and partial state. Concurrent calls can share one error, so it is not changed. */
function withSentences(error: Error, text: string): Error {
  const message = withSentence(error.message, text);
  return Object.create(error, {
    message: { value: message },
    stack: { value: error.stack },
    ...("reasons" in error && { reasons: { value: [message] } }),
  }) as Error;
}
