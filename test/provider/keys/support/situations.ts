import type { Entry, Situation } from "../../../../provider/keys/situation";
import type { WaitingKey } from "../../../../provider/keys/waiting-key";

export const hour = 3_600_000;

/** The time of the rotation from the account `old` to `new`. */
export const rotatedAt = Date.parse("2027-01-10T12:00:00Z");

export const iso = (time: number) => new Date(time).toISOString();

export function key(name: string, fields: Partial<WaitingKey> = {}): WaitingKey {
  return { name, accountId: name, since: iso(rotatedAt), checksum: `sum-${name}`, ...fields };
}

/** A granted account whose password is `<name>-password`. */
export function entry(name: string, fields: Partial<Entry> = {}, own: Partial<WaitingKey> = {}): Entry {
  const password = `${name}-password`;
  return {
    label: "app",
    name,
    rotation: undefined,
    buckets: ["photos"],
    component: undefined,
    secrets: [],
    credentials: {
      login: [password],
      areIn: (values, except = []) => values.includes(password) && !except.includes(password),
      key: key(name, own),
    },
    waitingKeys: [],
    ...fields,
  };
}

/** The situation of an entry's own key. */
export function ownKey(
  method: "create" | "delete",
  account: Entry,
  successor: Entry | undefined,
  fields: Partial<Situation> = {},
): Situation {
  return { method, account, key: account.credentials?.key ?? key(account.name), successor, ...fields };
}

/** The situation of a waiting key in the update of the account `new`, which lists it. */
export function waitingKey(waiting: WaitingKey, fields: Partial<Entry> = {}): Situation {
  const account = entry("new", { waitingKeys: [waiting], ...fields });
  return { method: "update", account, key: waiting, successor: account };
}
