import { anotherName } from "../../../provider/contracts/driver-texts";
import type { Succession } from "../../../provider/contracts/metadata";
import { warnCaller } from "../../common/calls/call-warnings";
import { UnrecordedAccountError } from "../../common/calls/owner-guard";
import { DriverError } from "../../common/driver-error";
import { GrantSecrets } from "../../common/grant-secrets";
import { updateExisting } from "../../common/update-existing";
import type { Parameters } from "../../common/parameters";
import { quote, shorten } from "../../common/text";
import { accountSettings, type AccountSettings } from "./account-parameters";
import { administratorOf, joinRoles, requireOtherRole } from "./administrator";
import { findRole, holdingsOf, loginsOf, type FoundRole, type Login } from "./catalog";
import { changing } from "./changes";
import type { Deployments } from "./deployments";
import { chooseFamily, familyOf, isSameAccess, joinFamily, replaceInFamily } from "./families";
import { findRoleKey } from "./former-roles";
import { dropIdleHeirs, ensureHeir, ownsTablesOrFunctions } from "./heirs";
import { disableLogin, enableLogin, terminateSessions } from "./login";
import { copyRecordsAdvice, lacksRecords } from "./missing-records";
import { checkRoleName, requireNameInDatabase } from "./names";
import { withPreparedHint } from "./prepared";
import { requireDropped } from "./read-back";
import { grantMembership } from "./privileges";
import { reassignOwned, reassignToRest, releaseElsewhere, releaseHere, type RoleRemoval } from "./reassign";
import { formatRecord, requireSame, type AccountRecord } from "./record";
import { carryRestrictions, restrictHeir, tablesHiddenBy } from "./restrictions";
import { retryWhileInUse } from "./retries";
import { newPassword } from "./scram";
import type { Server } from "./server";
import { toDriverError } from "./server-error";
import type { Session } from "./session";
import { identifier, identifiers, literal, sql } from "./sql";
import {
  grantRoles,
  isNamedInDumps,
  leavePlaceholder,
  reclaimPlaceholder,
  stableRoles,
} from "./stable-roles";
import { describeUnusableTables } from "./unusable-tables";

/** Warnings are sent in a trailer. */
const MAX_WARNING = 1_000;
const MAX_WARNINGS = 4;

/** An account and its current password. */
export interface Grant {
  /** Name of the role. */
  readonly accountId: string;
  readonly password: string;
  /** With the parameter `stableRole`: a role that the account shares with its successors. */
  readonly role?: string;
}

/** Manages accounts. Each is a login role with access to one database. */
export class Accounts {
  readonly #passwords = new GrantSecrets(newPassword);

  constructor(
    private readonly server: Server,
    private readonly deployments: Deployments,
    private readonly driver: string,
  ) {}

  /**
   * Grants access. A repeated grant sets a new password, because the old one cannot be read back. Open sessions
   * continue. A new account gets the restrictions of the one that it succeeds, and in the same mode its objects.
   *
   * @throws DriverError `not-found` for a missing deployment, `already-exists` for a conflicting role.
   */
  async grant(
    deployment: string,
    account: string,
    parameters: Parameters,
    owner?: string,
    succession?: Succession,
  ): Promise<Grant> {
    checkRoleName("name", account);
    return changing(this.server, this.driver, { verb: "grant", deployment, account }, async (session) => {
      await this.deployments.requireReady(session, deployment);
      const found = await findRole(session, this.driver, account);
      const lineage = (found?.record ?? succession)?.lineage;
      const requested: AccountRecord = {
        kind: "account",
        driver: this.driver,
        deployment,
        account,
        parameters,
        owner,
        leaving: false,
        lineage: lineage === account ? undefined : lineage,
        lineageId: succession?.lineageId ?? found?.record?.lineageId,
      };
      const exists = this.#isGranted(found, requested);
      const old = exists ? undefined : succession && (await findPredecessor(session, requested, succession));
      const roleKey =
        exists || old !== undefined
          ? (old ?? found)?.record?.roleKey
          : await findRoleKey(this.server, session, requested, succession);
      const family =
        exists && found?.record !== undefined
          ? familyOf(found.record)
          : chooseFamily({ ...requested, roleKey }, old?.record, succession);
      const record = { ...requested, roleKey, family };
      const { secret: password, issued } = this.#passwords.choose(account);
      const verifier = await this.server.passwordValue(password);
      const write = async () => {
        await requireNameInDatabase(session, "name", account, deployment);
        const warnings = await this.server.connected(deployment, async (inside) => {
          const copied = await inside.transaction(async () => {
            // A client's open transaction could otherwise block the password change.
            await this.server.unblock(inside, writeLogin(inside, record, exists, verifier), session);
            return old === undefined ? [] : this.#succeed(inside, session, old, record);
          });
          const replaced = old && isSameAccess(old.record, record, succession) ? old.record : undefined;
          return [...copied, ...(await describeUnusableTables(inside, record, replaced))];
        });
        warnCaller(...warnings.slice(0, MAX_WARNINGS).map((warning) => shorten(warning, MAX_WARNING)));
      };
      await (exists ? updateExisting("the account", "reset its password", toDriverError, write) : write());
      issued();
      const role = stableRoles(record).access;
      return { accountId: account, password, ...(role !== undefined && { role }) };
    });
  }

  /**
   * Terminates an account's sessions and drops its role. Succeeds if the role or its database no longer exists.
   *
   * @param prove - for a role without a record. Returns the parameters of its grant if the role is the caller's.
   * @throws DriverError `failed-precondition`, without changing anything, if the role is foreign, belongs to another
   * deployment, or owns objects under `onRevoke` = `refuse`.
   */
  async revoke(
    deployment: string,
    accountId: string,
    prove?: () => Promise<Parameters | undefined>,
  ): Promise<void> {
    const change = { verb: "revoke", deployment, account: accountId } as const;
    await changing(this.server, this.driver, change, async (session) => {
      const role = await findRole(session, this.driver, accountId);
      if (role === undefined) return;
      const record = role.hasRecord
        ? this.#requireRecord(role, deployment, accountId)
        : await this.#assumedRecord(session, role, deployment, await prove?.());
      await requireOtherRole(session, role.name);
      const { keepsOwned } = accountSettings(record.parameters);
      await this.deployments.dropBroken(session, deployment);
      const requireFree = (by: Session) => (keepsOwned ? requireOwnsNothing(by, role) : Promise.resolve());
      await restoringLogin(session, role, record, () => requireFree(session));
      const leaving = { ...record, leaving: record.leaving || role.canLogin };
      await restoringLogin(session, role, leaving, async () => {
        await disableLogin(this.server, session, role, leaving);
        await requireFree(session);
        await withPreparedHint(session, deployment, () => this.#remove(session, role, record, requireFree));
      });
      // Catches a session that was still authenticating.
      await terminateSessions(session, role.oid);
      await requireDropped(session, this.driver, accountId);
    });
  }

  /** Runs in the transaction that creates the account. @returns a warning of what it has copied. */
  async #succeed(inside: Session, session: Session, old: Login, record: AccountRecord): Promise<string[]> {
    // This waits for the users of tables, which must not be terminated. It comes first, because it skips the groups
    // that the account already has, and those that it had through the old login would end with that login.
    const copied = await carryRestrictions(inside, old, { name: record.account, record });
    await this.server.unblock(inside, joinFamily(inside, record), session);
    if (copied.length === 0) return [];
    return [`login ${quote(record.account)} has these from the login that it replaces: ${copied.join(", ")}`];
  }

  /** True if the account exists as requested, false if the name is free. Throws on a conflict. */
  #isGranted(role: FoundRole | undefined, requested: AccountRecord): boolean {
    if (role === undefined) return false;
    const { record, name } = role;
    if (record?.driver !== this.driver || record.account !== requested.account) {
      throw new DriverError(
        "already-exists",
        `a role with this name exists and was not created by this driver; use ${anotherName}`,
      );
    }
    if (record.deployment !== requested.deployment) {
      throw new DriverError(
        "already-exists",
        `the account has access to database ${quote(record.deployment)}; revoke that first, or use ${anotherName}`,
      );
    }
    requireSame(record, requested);
    if (name !== requested.account) {
      throw new DriverError(
        "already-exists",
        `the account's role was renamed to ${quote(name)}; rename it back or revoke the access`,
      );
    }
    return true;
  }

  /** Disabling the login writes this record, so the retry of an interrupted revoke needs no proof. */
  async #assumedRecord(
    session: Session,
    role: FoundRole,
    deployment: string,
    parameters: Parameters | undefined,
  ): Promise<AccountRecord> {
    if (parameters === undefined) {
      const isCopy = await lacksRecords(session, this.driver, deployment);
      throw isCopy ? new UnrecordedAccountError(copyRecordsAdvice) : unrecordedRole(role);
    }
    const [driver, account] = [this.driver, role.name];
    return { kind: "account", driver, deployment, account, parameters, owner: undefined, leaving: false };
  }

  #requireRecord({ record }: FoundRole, deployment: string, account: string): AccountRecord {
    if (record?.driver !== this.driver || record.account !== account) {
      throw new DriverError("failed-precondition", "the role was not created by this driver");
    }
    if (record.deployment !== deployment) {
      throw new DriverError(
        "failed-precondition",
        `the account has access to another database, ${quote(record.deployment)}`,
      );
    }
    return record;
  }

  /**
   * Reassigns the role's objects and drops it. Each attempt looks again, because a superuser may still act as the
   * role.
   */
  async #remove(
    session: Session,
    role: FoundRole,
    login: AccountRecord,
    requireFree: RoleRemoval["requireFree"],
  ): Promise<void> {
    const { deployment, account, parameters } = login;
    const record = { kind: "heir", driver: this.driver, deployment, of: account } as const;
    const removal = { oldOwner: role, record, requireFree };
    const isAdmin = accountSettings(parameters).mode === "admin";
    await retryWhileInUse(async () => {
      const home = (await this.deployments.isUsable(session, deployment)) ? deployment : undefined;
      await releaseElsewhere(this.server, session, removal, home);
      await this.server.connected(home ?? this.server.maintenanceDatabase, (inside) =>
        inside.transaction(async () => {
          const keepsName =
            isAdmin &&
            home !== undefined &&
            (await isNamedInDumps(inside, role.oid)) &&
            (await loginsOf(inside, this.driver, deployment)).filter(isAdminLogin).length > 1;
          await releaseHere(inside, session, removal, async () => {
            if (home === undefined) await reassignToRest(inside, removal);
            else if (isAdmin) await this.#reassignToAdmins(inside, role, deployment);
            else await this.#reassignToHeir(inside, removal, login);
          });
          await inside.query(sql`DROP ROLE ${identifier(role.name)}`);
          if (keepsName) await leavePlaceholder(inside, { ...record, of: role.name });
        }),
      );
    });
    await dropIdleHeirs(this.server, session, this.driver, deployment);
  }

  /** An `admin` account has the shared role's privileges, so its objects gain none. */
  async #reassignToAdmins(inside: Session, role: FoundRole, deployment: string): Promise<void> {
    await reassignOwned(inside, role, this.deployments.rolesOf(deployment).admin, []);
  }

  /**
   * The heir gets read access, the stable role and the objects of the login's predecessors, and never more than the login.
   * The login's successors can alter and drop its objects. So can `admin` accounts, unless that would restrict them.
   */
  async #reassignToHeir(
    inside: Session,
    { oldOwner, record }: RoleRemoval,
    login: AccountRecord,
  ): Promise<void> {
    const { admin, reader } = this.deployments.rolesOf(record.deployment);
    const ofHeir = { ...record, family: familyOf(login), lineageId: login.lineageId };
    const heir = await ensureHeir(inside, "heir", ofHeir, oldOwner);
    await reassignOwned(inside, oldOwner, heir, [oldOwner.name, admin]);
    const { access = [] } = stableRoles(login);
    const reads = accountSettings(login.parameters).mode !== "connect";
    // An heir that only owns a large object needs no policies, which could keep it from `admin` accounts.
    const acts = await ownsTablesOrFunctions(inside, heir);
    const rights = (reads ? [reader, acts ? access : []] : [access]).flat();
    if (rights.length > 0) await inside.query(sql`GRANT ${identifiers(rights)} TO ${identifier(heir)}`);
    await restrictHeir(inside, oldOwner.name, heir, acts);
    await replaceInFamily(inside, oldOwner.name, login, heir);
    const [hidden] = await tablesHiddenBy(inside, heir, admin);
    if (hidden === undefined) {
      await inside.query(grantMembership(await administratorOf(inside), { of: heir, member: admin }));
      return;
    }
    const marked = formatRecord({ ...ofHeir, restricted: true });
    await inside.query(sql`COMMENT ON ROLE ${identifier(heir)} IS ${literal(marked)}`);
    warnCaller(
      `the objects of login ${quote(oldOwner.name)} now belong to the role ${quote(heir)}. admin logins cannot alter ` +
        `them, because that role's policies would then hide rows of ${quote(hidden)} from those logins too`,
    );
  }
}

/**
 * The step disables the role and frees its name. Dropping it would need another owner for its objects, with whose rights
 * its views and functions would then run.
 */
export function unrecordedRole({ name, oid }: FoundRole): UnrecordedAccountError {
  const statements = sql`ALTER ROLE ${identifier(name)} NOLOGIN;
    ALTER ROLE ${identifier(name)} RENAME TO ${identifier(`revoked-${oid}`)};
    SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usesysid = ${Number(oid)}`;
  return new UnrecordedAccountError(`run \`${statements}\` as the administrator, which keeps its tables`);
}

/** Creates or updates the role and its privileges. */
async function writeLogin(
  inside: Session,
  record: AccountRecord,
  exists: boolean,
  verifier: string,
): Promise<void> {
  const role = identifier(record.account);
  const verb = exists || (await reclaimPlaceholder(inside, record)) ? "ALTER" : "CREATE";
  await inside.query(
    `${verb} ${sql`ROLE ${role} LOGIN PASSWORD ${literal(verifier)}`} ${limitOf(accountSettings(record.parameters))}`,
  );
  await inside.query(sql`COMMENT ON ROLE ${role} IS ${literal(formatRecord(record))}`);
  await joinRoles(inside, [record.account]);
  await grantRoles(inside, record);
}

/** After an interrupted update the caller may not know the account, so the records decide. */
async function findPredecessor(
  session: Session,
  { driver, deployment, owner }: AccountRecord,
  { lineage, replaces }: Succession,
): Promise<Login | undefined> {
  const logins = await loginsOf(session, driver, deployment);
  return (
    logins.find(({ record }) => record.account === replaces) ??
    logins.find(({ record }) => (record.lineage ?? record.account) === lineage && record.owner === owner)
  );
}

function isAdminLogin({ record }: Login): boolean {
  return accountSettings(record.parameters).mode === "admin";
}

function limitOf({ connectionLimit }: AccountSettings): string {
  return connectionLimit === undefined ? "" : sql`CONNECTION LIMIT ${connectionLimit}`;
}

class OwnsObjectsError extends DriverError {}

async function requireOwnsNothing(session: Session, role: FoundRole): Promise<void> {
  const [first] = (await holdingsOf(session, role.oid)).filter(({ owned }) => owned > 0);
  if (first === undefined) return;
  const what =
    first.database === undefined
      ? `${first.owned} databases or tablespaces`
      : `${first.owned} objects in database ${quote(first.database)}`;
  throw new OwnsObjectsError(
    "failed-precondition",
    `it owns ${what}; drop or reassign them first, or grant the access with the parameter onRevoke "reassign"`,
  );
}

/** Restores the login if a revoke disabled it and then failed because the role owns objects. */
async function restoringLogin(
  session: Session,
  role: FoundRole,
  record: AccountRecord,
  revoke: () => Promise<void>,
): Promise<void> {
  try {
    await revoke();
  } catch (error) {
    if (error instanceof OwnsObjectsError && record.leaving) {
      await enableLogin(session, role, { ...record, leaving: false });
    }
    throw error;
  }
}
