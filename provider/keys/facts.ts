// The only place that gathers the facts for `decideRevoke` from the state, the program and the cluster.
import type { KubernetesClient } from "../kubernetes/client";
import { decoded, secretFormat } from "../kubernetes/data-object-format";
import { KubernetesError } from "../kubernetes/kubernetes-error";
import { checksumAnnotation } from "../kubernetes/names";
import { pathOf, secretKind, type KubernetesObject } from "../kubernetes/object";
import { isOwnedByUid, resourceAnnotation } from "../kubernetes/ownership";
import { listSecretUsers, listUsedSecrets, type SecretUser } from "./secret-users";
import { rollingKinds } from "../kubernetes/workloads";
import { CosiError } from "../util/errors";
import { decideRevoke, type Holders, type RevokeCause, type RevokeFacts } from "./decision";
import { belowStack } from "../util/type-token";
import { isTriggered, overlapOf, type RotationSchedule, type WaitingKey } from "./waiting-key";
import type { AccessRecord, Account, WorkloadSecret } from "../run/access-records";
import type { RunContext } from "../run/context";

export const waitVariable = "PULUMI_COSI_POD_WAIT_SECONDS";
const defaultWaitSeconds = 300;
/** The kubelet updates a mounted Secret within about 90 seconds. */
const catchUpMs = 120_000;
/** A Pod that is still listed this long after its grace period is held by a finalizer or a lost node. */
const overdueMs = 30_000;
/** The most that S3 signatures tolerate. */
const clockSkewMs = 900_000;

/** A key that is due to be revoked. */
export interface OldKey {
  /**
   * The engine's call. The `create` of the next account and an `update` precede the writes to the Secret and the
   * workloads, and a `delete` follows them.
   */
  readonly method: "create" | "update" | "delete";
  /** The state entry that has the key, as its own or as a waiting key. */
  readonly account: Account;
  readonly key: WaitingKey;
  /** The account that takes its place. */
  readonly successor: Account | undefined;
  /** When the step began to wait. Its keys share one limit. */
  readonly startedAt: number;
}

/** What only the caller can find out, because it depends on the mode. */
export type Observations = Pick<RevokeFacts, "adopted" | "shared" | "replacement">;

export interface GatheredFacts extends RevokeFacts {
  readonly holders?: Holders<SecretUser> | "forbidden" | "unknown" | undefined;
  /** Why the holders are not known. */
  readonly error?: CosiError;
  /** The Secret that gets the new key. */
  readonly secret?: WorkloadSecret | undefined;
  /** All Secrets whose Pods were listed. */
  readonly secrets?: readonly WorkloadSecret[];
  /** When the Secret was last written, if it has a newer key. */
  readonly overwrittenAt?: number | undefined;
}

/** A Secret as the API server has it. */
export interface LiveSecret {
  readonly values: readonly string[];
  readonly writtenAt: number;
  readonly object: KubernetesObject;
}

/** Gathers the facts about one key. A `create` gets a prediction: the holders that will remain after the update. */
export async function gatherRevokeFacts(
  ctx: RunContext,
  old: OldKey,
  observed: Observations = {},
): Promise<GatheredFacts> {
  const { method, account, key, successor } = old;
  const { rotation } = successor ?? account;
  const listed = method === "delete" ? successor?.waitingKeys.find(({ name }) => name === key.name) : key;
  const isPending = method === "delete" && successor !== undefined && successor.credentials === undefined;
  const waited = Date.now() - old.startedAt;
  const [secret, ...formerSecrets] = secretsOf(ctx, old, listed ?? key);
  const facts: GatheredFacts = {
    ...observed,
    ...(isPending && { replacement: "notGranted" }),
    ...limits(rotation, waited),
    cause: causeOf(old, listed),
    listed: listed !== undefined,
    overlap: successor && overlapOf(listed ?? key, rotation, account.waitingKeys.includes(key)),
    secret,
  };
  const isDecided = decideRevoke(facts).action !== "revoke";
  if (secret === undefined || (isDecided && method !== "create")) return facts;

  return unlessUnreadable(ctx, facts, async () => {
    const client = await ctx.clusters.connect(secret.kubernetes ?? {});
    const [found, live] = await findSecret(client, secret, method === "delete" ? undefined : account);
    const isOverwritten = live !== undefined && hasNewerKey(old, live);
    const isUnwritten =
      secret.ownerUid !== undefined && !(live && isOwnedByUid(live.object, secret.ownerUid));
    if (
      (isUnwritten || (live !== undefined && !isOverwritten)) &&
      successor !== undefined &&
      method !== "create"
    )
      return { ...facts, secret: found, replacement: "notInSecret" };
    const overwrittenAt = isOverwritten ? live.writtenAt : undefined;
    const groups = { leaving: [], upcoming: [], staying: [] } as Record<keyof Holders, SecretUser[]>;
    const secrets = [...new Map([...formerSecrets, found].map((each) => [pathOf(each), each])).values()];
    for (const one of secrets) {
      // A former Secret never got a newer key.
      const until = Math.min(
        one === found ? (overwrittenAt ?? Infinity) : Infinity,
        timeOf(key.overwrittenAt, account.record.overwrittenAt.get(key.name)),
      );
      for (const pod of await listSecretUsers(client, one.namespace, [one.name])) {
        const group = mayHold(pod, key, until) && groupOf(pod, old, one, until);
        if (group) groups[group].push(pod);
      }
    }
    const age = method === "update" ? Math.max(waited, Date.now() - (overwrittenAt ?? 0)) : waited;
    return { ...facts, secret: found, secrets, overwrittenAt, holders: groups, mayCatchUp: age < catchUpMs };
  });
}

/**
 * Gathers the facts about a grant that may reissue the key in the Secret.
 *
 * @param heldSince Returns the time since which Pods can have that account's key, or `undefined` if they cannot.
 */
export async function gatherReissueFacts(
  ctx: RunContext,
  { record, rotation, secrets }: Account,
  heldSince: (secret: LiveSecret) => Promise<number | undefined>,
): Promise<GatheredFacts> {
  const secret = record.secret ?? secrets[0];
  const { whenInUse, forced } = limits(rotation, 0);
  const facts = { cause: "reissue", whenInUse, forced, secret } as const;
  if (secret === undefined) return facts;
  return unlessUnreadable(ctx, facts, async () => {
    const client = await ctx.clusters.connect(secret.kubernetes ?? {});
    const [{ namespace, name }, live] = await findSecret(client, secret, record.replaced?.account);
    if (live === undefined) return facts;
    const users = await listSecretUsers(client, namespace, [name]);
    const running = users.filter(({ readAt }) => Number.isFinite(readAt));
    const since = running.length === 0 ? undefined : await heldSince(live);
    const staying = running.filter(({ lastReadAt }) => since !== undefined && lastReadAt >= since);
    return { ...facts, holders: { leaving: [], upcoming: [], staying } };
  });
}

/** Gathers the facts about the key of a failed update, which was in a Secret from `since` until a revert restored it. */
export function gatherRevertFacts(
  ctx: RunContext,
  secret: WorkloadSecret,
  since: number,
  startedAt: number,
): Promise<GatheredFacts> {
  const facts = { cause: "routine", ...limits(undefined, Date.now() - startedAt), secret } as const;
  return unlessUnreadable(ctx, facts, async () => {
    const client = await ctx.clusters.connect(secret.kubernetes ?? {});
    const { writtenAt = 0 } = (await readSecret(client, secret)) ?? {};
    const users = await listSecretUsers(client, secret.namespace, [secret.name]);
    // A revert starts its Pods just before it restores the Secret, so the same second counts.
    const pods = users.filter((pod) => pod.readAt >= since && pod.readAt <= writtenAt && !isOverdue(pod));
    const staying = pods.filter((pod) => pod.terminatesAt === undefined && !pod.workload.isReplacingPod);
    return {
      ...facts,
      holders: { leaving: pods.filter((pod) => !staying.includes(pod)), upcoming: [], staying },
    };
  });
}

/** Compares the stored entries, so that a retry finds the same cause (DATA-016). */
function causeOf({ method, account, key, successor }: OldKey, listed: WaitingKey | undefined): RevokeCause {
  if (successor === undefined) return isForced(account.record) ? "reissue" : "removal";
  if (method !== "create" && listed !== undefined) return listed.cause ?? "routine";
  // A copy can have the ID of its original, but the new Driver could not revoke a waiting key in the old store.
  if (successor.driver && account.driver?.differsFrom(successor.driver.reference)) return "move";
  const lacksSome = (one: Account, other: Account) => other.buckets.some((id) => !one.buckets.includes(id));
  // Only the update that replaces an additional bucket can tell that from an edit of the list.
  const isSwapped =
    account.record.replaced?.account.name === account.name
      ? account.record.replaced.losesBucket === true
      : lacksSome(successor, account) && lacksSome(account, successor);
  if (account.buckets[0] !== successor.buckets[0] || isSwapped) return "move";
  // A changed trigger also covers the entries that earlier, failed updates have left.
  const earlier = [account, account.record.replaced?.account ?? account];
  const hasLeaked = earlier.some(({ rotation }) => isTriggered(rotation, successor.rotation));
  return hasLeaked ? "trigger" : (key.cause ?? "routine");
}

/** `--replace` skips `diff`, and deletes a claim's access before it grants the same account again. */
function isForced({ declaredAs, current, replaced, revokedFirst }: AccessRecord): boolean {
  return declaredAs !== undefined && (current ?? replaced ?? revokedFirst) === undefined;
}

function limits(rotation: RotationSchedule | undefined, waited: number) {
  const given = process.env[waitVariable] ?? "";
  if (!/^\d*$/.test(given)) {
    const text = `${waitVariable} is ${JSON.stringify(given)}. Use a whole number of seconds.`;
    throw new CosiError("InvalidArgument", text);
  }
  const seconds = given === "" ? (rotation?.waitSeconds ?? defaultWaitSeconds) : Number(given);
  return {
    whenInUse: rotation?.whenInUse,
    forced: given !== "" && seconds === 0,
    mayWait: seconds > 0 && waited < seconds * 1000,
  };
}

/** A failed read is not "no Pods". */
async function unlessUnreadable(
  ctx: RunContext,
  facts: GatheredFacts,
  read: () => Promise<GatheredFacts>,
): Promise<GatheredFacts> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof CosiError)) throw error;
    if (error instanceof KubernetesError && error.forbidden) return { ...facts, holders: "forbidden", error };
    // Waiting neither repairs a kubeconfig nor restores a deleted cluster. See pulumi/unreachable-cluster.ts.
    const mayBeDeleted =
      facts.cause === "removal" && ctx.clusters.isUnreachable(facts.secret?.kubernetes ?? {});
    const mayWait = facts.mayWait === true && !mayBeDeleted && error.errorCode === "KubernetesUnavailable";
    return { ...facts, holders: "unknown", error, mayWait };
  }
}

/** The Secret that gets the new key, then the others from which Pods may have read the old one. */
function secretsOf(ctx: RunContext, { account, successor }: OldKey, key: WaitingKey): WorkloadSecret[] {
  const { secret } = account.record;
  const formerSecret =
    secret?.formerName === undefined
      ? undefined
      : { namespace: secret.formerNamespace ?? secret.namespace, name: secret.formerName };
  const known = [secret, ...(successor?.secrets ?? []), formerSecret, ...account.secrets];
  if (successor === undefined) known.unshift(ctx.accesses.deletedSecretOf(account));
  // The key does not store the cluster.
  return known.some(Boolean) ? [...known, ...(key.secrets ?? [])].filter((one) => one !== undefined) : [];
}

/**
 * Until an app component's Secret is checked, its stored name is unknown. It differs from the declared one after an
 * alias or a change of `secretName`, and its annotation or key then identifies it among the Secrets that Pods use.
 */
async function findSecret(
  client: KubernetesClient,
  secret: WorkloadSecret,
  account: Account | undefined,
): Promise<[WorkloadSecret, LiveSecret | undefined]> {
  const live = await readSecret(client, secret);
  if (live !== undefined || secret !== account?.record.secret) return [secret, live];
  for (const name of await listUsedSecrets(client, secret.namespace)) {
    const other = await readSecret(client, { ...secret, name }).catch((error: unknown) => {
      if (error instanceof KubernetesError && error.forbidden) return undefined;
      throw error;
    });
    if (other === undefined) continue;
    if (isWrittenFor(account, other) || account.credentials?.areIn(other.values) === true)
      return [{ ...secret, name }, other];
  }
  return [secret, undefined];
}

async function readSecret(client: KubernetesClient, secret: WorkloadSecret): Promise<LiveSecret | undefined> {
  const found = await client.getWithWriteTime(secretKind, secret, "data");
  return found && { ...found, values: Object.values(decoded(secretFormat, found.object)) };
}

/** True if the Secret names the account's component as its writer. */
export function isWrittenFor({ component }: Account, { object }: LiveSecret): boolean {
  return (
    component !== undefined && object.metadata.annotations?.[resourceAnnotation] === belowStack(component)
  );
}

/** The state has no credentials of a waiting key, so only those of a later account prove that it was overwritten. */
function hasNewerKey({ method, account, key, successor }: OldKey, { values }: LiveSecret): boolean {
  if (key === account.credentials?.key)
    return method === "delete" && !account.credentials.areIn(values, successor?.credentials?.login);
  return [account.credentials, successor?.credentials].some(
    (later) => later !== undefined && (later.login.length === 0 || later.areIn(values)),
  );
}

/** True if the Pod read the Secret while it may have had the key. */
function mayHold({ readAt, lastReadAt, terminatesAt }: SecretUser, key: WaitingKey, until: number): boolean {
  if (!Number.isFinite(readAt) || lastReadAt < timeOf(key.grantedAt, 0) - clockSkewMs) return false;
  // Times have whole seconds. A Pod of the same second is new, unless it is already terminating.
  return terminatesAt === undefined ? readAt < until : readAt <= until;
}

/** What moves a Pod to the new key. `undefined` if it has that key, or in a prediction will have it. */
function groupOf(
  pod: SecretUser,
  { method, account, key, successor }: OldKey,
  secret: WorkloadSecret,
  until: number,
): keyof Holders | undefined {
  const { annotations, workload, readAt } = pod;
  if (isOverdue(pod)) return "staying";
  if (pod.terminatesAt !== undefined) return method === "create" ? undefined : "leaving";
  if (workload.obstacle !== undefined) return "staying";
  const { record } = account;
  const checksums = [key, ...account.waitingKeys, account.credentials?.key].map((one) => one?.checksum);
  const isAnnotated =
    checksumAnnotation(secret.name) in annotations ||
    Object.values(annotations).some((value) => checksums.includes(value));
  const isRestarted =
    record.secret?.restartWorkloads === true && rollingKinds.some(({ kind }) => kind === workload.kind);
  // The new Pods of a rollout that is already running get the old key.
  if (method === "create") return isAnnotated || isRestarted ? undefined : "staying";
  // This update may repair a stuck rollout of ours, but it must not succeed while a leaked key stays valid.
  const mayBeRepaired = method === "update" && key.cause !== "trigger" && (isAnnotated || isRestarted);
  if (workload.isReplacingPod) return mayBeRepaired ? "upcoming" : "leaving";
  if (!isAnnotated) return "staying";
  // An access that is deleted first reaches its workloads afterwards.
  if (successor === undefined) return (record.declaredAs ?? record.revokedFirst) ? "staying" : "leaving";
  // A write that leaves the key as it is, such as a new label, makes the Pods of a finished rollout look old.
  const replacedAt = key === account.credentials?.key ? successor.credentials?.key.grantedAt : key.since;
  if (Number.isFinite(until) && readAt > timeOf(replacedAt)) return undefined;
  return method === "update" ? "upcoming" : "leaving";
}

function isOverdue({ terminatesAt = Infinity }: SecretUser): boolean {
  return Date.now() >= terminatesAt + overdueMs;
}

function timeOf(text: string | null | undefined, otherwise = Infinity): number {
  return typeof text === "string" ? Date.parse(text) : otherwise;
}
