import {
  deletesInBackend,
  type BucketInputs,
  type BucketOutputs,
  type CheckedInputs,
  type CreateOutcome,
} from "./state";
import { propertyName, contractTerms } from "../../contracts/registry";
import type { CheckFailures } from "../../pulumi/check-failures";
import { isUnknown } from "../../util/values";
import { modelNamed } from "../model-registry";
import type { RunContext } from "../../run/context";
import { describeResource } from "../../util/type-token";

/** The name of the policy input on the resource that the user declared. */
export function policyInput({ objects }: Pick<BucketInputs, "objects">): string {
  return objects?.model === undefined ? "deletionPolicy" : modelNamed(objects.model).advice.policyInput;
}

/**
 * Records the program's policy for this run, and reports a policy that will not take effect.
 *
 * @param news The program's inputs.
 * @param inputs The checked inputs, which keep the values that were copied from a class.
 */
export function checkPolicy(
  ctx: RunContext,
  failures: CheckFailures,
  olds: Partial<BucketInputs>,
  news: BucketInputs,
  inputs: BucketInputs,
): void {
  const { deletionPolicy: given = "Retain" } = news;
  const { object } = contractTerms(news.driver);
  const { name } = olds;
  ctx.deletionPolicies.setForBucket(news, name === undefined ? undefined : { ...inputs, name }, given);
  if (name === undefined) {
    const deleted = ctx.deletionPolicies.takePlannedDelete(news, news.onDelete === "");
    if (deleted === undefined || given !== "Retain") return;
    failures.add(
      policyInput(news),
      `is "Retain", but the ${object} ${deleted} is replaced along with a resource that it depends on, and would be ` +
        'deleted under its previous policy "Delete". Run pulumi up with only the policy change, then make the other change.',
      "DataProtected",
    );
    return;
  }
  const { objects, deletionPolicy: kept = "Retain", existingBucketId, ownDeletionPolicy } = inputs;
  if (existingBucketId !== undefined || ownDeletionPolicy === true) return;
  const wanted = objects === undefined ? given : ctx.deletionPolicies.ofComponent(news.parent);
  if (wanted === undefined || wanted === kept || isUnknown(wanted) || isUnknown(kept)) return;
  const input = policyInput(news);
  const next =
    objects === undefined
      ? `remove ${propertyName(news.driver, "bucketClassName")}`
      : `set ${input} to "${wanted}" on the ${modelNamed(objects.model).requests.bucket} ${JSON.stringify(news.logicalName)}`;
  ctx.log.warn(
    object,
    name,
    `keeps ${input} "${kept}", although its class now has "${wanted}". Editing a class does not change existing ` +
      `${object}s. To apply the new policy, ${next}.`,
  );
}

/** True if the state has `Delete` and the program sets `Retain`. Warns in that case. */
export function isRetainedByProgram(ctx: RunContext, olds: BucketOutputs): boolean {
  if (!deletesInBackend(olds) || olds.nothingMade === true || !ctx.deletionPolicies.retains(olds))
    return false;
  ctx.log.warn(
    contractTerms(olds.driver).object,
    olds.name,
    `${policyInput(olds)} is "Delete" in the state and "Retain" in the program. "Retain" wins: the data is not deleted.`,
  );
  return true;
}

/** Warns that a replacement moves workloads away from the data in a retained bucket. */
export function warnOfEmptyReplacement(
  ctx: RunContext,
  olds: Pick<BucketOutputs, "name" | "driver" | "existingBucketId"> & { readonly bucketId?: string },
  news: BucketInputs,
): void {
  const existing = isUnknown(news.existingBucketId) ? olds.existingBucketId : news.existingBucketId;
  if (existing !== undefined) return;
  const { name, bucketId = name } = olds;
  const { object } = contractTerms(olds.driver);
  // The new inputs of a replaced claim are not available yet.
  const unless = news.objects === undefined ? "" : `, unless the program names an existing ${object}`;
  ctx.log.warn(
    object,
    name,
    `the replacement moves workloads to a new, empty ${object}${unless}. The old ${object}` +
      `${bucketId === name ? "" : ` (id ${bucketId})`} is retained at driver ${olds.driver.driverName}, and its data ` +
      "is not copied. To keep using it, revert the change before you run pulumi up.",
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
