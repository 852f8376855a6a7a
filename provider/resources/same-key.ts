// Stops a rotation that is meant to end a key, if the driver hands out that key again. Both modes use it.
import { isTriggered, type RotationSchedule } from "../keys/waiting-key";
import type { Account } from "../run/access-records";
import { CosiError, revert } from "../util/errors";
import { isSameLogin } from "./bucket-access/credentials/login";

/** What a grant has returned. */
export interface NewKey {
  readonly rotation: RotationSchedule | undefined;
  readonly accountId: string;
  /** The values that authenticate it. */
  readonly login: readonly string[];
  /** In controller mode, the Kubernetes object that has the key. It would give a retry that key again. */
  readonly object?: string;
}

/**
 * The caller must neither store the new account nor revoke it. The state then keeps the old `trigger`, so that a revert
 * changes nothing, and the workloads keep a working key.
 *
 * @param replaced The account that the grant replaces.
 * @throws CosiError if `rotation.trigger` has changed, and the key has not.
 */
export function requireOtherKey(
  replaced: Pick<Account, "label" | "rotation" | "credentials"> | undefined,
  { rotation, accountId, login, object }: NewKey,
): void {
  if (replaced?.credentials === undefined || !isTriggered(replaced.rotation, rotation)) return;
  if (!isSameLogin(replaced.credentials.login, login)) return;
  const leftover =
    accountId === replaced.credentials.key.accountId
      ? ""
      : ` The new account ${accountId} was not revoked, because that could end the key that workloads use. If you revert, delete it in the store once that key is unused.`;
  const deletion = object === undefined ? "" : ` delete ${object},`;
  throw new CosiError("KeyStillValid", [
    `The driver returned the old key of access ${replaced.label} again, so the new rotation.trigger cannot end it.` +
      `${leftover} Replace the key in the store and in the driver's configuration,${deletion} and run pulumi up.`,
    revert("To keep the key, revert rotation.trigger."),
  ]);
}
