import type { ExpectedStore, Succession } from "../../contracts/metadata";
import { firstAccountOf } from "../../run/resource-id";
import type { RunContext } from "../../run/context";
import type { BucketRecordInput, Ownership } from "../../run/store-records";
import { containsUnknown, nonEmpty } from "../../util/values";
import { ownershipOf, storeOf, StoreGuard } from "../driver/store-record";
import { retainedAccount } from "./existing-account";
import { storeSetting } from "./store-address";
import type { AccessInputs } from "./inputs";
import { possibleFirstNames } from "./naming";
import { rotatedName } from "./rotation";
import type { AccessOutputs } from "./state";

/** Guards the calls of an access with its own record and with those of its buckets. */
export function accessGuard(ctx: RunContext) {
  return new StoreGuard<AccessInputs, AccessOutputs>(ctx, (olds, news) => ({
    store: olds === undefined ? news && storeOfGrant(ctx, news) : storeOfAccess(ctx, olds, news),
    // A delete expects nothing of the buckets: the account must be revoked whoever has them now.
    buckets:
      news === undefined
        ? []
        : [news, ...(news.additionalBuckets ?? [])].map(
            ({ bucketId }) => [bucketId, ctx.bucketRecords.get(news.driver, bucketId)?.ownership] as const,
          ),
    succession: news && successionOf(ctx, news),
    account: ownershipOfAccounts(olds, news),
    created: olds?.granted && retainedAccount(olds) === undefined ? "account" : undefined,
  }));
}

function successionOf(ctx: RunContext, access: AccessInputs): Succession | undefined {
  const { driver, rotation } = access;
  const lineage = firstAccountOf(access);
  if (driver.contract !== "deployment.v1alpha1" || lineage === undefined) return undefined;
  // The retry of a failed rotation is an update, which knows of no replaced account.
  const previous = rotation?.generation
    ? rotatedName(rotation.firstName, rotation.generation - 1)
    : undefined;
  const formerLineages = nonEmpty(possibleFirstNames(ctx, access).join());
  return { lineage, replaces: ctx.accesses.of(access).replaced?.name ?? previous, formerLineages };
}

/** Publishes the record of a bucket that the provider has not seen in this run. */
export function publishHiddenBucket(
  ctx: RunContext,
  access: AccessInputs,
  { store, ownership }: BucketRecordInput = {},
): void {
  const { driver, bucketId, bucketName: name } = access;
  if (typeof store !== "string" || containsUnknown([driver.seed, bucketId, store, ownership])) return;
  if (ctx.bucketRecords.get(driver, bucketId) !== undefined) return;
  const record = { store: storeOf({ ...access, name, __store: store }), ownership: ownership ?? undefined };
  ctx.bucketRecords.set(driver, bucketId, record);
}

function storeOfAccess(
  ctx: RunContext,
  olds: AccessOutputs,
  news: AccessInputs | undefined,
): ExpectedStore | undefined {
  const recorded = storeOf(olds);
  // An adopted account has no record in any store.
  if (recorded !== undefined || news === undefined || retainedAccount(olds) !== undefined) return recorded;
  const [before, after] = [olds, news].map(({ driver }) => storeSetting(driver, "endpoint"));
  if (olds.accountId === null || before === undefined || before === after) return storeOfGrant(ctx, news);
  // Release 0.1.0 recorded no store, but its key must not follow the endpoint to a store without the account.
  return storeOf({ ...olds, __store: JSON.stringify({ address: before, principal: "" }) });
}

/** The store of the account that a rotation replaces, or else that of the bucket. */
function storeOfGrant(ctx: RunContext, access: AccessInputs): ExpectedStore | undefined {
  return (
    ctx.accesses.of(access).replaced?.store ?? ctx.bucketRecords.get(access.driver, access.bucketId)?.store
  );
}

function ownershipOfAccounts(
  olds: AccessOutputs | undefined,
  news: AccessInputs | undefined,
): Ownership | undefined {
  const own = ownershipOf(olds, news, hasUniqueName);
  const ofWaitingKeys = olds?.retiredAccounts?.flatMap(({ owners = [] }) => owners) ?? [];
  return own && { ...own, owners: [...own.owners, ...ofWaitingKeys] };
}

function hasUniqueName({ name, rotation, objects }: AccessOutputs): boolean {
  return objects !== undefined && (rotation?.firstName ?? name).includes(objects.access.uid);
}
