import { type KeyedLock, Semaphore } from "../../../provider/util/locks";
import {
  type AccountChecks,
  type Inspection,
  type KnownAccount,
  missingAccount,
} from "../../common/account-service";
import { DriverError } from "../../common/driver-error";
import { type Accounts, accountStore, parseAdditionalBucket, permissionsOf } from "./accounts";
import type { AccessKey, Backend, Permission } from "./backend";
import { probeKey } from "./key-probe";
import type { ListedEntry } from "./listing";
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
    const reads = new Semaphore(CONCURRENT_READS);
    // Garage lists each key of an account.
    const unique = new Map(entries.filter(({ name }) => isAccountName(name)).map((one) => [one.name, one]));
    const accounts = [...unique.values()].map(async ({ name, record }) => {
      const store = accountStore(this.backend, name);
      // On MinIO the record outlives a deleted user. Only a request for named accounts pays for that check.
      if (isNamed && store === users && (await reads.run(async () => users.exists?.(name))) === false)
        return [];
      const tags = record ?? (await reads.run(() => store.recordOf(name, isNamed))) ?? {};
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

  async inspect(account: KnownAccount, key: AccessKey): Promise<Inspection> {
    const { accountId } = account;
    const permissions = await this.#permissionsOf(account);
    if (permissions === undefined) return missingAccount;
    if (isRoleName(accountId))
      return { key: "works", rights: { reason: "the rights of a role are not compared", isPermanent: true } };
    const { users, isEventuallyConsistent = false } = this.backend;
    const user = await users.inspect(accountId, permissions, key);
    if (user === undefined) return missingAccount;
    const state = user.key ?? (await probeKey(this.store, key, permissions[0], isEventuallyConsistent));
    return { key: state, rights: user.rights };
  }

  removeExtraRights(account: KnownAccount): Promise<void> {
    return this.#change(account, (permissions) => this.backend.users.narrow(account.accountId, permissions));
  }

  resetKey(account: KnownAccount): Promise<AccessKey> {
    return this.#change(account, (permissions) =>
      this.backend.users.resetKey(account.accountId, permissions),
    );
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
