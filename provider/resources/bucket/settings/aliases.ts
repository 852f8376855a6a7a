import { extensionClient } from "../../../contracts/extension/client";
import { storeScope } from "../../../driver/call/store-scope";
import type { RunContext } from "../../../run/context";
import { isBundledS3Driver } from "../../driver/capabilities";
import { connect } from "../../driver/driver-reference";
import type { BucketOutputs } from "../state";
import { targetOf } from "../target";

/**
 * The other names that the store has for this bucket (Garage's bucket aliases, not Pulumi's). Another resource can use
 * the bucket under any of them. They can change in the store, so they are read when needed and never kept in the state.
 *
 * @throws if the store does not respond, because an unknown alias may be in use.
 */
export async function aliasesOf(ctx: RunContext, bucket: BucketOutputs, bucketId: string): Promise<string[]> {
  const { driver, existingBucketId } = bucket;
  const { product } = ctx.drivers.of(driver.seed);
  // Only Garage has aliases. If the kind of store is unknown, the call is made only when some resource adopts a bucket,
  // because two resources cannot otherwise have one bucket under different names.
  const mayBeShared = existingBucketId !== undefined || ctx.buckets.hasAdopted;
  const mayMatter = product === undefined ? mayBeShared : product === "Garage";
  if (!mayMatter || !isBundledS3Driver(driver) || storeScope.getStore()?.isGone === true) return [];
  const client = extensionClient(connect(ctx, driver), targetOf(ctx, bucket, bucketId));
  return (await client.listBucketAliases({ bucketId })).aliases;
}
