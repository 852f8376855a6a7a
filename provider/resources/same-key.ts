// Stops a rotation that is meant to end a key, if the driver hands out that key again. Both modes use it.
import { notesIn, notesOutput } from "../keys/key-notes";
import { isTriggered, type RotationSchedule } from "../keys/waiting-key";
import { withProperties } from "../pulumi/failed";
import type { Account, ReplacedLogin } from "../run/access-records";
import { CosiError, revert } from "../util/errors";
import { select } from "../util/select";
import { digest } from "../util/values";
import { isSameLogin } from "./bucket-access/credentials/login";

/** The state entry that a grant replaces, or whose failed grant it repeats. */
type Earlier = Pick<Account, "label" | "rotation" | "credentials" | "notes">;

/** What a grant has returned. */
export interface NewKey {
  readonly rotation: RotationSchedule | undefined;
  readonly accountId: string;
  /** The values that authenticate it. */
  readonly login: readonly string[];
}

/** The key that workloads have: the entry's own, or else the one that its failed grant was to replace. */
export function loginToReplace(earlier: Earlier | undefined): ReplacedLogin | undefined {
  if (earlier?.credentials === undefined) return earlier?.notes?.replacedLogin;
  const { key, login } = earlier.credentials;
  const rotation = select(earlier.rotation ?? {}, ["trigger"]);
  return { rotation, accountId: key.accountId, digests: login.map(digest) };
}

/**
 * Runs a create or an update. If it fails and stays in the state, its notes describe the key that it was to replace,
 * because Pulumi passes the retry only the new entry.
 */
export async function notingLogin<Result>(
  replacedLogin: ReplacedLogin | undefined,
  operation: () => Promise<Result>,
): Promise<Result> {
  try {
    return await operation();
  } catch (error) {
    if (replacedLogin === undefined) throw error;
    throw withProperties(error, (properties) => ({
      ...properties,
      ...notesOutput({ secrets: [], unlisted: [], ...notesIn(properties), replacedLogin }),
    }));
  }
}

/** Returns the old key if `rotation.trigger` has changed, and the key has not. */
export function repeatedKey(
  earlier: Earlier | undefined,
  { rotation, login }: Omit<NewKey, "accountId">,
): ReplacedLogin | undefined {
  const old = loginToReplace(earlier);
  return old && isTriggered(old.rotation, rotation) && isSameLogin(old.digests, login.map(digest))
    ? old
    : undefined;
}

/**
 * The caller must neither store the new account nor revoke it. The state then keeps the entry with the old `trigger`, so
 * that a revert passes, and the workloads keep a working key.
 *
 * @param remedy In controller mode, the step that keeps a retry from getting the same key from its Kubernetes object.
 * @throws CosiError if there is a {@link repeatedKey}.
 */
export function requireOtherKey(earlier: Earlier | undefined, key: NewKey, remedy?: string): void {
  const old = repeatedKey(earlier, key);
  // Equivalent mutant: `earlier === undefined` to `false`, because there is no old key then.
  if (earlier === undefined || old === undefined) return;
  const leftover =
    key.accountId === old.accountId
      ? ""
      : ` The new account ${key.accountId} was not revoked, because that could end the key that workloads use. If you revert, delete it in the store once that key is unused.`;
  // The failed entry has stored the trigger, and keeps it if the program removes `rotation`.
  const isFirstTrigger = earlier.credentials === undefined && old.rotation.trigger === undefined;
  const caveat = isFirstTrigger ? " If it is the only option, write `rotation: {}`." : "";
  throw new CosiError("KeyStillValid", [
    `The driver returned the old key of access ${earlier.label} again, so the new rotation.trigger cannot end it.` +
      `${leftover} Replace the key in the store and in the driver's configuration,${remedy ? ` ${remedy},` : ""} and run pulumi up.`,
    revert(`To keep the key, revert rotation.trigger.${caveat}`),
  ]);
}
