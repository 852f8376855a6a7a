import { DriverError } from "../../common/driver-error";
import type { AccessKey, GrantedKeys, UserStore } from "./backend";
import { RecentValues, SECOND_OPINION_MS, readUntil } from "./stale-reads";

/** How long the driver expects the retry of a call whose response was lost. */
export const REMEMBERED_MS = 15 * 60_000;

/**
 * Decides about the key of a grant that may be a repeat. Workloads may be using a complete account, and an administrator
 * may have disabled or restricted it, so it is never changed. No secret is derived from the account's name, because that
 * would make a leaked key valid again after its user was deleted.
 */
export class KeptKeys {
  /** By user. `failed`: the store may have created a key, but no caller has received it. */
  readonly #attempts = new RecentValues<AccessKey | "failed">(REMEMBERED_MS);

  /**
   * Returns the key of a complete account, and issues one otherwise. Call it under the user's lock.
   *
   * @param isNew - this call has created the user.
   * @throws DriverError `already-exists` if the account is complete, and its secret is unknown.
   */
  async keyOf(
    users: Pick<UserStore, "grantedKeys" | "revokeKeys">,
    user: string,
    isNew: boolean,
    issue: () => Promise<AccessKey>,
  ): Promise<AccessKey> {
    const attempt = this.#attempts.get(user);
    if (!isNew && attempt !== "failed") {
      // A single stale read must not revoke a key that is in use.
      const granted = await readUntil(SECOND_OPINION_MS, () => users.grantedKeys(user), Boolean);
      if (granted !== undefined) return knownKey(granted, attempt);
    }
    this.#attempts.set(user, "failed");
    // An earlier key may have leaked, so it must not get the account's rights even for a moment.
    if (!isNew) await users.revokeKeys(user);
    const key = await issue();
    this.#attempts.set(user, key);
    return key;
  }

  /** Call it when the user's key is replaced or revoked in another way. */
  forget(user: string): void {
    this.#attempts.delete(user);
  }
}

function knownKey({ ids, readable }: GrantedKeys, remembered: AccessKey | undefined): AccessKey {
  const key = readable ?? remembered;
  if (key !== undefined && ids.includes(key.id)) return key;
  throw new DriverError(
    "already-exists",
    "the account already has a key, which the driver cannot return again, so nothing was changed",
    {
      advice:
        "keep using the access's Secret; if that is empty, create a new BucketAccess and delete this one",
    },
  );
}
