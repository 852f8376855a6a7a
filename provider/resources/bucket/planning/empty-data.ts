// DATA-019: when a bucket or database would start empty, although the application has data in another one.
import { contractTerms, propertyName } from "../../../contracts/registry";
import { rejectEmptyReplacement } from "../../../pulumi/left-data";
import type { RunContext } from "../../../run/context";
import type { EmptyData } from "../../../run/data-moves";
import { identifyBucket } from "../../../run/resource-id";
import { declaredUrn } from "../../../run/resource-records";
import type { Options } from "../../../run/steps";
import { describeUrn, nameInputOf } from "../../../util/type-token";
import { isUnknown } from "../../../util/values";
import { formerName } from "../../deployment/identity";
import { isOtherDriver } from "../../driver/driver-reference";
import { modelNamed } from "../../model-registry";
import { wasNotFound } from "../../store/operation-guard";
import { dataNoun } from "../checking/store-name";
import type { BucketInputs, StoredBucket } from "../state";
import { changedInputs, claimKeepsBucket, newDataOfClaim } from "./claim-change";

/** The data that a bucket or database without a claim would get. `undefined` if it adopts its data. */
export function emptyDataOf(inputs: BucketInputs & Options): EmptyData | undefined {
  const { driver, name, nameComputed } = inputs;
  if (inputs.existingBucketId !== undefined || inputs.nameAsId === true) return undefined;
  return {
    noun: contractTerms(driver).object === "deployment" ? "database" : "bucket",
    // A generated name is unknown with a new Driver, and then belongs to no earlier data.
    name: nameComputed === true && isUnknown(name) ? undefined : name,
    seed: driver.seed,
    cluster: inputs.__secretTarget,
    adoption: (id) => adoption(inputs, id, { isNamed: nameComputed === false }),
  };
}

function adoption({ driver, parent }: BucketInputs, id: string, { isNamed }: { isNamed: boolean }): string {
  const input = `${propertyName(driver, "existingBucketId")}: ${JSON.stringify(id)}`;
  return `set ${input}${isNamed ? ` instead of ${nameInputOf(parent)}` : ""}`;
}

/**
 * Call for a replacement that retains the old bucket.
 *
 * @param replaces The changed inputs, or the resource option, that cause it.
 * @throws CosiError if the resource would get a new, empty bucket, and the configuration lacks that move.
 */
export function rejectEmptySuccessor(
  ctx: RunContext,
  olds: StoredBucket,
  news: BucketInputs,
  replaces: readonly string[],
): void {
  const { name, bucketId, objects } = olds;
  if (bucketId === null || olds.bucketMissing === true || wasNotFound(olds) || olds.notReady === true) return;
  const program = ctx.steps.of<BucketInputs>(identifyBucket(olds)).inputs ?? olds;
  const move = {
    subject: describeUrn(declaredUrn(program)),
    noun: dataNoun(olds.driver),
    causes: changedInputs(ctx, olds, replaces).map((input) =>
      input === "name" ? nameInputOf(olds.parent) : propertyName(olds.driver, input),
    ),
    old: [bucketId, name],
    resourceNames: [program.logicalName, olds.logicalName],
  } as const;
  const isMoved = isOtherDriver(olds.driver, news.driver);
  const copied = (edit: string) => (isMoved ? `copy the data to the new Driver's store and ${edit}` : edit);
  if (objects?.claim) {
    if (claimKeepsBucket(ctx, olds)) return;
    const planned = newDataOfClaim(ctx, olds) ?? (isMoved ? { name } : undefined);
    const advice = modelNamed(objects.model).moveAdvice?.(bucketId, name);
    if (advice === undefined) warnOfFrozenModel(ctx, olds, news);
    else if (planned !== undefined)
      rejectEmptyReplacement(ctx, { ...move, ...planned, adoption: copied(advice) });
    return;
  }
  // An unknown ID is compared in the update. The binding of a claim has decided whether it may leave adopted data.
  if (news.existingBucketId !== undefined || news.objects !== undefined) return;
  const { nextName } = ctx.records.ofBucket(olds);
  if (isFormer(olds, news, nextName)) {
    const text = `the replacement returns workloads to the earlier ${move.noun} ${String(nextName)}, unless that was deleted. Data written since stays in ${bucketId}, which is retained.`;
    ctx.log.warn(contractTerms(olds.driver).object, name, text);
    return;
  }
  const edit = adoption(news, bucketId, { isNamed: program.name !== undefined });
  rejectEmptyReplacement(ctx, { ...move, name: nextName, adoption: copied(edit) });
}

function isFormer(olds: StoredBucket, news: BucketInputs, name: string | undefined): boolean {
  return name !== undefined && formerName(olds, news) === name;
}

/** A frozen model cannot tell what replaces a claim, or adopt the bucket in the same update. */
function warnOfFrozenModel(ctx: RunContext, olds: StoredBucket, news: BucketInputs): void {
  const { name, driver } = olds;
  if ((isUnknown(news.existingBucketId) ? olds : news).existingBucketId !== undefined) return;
  ctx.log.warn(
    "bucket",
    name,
    "the replacement moves workloads to a new, empty bucket, unless the program names an existing bucket. The old bucket " +
      `is retained at driver ${driver.driverName}, and its data is not copied. To keep using it, revert the change before ` +
      "you run pulumi up.",
  );
}
