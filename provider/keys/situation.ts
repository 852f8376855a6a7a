// Pure rules for what the state and the program say about a key, before any request.
import type { Account, WorkloadSecret } from "../run/access-records";
import { CosiError } from "../util/errors";
import type { RevokeCause, RevokeFacts } from "./decision";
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
  /** The account that takes its place. In an `update`, that is `account` itself. */
  readonly successor: Entry | undefined;
  /** The program still declares the access. If it has no successor yet, it is deleted before its replacement. */
  readonly isDeclared?: boolean;
  /** `--replace` deletes the access, and then grants the same account again. */
  readonly isForced?: boolean;
  /** The entry that this update replaces. `account` is another one if a failed update has left it behind. */
  readonly replaced?: { readonly account: Entry; readonly losesBucket?: boolean } | undefined;
  /** The Secret of an app component, as the program declares it or as a removal has deleted it. */
  readonly declaredSecret?: WorkloadSecret | undefined;
  readonly removedSecrets?: readonly WorkloadSecret[];
  /** The update that replaced the key has not reached its end, so its rollouts may still be to come. */
  readonly isUnfinished?: boolean;
  /** That update has failed for Pods that nothing moved, even if they seemed to have a rollout. */
  readonly hasLeftPods?: boolean;
  /** When the data of the Secret last changed, by our clock. Absent if only an earlier release has changed it. */
  readonly dataChangedAt?: string | undefined;
  /** How long the call has waited for Pods. Absent at its limit. */
  readonly waitedMs?: number | undefined;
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

/** A `create` or an `update` can still list any key. By the time of a `delete`, the successor's list is stored. */
export function listingOf({ method, key, successor }: Situation): WaitingKey | undefined {
  return method === "delete" ? successor?.waitingKeys.find(({ name }) => name === key.name) : key;
}

/** When the key left the Secret, if an entry has stored that. The Secret shows it only until it gets the next key. */
export function storedOverwriteOf({ key, successor }: Situation): string | undefined {
  const copies = [
    key,
    ...(successor?.waitingKeys ?? []),
    ...(successor?.notes?.unlisted ?? []).map((old) => old.key),
  ];
  return copies.find(({ name, overwrittenAt }) => name === key.name && overwrittenAt)?.overwrittenAt;
}

/** A retry must find the same cause (DATA-016), so this compares the stored entries. */
function causeOf(situation: Situation): RevokeCause {
  const { method, account, key, successor, isForced = false, replaced } = situation;
  if (successor === undefined) return isForced ? "reissue" : "removal";
  const listed = listingOf(situation);
  if (method !== "create" && listed !== undefined) return listed.cause ?? "routine";
  // The new Driver could not revoke a waiting key in the old store, so this is a move even if the bucket's ID stays.
  if (successor.driver && account.driver?.differsFrom(successor.driver.reference)) return "move";
  // The update that replaces an additional bucket knows that it does. A retry sees only the two lists, so it takes
  // one bucket removed and another added for a replacement.
  const lacksSome = (one: Entry, other: Entry) => other.buckets.some((id) => !one.buckets.includes(id));
  const isSwapped =
    replaced?.account.name === account.name
      ? replaced.losesBucket === true
      : lacksSome(successor, account) && lacksSome(account, successor);
  if (account.buckets[0] !== successor.buckets[0] || isSwapped) return "move";
  // The key of an entry that a failed update left behind may have leaked too, so the replaced entry's trigger counts.
  const earlier = [account, replaced?.account ?? account];
  const hasLeaked = earlier.some(({ rotation }) => isTriggered(rotation, successor.rotation));
  return hasLeaked && key.isFromLaterState !== true ? "trigger" : (key.cause ?? "routine");
}

/** @param given The value of {@link waitVariable}, which overrides `waitSeconds`. */
export function limitsOf(rotation: RotationSchedule | undefined, waitedMs: number, given = "") {
  if (!/^\d*$/.test(given)) {
    const text = `${waitVariable} is ${JSON.stringify(given)}. Use a whole number of seconds.`;
    throw new CosiError("InvalidArgument", text);
  }
  const seconds = given === "" ? (rotation?.waitSeconds ?? defaultWaitSeconds) : Number(given);
  return {
    whenInUse: rotation?.whenInUse,
    forced: given !== "" && seconds === 0,
    mayWait: seconds > 0 && waitedMs < seconds * 1000,
  };
}

/** The Secret that gets the new key, then the others from which Pods may have read the old one. */
export function secretsOf(situation: Situation): WorkloadSecret[] {
  const { account, key, successor, declaredSecret: secret, removedSecrets = [] } = situation;
  const formerSecret =
    secret?.formerName === undefined
      ? undefined
      : { namespace: secret.formerNamespace ?? secret.namespace, name: secret.formerName };
  const known = [secret, ...(successor?.secrets ?? []), formerSecret, ...account.secrets];
  if (successor === undefined) known.unshift(...removedSecrets);
  // A waiting key stores its Secrets without their cluster, so they count only if another Secret names the cluster.
  const { secrets = [] } = listingOf(situation) ?? key;
  return known.some(Boolean) ? [...known, ...secrets].filter((one) => one !== undefined) : [];
}
