import type { CheckedInputs } from "./inputs";
import type { GrantedAccess, IssuedCredential } from "../../contracts/contract";
import {
  UnusableCredentialsError,
  type GrantedSecrets,
  type GrantedCredentials,
} from "../../contracts/credentials/reader";
import type { RunContext } from "../../run/context";
import type { ClassTerms } from "../../run/current-classes";
import { withCode } from "../../util/errors";
import { describeResource, identifyAccess } from "../../run/resource-id";
import { adopted } from "./existing-account";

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
  /** The class's values for a new account, if they differ from the inputs. They are stored in their place. */
  terms?: Omit<ClassTerms, "authenticationType">;
  /** RFC 3339. Absent in older states. */
  grantedAt?: string | null;
  /** Absent until the renewal of an expiring token is attempted. */
  renewal?: Renewal;
  /** The identity of its store. Absent if the driver reports none. */
  __store?: string;
  /** As `Succession.lineageId`. Absent for other drivers, and in the state of release 0.5.0. */
  __lineageId?: string;
  /** The last change of its additional buckets failed, so the store may have either list. */
  __unconfirmedBuckets?: true;
  /** The store rejected a new secret as it did the old one, so the next would fail too. */
  __repairFailed?: true;
}

export interface Renewal {
  /** The last renewal returned no token that lasts, so none is planned. */
  readonly stalled: boolean;
  readonly superseded: readonly WaitingToken[];
}

/** The waiting key that a renewal leaves. It waits for its expiry instead of for Pods. */
export interface WaitingToken {
  /** The name with which an unconfirmed grant is repeated. */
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
