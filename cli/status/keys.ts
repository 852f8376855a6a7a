// Lists the keys of an access: those of the state, and the others that the store has.
import { keyTimesOf, timestamp } from "../../provider/keys/key-times";
import { isUnchecked } from "../../provider/keys/lineage";
import { isLeftOver } from "../../provider/keys/revoked-keys";
import type { SecretUser } from "../../provider/keys/secret-users";
import { overlapEnd, waitingKeysOf, type WaitingKey } from "../../provider/keys/waiting-key";
import { readList, readRecord } from "../../provider/util/values";
import type { Observation } from "./observer";
import type { Holder, KeyStatus } from "./report";
import { shownText, type StoredAccess } from "./stored-access";

export function keysOf({ entry, leftOvers }: StoredAccess, observed: Observation | undefined): KeyStatus[] {
  const { key = "unknown", untracked = [], revoked, secret } = observed ?? {};
  const holdersOfKey = (name: string) =>
    secret === undefined || isUnchecked(secret.holders) ? null : holdersOf(secret.holders.get(name) ?? []);
  const rotation = readRecord(entry.outputs["rotation"]);
  const waiting = waitingKeysOf({
    retiredAccounts: readList(entry.outputs["retiredAccounts"]) as WaitingKey[],
    rotation,
  });
  const replaced = leftOvers.filter(
    ({ outputs }) => !waiting.some(({ accountId }) => accountId === outputs["accountId"]),
  );
  // The state lists a revoked key until the next update. It matters only while Pods hold it.
  const isRevoked = (old: WaitingKey) =>
    revoked === undefined || isUnchecked(revoked)
      ? isLeftOver(secret?.live, old)
      : revoked.includes(old.accountId);
  const remaining = waiting.filter((old) => !isRevoked(old) || holdersOfKey(old.name)?.length);
  return [
    {
      role: "current",
      account: shownText(entry.shown, "accountId"),
      issuedAt: keyTimesOf(entry.outputs).issuedAt,
      atStore: isUnchecked(key) ? "unknown" : key,
      holders: holdersOfKey(secret?.currentKey ?? ""),
    },
    ...remaining.toReversed().map((old): KeyStatus => ({
      role: "waiting",
      account: old.accountId,
      issuedAt: keyTimesOf(old).issuedAt,
      replacedAt: timestamp(Date.parse(old.since)),
      overlapEndsAt: timestamp(overlapEnd(old, rotation) || Date.parse(old.since)),
      holders: holdersOfKey(old.name),
    })),
    ...replaced.map(({ shown, outputs }): KeyStatus => ({
      role: "replaced",
      account: shownText(shown, "accountId"),
      issuedAt: keyTimesOf(outputs).issuedAt,
      holders: null,
    })),
    ...(isUnchecked(untracked) ? [] : untracked).map(({ accountId, standing }): KeyStatus => ({
      role: standing === "retained" ? "retained" : "untracked",
      account: accountId,
      issuedAt: null,
      holders: null,
    })),
  ];
}

/** Groups Pods by their workload. */
export function holdersOf(users: readonly SecretUser[]): Holder[] {
  const holders = new Map<string, Holder>();
  for (const { namespace, name, workload: owner } of users) {
    const workload = `${owner.kind} ${owner.name}`;
    const { pods = [] } = holders.get(`${namespace}/${workload}`) ?? {};
    holders.set(`${namespace}/${workload}`, { workload, namespace, pods: [...pods, name] });
  }
  return [...holders.values()].sort((a, b) => a.workload.localeCompare(b.workload));
}
