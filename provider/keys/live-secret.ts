// Reads a Secret from the API server, and tells whose key the Secret has.
import type { KubernetesClient } from "../kubernetes/client";
import { decoded, secretFormat } from "../kubernetes/data-object-format";
import { secretKind, type KubernetesObject } from "../kubernetes/object";
import { isOwnedByUid, resourceAnnotation } from "../kubernetes/ownership";
import type { WorkloadSecret } from "../run/access-records";
import { belowStack } from "../util/type-token";
import type { Entry, Situation } from "./situation";

/** A Secret as the API server has it. */
export interface LiveSecret {
  /** The decoded values of its data. */
  readonly values: readonly string[];
  /**
   * The time of the last write by any client that has set the data, in whole seconds on the API server's clock. A write
   * that changes only a label also advances it. `undefined` if the Secret records no time.
   */
  readonly writtenAt: number | undefined;
  readonly object: KubernetesObject;
}

/** Returns `undefined` if the Secret does not exist. */
export async function readSecret(
  client: KubernetesClient,
  secret: WorkloadSecret,
): Promise<LiveSecret | undefined> {
  const found = await client.getWithWriteTime(secretKind, secret, "data");
  return found && { ...found, values: Object.values(decoded(secretFormat, found.object)) };
}

export function annotationOf(live: LiveSecret | undefined, name: string): string | undefined {
  return live?.object.metadata.annotations?.[name];
}

/** True if an annotation of the Secret names the account's component as the Secret's writer. */
export function isWrittenFor({ component }: Entry, live: LiveSecret): boolean {
  return component !== undefined && annotationOf(live, resourceAnnotation) === belowStack(component);
}

/** True if the account's component wrote the Secret, or if the Secret has the account's key. */
export function isSecretOf(account: Entry, live: LiveSecret): boolean {
  return isWrittenFor(account, live) || account.credentials?.areIn(live.values) === true;
}

/** True if the Secret is still the user's own: no component has written it, and it lacks the account's key. */
export function awaitsAdoption(account: Entry | undefined, live: LiveSecret): boolean {
  const hasWriter = annotationOf(live, resourceAnnotation) !== undefined;
  return account !== undefined && !hasWriter && !isSecretOf(account, live);
}

/**
 * Compares a Secret with the key of an account. A role has no password by which a Secret could be recognized, so any
 * existing Secret counts as current for a role.
 */
export function contentOf({ credentials }: Entry, live: LiveSecret | undefined) {
  if (live === undefined) return "missing";
  return credentials?.login.length === 0 || credentials?.areIn(live.values) === true ? "current" : "otherKey";
}

/** True if one of these data keys has the account's key, or if that cannot be told, as for a role or a deleted Secret. */
export function hasKeyUnder(
  { credentials }: Entry,
  live: LiveSecret | undefined,
  keys: readonly unknown[],
): boolean {
  if (live === undefined || credentials === undefined || credentials.login.length === 0) return true;
  const entries = Object.entries(decoded(secretFormat, live.object)).filter(([key]) => keys.includes(key));
  return credentials.areIn(entries.map(([, value]) => value));
}

/**
 * True if the update should have written the new key to the Secret by now, but has not. That happens when `--target`
 * selects the access without its Secret.
 */
export function lacksNewKey(situation: Situation, { ownerUid }: WorkloadSecret, live?: LiveSecret): boolean {
  if (situation.successor === undefined || situation.method === "create") return false;
  if (live === undefined) return ownerUid !== undefined;
  return !hasNewerKey(situation, live) || (ownerUid !== undefined && !isOwnedByUid(live.object, ownerUid));
}

/** True if a later key has taken the place of the situation's key in the Secret. */
export function hasNewerKey({ method, account, key, successor }: Situation, { values }: LiveSecret): boolean {
  if (key === account.credentials?.key) {
    // Until the delete of the old entry, this update has not written the Secret. Another value is then a newer key only
    // if the user has imported an outdated state, and a refresh has found a later account in the store. Otherwise
    // someone has edited the Secret. A role has no password to compare, so it gives no such evidence.
    const { login } = account.credentials;
    const hasLaterState = login.length > 0 && account.waitingKeys.some(({ untracked }) => untracked?.isNewer);
    return (
      (method === "delete" || hasLaterState) &&
      !account.credentials.areIn(values, successor?.credentials?.login)
    );
  }
  // The state does not store the password of a waiting key, so the Secret cannot be searched for that key. Finding the
  // password of a later account is the only proof that the waiting key was overwritten.
  return [account.credentials, successor?.credentials].some(
    (later) => later !== undefined && (later.login.length === 0 || later.areIn(values)),
  );
}
