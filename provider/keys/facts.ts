// The only place that gathers the facts for `decideRevoke`. It reads the run's records, the clock, the environment and
// the cluster, and leaves every judgement to situation.ts and holders.ts.
import type { KubernetesClient } from "../kubernetes/client";
import { decoded, secretFormat } from "../kubernetes/data-object-format";
import { KubernetesError } from "../kubernetes/kubernetes-error";
import { pathOf, secretKind } from "../kubernetes/object";
import type { Account, WorkloadSecret } from "../run/access-records";
import type { RunContext } from "../run/context";
import { CosiError } from "../util/errors";
import { decideRevoke, type Holders, type RevokeFacts } from "./decision";
import * as rules from "./holders";
import { isRunning, listSecretUsers, listUsedSecrets, type SecretUser } from "./secret-users";
import { limitsOf, secretsOf, situationFacts, waitVariable, type Situation } from "./situation";

/** A key that is due to be revoked. */
export interface OldKey extends Pick<Situation, "method" | "key" | "successor" | "isDeclared" | "isForced"> {
  readonly account: Account;
  /** When the call began to wait. Its keys share one limit. */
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
  /** The former Secrets whose Pods the user may not see. */
  readonly deniedSecrets?: readonly WorkloadSecret[];
  /** The Secret had a newer key by then. Absent if it has none. */
  readonly overwrittenAt?: number | undefined;
  /** The Pods that have `podAnnotations`, or that `restartWorkloads` covers. */
  readonly expectedToMove?: readonly SecretUser[];
}

/** Gathers the facts about one key. */
export async function gatherRevokeFacts(
  ctx: RunContext,
  old: OldKey,
  observed: Observations = {},
): Promise<GatheredFacts> {
  const { method, account, successor } = old;
  const waited = Date.now() - old.startedAt;
  const limits = limitsOf((successor ?? account).rotation, waited, process.env[waitVariable]);
  const situation = { ...situationOf(ctx, old), waitedMs: limits.mayWait ? waited : undefined };
  const [secret, ...formerSecrets] = secretsOf(situation);
  const facts = {
    ...observed,
    ...situationFacts(situation, Date.now()),
    ...limits,
    secret,
  };
  // If the key stays whatever its Pods do, only a `create` needs them, to name them in its warning.
  if (secret === undefined || (decideRevoke(facts).action !== "revoke" && method !== "create")) return facts;

  return withCluster(ctx, facts, async (client) => {
    const [found, live] = await findSecret(client, secret, method === "delete" ? undefined : account);
    if (rules.lacksNewKey(situation, secret, live)) return { secret: found, replacement: "notInSecret" };
    // If the time of the write is unknown, any Pod that started before this call may hold the key.
    const overwrittenAt =
      live && rules.hasNewerKey(situation, live) ? (live.writtenAt ?? old.startedAt) : undefined;
    const secrets = [...new Map([...formerSecrets, found].map((each) => [pathOf(each), each])).values()];
    const usage: rules.SecretUsage[] = [];
    for (const one of secrets) {
      const pods = await listSecretUsers(client, one);
      usage.push({ name: one.name, pods, overwrittenAt: one === found ? overwrittenAt : undefined });
    }
    const deniedSecrets: WorkloadSecret[] = [];
    for (const one of ctx.accesses.notedSecretsOf(account, secrets)) {
      const former = await formerUsage(client, situation, one, live).catch(unlessForbidden);
      if (former === undefined) deniedSecrets.push(one);
      if (former === undefined || former.pods.length === 0) continue;
      secrets.push(one);
      usage.push(former);
    }
    const holders = rules.holdersOf(rules.withSecretNotes(situation, live?.object), usage, Date.now());
    const expectedToMove = rules.expectedToMove(situation, usage);
    const mayCatchUp = rules.mayCatchUp(situation, waited, Date.now() - (overwrittenAt ?? 0));
    return { secret: found, secrets, deniedSecrets, overwrittenAt, holders, expectedToMove, mayCatchUp };
  });
}

function situationOf(ctx: RunContext, old: OldKey): Situation {
  const { record } = old.account;
  return {
    ...old,
    replaced: record.replaced,
    declaredSecret: record.secret,
    removedSecrets: ctx.accesses.removedSecretsOf(old.account),
    isUnfinished: record.earlierUpdate === "unfinished",
  };
}

/**
 * Gathers the facts about a grant that may reissue the key in the Secret.
 *
 * @param heldSince Returns the time since which, or until which, Pods can have read that account's key, or `undefined` if they cannot.
 * @param earlier The account that may have written the Secret under another name.
 */
export async function gatherReissueFacts(
  ctx: RunContext,
  { record, rotation, secrets }: Account,
  heldSince: (secret: rules.LiveSecret) => Promise<rules.HeldPeriod | undefined>,
  earlier = record.replaced?.account,
): Promise<GatheredFacts> {
  const secret = record.secret ?? secrets[0];
  const { whenInUse, forced } = limitsOf(rotation, 0, process.env[waitVariable]);
  const facts = { cause: "reissue", whenInUse, forced, secret } as const;
  if (secret === undefined) return facts;
  return withCluster(ctx, facts, async (client) => {
    const [found, live] = await findSecret(client, secret, earlier);
    if (live === undefined || (secret === record.secret && rules.awaitsAdoption(earlier, live))) return {};
    const pods = await listSecretUsers(client, found);
    return { holders: rules.reissueHolders(pods, pods.some(isRunning) ? await heldSince(live) : undefined) };
  });
}

/** Gathers the facts about the key of a failed update, which was in a Secret from `since` until a revert restored it. */
export function gatherRevertFacts(
  ctx: RunContext,
  secret: WorkloadSecret,
  since: number,
  startedAt: number,
): Promise<GatheredFacts> {
  const limits = limitsOf(undefined, Date.now() - startedAt, process.env[waitVariable]);
  return withCluster(ctx, { cause: "routine", ...limits, secret }, async (client) => {
    const { writtenAt: restoredAt = startedAt } = (await readSecret(client, secret)) ?? {};
    const pods = await listSecretUsers(client, secret);
    return { holders: rules.revertHolders(pods, { since, restoredAt }, Date.now()) };
  });
}

/** Adds the facts that `read` finds in the Secret's cluster, or the reason why it failed. */
async function withCluster(
  ctx: RunContext,
  facts: GatheredFacts,
  read: (client: KubernetesClient) => Promise<Partial<GatheredFacts>>,
): Promise<GatheredFacts> {
  const target = facts.secret?.kubernetes ?? {};
  try {
    return { ...facts, ...(await read(await ctx.clusters.connect(target))) };
  } catch (error) {
    if (!(error instanceof CosiError)) throw error;
    return { ...facts, ...rules.unknownHolders(facts, error, ctx.clusters.isUnreachable(target)), error };
  }
}

/**
 * Until an app component's Secret is checked, only its declared name is known. After an alias or a change of
 * `secretName` it has not written a Secret of that name yet, so this searches those that Pods use for the account's.
 */
async function findSecret(
  client: KubernetesClient,
  secret: WorkloadSecret,
  account: Account | undefined,
): Promise<[WorkloadSecret, rules.LiveSecret | undefined]> {
  const live = await readSecret(client, secret);
  const isWritten = live !== undefined && !rules.awaitsAdoption(account, live);
  if (isWritten || secret !== account?.record.secret) return [secret, live];
  for (const name of await listUsedSecrets(client, secret.namespace)) {
    const other = await readSecret(client, { ...secret, name }).catch(unlessForbidden);
    if (other !== undefined && rules.isSecretOf(account, other)) return [{ ...secret, name }, other];
  }
  return [secret, live];
}

/** The Pods that still use a Secret which an earlier update has deleted or released. */
async function formerUsage(
  client: KubernetesClient,
  situation: Situation,
  secret: WorkloadSecret,
  current?: rules.LiveSecret,
): Promise<rules.SecretUsage> {
  const overwrittenAt = rules.formerlyHeldUntil(situation, await readSecret(client, secret), current);
  const pods = overwrittenAt === undefined ? [] : await listSecretUsers(client, secret);
  return { name: secret.name, overwrittenAt, pods };
}

/** The stack needs no rights for a Secret that it does not declare, so a denial must not hide the Pods of its own. */
function unlessForbidden(error: unknown): undefined {
  if (error instanceof KubernetesError && error.forbidden) return undefined;
  throw error;
}

async function readSecret(client: KubernetesClient, secret: WorkloadSecret) {
  const found = await client.getWithWriteTime(secretKind, secret, "data");
  return found && { ...found, values: Object.values(decoded(secretFormat, found.object)) };
}
