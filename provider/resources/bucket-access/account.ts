import type { CheckedInputs } from "./inputs";
import type { ContractName, GrantedAccess, IssuedCredential } from "../../contracts/contract";
import {
  UnusableCredentialsError,
  type GrantedSecrets,
  type GrantedCredentials,
} from "../../contracts/credentials/reader";
import type { RunContext } from "../../run/context";
import type { ClassTerms } from "../../run/current-classes";
import { withCode } from "../../util/errors";
import { describeResource, identifyAccess } from "../../run/resource-id";
import { adopted } from "./adopting/existing-account";

/**
 * The credentials of an account under a contract that revokes each one with a separate call, as `cosi-2020-07` does.
 */
export interface IssuedCredentials {
  /** The credentials that the grant returned. Absent if the contract revokes the whole account with one call. */
  issued?: readonly IssuedCredential[] | null;
  /** The indices in `issued` that a failed revoke has already revoked, so that its retry skips them. */
  revoked?: readonly number[];
}

export function issuedFields({ issued, revoked }: IssuedCredentials): IssuedCredentials {
  return {
    ...(issued === undefined || issued === null ? {} : { issued }),
    ...(revoked === undefined ? {} : { revoked }),
  };
}

/**
 * True if the grant is valid without an access key. A contract that lists its `issued` credentials may return only an
 * identity, such as a role. That is accepted unless the Kubernetes model needs the keys of certain protocols for its
 * Secret.
 */
export function needsNoKeys({ objects }: Pick<CheckedInputs, "objects">, issued: unknown): boolean {
  return issued !== undefined && issued !== null && (objects?.secretProtocols ?? undefined) === undefined;
}

/**
 * Merges the named entries of a grant into one map. No value is lost, because the contract's adapter has made the keys
 * unique across entries.
 */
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
  /**
   * The parameters and actions with which the account was granted, if its class had been edited and the inputs still
   * had the older copy. `outputsOf` stores them instead of that copy.
   */
  terms?: Omit<ClassTerms, "authenticationType"> & Pick<GrantedAccount, "__hasNewerTerms">;
  /**
   * The grant read its class from the cluster, and found other values than the stack had stored. The next refresh updates
   * the stored class and removes this mark. That changes the outputs, so the refresh also copies them into the inputs.
   */
  __hasNewerTerms?: true;
  /** The contract of the grant, if the Driver has since changed to one that may not know the account's ID. */
  __grantedWith?: ContractName;
  /** RFC 3339. Absent in older states. */
  grantedAt?: string | null;
  /** See granting/key-date.ts. Up to 0.11.0, only an adopted key has it. */
  __adoptedAt?: string;
  /** Absent until the renewal of an expiring token is attempted. */
  renewal?: Renewal;
  /** The identity of the store that has the account. Absent if the driver reports none. */
  __store?: string;
  /**
   * `<random ID>.<position>`. The accounts that an access has had in a row share the ID, and the position orders them.
   * The bundled drivers record it with the account. Absent for other drivers, and in the state of release 0.5.0.
   */
  __lineageId?: string;
  /** The last change of the account's additional buckets failed, so the store may have the old list or the new one. */
  __unconfirmedBuckets?: true;
  /**
   * An update gave the account a new secret because the store rejected its key, and the store rejected the new one too.
   * The cause is then probably elsewhere, so later updates do not replace the secret again.
   */
  __repairFailed?: true;
}

export interface Renewal {
  /**
   * The last renewal returned a token that expires soon too. Repeating it would not help, so no further renewal is
   * planned.
   */
  readonly stalled: boolean;
  readonly superseded: readonly WaitingToken[];
}

/**
 * An account whose token a renewal has replaced. It is revoked once that token has expired, whichever Pods are running.
 */
export interface WaitingToken {
  /**
   * The name that was sent in its grant. If `accountId` is unknown, repeating the grant with this name finds the
   * account.
   */
  readonly name: string;
  /** `null` if the outcome of its grant is unknown. */
  readonly accountId: string | null;
  readonly expiry: string | null;
}

export type KnownAccount = GrantedAccount & { accountId: string };

/**
 * Warns if another access has the same account ID, for example because the driver truncates names or has a single
 * account (DEP-087). Two accesses may adopt the same account, because neither revokes it.
 */
export function warnOfSharedAccount(ctx: RunContext, access: CheckedInputs, accountId: string): void {
  const { driver, name, rotation } = access;
  const resource = identifyAccess(access).id;
  const deletes = adopted(access) === undefined;
  const createdAs = deletes ? (rotation?.firstName ?? name) : undefined;
  const [other] = ctx.accounts.otherHolders(driver, accountId, { resource, createdAs, deletes });
  if (other === undefined) return;
  const message =
    `${describeResource(other.resource)} and ${describeResource(resource)} have the same account ${accountId} at driver ${driver.driverName}. ` +
    "Revoking one may invalidate both. Use a single access, or names that the driver maps to different accounts.";
  ctx.log.warn("access", name, withCode("SharedAccount", message));
}
