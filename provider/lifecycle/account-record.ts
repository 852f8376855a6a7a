import type { KubernetesObject } from "../kubernetes/object";
import { isRecord } from "../util/values";
import { annotationList } from "./tracked-object";

/** Lists the accounts of a rotated access as JSON, so that an interrupted rotation can be finished or cleaned up. */
export const accountsAnnotation = "pulumi-cosi/accounts";

/** A `granting` account may exist in the backend. `retiring` is the stored name for a waiting key. */
export type AccountState = "granting" | "active" | "retiring" | "revoked";

export interface AccountRecord {
  /** The name that was sent to the driver. */
  name: string;
  /** The driver's id, once it is known. */
  account?: string;
  state: AccountState;
  /** When it entered this state, in RFC 3339 format. */
  since: string;
  /** A revoke may have been sent. */
  revokeSent?: true;
  /** An adopted account is never revoked. */
  adopted?: true;
}

export function accountsOf(object: KubernetesObject | undefined): AccountRecord[] {
  return annotationList(object, accountsAnnotation).filter(isAccountRecord);
}

/** Some revoked accounts remain recorded, because an older checkpoint may still list them. */
const maxRevokedRecords = 4;

/** The metadata patch that stores the records. */
export function accountsChange(records: readonly AccountRecord[]): {
  annotations: Record<string, string | null>;
} {
  const revoked = records.filter(({ state }) => state === "revoked");
  const pruned = new Set(revoked.slice(0, Math.max(0, revoked.length - maxRevokedRecords)));
  const stored = records.filter((record) => !pruned.has(record));
  return { annotations: { [accountsAnnotation]: stored.length === 0 ? null : JSON.stringify(stored) } };
}

/** Adds a record, or replaces the one with the same name. */
export function withAccount(
  records: readonly AccountRecord[],
  { name, ...changes }: Omit<AccountRecord, "since">,
): AccountRecord[] {
  const known = records.find((record) => record.name === name);
  const since = known?.state === changes.state ? known.since : new Date().toISOString();
  const account = changes.account ?? known?.account;
  const isSame = known?.account === undefined || known.account === account;
  const record = {
    name,
    ...(account === undefined ? {} : { account }),
    ...(isSame && known?.adopted === true ? { adopted: known.adopted } : {}),
    ...changes,
    since,
  };
  return [...records.filter((other) => other !== known), record];
}

/** Identifies an account. The id is `null` until the driver returns it. */
export interface AccountKey {
  readonly name: string;
  readonly accountId: string | null;
}

export function recordOf(
  records: readonly AccountRecord[],
  { name, accountId }: AccountKey,
): AccountRecord | undefined {
  return (
    records.find(({ account }) => account !== undefined && account === accountId) ??
    records.find((record) => record.name === name && (record.account === undefined || accountId === null))
  );
}

/**
 * Returns the account's record if a rotation has replaced it, and `undefined` for the current account.
 *
 * @param current The account id that the object names, or `""`.
 */
export function replacedRecordOf(
  records: readonly AccountRecord[],
  current: string,
  key: AccountKey,
): AccountRecord | undefined {
  if (records.length === 0) return undefined;
  const own = recordOf(records, key);
  const others = records.filter((record) => record !== own);
  const isReplaced =
    current === ""
      ? (own?.state === "retiring" || own?.state === "revoked") &&
        others.some(({ state }) => state !== "revoked")
      : key.accountId === null || own?.state === "active"
        ? others.some(({ account }) => account === current)
        : key.accountId !== current;
  if (!isReplaced) return undefined;
  // The record may have been pruned.
  return own ?? { name: key.name, state: "revoked", since: "" };
}

/**
 * False if the account's credentials were lost with an interrupted run.
 *
 * @param inState The name of the account in the state.
 */
export function isKnownAccount(
  records: readonly AccountRecord[],
  accountId: string,
  inState: string | undefined,
): boolean {
  const record = records.find(({ account }) => account === accountId);
  if (record?.adopted === true || record?.state === "retiring" || record?.state === "revoked") return true;
  return inState !== undefined && (record?.name ?? inState) === inState;
}

export function isRevokeSent(record: AccountRecord | undefined): boolean {
  return record?.state === "revoked" || record?.revokeSent === true;
}

export function hasPendingReplacement(records: readonly AccountRecord[], key: AccountKey): boolean {
  const own = recordOf(records, key);
  return records.some((record) => record !== own && record.state === "granting");
}

function isAccountRecord(value: unknown): value is AccountRecord {
  return (
    isRecord(value) &&
    typeof value["name"] === "string" &&
    typeof value["since"] === "string" &&
    (value["account"] === undefined || typeof value["account"] === "string") &&
    ["granting", "active", "retiring", "revoked"].includes(String(value["state"]))
  );
}
