import { setTimeout as sleep } from "node:timers/promises";
import type { AdditionalBucket } from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import type { Access, AccessKey, Backend, Permission, Role, RoleStore, UserStore } from "./backend";
import type { Buckets } from "./buckets";
import { checkRequired } from "../../common/calls/fields";
import { ForeignAccountError, UnrecordedAccountError } from "../../common/calls/owner-guard";
import { DriverError } from "../../common/driver-error";
import { updateExisting } from "../../common/update-existing";
import { quote } from "../../common/text";
import type { KeyedLock } from "../../../provider/util/locks";
import { KeptKeys } from "./kept-keys";
import { canBeBucket, checkAccountName } from "./names";
import {
  type AccessMode,
  type Parameters,
  formatAccessRecord,
  parseAccessRecord,
  permissionOf,
  requireConsistentRights,
  requireSupported,
} from "./parameters";
import { AccountKeptError } from "./read-back";
import { requireRecordForGrant } from "./required-record";
import { rollBack } from "./roll-back";
import { isRejection, kindOf, toDriverError } from "./store-error";
import {
  type RecordCheck,
  type Tags,
  TAG,
  hasTags,
  lineageTag,
  originTag,
  ownerTag,
  requireOwner,
} from "./tags";
import type { Trust } from "./trust";
import { accountRoleName, accountUserName, isAccountName, isDriversUserName, isRoleName } from "./user-names";

/** A granted account and its key. */
export interface Grant {
  /** Name of the user. */
  readonly accountId: string;
  readonly key: AccessKey;
}

/** A granted account without a key. */
export interface RoleGrant extends Trust {
  /** Name of the role. */
  readonly accountId: string;
  readonly role: Role;
}

/**
 * How long another process may need to tag a new user (a second request on SeaweedFS). A user that is still untagged
 * afterwards was left by an interrupted grant.
 */
const TAGGING_MS = 500;

/**
 * Accounts: one user per account name, with access to one bucket and one key. The account of a ServiceAccount is a role.
 *
 * The user's record names driver, account, bucket and parameters. It is written before permissions and key, so the owner of
 * every user with access is known.
 */
export class Accounts {
  readonly #kept = new KeptKeys();

  constructor(
    private readonly backend: Backend,
    private readonly buckets: Buckets,
    private readonly lock: KeyedLock,
    private readonly driver: string,
    private readonly servesSidecar: boolean,
  ) {}

  /**
   * Grants an account access to any existing bucket. A repeated call returns the same account with a new key and
   * revokes the earlier keys, because a store returns a secret only once. A sidecar's repeated call keeps them.
   *
   * @param parameters - already validated.
   * @param owner - recorded if known.
   * @param lineage - recorded if known. A repeated grant replaces it, because the key then belongs to that caller.
   * @throws DriverError `not-found` if the bucket does not exist; `already-exists` if the account has a different
   * bucket, parameters or owner.
   */
  async grant(
    bucket: string,
    account: string,
    parameters: Parameters,
    owner?: string,
    lineage?: string,
  ): Promise<Grant> {
    return this.#asUser(bucket, account, parameters, async (user, record) => {
      const ensured = await this.#ensureUser(user, record, owner, lineage);
      this.#kept.forget(user);
      // This package's providers send an owner, and rely on a repeated grant to revoke the old key.
      const keepsKeys = this.servesSidecar && owner === undefined;
      return this.#issueKey(user, { ...permissionOf(bucket, parameters), ...ensured, keepsKeys });
    });
  }

  /**
   * Like {@link grant}, but a repeated call leaves a complete account as it is. See {@link KeptKeys}.
   *
   * @param check - gets the record of the account before it is changed or its key is read.
   */
  async grantOnce(
    bucket: string,
    account: string,
    parameters: Parameters,
    check: RecordCheck,
  ): Promise<Grant> {
    return this.#asUser(bucket, account, parameters, async (user, record) => {
      const ensured = await this.#ensureUser(user, record, undefined, undefined);
      check(ensured.record);
      const issue = () => this.#issueKey(user, { ...permissionOf(bucket, parameters), ...ensured });
      return this.#kept.keyOf(this.backend.users, user, ensured.isNew, issue);
    });
  }

  /** Validates the grant of a key, and runs it under the locks of its bucket and its user. */
  async #asUser(
    bucket: string,
    account: string,
    parameters: Parameters,
    grant: (user: string, record: Tags) => Promise<AccessKey>,
  ): Promise<Grant> {
    checkAccountName("name", account);
    requireSupported(parameters, this.backend.unsupported);
    requireConsistentRights(parameters);
    const { roles } = this.backend;
    if (roles?.oidc !== undefined && (await roles.isSupported()))
      await this.#requireAbsent(accountRoleName(this.driver, account));
    const accountId = accountUserName(this.driver, account);
    const record = this.#record(bucket, account, parameters);
    const key = await this.#whileGrantable(bucket, () =>
      this.lock.run(`user ${accountId}`, () => grant(accountId, record)),
    );
    return { accountId, key };
  }

  /**
   * Like {@link grant}, for the tokens with one `sub` claim. A repeated call keeps the role and its sessions, unless
   * the driver's issuer or audience has changed.
   */
  async grantRole(
    bucket: string,
    account: string,
    subject: string,
    parameters: Parameters,
    owner?: string,
    lineage?: string,
  ): Promise<RoleGrant> {
    checkAccountName("name", account);
    requireSupported(parameters, this.backend.unsupported);
    requireConsistentRights(parameters);
    const { roles } = this.backend;
    if (roles === undefined)
      throw new DriverError(
        "invalid-argument",
        "authentication_type IAM is not supported on this store; use Key",
      );
    if (roles.oidc === undefined) {
      throw new DriverError(
        "failed-precondition",
        "authentication_type IAM requires S3_DRIVER_OIDC_ISSUER and S3_DRIVER_OIDC_AUDIENCE",
      );
    }
    const trust = { ...roles.oidc, subject };
    await roles.requireTrusted(trust);
    await this.#requireAbsent(accountUserName(this.driver, account)).catch((error: unknown) => {
      // Credentials that may not read IAM users have granted no keys.
      if (kindOf(error) !== "permission-denied") throw error;
    });
    const accountId = accountRoleName(this.driver, account);
    const identity = { ...this.#record(bucket, account, parameters), [TAG.subject]: subject };
    const role = await this.#whileGrantable(bucket, () =>
      this.lock.run(`user ${accountId}`, async () => {
        const { record, isNew } = await this.#ensureRole(roles, accountId, identity, trust, owner, lineage);
        const allow = () => roles.setPermissions(accountId, [permissionOf(bucket, parameters)], record);
        if (!isNew) return updateExisting("the account", "set its permissions", toDriverError, allow);
        return allow().catch(async (error: unknown) => {
          throw isRejection(error) ? await rollBack(error, accountId, roles.remove(accountId)) : error;
        });
      }),
    );
    return { accountId, role, ...trust };
  }

  /**
   * Validates a grant before its bucket is created, so that a rejection leaves no bucket behind.
   *
   * @throws DriverError `already-exists`, see {@link grant}.
   */
  async requireGrantable(
    bucket: string,
    account: string,
    parameters: Parameters,
    owner?: string,
  ): Promise<void> {
    checkAccountName("name", account);
    requireConsistentRights(parameters);
    await this.#stateOf(
      accountUserName(this.driver, account),
      this.#record(bucket, account, parameters),
      owner,
    );
  }

  /**
   * Revokes and deletes an account. Succeeds if the account or its bucket no longer exists. Waits for earlier calls
   * for the bucket, which may include an abandoned grant of this account.
   *
   * @param account - see {@link requireOf}.
   * @param check - gets the record under the account's lock, and throws to keep the account.
   * @throws ForeignAccountError without changing anything. Reporting success would hide that the key is still valid.
   */
  async revoke(bucket: string, accountId: string, account?: string, check?: RecordCheck): Promise<void> {
    const { users, roles } = this.backend;
    const store = accountStore(this.backend, accountId);
    await this.buckets.inOrder(bucket, () =>
      this.lock.run(`user ${accountId}`, async () => {
        const record = await this.ownRecord(bucket, accountId, account).catch(async (error: unknown) => {
          // On MinIO, a policy that is not ours stays when its user is deleted. No key is left to revoke then.
          const isForeignUser = error instanceof ForeignAccountError && store === users;
          if (isForeignUser && (await users.exists?.(accountId)) === false) return undefined;
          throw error;
        });
        if (record !== undefined) check?.(record);
        this.#kept.forget(accountId);
        // The permissions of a role can outlive its record.
        if (record !== undefined || store === roles) await store.remove(accountId);
      }),
    );
  }

  /**
   * Validates a revoke before its bucket is deleted. A missing account is accepted.
   *
   * @param account - the account name, if known. An untagged user named after it was left by an interrupted grant and
   * is accepted.
   * @throws ForeignAccountError
   */
  async requireOf(bucket: string, accountId: string, account?: string): Promise<void> {
    await this.ownRecord(bucket, accountId, account);
  }

  /** Replaces the buckets that an account can access besides the bucket of its grant. Keeps its key. */
  async setAdditionalBuckets(
    bucket: string,
    accountId: string,
    additional: readonly OtherBucket[],
  ): Promise<void> {
    const { buckets } = this.backend;
    await this.lock.run(`user ${accountId}`, async () => {
      const record = await this.ownRecord(bucket, accountId);
      if (record === undefined)
        throw new DriverError("not-found", "the store has no such account", { reason: "AccountMissing" });
      const permissions = permissionsOf(bucket, record, additional);
      for (const [index, other] of additional.entries()) {
        if (permissions.findIndex((known) => known.bucket === other.bucket) <= index) {
          throw new DriverError("invalid-argument", `bucket ${quote(other.bucket)} is listed twice`);
        }
        const found = canBeBucket(other.bucket) ? await buckets.recordOf(other.bucket) : undefined;
        if (found === undefined) {
          throw new DriverError("not-found", `the store has no bucket ${quote(other.bucket)}`, {
            reason: "AdditionalBucketMissing",
            advice: "restore it, or remove it from the access's additional buckets",
          });
        }
        await requireRecordForGrant(this.backend, other.bucket, found);
      }
      // The write also restores any rights that the account has lost on its first bucket.
      await requireRecordForGrant(this.backend, bucket);
      await accountStore(this.backend, accountId).setPermissions(accountId, permissions, record);
    });
  }

  /** Runs a grant under the lock of its bucket, which must exist and must not be a stranger's. */
  #whileGrantable<T>(bucket: string, grant: () => Promise<T>): Promise<T> {
    return this.buckets.whileExists(bucket, async (record) => {
      await requireRecordForGrant(this.backend, bucket, record);
      return grant();
    });
  }

  async #issueKey(user: string, access: Access): Promise<AccessKey> {
    const { users } = this.backend;
    const issueKey = () => users.issueKey(user, access);
    if (!access.isNew) return updateExisting("the account", "issue its key", toDriverError, issueKey);
    try {
      return await issueKey();
    } catch (error) {
      if (!isRejection(error)) throw error;
      // The missing permission may be one that only the full removal needs.
      const removal = users.remove(user).catch((failure: unknown) => {
        if (failure instanceof AccountKeptError) throw failure;
        return users.removeUnused(user);
      });
      throw await rollBack(error, user, removal);
    }
  }

  /** Creates the user unless it exists with this record. Returns the stored record. */
  async #ensureUser(
    user: string,
    wanted: Tags,
    owner: string | undefined,
    lineage: string | undefined,
  ): Promise<{ record: Tags; isNew: boolean }> {
    const record = { ...wanted, ...ownerTag(owner), ...lineageTag(lineage), ...originTag() };
    let state = await this.#stateOf(user, wanted, owner);
    if (state === "untagged") {
      await sleep(TAGGING_MS);
      state = await this.#stateOf(user, wanted, owner);
    }
    if (state === "untagged") {
      await this.backend.users.setRecord(user, record);
      return { record, isNew: false };
    }
    if (state === "absent") {
      if (await this.backend.users.create(user, record)) return { record, isNew: true };
      // Another process was faster, or the first response was stale.
      state = await this.#stateOf(user, wanted, owner);
    }
    if (typeof state === "object")
      return {
        record: {
          ...wanted,
          ...ownerTag(state[TAG.owner]),
          ...lineageTag(lineage ?? state[TAG.lineage]),
          ...originTag(state[TAG.origin] ?? ""),
        },
        isNew: false,
      };
    throw new DriverError(
      "aborted",
      `user "${user}" was just created and has no ownership record yet; another driver process may be creating it; try again`,
    );
  }

  /** An account name stands for a user or a role, never both. */
  async #requireAbsent(accountId: string): Promise<void> {
    if ((await accountStore(this.backend, accountId).recordOf(accountId)) === undefined) return;
    throw new DriverError("already-exists", "the account has another authentication type", {
      reason: "NameTaken",
      advice: "revoke that first, or use another name",
    });
  }

  /** Creates the role unless it exists for this identity and trust. Returns the stored record. */
  async #ensureRole(
    roles: RoleStore,
    role: string,
    identity: Tags,
    { issuer, audience }: Trust,
    owner: string | undefined,
    lineage: string | undefined,
  ): Promise<{ record: Tags; isNew: boolean }> {
    const trusted = { [TAG.issuer]: issuer, [TAG.audience]: audience };
    const state = await this.#stateOf(role, identity, owner);
    const stored = typeof state === "object" ? state : undefined;
    if (stored !== undefined && hasTags(stored, trusted)) return { record: stored, isNew: false };
    // Updating the role would keep the sessions of the earlier issuer.
    if (stored !== undefined) await roles.remove(role);
    const record = {
      ...identity,
      ...ownerTag(owner),
      ...lineageTag(lineage),
      ...originTag(),
      ...stored,
      ...trusted,
    };
    if (await roles.create(role, record)) return { record, isNew: stored === undefined };
    throw new DriverError("aborted", `another driver process has just created role "${role}"; try again`);
  }

  #record(bucket: string, account: string, parameters: Parameters): Tags {
    return {
      [TAG.driver]: this.driver,
      [TAG.account]: account,
      [TAG.bucket]: bucket,
      [TAG.parameters]: formatAccessRecord(parameters),
    };
  }

  /** Returns whether the account exists with this record or its name is free. Throws on a conflict. */
  async #stateOf(
    user: string,
    record: Tags,
    owner: string | undefined,
  ): Promise<Tags | "untagged" | "absent"> {
    const tags = await accountStore(this.backend, user).recordOf(user);
    if (tags === undefined) return "absent";
    if (isUntagged(tags)) return "untagged";
    if (tags[TAG.driver] === undefined) {
      throw new DriverError(
        "already-exists",
        `${isRoleName(user) ? "role" : "user"} "${user}" exists and was not created by this driver`,
        { reason: "NameTaken", advice: "use another name" },
      );
    }
    if (!hasTags(tags, record)) {
      const subject = tags[TAG.subject] === undefined ? "" : ` for ${tags[TAG.subject]}`;
      throw new DriverError(
        "already-exists",
        `the account has access to bucket "${tags[TAG.bucket] ?? "?"}"${subject} with parameters ` +
          `"${tags[TAG.parameters] ?? "?"}"`,
        { reason: "NameTaken", advice: "revoke that first, or use another name" },
      );
    }
    requireOwner(tags, owner);
    return tags;
  }

  /** Returns undefined if the account does not exist. Throws if the driver did not create it for this bucket. */
  async ownRecord(bucket: string, user: string, account?: string): Promise<Tags | undefined> {
    const tags = await accountStore(this.backend, user).recordOf(user, isDriversUserName(user));
    if (tags === undefined) {
      return undefined;
    }
    if (account !== undefined && user === accountUserName(this.driver, account) && isUntagged(tags)) {
      return tags;
    }
    if (isUnrecorded(user, tags)) {
      const step = isRoleName(user) ? undefined : await this.backend.users.removalStep(user);
      throw new UnrecordedAccountError(step ?? `delete ${quote(user)} in the store`);
    }
    if (tags[TAG.driver] !== this.driver || tags[TAG.account] === undefined) {
      throw new ForeignAccountError(
        `the account was not created by driver "${this.driver}" (tag ${TAG.driver})`,
        { advice: "manage it in the store" },
      );
    }
    if (tags[TAG.bucket] !== bucket) {
      throw new ForeignAccountError(`the account belongs to bucket "${tags[TAG.bucket] ?? "?"}"`, {
        advice: "nothing was revoked",
      });
    }
    return tags;
  }
}

/** A bucket besides that of the grant. It has the grant's mode by default. */
interface OtherBucket {
  readonly bucket: string;
  readonly mode?: AccessMode;
}

export function parseAdditionalBucket({
  bucketId: bucket,
  accessMode: mode = "",
}: AdditionalBucket): OtherBucket {
  checkRequired("additional_buckets.bucket_id", bucket);
  if (mode === "") return { bucket };
  if (mode === "rw" || mode === "ro" || mode === "wo") return { bucket, mode };
  throw new DriverError("invalid-argument", `access_mode: ${quote(mode)} is not one of rw, ro, wo`);
}

/** The permission of the recorded grant, then those on its additional buckets. */
export function permissionsOf(
  bucket: string,
  record: Tags,
  additional: readonly OtherBucket[],
): [Permission, ...Permission[]] {
  const granted = permissionOf(bucket, parseAccessRecord(record[TAG.parameters] ?? ""));
  const others = additional.map((other) => ({
    ...granted,
    ...other,
    // Retention would let the key lock objects in a bucket that it may only read.
    allowRetention: granted.allowRetention && (other.mode ?? granted.mode) !== "ro",
  }));
  return [granted, ...others];
}

/** The name of an account shows whether it is a user or a role. */
export function accountStore({ users, roles }: Backend, accountId: string): UserStore | RoleStore {
  return isRoleName(accountId) ? (roles ?? users) : users;
}

/** True if an account has a name that a driver could have given it, but no driver's record. */
export function isUnrecorded(accountId: string, tags: Tags): boolean {
  return isAccountName(accountId) && tags[TAG.driver] === undefined;
}

function isUntagged(tags: Tags): boolean {
  return Object.keys(tags).length === 0;
}
