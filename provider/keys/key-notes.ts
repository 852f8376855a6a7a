// The notes of a state entry: what a retry or a removal needs to know about its keys, and cannot find out any more.
import { pathOf } from "../kubernetes/object";
import type { Account, KeyNotes, UnlistedKey, WorkloadSecret } from "../run/access-records";
import { select } from "../util/select";
import { plain, secretOutput } from "../util/values";
import { staysForPods } from "./decision";
import type { GatheredFacts } from "./facts";
import type { WaitingKey } from "./waiting-key";

export interface StoredNotes {
  __keyNotes?: string;
}

/** A key of an entry that is replaced, but not deleted yet. */
export interface ReplacedKey<Key extends WaitingKey> {
  readonly account: Account<Key>;
  readonly key: Key;
  readonly isFromNotes?: boolean;
}

/** One secret string, because the notes have a kubeconfig, and any name in them may be secret in the program. */
export function notesOutput(notes: KeyNotes | undefined): StoredNotes {
  return notes === undefined ? {} : { __keyNotes: secretOutput(JSON.stringify(notes)) };
}

export function notesIn<Key extends WaitingKey>({
  __keyNotes: text,
}: StoredNotes): KeyNotes<Key> | undefined {
  // An operation passes its own outputs too, in which the string is still marked as secret.
  return text === undefined ? undefined : (JSON.parse(plain(text) as string) as KeyNotes<Key>);
}

/** A renamed component keeps the default name of its Secret, so the declared name does not replace the earlier ones. */
export function notesOf<Key extends WaitingKey>(
  { record: { secret } }: Account,
  earlier: readonly WorkloadSecret[],
  unlisted: readonly UnlistedKey<Key>[],
): KeyNotes<Key> | undefined {
  if (secret === undefined) return unlisted.length === 0 ? undefined : { secrets: [], unlisted };
  const { kubernetes = null } = secret;
  const secrets = [secret, ...earlier].map(({ namespace, name }) => ({ kubernetes, namespace, name }));
  return { secrets: [...new Map(secrets.map((one) => [pathOf(one), one])).values()], unlisted };
}

export function noted<Key extends WaitingKey>(
  { account, key }: ReplacedKey<Key>,
  successor: Account,
  facts: GatheredFacts,
): UnlistedKey<Key> {
  const { name, buckets, driver, rotation = {}, waitingKeys } = account;
  const hasMoved = successor.driver !== undefined && driver?.differsFrom(successor.driver.reference) === true;
  return {
    name,
    buckets,
    key: { ...withOverwrite(key, facts), ...(!staysForPods(facts) && { wasDueDespitePods: true }) },
    wasWaiting: waitingKeys.includes(key),
    rotation: select(rotation, ["trigger"]),
    formerDriver: hasMoved ? driver.reference.seed : null,
  };
}

/** The inverse of {@link noted}, as far as the decision goes. @param later The entry that has the notes. */
export function restored<Key extends WaitingKey>(
  later: Account<Key>,
  { key, wasWaiting, formerDriver: seed, ...entry }: UnlistedKey<Key>,
): ReplacedKey<Key> {
  const account = { ...later, ...entry, waitingKeys: wasWaiting ? [key] : [] };
  if (seed !== null && later.driver !== undefined)
    account.driver = {
      reference: { ...later.driver.reference, seed },
      differsFrom: (other) => other.seed !== seed,
    };
  return { account, key, isFromNotes: true };
}

export function withOverwrite<Key extends WaitingKey>(key: Key, { overwrittenAt }: GatheredFacts): Key {
  return overwrittenAt === undefined ? key : { overwrittenAt: new Date(overwrittenAt).toISOString(), ...key };
}
