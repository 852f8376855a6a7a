import type { IssuedCredential } from "../contracts/contract";
import { rememberCredentials } from "../contracts/credentials/masking";
import { contractTraits } from "../contracts/traits";
import type { DriverReference } from "../driver/reference";
import type { RunContext } from "../run/context";
import type { OwnedObject } from "../run/ownership";
import { canonical, secretOutput, sha256 } from "../util/values";

/** The account that a create issues, in contracts without a separate grant. */
export interface BucketAccount {
  /** Absent if none was issued or the response was lost. */
  issued?: IssuedCredential | null;
}

export interface BucketAccountOutputs extends BucketAccount {
  /** Keyed by the contract's field names. */
  credentials?: Record<string, string> | null;
  /** Changes with the credentials. */
  checksum?: string | null;
}

/** True if the contract's create also issues an account. */
export function hasAccount({ driver }: { readonly driver: DriverReference }): boolean {
  return contractTraits[driver.contract].grantsAtCreate;
}

/** The outputs are `null` in contracts with a separate grant. */
export function accountOutputs(
  inputs: { readonly driver: DriverReference },
  { issued = null }: BucketAccount,
): BucketAccountOutputs {
  // Pulumi treats an omitted output as unknown.
  const credentials = issued === null || !hasAccount(inputs) ? null : credentialsOf(issued);
  return {
    issued: secretOutput(issued),
    credentials: secretOutput(credentials),
    checksum: credentials === null ? null : checksumOf(credentials),
  };
}

/** K02-074: the Secret's data, without empty fields. */
function credentialsOf({ kind, values }: IssuedCredential): Record<string, string> {
  const protocol = kind === "azure" ? "azureBlob" : kind;
  return { protocol, ...Object.fromEntries(Object.entries(values).filter(([, value]) => value !== "")) };
}

/** A truncated SHA-256. */
function checksumOf(credentials: Readonly<Record<string, string>>): string {
  return sha256(canonical(credentials), 32);
}

/** Fields that are not secret. */
const plainFields: readonly string[] = [
  "protocol",
  "bucketName",
  "containerName",
  "region",
  "endpoint",
  "projectId",
  "signatureVersion",
];

/** Masks the account's secrets in later messages. */
export function rememberAccount(ctx: RunContext, { issued }: BucketAccount): void {
  rememberAccountData(ctx, issued?.values ?? {});
}

export function rememberAccountData(ctx: RunContext, data: Readonly<Record<string, string>>): void {
  const entries = Object.entries(data);
  const plain = entries.filter(([key]) => plainFields.includes(key));
  const secret = entries.filter(([key]) => !plainFields.includes(key));
  rememberCredentials(
    ctx.log,
    Object.fromEntries(secret),
    plain.map(([, value]) => value),
  );
}

/** The fields that together identify an account. */
const identities: readonly string[] = [
  "userName",
  "accessKeyId",
  "serviceAccountName",
  "privateKeyName",
  "storageAccountName",
];

/** The account's entry in the ownership index, or `undefined` if no field identifies it. */
export function ownedAccountOf(
  { driver }: { readonly driver: DriverReference },
  bucketId: string | null,
  { issued }: BucketAccount,
): OwnedObject | undefined {
  const identity = identities.map((key) => issued?.values[key] ?? "");
  if (bucketId === null || identity.every((value) => value === "")) return undefined;
  return { driver, ids: [[bucketId, ...identity]] };
}
