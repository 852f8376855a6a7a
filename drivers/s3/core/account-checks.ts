import { pLimit } from "../../../gen/libraries";
import type { GrantedRights } from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import type { KeyedLock } from "../../../provider/util/locks";
import {
  type AccountChecks,
  type AccountName,
  type Inspection,
  type KnownAccount,
  missingAccount,
  unrecordedAccount,
} from "../../common/account-service";
import { UnrecordedAccountError } from "../../common/calls/owner-guard";
import { DriverError } from "../../common/driver-error";
import { type Accounts, accountStore, isUnrecorded, parseAdditionalBucket, permissionsOf } from "./accounts";
import type { AccessKey, Backend, Permission } from "./backend";
import { findExtras } from "./extras";
import { authenticates, probeKey } from "./key-probe";
import type { ListedEntry } from "./listing";
import { requireRecordForGrant } from "./required-record";
import { grantedRights, tryRights } from "./right-probes";
import type { Store } from "./store";
import { TAG } from "./tags";
import { accountUserName, isAccountName, isRoleName } from "./user-names";

/** Ceph and IAM need one request for each record, and AWS throttles them. */
const CONCURRENT_READS = 4;

/** Lists, inspects and repairs the accounts of an object store. */
export class StoreAccountChecks implements AccountChecks {
  constructor(
    private readonly backend: Backend,
    private readonly store: Store,
    private readonly accounts: Accounts,
    private readonly lock: KeyedLock,
    private readonly driver: string,
  ) {}

  async list(accountIds: readonly string[]): ReturnType<AccountChecks["list"]> {
    const { listing, users } = this.backend;
    const isNamed = accountIds.length > 0;
    const entries: ListedEntry[] = accountIds.map((name) => ({ name }));
    let incomplete = "";
    if (!isNamed) {
      for await (const page of listing.accounts?.() ?? listing.users()) {
        entries.push(...page.entries);
        incomplete = page.incomplete ?? incomplete;
      }
    }
    const reads = pLimit(CONCURRENT_READS);
    // Garage lists each key of an account.
    const unique = new Map(entries.filter(({ name }) => isAccountName(name)).map((one) => [one.name, one]));
    const accounts = [...unique.values()].map(async ({ name, record }) => {
      const store = accountStore(this.backend, name);
      // On MinIO the record outlives a deleted user. Only a request for named accounts pays for that check.
      if (isNamed && store === users && (await reads(async () => users.exists?.(name))) === false) return [];
      const tags = record ?? (await reads(() => store.recordOf(name, isNamed)));
      if (tags === undefined) return [];
      // Leaving it out would say that its key is revoked.
      if (isNamed && isUnrecorded(name, tags))
        return { accountId: name, name: "", bucketId: "", owner: "", lineage: "" };
      const account = tags[TAG.account];
      if (tags[TAG.driver] !== this.driver || account === undefined) return [];
      return {
        // MinIO and Ceph list a user under its plain name.
        accountId: isRoleName(name) ? name : accountUserName(this.driver, account),
        name: account,
        bucketId: tags[TAG.bucket] ?? "",
        owner: tags[TAG.owner] ?? "",
        lineage: tags[TAG.lineage] ?? "",
      };
    });
    return { accounts: (await Promise.all(accounts)).flat(), incomplete };
  }

  async inspect(
    account: KnownAccount,
    key: AccessKey,
    searchId?: string,
    triesRights = false,
  ): Promise<Inspection> {
    const { accountId } = account;
    const permissions = await this.#permissionsOf(account).catch(unlessUnrecorded);
    if (permissions instanceof UnrecordedAccountError)
      return unrecordedAccount({ isProven: await this.#isKeyOf(account, key), removal: permissions.removal });
    if (permissions === undefined) return missingAccount;
    const grantsOf = async (tried?: AccessKey) =>
      triesRights ? this.#grants(accountId, permissions, tried) : [];
    if (isRoleName(accountId)) {
      const rights = { reason: "the rights of a role are not compared", isPermanent: true };
      return { key: "works", rights, granted: await grantsOf() };
    }
    const { users, isEventuallyConsistent = false } = this.backend;
    const user = await users.inspect(accountId, permissions, key);
    if (user === undefined) return missingAccount;
    // A store may deny a disabled key as it denies a missing right.
    const granted = await grantsOf((user.key ?? "works") === "works" ? key : undefined);
    const hasListed = granted[0]?.tried?.allowed.includes("list") === true;
    const state =
      user.key ??
      (hasListed
        ? "works"
        : await probeKey(this.store, key, permissions[0], isEventuallyConsistent, user.listsKey));
    const inspection = { key: state, rights: user.rights, granted };
    if (searchId === undefined) return inspection;
    return { ...inspection, extras: await findExtras(user.searches ?? [], searchId) };
  }

  /** @param key - if absent, no right is tried. */
  async #grants(
    accountId: string,
    permissions: readonly Permission[],
    key?: AccessKey,
  ): Promise<GrantedRights[]> {
    const principal = isRoleName(accountId) ? undefined : await this.backend.reach.principalOf?.(accountId);
    const client = key && this.store.withKey({ accessKeyId: key.id, secretAccessKey: key.secret });
    return Promise.all(
      permissions.map(async (permission) => ({
        rights: grantedRights(permission),
        prefix: permission.prefix,
        principal: principal ?? "",
        tried: client && (await tryRights(client, permission)),
      })),
    );
  }

  async revokeUnrecorded(account: AccountName, key: AccessKey): Promise<void> {
    const { bucketId, accountId } = account;
    const { users } = this.backend;
    const wasUnrecorded = await this.lock.run(`user ${accountId}`, async () => {
      const record = await this.accounts.ownRecord(bucketId, accountId).catch(unlessUnrecorded);
      if (!(record instanceof UnrecordedAccountError)) return false;
      if (!(await this.#isKeyOf(account, key))) throw record;
      await (users.removeUnrecorded?.(accountId, key.id) ?? users.remove(accountId));
      return true;
    });
    if (!wasUnrecorded) await this.accounts.revoke(bucketId, accountId);
  }

  /** The secret alone is no proof, because its key may belong to another user. */
  async #isKeyOf({ bucketId, accountId }: AccountName, key: AccessKey): Promise<boolean> {
    if (isRoleName(accountId) || !(await this.backend.users.hasKey(accountId, key.id))) return false;
    return authenticates(this.store, key, bucketId);
  }

  removeExtraRights(account: KnownAccount): Promise<void> {
    return this.#change(account, (permissions) => this.backend.users.narrow(account.accountId, permissions));
  }

  resetKey(account: KnownAccount): Promise<AccessKey> {
    return this.#change(account, async (permissions) => {
      for (const { bucket } of permissions) await requireRecordForGrant(this.backend, bucket);
      return this.backend.users.resetKey(account.accountId, permissions);
    });
  }

  #change<T>(account: KnownAccount, change: (permissions: readonly Permission[]) => Promise<T>): Promise<T> {
    return this.lock.run(`user ${account.accountId}`, async () => {
      const permissions = isRoleName(account.accountId) ? undefined : await this.#permissionsOf(account);
      if (permissions === undefined) throw new DriverError("not-found", "the store has no such user");
      return change(permissions);
    });
  }

  async #permissionsOf({ bucketId, accountId, additionalBuckets }: KnownAccount) {
    const record = await this.accounts.ownRecord(bucketId, accountId);
    return record && permissionsOf(bucketId, record, additionalBuckets.map(parseAdditionalBucket));
  }
}

function unlessUnrecorded(error: unknown): UnrecordedAccountError {
  if (error instanceof UnrecordedAccountError) return error;
  throw error;
}
