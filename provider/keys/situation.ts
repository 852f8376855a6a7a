// Derives from the state and the program why a key ends, which limits apply, and which Secrets had the key. These
// functions are pure.
import type { Account, WorkloadSecret } from "../run/access-records";
import { CosiError } from "../util/errors";
import { isUrgent, staysForPods, type RevokeCause, type RevokeFacts } from "./decision";
import { isTriggered, overlapOf, type RotationSchedule, type WaitingKey } from "./waiting-key";

export const waitVariable = "PULUMI_COSI_POD_WAIT_SECONDS";
const defaultWaitSeconds = 300;

export type Entry = Omit<Account, "record">;

/** A key that is due to be revoked, and what the run knows about its access. */
export interface Situation {
  /** Pulumi calls `create` and `update` before it writes the Secret and the workloads, and `delete` afterwards. */
  readonly method: "create" | "update" | "delete";
  /** The state entry that has the key, as its own or as a waiting key. */
  readonly account: Entry;
  readonly key: WaitingKey;
  /** The account that takes the key's place. An `update` decides about waiting keys, so there it is `account` itself. */
  readonly successor: Entry | undefined;
  /** The program still declares the access. Without a successor, this means that Pulumi deletes before it creates. */
  readonly isDeclared?: boolean;
  /** `--replace` deletes the access, and then grants the same account again. */
  readonly isForced?: boolean;
  /** An update has given the account another key in place, so this one cannot stay valid. */
  readonly hasEnded?: boolean;
  /** The user has created the key. It is not revoked, but its own provider may delete it. */
  readonly isAdopted?: boolean | undefined;
  /**
   * The state entry that this update replaces. `account` differs from it when Pulumi deletes an older entry, which an
   * earlier update replaced but failed to delete.
   */
  readonly replaced?: { readonly account: Entry; readonly losesBucket?: boolean } | undefined;
  /** The Secret of an app component, as the program declares it. */
  readonly declaredSecret?: WorkloadSecret | undefined;
  /** The Secrets of an app component that has left the program. */
  readonly removedSecrets?: readonly WorkloadSecret[];
  /** The update that replaced the key failed before its last step, so a retry may still roll out the workloads. */
  readonly isUnfinished?: boolean;
  /** An earlier update expected a rollout from `podAnnotations` or from a restart, and the Pods stayed. */
  readonly hasLeftPods?: boolean;
  /** See `expectedOverwriteTime` in periods.ts. */
  readonly expectedOverwriteAt?: number | undefined;
  /** How long the call has waited for Pods. Absent once the time limit is reached. */
  readonly waitedMs?: number | undefined;
  /** How long ago Pulumi finished updating the workloads. Absent if only {@link waitedMs} shows that. */
  readonly sinceWorkloadsMs?: number | undefined;
}

export function situationFacts(situation: Situation, now: number): Omit<RevokeFacts, "holders"> {
  const { method, account, key, successor } = situation;
  const listed = listingOf(situation);
  // With --continue-on-error, Pulumi deletes the old entry even if the grant of the new one has failed.
  const isPending = method === "delete" && successor !== undefined && successor.credentials === undefined;
  const wasWaiting = account.waitingKeys.includes(key);
  return {
    cause: causeOf(situation),
    ...(isPending && { replacement: "notGranted" }),
    listed: listed !== undefined,
    ...(key.untracked?.isNewer === true && { isNewer: true }),
    overlap: successor && overlapOf(listed ?? key, successor.rotation, wasWaiting, now),
  };
}

/**
 * The key as the successor lists it among its waiting keys. A `create` or an `update` has yet to store that list, so it can
 * list any key. A `delete` cannot change the state, so it can keep only a key that the successor has already listed.
 */
export function listingOf({ method, key, successor }: Situation): WaitingKey | undefined {
  return method === "delete" ? successor?.waitingKeys.find(({ name }) => name === key.name) : key;
}

/**
 * Returns why the key ends. A retry does not see the edit that replaced the key, and must not take a leak for a routine
 * rotation. So the cause is derived by comparing the old state entry with the new one, which both survive a failed update
 * (DATA-016).
 */
function causeOf(situation: Situation): RevokeCause {
  const { method, account, key, successor, isForced = false, replaced } = situation;
  if (successor === undefined) return isForced ? "reissue" : "removal";
  const listed = listingOf(situation);
  if (method !== "create" && listed !== undefined) return listed.cause ?? "routine";
  if (isMove(situation, successor)) return "move";
  // After a failed update, the state has two old entries. If the trigger has changed since either of them, the user wants
  // to end every key from before that change.
  const earlier = [account, replaced?.account ?? account];
  const hasLeaked = earlier.some(({ rotation }) => isTriggered(rotation, successor.rotation));
  const stored = key.cause ?? "routine";
  if (key.isFromLaterState === true) return stored;
  if (hasLeaked) return "trigger";
  return stored === "routine" && restartModeOf(situation.declaredSecret) !== "never" && losesRights(situation)
    ? "narrowing"
    : stored;
}

/**
 * True if the key is known to have rights that its successor lacks. A waiting key keeps its cause unless this very
 * replacement takes rights away.
 */
export function losesRights({ account, key, successor }: Situation): boolean {
  const own = account.waitingKeys.includes(key) ? account.credentials?.key : key;
  return [key, own].every((one) => {
    const rights = one && account.rights?.of(one);
    return rights !== undefined && successor?.rights?.lackSomeOf(rights) === true;
  });
}

/**
 * Which changes of a Secret restart its workloads. The frozen models and the core resources declare no Secret.
 *
 * - `always`: any change of the data. The program has asked for the restart, so the update fails without it.
 * - `byDefault`: a new key. A restart that is denied or unfinished leaves its Pods as Pods that nothing restarts.
 */
export type RestartMode = "always" | "byDefault" | "never";

export function restartModeOf(secret: Pick<WorkloadSecret, "restartWorkloads"> | undefined): RestartMode {
  if (secret === undefined || secret.restartWorkloads === false) return "never";
  return secret.restartWorkloads === true ? "always" : "byDefault";
}

/** Why the state entry is replaced. Its waiting keys can have other causes, from earlier updates. */
function causeOfEntry(situation: Situation): RevokeCause {
  const { account, key } = situation;
  const own = account.waitingKeys.includes(key) ? account.credentials?.key : key;
  return causeOf({ ...situation, key: own ?? key });
}

/** Which workloads an update restarts if `restartWorkloads` is unset. */
export interface RestartScope {
  /** Leaves a workload that would have no Pod during its restart. */
  readonly avoidsDowntime: boolean;
  /** Also restarts the workloads that read only the bucket's name or address. */
  readonly includesKeyless: boolean;
}

/** A routine rotation causes no downtime, because the old key stays valid instead. Any other key ends, so a restart helps. */
export function restartScopeOf(situation: Situation): RestartScope {
  const { method, successor, hasEnded = false, isAdopted = false } = situation;
  const cause = method === "update" ? causeOf(situation) : causeOfEntry(situation);
  const waits = staysForPods({ cause, whenInUse: successor?.rotation?.whenInUse }) && !hasEnded && !isAdopted;
  return { avoidsDowntime: waits && !isUrgent(cause), includesKeyless: cause === "move" };
}

/** True if the update has to fail once after it has revoked the key under running Pods. */
export function failsForHolders(situation: Situation): boolean {
  const { method, declaredSecret } = situation;
  const causes = [causeOf(situation), causeOfEntry(situation)];
  return method === "delete" && restartModeOf(declaredSecret) !== "never" && causes.every(isUrgent);
}

/**
 * What the end of the key means for the buckets of its account. Pulumi deletes a bucket right after the account, so the
 * wait for Pods also protects the Pods that only know the bucket's name.
 *
 * - `replaced`: the access moves or is removed, so every Pod loses its bucket.
 * - `mayBeDeleted`: the successor lacks one of the buckets, or does not exist yet.
 */
export function fateOfBuckets(situation: Situation): "replaced" | "mayBeDeleted" | "kept" {
  const { account, successor } = situation;
  if (["move", "removal"].includes(causeOf(situation))) return "replaced";
  return account.buckets.every((id) => successor?.buckets.includes(id)) ? "kept" : "mayBeDeleted";
}

/** True if the key was granted for a bucket that the store has lost since, and that an update has created again. */
export function isForLostBucket(
  { grantedAt }: Pick<WaitingKey, "grantedAt">,
  { bucketRecreatedAt }: Pick<Entry, "bucketRecreatedAt">,
): boolean {
  return Date.parse(grantedAt ?? "") < Date.parse(bucketRecreatedAt ?? "");
}

/** True if the successor has another Driver or bucket than the old state entry. */
function isMove({ account, key, replaced }: Situation, successor: Entry): boolean {
  if (isForLostBucket(key, successor)) return true;
  // The new Driver could not revoke a waiting key in the old store later, so this is a move even if the bucket's ID stays.
  if (successor.driver && account.driver?.differsFrom(successor.driver.reference)) return true;
  if (account.buckets[0] !== successor.buckets[0]) return true;
  if (replaced?.account.name === account.name) return replaced.losesBucket === true;
  // Only the update that replaces an additional bucket knows of that replacement. Its retry sees just the two lists of
  // buckets, so it takes one removed and one added bucket for a replacement.
  const lacksSome = (one: Entry, other: Entry) => other.buckets.some((id) => !one.buckets.includes(id));
  return lacksSome(successor, account) && lacksSome(account, successor);
}

/**
 * True if the time limit counts from the last progress of the rollouts, because the key would otherwise end under their
 * Pods. A key that may have leaked must end in time, and so must a removal. A key that can stay valid loses nothing.
 */
export function outlastsRollout(facts: Pick<RevokeFacts, "cause" | "whenInUse">): boolean {
  return facts.cause !== "removal" && facts.cause !== "trigger" && !staysForPods(facts);
}

/** The settings that limit a wait for Pods. @param given The value of {@link waitVariable}, which overrides `waitSeconds`. */
export function limitsOf(rotation: RotationSchedule | undefined, waitedMs: number, given = "") {
  if (!/^\d*$/.test(given)) {
    const text = `${waitVariable} is ${JSON.stringify(given)}. Use a whole number of seconds.`;
    throw new CosiError("InvalidArgument", text);
  }
  const seconds = given === "" ? (rotation?.waitSeconds ?? defaultWaitSeconds) : Number(given);
  return {
    whenInUse: rotation?.whenInUse,
    forced: given !== "" && seconds === 0,
    limitMs: seconds * 1000,
    mayWait: seconds > 0 && waitedMs < seconds * 1000,
  };
}

/** The Secret that gets the new key, followed by the other Secrets from which Pods may have read the old key. */
export function secretsOf(situation: Situation): WorkloadSecret[] {
  const { account, key, successor, declaredSecret: secret, removedSecrets = [] } = situation;
  const formerSecret =
    secret?.formerName === undefined
      ? undefined
      : { namespace: secret.formerNamespace ?? secret.namespace, name: secret.formerName };
  const known = [secret, ...(successor?.secrets ?? []), formerSecret, ...account.secrets];
  if (successor === undefined) known.unshift(...removedSecrets);
  // A waiting key stores only the namespaces and names of its Secrets. They can be looked up only if one of the other
  // Secrets says which cluster to ask.
  const { secrets = [] } = listingOf(situation) ?? key;
  return known.some(Boolean) ? [...known, ...secrets].filter((one) => one !== undefined) : [];
}
