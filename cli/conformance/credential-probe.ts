import { setTimeout as sleep } from "node:timers/promises";
import type { Problem } from "./check";
import type { Context } from "./context";
import type { CreatedBucket, Granted } from "./ledger";

export type AccessResult = "allowed" | "refused";

/** Tests whether granted credentials work. */
export interface CredentialProbe {
  /** For example `ListObjectsV2 on bucket photos`. */
  readonly what: string;
  /** For example `the store`. */
  readonly by: string;
  /** @throws InconclusiveError */
  attempt(): Promise<AccessResult>;
}

const pollIntervalMs = 500;

/** Repeats a probe until it has the wanted result. @returns false on timeout. */
export function waitForResult(
  probe: Pick<CredentialProbe, "attempt">,
  wanted: AccessResult,
  timeoutMs: number,
): Promise<boolean> {
  return pollUntil(async () => (await probe.attempt()) === wanted, timeoutMs);
}

/** Polls a condition, because backends are eventually consistent. @returns false on timeout. */
export async function pollUntil(isTrue: () => Promise<boolean>, timeoutMs: number): Promise<boolean> {
  const end = Date.now() + timeoutMs;
  while (!(await isTrue())) {
    if (Date.now() >= end) return false;
    await sleep(pollIntervalMs);
  }
  return true;
}

/** The expected result of using an account's credentials. */
export interface Expectation {
  readonly granted: Granted;
  readonly answer: AccessResult;
  readonly why: string;
  readonly recommendation?: true;
}

/** The report's note on what cannot be verified without testing credentials. */
export function unverified({ backend, unverifiedReason }: Context, what: string): string | undefined {
  return backend.createProbe === undefined ? `${what}: ${unverifiedReason}` : undefined;
}

/** Returns the first unmet expectation. Does nothing unless credential tests are enabled. */
export async function verifyAccess(
  { backend: { createProbe }, timeoutMs }: Context,
  bucket: CreatedBucket,
  expectations: readonly Expectation[],
): Promise<Problem[]> {
  if (createProbe === undefined) return [];
  for (const { granted, answer, why, ...rest } of expectations) {
    const probe = createProbe(granted, bucket);
    if (await waitForResult(probe, answer, timeoutMs)) continue;
    return [
      {
        sent: probe.what,
        answered: `${answer === "allowed" ? "refused" : "allowed"} by ${probe.by}`,
        wanted: `${answer}: ${why}`,
        ...rest,
      },
    ];
  }
  return [];
}

/** Whether the store's bucket name is the driver's ID or the requested name. */
export type BucketNaming = "by id" | "by sent name";

/** Operations that show whether a key is valid, least invasive first. A write-only key can only put. */
export const storeOperations = ["list", "get", "put"] as const;

export type StoreOperation = (typeof storeOperations)[number];

/** What the run has learned about the backend by using granted credentials. */
export class BackendInfo {
  /** Set if credential tests are enabled and possible. */
  createProbe: ((granted: Granted, bucket: CreatedBucket) => CredentialProbe) | undefined;
  /** Why the requested credential tests are impossible. */
  failure: string | undefined;
  /** True for an S3 store, which allows additional checks. */
  isStore = false;
  storeOperation: StoreOperation | undefined;
  /** `undefined` until the store has accepted a key. */
  bucketNaming: BucketNaming | undefined;
  /** The keys cannot delete the object versions that they write, so no more are written. */
  retainsVersions = false;
}
