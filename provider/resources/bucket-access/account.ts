import type { CheckedInputs } from "./inputs";
import type { GrantedAccess, IssuedCredential } from "../../contracts/contract";
import {
  UnusableCredentialsError,
  type GrantedSecrets,
  type GrantedCredentials,
} from "../../contracts/credentials/reader";

/** For contracts that revoke credentials individually. */
export interface IssuedCredentials {
  /** Absent if one revoke covers the whole account. */
  issued?: readonly IssuedCredential[] | null;
  /** Indices in `issued` that are already revoked. */
  revoked?: readonly number[];
}

export function issuedFields({ issued, revoked }: IssuedCredentials): IssuedCredentials {
  return {
    ...(issued === undefined || issued === null ? {} : { issued }),
    ...(revoked === undefined ? {} : { revoked }),
  };
}

/** A contract with issued credentials may return an identity without keys, unless the Secret's layout requires them. */
export function needsNoKeys({ objects }: Pick<CheckedInputs, "objects">, issued: unknown): boolean {
  return issued !== undefined && issued !== null && (objects?.secretProtocols ?? undefined) === undefined;
}

/** Merges all entries. The adapter has already made their keys unique. */
export function allSecrets(
  credentials: GrantedAccess["credentials"],
  protocol: GrantedSecrets["protocol"],
): GrantedSecrets {
  return { protocol, secrets: Object.fromEntries([...credentials.values()].flatMap((entry) => [...entry])) };
}

export function requireAnyValue({ secrets }: GrantedSecrets): void {
  if (Object.values(secrets).some((value) => value !== "")) return;
  throw new UnusableCredentialsError("The driver issued no credentials, or only empty ones");
}

export interface GrantedAccount extends IssuedCredentials {
  /** `null` while the outcome of the grant is unknown. */
  accountId: string | null;
  granted: GrantedCredentials | null;
  /** RFC 3339. Absent in older states. */
  grantedAt?: string | null;
}

export type KnownAccount = GrantedAccount & { accountId: string };
