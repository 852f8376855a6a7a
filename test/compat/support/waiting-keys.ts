import type { State } from "./sandbox";

interface StoredKey {
  readonly accountId: string;
  since: string;
}

/** The replaced keys that an overlap keeps valid. */
export function waitingKeys({ deployment }: State): StoredKey[] {
  return deployment.resources.flatMap(({ outputs }) => waitingKeysIn(outputs));
}

/** A refresh makes the whole list secret, because it contains a secret. This returns it as it was before. */
export function waitingKeysIn(outputs: Readonly<Record<string, unknown>> | undefined): StoredKey[] {
  const list = (outputs?.["retiredAccounts"] ?? []) as StoredKey[] | { plaintext: string };
  return Array.isArray(list) ? list : (JSON.parse(list.plaintext) as StoredKey[]);
}

/** A copy of the state in which every overlap started at the given time. */
export function withOverlapsSince(state: State, start: Date): State {
  const copy = structuredClone(state);
  for (const key of waitingKeys(copy)) key.since = start.toISOString();
  return copy;
}
