// A bucket whose name is still in the store, but not with the stack's ownership record. For a refresh and for `status`.
import { noOwner, type RecordState } from "../../contracts/metadata";
import { knownContract } from "../../contracts/registry";
import { storeScope, type StoreScope } from "../../driver/call/store-scope";
import type { RunContext } from "../../run/context";
import { withCode } from "../../util/errors";
import { nameInputOf } from "../../util/type-token";
import { isOwned, type BucketOutputs } from "./state";

/** What the driver has found for a bucket that the stack owns. `undefined` if the record proves nothing. */
export function recordIn(
  scope: StoreScope | undefined,
  bucket: BucketOutputs,
): RecordState | "copy" | undefined {
  if (scope?.presence !== "present" || scope.record === undefined || !isOwned(bucket)) return undefined;
  if (scope.record === "none")
    return bucket.__isCopy === true || scope.formerStore !== undefined ? "copy" : "none";
  // An older state may not list all the owners that the stack has had.
  const isCompared = scope.ownersAreComplete && scope.owners.buckets.includes(bucket.bucketId ?? "");
  return isCompared ? scope.record : undefined;
}

/** Never advises `--replace`, because the bucket may have data. @param shown The bucket's name in messages. */
export function describeLostRecord(record: "none" | "other", bucket: BucketOutputs, shown: string): string {
  if (record === "other") {
    return (
      `The ownership record of bucket ${shown} names another owner. Another stack has taken the bucket over, or has ` +
      "created it after this stack's was deleted. Remove the resource and run `pulumi up`. You can then add it with " +
      "another name, or adopt the bucket if it has your data."
    );
  }
  const problem =
    `The ownership record of bucket ${shown} is missing, so the driver will never delete it. The bucket was deleted ` +
    "and created again, or its tags were overwritten. Check its objects, and restore any that are lost.";
  if (bucket.objects !== undefined || knownContract(bucket.driver.contract)?.grantsAtCreate === true)
    return `${problem} This kind of resource cannot write the record again, but can go on using the bucket.`;
  const inputs = `existingBucketId: ${JSON.stringify(shown)} and takeOwnershipFrom: "${noOwner}"`;
  // Only a change of `takeOwnershipFrom` writes the record, and a `Delete` bucket cannot be replaced.
  const preparation = [
    ...(bucket.deletionPolicy === "Delete" ? ['with deletionPolicy: "Retain"'] : []),
    ...(bucket.takeOwnershipFrom === undefined ? [] : ["without takeOwnershipFrom"]),
  ].join(" and ");
  const first = preparation && `first run \`pulumi up\` ${preparation}. Then `;
  return `${problem} To own it again, ${first}set ${inputs} in place of any ${nameInputOf(bucket.parent)}, and run \`pulumi up\`.`;
}

/** Call in the guard's scope. Notes nothing in the state, because no update could tell whose bucket it is. */
export function warnOfLostRecord(ctx: RunContext, bucket: BucketOutputs): void {
  const record = recordIn(storeScope.getStore(), bucket);
  if (record !== "none" && record !== "other") return;
  const text = describeLostRecord(record, bucket, bucket.bucketId ?? bucket.name);
  ctx.log.warn("bucket", bucket.name, withCode(record === "none" ? "RecordMissing" : "OtherOwner", text));
}
