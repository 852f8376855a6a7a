import {
  type AccountServiceServer,
  AccountServiceService,
  type AdditionalBucket,
  type InspectAccountRequest,
  InspectAccountResponse,
  type ListAccountsResponse,
  type RepairAccountRequest,
} from "../../gen/extension.v1/pulumicosi/extension/v1/extension";
import type { Calls } from "./calls/calls";
import { checkRequired } from "./calls/fields";
import type { Service } from "./server/driver-server";
import { quote } from "./text";

/** An account as its caller knows it. */
export interface KnownAccount {
  readonly bucketId: string;
  readonly accountId: string;
  readonly additionalBuckets: readonly AdditionalBucket[];
}

/** Why a check has no result. `isPermanent` if this kind of store, account or network never allows it. */
export interface Unchecked {
  readonly reason: string;
  readonly isPermanent: boolean;
}

/** How an account's rights differ from those that the driver wrote. */
export interface RightsChange {
  readonly extra: string[];
  readonly lost: string[];
}

export interface Inspection {
  readonly key: "works" | "dead" | "missing" | "disabled" | Unchecked;
  readonly rights: RightsChange | Unchecked;
}

export const missingAccount: Inspection = { key: "missing", rights: { extra: [], lost: [] } };

/** Compares the accounts of a driver with what their callers know. The RPCs of the same names describe the methods. */
export interface AccountChecks {
  list(accountIds: readonly string[]): Promise<ListAccountsResponse>;
  inspect(account: KnownAccount, key: { id: string; secret: string }): Promise<Inspection>;
  removeExtraRights(account: KnownAccount): Promise<void>;
  resetKey(account: KnownAccount): Promise<{ id: string; secret: string }>;
}

/** The service `pulumicosi.extension.v1.AccountService`. */
export function accountService(checks: AccountChecks, calls: Calls): Service {
  const subject = ({ bucketId, accountId }: KnownAccount) => ({
    id: quote(bucketId),
    account: quote(accountId),
  });
  const implementation: AccountServiceServer = {
    listAccounts: calls.unary({
      rpc: "ListAccounts",
      attempt: () => "list the accounts",
      subject: () => ({}),
      handle: ({ accountIds }) => checks.list(accountIds),
    }),

    inspectAccount: calls.unary({
      rpc: "InspectAccount",
      attempt: ({ accountId }) => `inspect account ${quote(accountId)}`,
      subject,
      handle: async ({ keyId, secret, ...account }: InspectAccountRequest) => {
        checkAccount(account);
        const { key, rights } = await checks.inspect(account, { id: keyId, secret });
        return InspectAccountResponse.create({
          ...(typeof key === "string" ? { key } : { keyUnchecked: key }),
          ...("reason" in rights
            ? { rightsUnchecked: rights }
            : { extraRights: rights.extra, lostRights: rights.lost }),
        });
      },
    }),

    repairAccount: calls.unary({
      rpc: "RepairAccount",
      attempt: ({ accountId }) => `repair account ${quote(accountId)}`,
      subject,
      handle: async ({ removeExtraRights, resetKey, ...account }: RepairAccountRequest) => {
        checkAccount(account);
        if (removeExtraRights) await checks.removeExtraRights(account);
        const key = resetKey ? await checks.resetKey(account) : undefined;
        return { keyId: key?.id ?? "", secret: key?.secret ?? "" };
      },
    }),
  };
  return { definition: AccountServiceService, implementation };
}

function checkAccount({ bucketId, accountId }: KnownAccount): void {
  checkRequired("bucket_id", bucketId);
  checkRequired("account_id", accountId);
}
