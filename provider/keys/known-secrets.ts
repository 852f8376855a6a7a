// Finds the Secrets from which Pods may have read the keys of an access, and lists their Pods. It only reads.
import type { KubernetesClient } from "../kubernetes/client";
import { KubernetesError } from "../kubernetes/kubernetes-error";
import { formerSecretsAnnotation } from "../kubernetes/names";
import { pathOf, type KubernetesObject } from "../kubernetes/object";
import { ownerAnnotation, resourceAnnotation } from "../kubernetes/ownership";
import type { Account, WorkloadSecret } from "../run/access-records";
import type { RunContext } from "../run/context";
import { annotationOf, awaitsAdoption, isSecretOf, readSecret, type LiveSecret } from "./live-secret";
import { periodOfKey, type KeyPeriod, type KnownSecret } from "./periods";
import { listSecretUsers, listUsedSecrets, type SecretUser } from "./secret-users";
import type { Situation } from "./situation";

export interface UsedSecret extends KnownSecret {
  readonly pods: readonly SecretUser[];
}

/** The Pods that use a Secret, and the period in which that Secret had one key. */
export interface SecretUsage {
  readonly period: KeyPeriod;
  readonly pods: readonly SecretUser[];
}

/**
 * Reads the Secret that has or gets the newest key of an access.
 *
 * Pulumi checks the access of an app component before its Secret, so at first the run knows only the Secret's name in
 * the program. After a rename or a change of `secretName`, the component has not written a Secret of that name yet. This
 * then searches the Secrets that the Pods of the namespace use for the one that belongs to the account.
 *
 * @param account Omit it to read only the given Secret.
 */
export async function findCurrentSecret(
  client: KubernetesClient,
  secret: WorkloadSecret,
  account: Account | undefined,
): Promise<KnownSecret> {
  const declared = { secret, role: "current", live: await readSecret(client, secret) } as const;
  const isWritten = declared.live !== undefined && !awaitsAdoption(account, declared.live);
  if (isWritten || secret !== account?.record.appSecret) return declared;
  let noted: KnownSecret | undefined;
  for (const name of await listUsedSecrets(client, secret.namespace)) {
    const other = { ...secret, name };
    const live = await readUnlessForbidden(client, other);
    if (live !== undefined && isSecretOf(account, live)) return { secret: other, role: "current", live };
    // After a rename, the Secret's annotation has the component's first name. If the state is also outdated, the Secret has
    // another key than the state, and only the notes of the access connect the two.
    const isNoted = account.notes?.secrets.some((one) => pathOf(one) === pathOf(other)) === true;
    if (isNoted && annotationOf(live, resourceAnnotation) !== undefined)
      noted ??= { secret: other, role: "current", live };
  }
  return noted ?? declared;
}

/**
 * Lists the Pods of the current Secret, of the outgoing Secrets, and of every Secret that the access had before. A change
 * of `secretName` keeps the key, so Pods that nothing has restarted still hold it under an earlier name.
 *
 * @returns `denied` has the former Secrets whose Pods the user may not see.
 */
export async function listUsersOfSecrets(
  ctx: RunContext,
  client: KubernetesClient,
  account: Account,
  current: KnownSecret,
  outgoing: readonly WorkloadSecret[],
): Promise<{ secrets: UsedSecret[]; denied: WorkloadSecret[] }> {
  const known = [...outgoing.map((secret) => ({ secret, role: "outgoing" }) as const), current];
  const secrets: UsedSecret[] = [];
  for (const one of new Map(known.map((each) => [pathOf(each.secret), each])).values())
    secrets.push({ ...one, pods: await listSecretUsers(client, one.secret, account.component) });

  const recorded = annotationOf(current.live, formerSecretsAnnotation);
  const listed = secrets.map(({ secret }) => secret);
  const denied: WorkloadSecret[] = [];
  const isStillOwn = (live: LiveSecret) => {
    const matches = (name: string) => annotationOf(live, name) === annotationOf(current.live, name);
    return matches(ownerAnnotation) && (matches(resourceAnnotation) || isSecretOf(account, live));
  };
  for (const secret of ctx.accesses.formerSecretsOf(account, listed, recorded)) {
    const former = await readFormerSecret(client, secret, account.component, isStillOwn).catch(
      unlessForbidden,
    );
    if (former === undefined) denied.push(secret);
    else if (former.pods.length > 0) secrets.push(former);
  }
  return { secrets, denied };
}

/**
 * Lists the terminating Pods of a namespace that name a Secret which does not exist.
 *
 * A removal deletes the Secret's state entry before that of the access. If it fails in between, the retry knows only the
 * names in the access's notes, which lack a `secretName` that was set after the access's last update. Any deleted Secret
 * may then have been the access's. The removal only waits for these Pods, so a false match costs no more than time.
 */
export async function listUsersOfDeletedSecrets(
  client: KubernetesClient,
  { kubernetes, namespace }: WorkloadSecret,
  known: readonly UsedSecret[],
): Promise<UsedSecret[]> {
  const found: UsedSecret[] = [];
  // Each name costs another list of all Pods.
  const isTerminating = ({ metadata }: KubernetesObject) => metadata.deletionTimestamp !== undefined;
  for (const name of await listUsedSecrets(client, namespace, isTerminating)) {
    const secret = { kubernetes, namespace, name };
    if (known.some((one) => pathOf(one.secret) === pathOf(secret))) continue;
    const former = await readFormerSecret(client, secret).catch(unlessForbidden);
    const pods = former?.pods.filter(({ terminatesAt }) => terminatesAt !== undefined) ?? [];
    if (former?.live === undefined && pods.length > 0) found.push({ secret, role: "former", pods });
  }
  return found;
}

/** Pairs the Pods of each Secret with the period in which that Secret had the situation's key. */
export function usageOfKey(
  situation: Situation,
  secrets: readonly UsedSecret[],
  readAt: number,
): SecretUsage[] {
  const current = secrets.find(({ role }) => role === "current")?.live;
  return secrets.flatMap((secret) => {
    const period = periodOfKey(situation, secret, current, readAt);
    return period === undefined ? [] : [{ period, pods: secret.pods }];
  });
}

/** Reads a Secret that the program does not declare. */
export function readUnlessForbidden(client: KubernetesClient, secret: WorkloadSecret) {
  return readSecret(client, secret).catch(unlessForbidden);
}

/**
 * A former Secret that names a component as its writer has usually been taken over, and its Pods hold that component's
 * keys. But if the update that moved the Secret has failed, the writer is still the access's own component.
 */
async function readFormerSecret(
  client: KubernetesClient,
  secret: WorkloadSecret,
  component?: string,
  isStillOwn?: (live: LiveSecret) => boolean,
): Promise<UsedSecret> {
  const live = await readSecret(client, secret);
  const hasWriter = live !== undefined && annotationOf(live, resourceAnnotation) !== undefined;
  if (hasWriter && isStillOwn?.(live) !== true) return { secret, role: "former", live, pods: [] };
  return {
    secret,
    role: hasWriter ? "outgoing" : "former",
    live,
    pods: await listSecretUsers(client, secret, component),
  };
}

/**
 * A user needs no rights for Secrets that the program does not declare. A denied request for such a Secret must not fail
 * the whole search, because the Pods of the declared Secret would then count as unknown too.
 */
function unlessForbidden(error: unknown): undefined {
  if (error instanceof KubernetesError && error.forbidden) return undefined;
  throw error;
}
