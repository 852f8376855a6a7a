// Reads which key a Secret has and which Pods hold each key, in both modes. It decides nothing.
import { decoded, secretFormat } from "../kubernetes/data-object-format";
import { secretKind } from "../kubernetes/object";
import type { Account, WorkloadSecret } from "../run/access-records";
import type { RunContext } from "../run/context";
import { CosiError } from "../util/errors";
import { holdersOf, withSecretNotes } from "./holders";
import { isUnchecked, type Unknown } from "./lineage";
import { isRunning, listSecretUsers, type SecretUser } from "./secret-users";

export interface SecretObservation {
  readonly content: "current" | "otherKey" | "missing" | Unknown;
  /** The running Pods, by the name of the account or of a waiting key. */
  readonly holders: ReadonlyMap<string, readonly SecretUser[]> | Unknown;
}

export async function observeSecret(
  ctx: RunContext,
  account: Account,
  secret: WorkloadSecret,
): Promise<SecretObservation> {
  const read = await readKeyIn(ctx, account, secret).catch(unknown);
  if (isUnchecked(read)) return { content: read, holders: read };
  const { client, content, live } = read;
  const pods = await listSecretUsers(client, secret).catch(unknown);
  if (isUnchecked(pods)) return { content, holders: pods };

  const usage = [
    { name: secret.name, pods, overwrittenAt: content === "current" ? live.writtenAt : undefined },
  ];
  const waiting = account.waitingKeys.map((key) => {
    const situation = withSecretNotes({ method: "update", account, key, successor: account }, live?.object);
    const { leaving, upcoming, staying } = holdersOf(situation, usage, Date.now());
    return [key.name, [...leaving, ...upcoming, ...staying]] as const;
  });
  const old = new Set(waiting.flatMap(([, holders]) => holders));
  const current = pods.filter((pod) => isRunning(pod) && !old.has(pod));
  return { content, holders: new Map<string, readonly SecretUser[]>([[account.name, current], ...waiting]) };
}

/** Reads whether the Secret has the account's key. @throws CosiError if it cannot be read. */
export async function readKeyIn(ctx: RunContext, { credentials }: Account, secret: WorkloadSecret) {
  const client = await ctx.clusters.connect(secret.kubernetes ?? {});
  const live = await client.getWithWriteTime(secretKind, secret, "data");
  if (live === undefined) return { client, content: "missing", live } as const;
  const values = Object.values(decoded(secretFormat, live.object));
  // A role has no values that identify it.
  const isCurrent = credentials?.login.length === 0 || credentials?.areIn(values) === true;
  return { client, content: isCurrent ? "current" : "otherKey", live } as const;
}

function unknown(error: unknown): Unknown {
  if (!(error instanceof CosiError)) throw error;
  return { reason: error.detail, isPermanent: false };
}
