// Warnings for a program whose effect on retained or shared data may surprise its author.
import { type BucketInputs, type CheckedInputs, type CreateOutcome, type StoredBucket } from "../state";
import { propertyName, contractTerms } from "../../../contracts/registry";
import { modelNamed } from "../../model-registry";
import type { RunContext } from "../../../run/context";
import { describeResource, identifyBucket } from "../../../run/resource-id";
import { deletesData, storedFacts } from "../../../deletion/decision";
import type { ResourceRecord } from "../../../run/resource-records";

/** The name of the policy input on the resource that the user declared. */
export function policyInput({ objects }: Pick<BucketInputs, "objects">): string {
  return objects?.model === undefined ? "deletionPolicy" : modelNamed(objects.model).advice.policyInput;
}

/**
 * Warns if a bucket keeps `Retain`, although its class now has `Delete`.
 *
 * @param news The program's inputs.
 * @param inputs The checked inputs, which keep the values that were copied from a class.
 */
export function warnOfClassPolicy(
  ctx: RunContext,
  name: string,
  news: BucketInputs,
  inputs: BucketInputs,
  record: ResourceRecord,
): void {
  const { object } = contractTerms(news.driver);
  const { objects, deletionPolicy: kept = "Retain", existingBucketId, ownDeletionPolicy } = inputs;
  if (existingBucketId !== undefined || ownDeletionPolicy === true) return;
  const wanted = (objects === undefined ? record : ctx.records.ofComponent(news.parent))?.policy;
  if (wanted !== "Delete" || kept !== "Retain") return;
  const input = policyInput(news);
  const next =
    objects === undefined
      ? `remove ${propertyName(news.driver, "bucketClassName")}`
      : `set ${input} to "${wanted}" on the ${modelNamed(objects.model).requests.bucket} ${JSON.stringify(news.logicalName)}`;
  ctx.log.warn(
    object,
    name,
    `keeps ${input} "${kept}", although its class now has "${wanted}", which applies only to new ${object}s. ` +
      `To apply it to this one, ${next}.`,
  );
}

/**
 * Warns that the program's `Retain` overrides the state's `Delete`.
 *
 * @param mayBeRenamed The `Retain` is that of a new resource, which may or may not be this one under another name.
 */
export function warnOfRetainInProgram(
  ctx: RunContext,
  olds: StoredBucket,
  { mayBeRenamed = false } = {},
): void {
  const where = mayBeRenamed ? "a resource of the program that may be its replacement" : "the program";
  ctx.log.warn(
    contractTerms(olds.driver).object,
    olds.name,
    `${policyInput(olds)} is "Delete" in the state and "Retain" in ${where}. "Retain" wins: the data is not deleted.`,
  );
}

/**
 * Warns if another resource of the program has the same backend id, for example because the driver truncates names.
 * Sharing a bucket by its id is deliberate, and is reported only if one of the resources would delete it.
 */
export function warnOfSharedId(ctx: RunContext, bucket: CheckedInputs & CreateOutcome): void {
  const { driver, name, bucketId } = bucket;
  if (bucketId === null) return;
  const { object } = contractTerms(driver);
  const own = {
    resource: identifyBucket(bucket).id,
    createdAs: bucket.existingBucketId === undefined ? name : undefined,
    deletes: deletesData(storedFacts(bucket)),
  };
  for (const other of ctx.buckets.otherHolders(driver, bucketId, own)) {
    const both = [other, own];
    const isAccidental = both.every(({ createdAs }) => createdAs !== undefined);
    const deleting = both.filter(({ deletes }) => deletes).map(({ resource }) => describeResource(resource));
    if (!isAccidental && deleting.length === 0) continue;
    const sentences = [
      `the resources ${describeResource(other.resource)} and ${describeResource(own.resource)} have the same id at driver ${driver.driverName}, so they share their data.`,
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
