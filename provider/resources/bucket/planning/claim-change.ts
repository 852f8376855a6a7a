// What the replacement of a claim means for its bucket. The engine plans the bucket's delete with unknown inputs, so the
// bucket's own `diff` sees neither why the claim is replaced, nor which bucket the new claim asks for.
import type { RunContext } from "../../../run/context";
import type { ClaimWithNewData } from "../../../run/resource-records";
import { modelNamed } from "../../model-registry";
import type { BucketInputs, StoredBucket } from "../state";

function claimOf({ objects }: StoredBucket) {
  if (!objects?.claim) return undefined;
  const { kubernetes, claim, model } = objects;
  return [modelNamed(model).requests.bucket, { ...claim, kubernetes }] as const;
}

function changeOf(ctx: RunContext, olds: StoredBucket) {
  const claim = claimOf(olds);
  return claim && ctx.records.changeOfClaim(...claim);
}

/** The change of the program that gives the bucket's claim another bucket. `undefined` if a flag forces that. */
export function newDataOfClaim(ctx: RunContext, olds: StoredBucket): ClaimWithNewData | undefined {
  const claim = claimOf(olds);
  return claim && ctx.records.newDataOfClaim(...claim);
}

/**
 * The causes of a replacement, as a message names them. A claim's bucket gets another `name` whenever the claim is
 * replaced, so the claim's changed inputs take the place of that property.
 */
export function changedInputs(ctx: RunContext, olds: StoredBucket, replaces: readonly string[]): string[] {
  const { objects, lostClaim = null } = olds;
  const changed = changeOf(ctx, olds)?.inputs;
  const isUnexplained = lostClaim === null && replaces.join() === "name";
  const fallback = isUnexplained && objects?.claim ? modelNamed(objects.model).otherClaimChanges : undefined;
  return replaces.flatMap((input) => (input === "name" ? (changed ?? fallback ?? input) : input));
}

/** True if the program gives this bucket to the claim that replaces the bucket's present one. */
export function claimKeepsBucket(ctx: RunContext, olds: StoredBucket): boolean {
  if (!olds.objects?.claim) return false;
  const isStaticBucket = (inputs: BucketInputs | undefined) =>
    inputs?.objects?.claim === null && inputs.existingBucketId === olds.bucketId;
  return (
    changeOf(ctx, olds)?.keepsBucket === true ||
    ctx.steps.all<BucketInputs>().some(({ inputs }) => isStaticBucket(inputs))
  );
}

/** The edit with which a claim that gets another namespace or name keeps its bucket; `undefined` if it needs none. */
export function adviceForMove(ctx: RunContext, olds: StoredBucket): string | undefined {
  const { objects, bucketId } = olds;
  const isMove = changeOf(ctx, olds)?.inputs.every((input) => input === "namespace" || input === "name");
  if (isMove !== true || objects === undefined || bucketId === null || claimKeepsBucket(ctx, olds))
    return undefined;
  return modelNamed(objects.model).moveAdvice?.(bucketId, olds.name);
}

/** The edit with which a claim gets a bucket again that its class has named. `undefined` for any other bucket. */
export function adviceForClass({ objects, existingBucketId: id }: BucketInputs): string | undefined {
  if (id === undefined || !objects?.claim) return undefined;
  const { isExistingIdOfClass } = modelNamed(objects.model).advice;
  return isExistingIdOfClass
    ? `give the claim a StorageClass whose parameters.bucketName is ${JSON.stringify(id)}`
    : undefined;
}
