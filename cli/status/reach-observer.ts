// Asks the drivers who can reach a bucket. Call it only once a driver has shown that it serves the bucket's store.
import { status } from "@grpc/grpc-js";
import { GetBucketReachResponse } from "../../gen/extension.v1/pulumicosi/extension/v1/reach";
import { hasCode } from "../../provider/driver/call/outcome";
import { isUnchecked, type Unknown } from "../../provider/keys/lineage";
import { accountClient } from "../../provider/resources/bucket-access/checking/observation";
import type { AccessOutputs } from "../../provider/resources/bucket-access/state";
import type { RunContext } from "../../provider/run/context";
import { CosiError } from "../../provider/util/errors";
import { holdersIn } from "./bucket-holders";
import type { PublicAccess } from "./report";
import { bucketsOf, isDatabase, typed, type StoredAccess } from "./stored-access";

type Response = GetBucketReachResponse | Unknown;

export interface PublicObservation {
  /** Each with the index of its bucket in the access. */
  readonly found: readonly (readonly [index: number, access: PublicAccess])[];
  readonly unchecked: readonly Unknown[];
  /** For each bucket of the access, if the driver has responded. */
  readonly responses: readonly (GetBucketReachResponse | undefined)[];
}

/** A store can need several requests for each of its users. */
const listingLimitSeconds = 120;

export class ReachObserver {
  readonly #withoutAccounts = new Map<string, Promise<Response>>();

  constructor(private readonly ctx: RunContext) {}

  /** Asks once for each bucket, however many accesses it has. @param missing The indices of the buckets to skip. */
  async publicAccess(access: StoredAccess, missing: readonly number[]): Promise<PublicObservation> {
    const found: [number, PublicAccess][] = [];
    const unchecked: Unknown[] = [];
    const responses: GetBucketReachResponse[] = [];
    for (const [index, { id, key, shown }] of (isDatabase(access.entry) ? [] : bucketsOf(access)).entries()) {
      if (missing.includes(index)) continue;
      const client = accountClient(this.ctx, typed<AccessOutputs>(access.entry));
      const asked = this.#withoutAccounts.getOrInsertComputed(key, () =>
        client.getBucketReach({ bucketId: id, withAccounts: false }).catch(toUnknown),
      );
      const response = await asked;
      if (!isUnchecked(response)) responses[index] = response;
      unchecked.push(...(isUnchecked(response) ? [response] : response.anonymousUnchecked));
      const holders = isUnchecked(response) ? [] : holdersIn(response, id, access.declarations[index] ?? []);
      for (const { kind, source, permissions } of holders) {
        if (kind === "anonymous") found.push([index, { bucket: shown, source, permissions }]);
      }
    }
    return { found, unchecked, responses };
  }

  /** One response for each bucket of the access. */
  everyone(access: StoredAccess): Promise<Response[]> {
    const client = accountClient(this.ctx, typed<AccessOutputs>(access.entry), listingLimitSeconds);
    const ask = async (bucketId: string) => {
      if (!isDatabase(access.entry)) return client.getBucketReach({ bucketId, withAccounts: true });
      const { accounts } = await client.listAccounts({ accountIds: [] });
      return GetBucketReachResponse.create({
        holders: accounts
          .filter((account) => account.bucketId === bucketId)
          .map(({ accountId, owner }) => ({ kind: "account", id: accountId, owner, source: "its account" })),
        accountsUnchecked: [
          { reason: "roles that the driver did not create, and the modes of other stacks' logins" },
        ],
      });
    };
    return Promise.all(bucketsOf(access).map(({ id }) => ask(id).catch(toUnknown)));
  }
}

function toUnknown(error: unknown): Unknown {
  if (!(error instanceof CosiError)) throw error;
  return hasCode(error, status.UNIMPLEMENTED)
    ? { reason: "this version of the driver does not report who can reach a bucket", isPermanent: true }
    : { reason: error.detail, isPermanent: false };
}
