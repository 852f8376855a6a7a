/*
 * Records on a Secret which of its keys are revoked. The delete of an old state entry cannot write to the state, and most
 * drivers cannot say whether an account exists. Two cases need the record: a delete that fails after its revoke is
 * repeated by the next run, and a provisional waiting key stays listed although the same update has revoked it.
 */
import { secretKind, type KubernetesObject } from "../kubernetes/object";
import type { AccessRecord, Account, WorkloadSecret } from "../run/access-records";
import type { RunContext } from "../run/context";
import { CosiError } from "../util/errors";
import { digest } from "../util/values";
import type { OldKey } from "./facts";
import { readSecret, type LiveSecret } from "./live-secret";
import type { WaitingKey } from "./waiting-key";

const revokedAnnotation = "pulumi-cosi/revoked-keys";
const maxRecordedKeys = 32;

/** An account can be granted again under its name, so the time of the grant is part of a key's identity. */
export function idOf({ name, accountId, grantedAt = null }: WaitingKey): string {
  return digest([name, accountId, grantedAt]).slice(0, 12);
}

function idsIn(secret: KubernetesObject | undefined): string[] {
  return secret?.metadata.annotations?.[revokedAnnotation]?.split(",") ?? [];
}

function isRevokedIn(live: LiveSecret | undefined, key: WaitingKey): boolean {
  return idsIn(live?.object).includes(idOf(key));
}

/** True for a provisional key that the update which listed it has also revoked. */
export function isLeftOver(live: LiveSecret | undefined, key: WaitingKey): boolean {
  return key.isProvisional === true && isRevokedIn(live, key);
}

/** @param live Omit it to ask only the Secrets that this run has deleted. */
export function isRecordedAsRevoked(
  ctx: RunContext,
  { account, key, successor }: OldKey,
  live?: LiveSecret,
): boolean {
  // If the state has a revoked key as its current one, it is outdated, and the account may have been granted again.
  const isOwnKey = !account.waitingKeys.includes(key);
  if (isOwnKey && (successor === undefined || account.record.replaced?.name === key.name)) return false;
  return ctx.accesses.oldKeys.revoked.has(idOf(key)) || isRevokedIn(live, key);
}

/** Call before a Secret is deleted. The delete of its access follows, and needs the record. */
export function rememberRevokedKeys(ctx: RunContext, secret: KubernetesObject): void {
  for (const id of idsIn(secret)) ctx.accesses.oldKeys.revoked.add(id);
}

export function secretForNotes({ secret, current }: AccessRecord): WorkloadSecret | undefined {
  return secret ?? current?.secrets[0];
}

/** If the record cannot be written, a later run only repeats the revoke. */
export async function recordRevokedKeys(
  ctx: RunContext,
  account: Account,
  keys: readonly WaitingKey[],
): Promise<void> {
  const secret = secretForNotes(account.record);
  if (secret === undefined || keys.length === 0) return;
  // Pulumi deletes the old entries of one access concurrently.
  await ctx.objectLocks.run(`${revokedAnnotation} ${secret.namespace}/${secret.name}`, () =>
    annotateSecret(ctx, account, secret, (live) => {
      const ids = new Set([...idsIn(live?.object), ...keys.map(idOf)]);
      return { [revokedAnnotation]: [...ids].slice(-maxRecordedKeys).join() };
    }),
  );
}

/** Writes notes for later runs to the Secret of an access, unless a controller owns it. A failed request is ignored. */
export async function annotateSecret(
  ctx: RunContext,
  account: Account,
  secret: WorkloadSecret,
  annotationsFor: (live: LiveSecret | undefined) => Record<string, string | null>,
): Promise<void> {
  if ((account.driver ?? account.record.secret ?? secret.ownerUid) === undefined) return;
  try {
    const client = await ctx.clusters.connect(secret.kubernetes ?? {});
    const annotations = annotationsFor(await readSecret(client, secret));
    // `managedFields` dates the last write of each field manager, and the date of the data tells the Pods with the old
    // key from those with the new one. A separate manager keeps this write from advancing that date.
    await client.patch(
      secretKind,
      secret,
      { metadata: { annotations } },
      { fieldManager: "pulumi-cosi-notes" },
    );
  } catch (error) {
    if (!(error instanceof CosiError)) throw error;
  }
}
