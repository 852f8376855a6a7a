/*
 * Answers "may this Pod hold this key?" for rotations, reverts, reissues and `status`.
 *
 * A Pod does not show which key it has read. It shows only which Secrets it names, and when its containers started. So
 * this module derives the period in which each Secret had a key, and `mayHold` compares the Pod's starts with that
 * period. Missing a holder cuts off an application, while a false holder only keeps a key valid for longer. A bound that
 * the evidence does not give is therefore "unknown", which widens the period.
 *
 * Times are in milliseconds since the epoch. Kubernetes reports them in whole seconds.
 */
import { isAdopted, wasCreatedByComponent } from "../kubernetes/adoption";
import { stringAt } from "../kubernetes/fields";
import {
  issuedAnnotation,
  keyWrittenAtAnnotation,
  ownKeysSinceAnnotation,
  writtenAtAnnotation,
} from "../kubernetes/names";
import { resourceAnnotation } from "../kubernetes/ownership";
import type { WorkloadSecret } from "../run/access-records";
import { parseTime } from "./key-times";
import { annotationOf, hasKeyUnder, hasNewerKey, type LiveSecret } from "./live-secret";
import { isRunning, type SecretUser } from "./secret-users";
import type { Entry, Situation } from "./situation";
import type { WaitingKey } from "./waiting-key";

/** A grant is dated by the API server's clock, and the start of a container by its node's, which may be behind. */
const clockSkewMs = 900_000;
/** The API server's time is read in whole seconds, and arrives with a delay. */
const clockPrecisionMs = 2000;

export type Bound = number | "unknown";

/** The time in which Pods could read one key from one Secret. */
export interface KeyPeriod {
  readonly secret: WorkloadSecret;
  readonly from: Bound;
  /** `open`: the Secret still has the key, or had it until the Secret was deleted. */
  readonly until: Bound | "open";
}

/** A Secret from which Pods may have read the keys of an access. */
export interface KnownSecret {
  readonly secret: WorkloadSecret;
  /**
   * - `current`: the Secret that has or gets the newest key.
   * - `outgoing`: this update moves the access away from the Secret, or an earlier one found Pods with a waiting key on it.
   * - `former`: an earlier update has deleted the Secret, or has released it to its other users.
   */
  readonly role: "current" | "outgoing" | "former";
  /** Absent if the Secret does not exist. The period of an outgoing Secret does not depend on it. */
  readonly live?: LiveSecret | undefined;
}

/** True if a running container of the Pod may have read the Secret during the period. */
export function mayHold(pod: SecretUser, { from, until }: KeyPeriod): boolean {
  if (!isRunning(pod)) return false;
  // The kubelet updates a mounted Secret, so a Pod that mounts it can read a key that is newer than the Pod.
  if (from !== "unknown" && !pod.mountsSecret && pod.lastStartedAt < from) return false;
  if (typeof until !== "number") return true;
  if (pod.readAt !== until) return pod.readAt < until;
  // The Pod started in the second of the write that ended the period, so it may have read either key. Only a Pod that
  // the write's own rollout has created is certain to have the new key.
  return pod.terminatesAt !== undefined || mayPredate(pod, until);
}

/**
 * True if the Pod may have been created before a write. In the second of the write, the Pod of a workload that can roll
 * out is taken for a result of that write. Nothing rolls out a Job, so its Pod remains in doubt.
 */
export function mayPredate({ createdAt, workload: { obstacle } }: SecretUser, writtenAt: number): boolean {
  return createdAt < writtenAt || (createdAt === writtenAt && obstacle !== undefined);
}

/**
 * The period of a key that the state has, in one of the access's Secrets.
 *
 * @param current The Secret that has or gets the newest key.
 * @param readAt When the caller began to read the Secrets.
 * @returns `undefined` if another component has taken over the Secret, because its Pods then hold that component's keys.
 */
export function periodOfKey(
  situation: Situation,
  { secret, role, live }: KnownSecret,
  current: LiveSecret | undefined,
  readAt: number,
): KeyPeriod | undefined {
  if (role === "former" && annotationOf(live, resourceAnnotation) !== undefined) return undefined;
  const ends = {
    current: () => overwriteTime(situation, live, readAt) ?? "open",
    outgoing: () => "open",
    former: () => releaseTime(situation, live, current),
  } satisfies Record<KnownSecret["role"], () => KeyPeriod["until"]>;
  return { secret, from: earliestRead(situation.key), until: withStoredTimes(situation, ends[role]()) };
}

/**
 * A time by which a newer key had replaced the situation's key in the Secret, or `undefined` if none has. A Secret that
 * records no time was written at the latest when it was read.
 */
export function overwriteTime(
  situation: Situation,
  live: LiveSecret | undefined,
  readAt: number,
): number | undefined {
  return live !== undefined && hasNewerKey(situation, live) ? (live.writtenAt ?? readAt) : undefined;
}

/** When a former Secret stopped giving the key to new Pods. */
function releaseTime(
  { successor }: Situation,
  former: LiveSecret | undefined,
  current: LiveSecret | undefined,
): KeyPeriod["until"] {
  if (former === undefined) return "open";
  // A removal only waits for Pods and never keeps a key valid for them, so it can afford to count every Pod.
  if (successor === undefined || former.writtenAt === undefined) return "unknown";
  // Other applications keep using a released Secret, and their later Pods must not keep the old key valid. The release
  // is normally the Secret's last write. If the release only removed values, `managedFields` does not date it, but it
  // took place in the update that created the current Secret.
  return Math.max(former.writtenAt, creationTime(current) ?? 0);
}

/**
 * Corrects the end of a period with the times in the state. A Secret dates only its last write, so each later write would
 * extend the period, unless an update has stored when the key was overwritten.
 */
function withStoredTimes(situation: Situation, observed: KeyPeriod["until"]): KeyPeriod["until"] {
  const { account, key, successor } = situation;
  const copies = [
    key,
    ...(successor?.waitingKeys ?? []),
    ...(successor?.notes?.unlisted ?? []).map((unlisted) => unlisted.key),
  ];
  const dated = copies.find(({ name, overwrittenAt }) => name === key.name && overwrittenAt);
  const until = earliest(
    typeof observed === "number" ? observed : undefined,
    parseTime(dated?.overwrittenAt),
  );
  if (until === undefined) return observed;
  // After the import of an outdated state, the store can have a newer role. A Secret does not show which role it has, so
  // it may have had the newer role until the refresh that found that role.
  const isNewerRole = key.untracked?.isNewer === true && account.credentials?.login.length === 0;
  return isNewerRole ? Math.max(until, Date.parse(key.since)) : until;
}

/**
 * The time at which our own update wrote the key's replacement, by the clock of the machine that ran Pulumi. It is
 * earlier than the end of the period if a later write, such as a new label, has kept the key. That clock may be behind,
 * so this time is not evidence enough to end a period.
 */
export function expectedOverwriteTime(
  { account, key, successor }: Situation,
  current: LiveSecret | undefined,
): number | undefined {
  const isOwnKey = key === account.credentials?.key;
  const next = successor?.credentials?.key;
  const replacedAt = isOwnKey ? (grantTime(next) ?? parseTime(next?.adoptedAt)) : parseTime(key.since);
  const dataChangedAt = parseTime(annotationOf(current, writtenAtAnnotation));
  return replacedAt === undefined ? undefined : Math.max(replacedAt, dataChangedAt ?? 0);
}

/** The period of an account's own key, in a Secret that a later state has since given another key. */
export function periodOfOverwrittenKey(account: Entry, secret: WorkloadSecret, live: LiveSecret): KeyPeriod {
  return { secret, from: earliestRead(account.credentials?.key), until: live.writtenAt ?? "unknown" };
}

/** The period of a key whose state entry the provider cannot see, as after `--replace`. Any Pod may hold that key. */
export function periodOfHiddenKey(secret: WorkloadSecret): KeyPeriod {
  return { secret, from: "unknown", until: "open" };
}

/** A grant that may repeat one which a later state has already made. */
export interface RepeatedGrant {
  /** The name of the account to grant. */
  readonly name: string;
  /** The state entry that the grant replaces or repairs. */
  readonly previous: Entry;
  /** The store rejects the key of `previous`. */
  readonly isRejected: boolean;
}

/**
 * The period of a key that the Secret has and the state lacks, because the user has imported an outdated state.
 *
 * @returns `undefined` if the Secret has no such key.
 */
export function periodOfLaterKey(
  { name, previous, isRejected }: RepeatedGrant,
  secret: WorkloadSecret,
  live: LiveSecret,
): KeyPeriod | undefined {
  const { credentials } = previous;
  if (credentials === undefined || credentials.login.length === 0) return undefined;
  // MinIO keeps the access key ID when a user gets a new secret. If the store rejects the state's key, finding that ID in
  // the Secret therefore does not prove that the Secret has the state's key.
  if (credentials.areIn(live.values, isRejected ? [credentials.key.accountId] : [])) return undefined;
  // If the last key that any update wrote is the state's key, then a person has edited the Secret, and no Pod can have
  // the key of the next account.
  const issued = annotationOf(live, issuedAnnotation);
  if (name !== previous.name && issued === (previous.times?.issuedAt ?? null)) return undefined;

  const grantedAt = grantTime(credentials.key);
  if (live.writtenAt === undefined) return { secret, from: grantedAt ?? "unknown", until: "open" };
  if (grantedAt === undefined || live.writtenAt <= grantedAt) return undefined;
  // The last write may have changed only a label, so the later key can have arrived as early as it was issued.
  const issuedAt = parseTime(issued) ?? 0;
  const from = issuedAt > grantedAt ? Math.min(live.writtenAt, wholeSecond(issuedAt)) : live.writtenAt;
  return { secret, from, until: "open" };
}

/**
 * The period of the key that a failed update wrote to a Secret, and that a revert has just taken out of the Secret.
 *
 * @param since When the failed update wrote the key.
 */
export function periodOfRevertedKey(
  secret: WorkloadSecret,
  since: number,
  live: LiveSecret | undefined,
  readAt: number,
): KeyPeriod {
  // A revert updates the workloads before it restores the Secret. So a Pod that starts in the second of the restore may
  // have read the reverted key even if a rollout created that Pod, and the period includes the whole second.
  return { secret, from: since, until: wholeSecond(live?.writtenAt ?? readAt) + 999 };
}

/**
 * What a Pod has instead of the current key.
 *
 * - `earlierKey`: a running container has an earlier key of this access in its variables.
 * - `file`: the Pod got an earlier key as a file or through an init container, and may have reread or dropped that key.
 * - `usersKey`: the Pod may have the key that the user had before an adoption, which we never revoke.
 */
export type OutdatedKey = "earlierKey" | "file" | "usersKey";

/**
 * The opposite question, for `status`: has the Pod certainly read the Secret before the account's key was in it? The user
 * is told to restart such a Pod, and a false alarm makes a scheduled check useless, so here doubt means no.
 */
export function outdatedKeyOf(pod: SecretUser, account: Entry, known: KnownSecret): OutdatedKey | undefined {
  const arrival = earliestArrival(account, known);
  if (arrival === undefined) return undefined;
  // A Pod can take only the bucket's name from a variable, and the key from a file or not at all.
  const variables = pod.variables.filter(
    ({ keys }) => keys.length === 0 || hasKeyUnder(account, known.live, keys),
  );
  const hasVariables = variables.length > 0;
  const others = pod.mountsSecret || pod.variables.length === 0 ? [pod] : [];
  const earlyReads = (hasVariables ? variables : others)
    .map(({ readAt }) => readAt)
    .filter((time) => time < arrival);
  if (earlyReads.length === 0) return undefined;
  if (earlyReads.every((time) => mayHaveHadUsersKey(known.live, time))) return "usersKey";
  return hasVariables ? "earlierKey" : "file";
}

/** The time before which the Secret cannot have had the account's key. `undefined` for an adopted key or a renewed token. */
function earliestArrival({ credentials }: Entry, { role, live }: KnownSecret): number | undefined {
  const grantedAt = parseTime(credentials?.key.grantedAt);
  // A released Secret no longer records its adoption, so any of its Pods may have the user's own key.
  if (grantedAt === undefined || (role !== "current" && live !== undefined)) return undefined;
  const keyWrittenAt = parseTime(annotationOf(live, keyWrittenAtAnnotation));
  // A role is granted again when its issuer changes, and stays the same role. So only a write shows that it was replaced.
  if (credentials?.login.length === 0 && keyWrittenAt === undefined) return undefined;
  // The clock that dated the grant may be ahead, and some drivers return the same key in a new grant. In both cases the
  // key was in the Secret by the Secret's last change.
  return earliest(wholeSecond(Math.max(grantedAt, keyWrittenAt ?? 0)), live?.writtenAt, lastDataChange(live));
}

/** Releases up to 0.6.0 did not date an adoption, so in a Secret that they adopted any earlier key may be the user's. */
function mayHaveHadUsersKey(live: LiveSecret | undefined, time: number): boolean {
  const ownKeysSince = parseTime(annotationOf(live, ownKeysSinceAnnotation));
  if (ownKeysSince !== undefined) return time <= ownKeysSince;
  return live !== undefined && isAdopted(live.object) && !wasCreatedByComponent(live.object);
}

/**
 * When we last changed the Secret's data. Every release that writes the key's time of issue also dates its changes, so a
 * Secret that has only the time of issue still has the data with which it was created.
 */
function lastDataChange(live: LiveSecret | undefined): number | undefined {
  const isDated = annotationOf(live, issuedAnnotation) !== undefined;
  return parseTime(annotationOf(live, writtenAtAnnotation)) ?? (isDated ? creationTime(live) : undefined);
}

/** `grantedAt` is no bound, because the clock of the machine that ran Pulumi may be ahead by any amount. */
function earliestRead(key: WaitingKey | undefined): Bound {
  const datedAt = parseTime(key?.adoptedAt);
  if (datedAt === undefined) return "unknown";
  return parseTime(key?.grantedAt) === undefined ? datedAt : datedAt - clockSkewMs;
}

/** The time of a grant. If the machine that ran Pulumi disagrees with the API server, the API server is right. */
function grantTime(key: WaitingKey | undefined): number | undefined {
  const [local, server] = [parseTime(key?.grantedAt), parseTime(key?.adoptedAt)];
  if (local === undefined || server === undefined) return local;
  return Math.min(Math.max(local, server), server + clockPrecisionMs);
}

function creationTime(live: LiveSecret | undefined): number | undefined {
  return parseTime(stringAt(live?.object, "metadata", "creationTimestamp"));
}

function earliest(...times: (number | undefined)[]): number | undefined {
  const known = times.filter((time) => time !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}

function wholeSecond(time: number): number {
  return Math.floor(time / 1000) * 1000;
}
