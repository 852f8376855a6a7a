// Reports the Pods that do not have the current key of an access, and whose own key no longer works or may not.
import { isUnchecked } from "../../provider/keys/lineage";
import type { OutdatedKey } from "../../provider/keys/periods";
import { workloadName } from "../../provider/keys/restart";
import type { SecretUser } from "../../provider/keys/secret-users";
import { waitingKeysOf, type WaitingKey } from "../../provider/keys/waiting-key";
import { readList } from "../../provider/util/values";
import type { Observation } from "./observer";
import type { Finding } from "./report";
import type { StoredAccess } from "./stored-access";
import { listed } from "./text";

export function findingsOfPods(access: StoredAccess, observed: Observation): Finding[] {
  const pods = [...outdated(access, observed, "earlierKey"), ...withRevokedWaitingKey(access, observed)];
  return workloadsOf(pods).map((workload) => ({
    code: "revoked-key-in-use",
    summary: "restart needed",
    message: `${workload} still has a key that was revoked or replaced. Restart it, so that its Pods read the current key.`,
  }));
}

/** Nothing shows whether these Pods work, so they are no findings. */
export function notesOfPods(access: StoredAccess, observed: Observation): string[] {
  const names = (has: OutdatedKey) => listed(workloadsOf(outdated(access, observed, has)));
  const [files, users] = [names("file"), names("usersKey")];
  return [
    files &&
      `${files} started with an earlier key, in a mounted file or an init container. Unless the application rereads the Secret, restart it.`,
    users &&
      `${users} may still use your own key from before the adoption. Restart it before you delete that key.`,
  ].filter(Boolean);
}

function outdated(
  { leftOvers }: StoredAccess,
  { secret, untracked }: Observation,
  kind: OutdatedKey,
): SecretUser[] {
  // If an earlier key may still be valid, an older Pod may work with it. Another finding then reports that key, unless
  // the program has retained it. And while the Secret lacks the current key, a restart would not help.
  const hasOtherKeys = leftOvers.length > 0 || (!isUnchecked(untracked) && untracked.length > 0);
  if (hasOtherKeys || secret?.content !== "current") return [];
  return (secret.outdated ?? []).filter(({ has }) => has === kind).map(({ pod }) => pod);
}

/** The state lists a waiting key until the next update, even if someone has deleted its account during the overlap. */
function withRevokedWaitingKey({ entry }: StoredAccess, { secret, revoked }: Observation): SecretUser[] {
  if (secret === undefined || isUnchecked(secret.holders) || revoked === undefined || isUnchecked(revoked))
    return [];
  const { holders } = secret;
  const waiting = waitingKeysOf({
    retiredAccounts: readList(entry.outputs["retiredAccounts"]) as WaitingKey[],
  });
  const holdersOf = (keys: readonly WaitingKey[]) => keys.flatMap(({ name }) => holders.get(name) ?? []);
  const mayWork = holdersOf(waiting.filter(({ accountId }) => !revoked.includes(accountId)));
  return holdersOf(waiting).filter(
    (pod) => !mayWork.includes(pod) && pod.variables.length > 0 && pod.terminatesAt === undefined,
  );
}

function workloadsOf(pods: readonly SecretUser[]): string[] {
  return [...new Set(pods.map(workloadName))].sort();
}
