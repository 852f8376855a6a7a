// Tells `status` which key the Secret of an access has, and which Pods hold each key. It works in both modes, and only reads.
import type { Account, WorkloadSecret } from "../run/access-records";
import type { RunContext } from "../run/context";
import { CosiError } from "../util/errors";
import { holdersOf, withSecretNotes } from "./holders";
import { listUsersOfSecrets, readUnlessForbidden, usageOfKey, type UsedSecret } from "./known-secrets";
import { isUnchecked, type Unknown } from "./lineage";
import { contentOf, readSecret, type LiveSecret } from "./live-secret";
import { mayHold, outdatedKeyOf, periodOfKey, type OutdatedKey } from "./periods";
import { isLeftOver } from "./revoked-keys";
import { isRunning, type SecretUser } from "./secret-users";
import { secretsOf, type Situation } from "./situation";
import type { WaitingKey } from "./waiting-key";

export interface SecretObservation {
  readonly content: "current" | "otherKey" | "missing" | Unknown;
  /** Absent if the Secret does not exist or could not be read. */
  readonly live?: LiveSecret | undefined;
  /** The running Pods, by the name of the account or of a waiting key. */
  readonly holders: ReadonlyMap<string, readonly SecretUser[]> | Unknown;
  /** The running Pods that started before the Secret had the current key, and that hold no waiting key. */
  readonly outdated?: readonly OutdatedPod[];
  /** The running Pods that use the Secret without reading a key. */
  readonly keyless?: readonly SecretUser[];
}

export interface OutdatedPod {
  readonly pod: SecretUser;
  readonly has: OutdatedKey;
}

export async function observeSecret(
  ctx: RunContext,
  account: Account,
  secret: WorkloadSecret,
): Promise<SecretObservation> {
  const read = await readKeyIn(ctx, account, secret).catch(unknown);
  if (isUnchecked(read)) return { content: read, holders: read };
  const { client, content, live } = read;
  const situations = account.waitingKeys
    .filter((key) => !isLeftOver(live, key))
    .map((key) => withSecretNotes(situationOf(account, key, secret), live));
  const outgoing = [...account.secrets, ...situations.flatMap(secretsOf)];
  const withLive = async (one: UsedSecret) =>
    one.role === "outgoing" ? { ...one, live: await readUnlessForbidden(client, one.secret) } : one;
  const secrets = await listUsersOfSecrets(ctx, client, account, { secret, role: "current", live }, outgoing)
    .then((listed) => Promise.all(listed.secrets.map(withLive)))
    .catch(unknown);
  return isUnchecked(secrets)
    ? { content, live, holders: secrets }
    : { content, live, ...sortPods(account, situations, secrets) };
}

/** `status` judges a key as an update of the access would. */
function situationOf(account: Account, key: WaitingKey, declaredSecret: WorkloadSecret): Situation {
  return { method: "update", account, key, successor: account, declaredSecret };
}

/** @param situations One for each waiting key. */
function sortPods(account: Account, situations: readonly Situation[], secrets: readonly UsedSecret[]) {
  const now = Date.now();
  const waiting = situations.map((situation) => {
    const { leaving, upcoming, staying } = holdersOf(situation, usageOfKey(situation, secrets, now), now);
    return [situation.key.name, [...leaving, ...upcoming, ...staying]] as const;
  });
  const withWaitingKey = new Set(waiting.flatMap(([, holders]) => holders));
  const live = secrets.find(({ role }) => role === "current")?.live;
  const withCurrentKey: SecretUser[] = [];
  const outdated: OutdatedPod[] = [];
  const keyless = secrets.flatMap(({ pods }) => pods.filter((pod) => isRunning(pod) && pod.isKeyless));
  for (const used of secrets) {
    for (const pod of used.pods.filter(
      (one) => isRunning(one) && !one.isKeyless && !withWaitingKey.has(one),
    )) {
      const has = outdatedKeyOf(pod, account, used);
      // A terminating Pod needs no restart.
      if (has !== undefined && pod.terminatesAt === undefined) outdated.push({ pod, has });
      if ((has ?? "file") === "file" && mayHaveCurrentKey(pod, account, used, live)) withCurrentKey.push(pod);
    }
  }
  return { holders: new Map([[account.name, withCurrentKey], ...waiting]), outdated, keyless };
}

/** A Secret that the access has released to its other users gave out the current key only until that release. */
function mayHaveCurrentKey(
  pod: SecretUser,
  account: Account,
  used: UsedSecret,
  current: LiveSecret | undefined,
) {
  const key = account.credentials?.key;
  if (used.role === "current" || key === undefined || contentOf(account, used.live) !== "otherKey")
    return true;
  const situation = situationOf(account, key, used.secret);
  const period = periodOfKey(situation, { ...used, role: "former" }, current, Date.now());
  return period !== undefined && mayHold(pod, period);
}

/** Reads whether the Secret has the account's key. @throws CosiError if the Secret cannot be read. */
export async function readKeyIn(ctx: RunContext, account: Account, secret: WorkloadSecret) {
  const client = await ctx.clusters.connect(secret.kubernetes ?? {});
  const live = await readSecret(client, secret);
  return { client, content: contentOf(account, live), live } as const;
}

function unknown(error: unknown): Unknown {
  if (!(error instanceof CosiError)) throw error;
  return { reason: error.detail, isPermanent: false };
}
