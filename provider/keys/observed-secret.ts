// Reads which key a Secret has and which Pods hold each key, in both modes. It decides nothing.
import { decoded, secretFormat } from "../kubernetes/data-object-format";
import { secretKind } from "../kubernetes/object";
import type { Account, WorkloadSecret } from "../run/access-records";
import type { RunContext } from "../run/context";
import { CosiError } from "../util/errors";
import { holdersOf } from "./holders";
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
  const connect = () => ctx.clusters.connect(secret.kubernetes ?? {});
  const live = await connect()
    .then((client) => client.getWithWriteTime(secretKind, secret, "data"))
    .catch(unknown);
  if (isUnchecked(live)) return { content: live, holders: live };
  const { credentials } = account;
  const values = live && Object.values(decoded(secretFormat, live.object));
  // A role has no values that identify it.
  const isCurrent =
    values !== undefined && (credentials?.login.length === 0 || credentials?.areIn(values) === true);
  const content = live === undefined ? "missing" : isCurrent ? "current" : "otherKey";
  const pods = await connect()
    .then((client) => listSecretUsers(client, secret))
    .catch(unknown);
  if (isUnchecked(pods)) return { content, holders: pods };

  const usage = [{ name: secret.name, pods, overwrittenAt: isCurrent ? live?.writtenAt : undefined }];
  const waiting = account.waitingKeys.map((key) => {
    const situation = { method: "update", account, key, successor: account } as const;
    const { leaving, upcoming, staying } = holdersOf(situation, usage, Date.now());
    return [key.name, [...leaving, ...upcoming, ...staying]] as const;
  });
  const old = new Set(waiting.flatMap(([, holders]) => holders));
  const current = pods.filter((pod) => isRunning(pod) && !old.has(pod));
  return { content, holders: new Map<string, readonly SecretUser[]>([[account.name, current], ...waiting]) };
}

function unknown(error: unknown): Unknown {
  if (!(error instanceof CosiError)) throw error;
  return { reason: error.detail, isPermanent: false };
}
