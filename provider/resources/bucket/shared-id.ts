import { deletesInBackend, type CheckedInputs, type MadeBucket } from "./state";
import { wordsOf } from "../../contracts/registry";
import { describeResource } from "../../util/type-token";
import type { RunContext } from "../../run/context";

/**
 * Warns if another resource of the program has the same backend id, for example because the driver truncates names.
 * Sharing a bucket by its id is deliberate, and is reported only if one of the resources would delete it.
 */
export function warnOfSharedId(ctx: RunContext, bucket: CheckedInputs & MadeBucket): void {
  const { driver, name, bucketId } = bucket;
  if (bucketId === null) return;
  const { object } = wordsOf(driver);
  const own = {
    resource: describeResource(bucket.logicalName, bucket.parent),
    createdAs: bucket.existingBucketId === undefined ? name : undefined,
    deletes: deletesInBackend(bucket),
  };
  for (const other of ctx.buckets.otherHolders(driver, bucketId, own)) {
    const both = [other, own];
    const isAccidental = both.every(({ createdAs }) => createdAs !== undefined);
    const deleting = both.filter(({ deletes }) => deletes).map(({ resource }) => resource);
    if (!isAccidental && deleting.length === 0) continue;
    const sentences = [
      `the resources ${other.resource} and ${own.resource} have the same id at driver ${driver.driverName}, so they share their data.`,
    ];
    if (deleting.length > 0) {
      sentences.push(
        `Destroying ${deleting.join(" or ")} deletes the data of both. To prevent that, set its policy to "Retain".`,
      );
    }
    if (isAccidental) sentences.push("To separate them, use names that the driver maps to different ids.");
    ctx.log.warn(object, bucketId, sentences.join(" "));
  }
}
