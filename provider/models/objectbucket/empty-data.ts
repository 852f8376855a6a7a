// DATA-019: when an ObjectBucketClaim would get a new, empty bucket.
import { afterRemovingClaim } from "../../util/leave-data";
import type { RunContext } from "../../run/context";
import type { EmptyData } from "../../run/data-moves";
import { identifyChild } from "../../run/resource-id";
import { describeUrn, splitUrn } from "../../util/type-token";
import { containsUnknown, isRecord, nonEmpty } from "../../util/values";
import { newBucketName, replaceable } from "./claim-resolution";
import type { ClaimId, ClaimInputs, ClaimOutputs } from "./claim-state";
import { brownfieldBucketOf } from "./class-parameters";
import { objectBucketClaimKind } from "./kinds";

/** The edit with which a claim adopts a bucket. It takes the bucket's name, which some drivers do not use as its ID. */
export function adoption(id: string, name = id): string {
  return `set bucketName: ${JSON.stringify(name)} and onExistingBucket: "adopt" on the claim, and remove any generateBucketName`;
}

/** The bucket that a new claim would get. `undefined` if the claim or its class names existing data. */
export function emptyDataOf(claim: ClaimInputs): EmptyData | undefined {
  const { namespace, secretName, kubernetes: cluster, storageClass } = claim;
  const parameters = isRecord(storageClass) ? storageClass.parameters : {};
  // A preview leaves the decision about an unknown class to the update.
  if (claim.adopt || claim.brownfield || containsUnknown(parameters) || brownfieldBucketOf(parameters))
    return undefined;
  const isNamed = nonEmpty(claim.bucketName) !== undefined || claim.naming === "namespaceAndName";
  const name = isNamed ? newBucketName(claim, "") : undefined;
  const later = (id: string, oldName?: string) => afterRemovingClaim(adoption(id, oldName));
  return { noun: "bucket", name, namespace, secretName, cluster, adoption: later };
}

/** Call if a claim is replaced. If it gets a new, empty bucket, this records that for the bucket's `diff`. */
export function planNewData(
  ctx: RunContext,
  known: ClaimId,
  olds: ClaimOutputs,
  news: ClaimInputs,
  causes: readonly string[],
): void {
  const empty = emptyDataOf(news);
  // Inputs are unknown if the claim is deleted along with a dependency.
  if (empty === undefined || containsUnknown([news.namespace, news.name, news.storageClassName, empty.name]))
    return;
  const name = empty.name ?? undefined;
  // An edit that turns adoption on names existing data. A claim that has long had it may be given any name.
  if (news.takesBucket && (name === known.bucket || (name !== undefined && !olds.takesBucket))) return;
  const program = ctx.steps.of<ClaimInputs>(identifyChild("claim", olds)).inputs ?? news;
  const isSameClass = news.storageClassName === olds.storageClassName;
  const storageClass = program.storageClass ?? (isSameClass ? olds.storageClass : undefined);
  // A class outside the program is read only by the create, so its name has to be enough.
  const buckets = olds.formerBuckets?.filter(
    ({ className }) => storageClass ?? className === news.storageClassName,
  );
  const next = storageClass ? replaceable({ ...program, storageClass }) : undefined;
  const { policy } = ctx.records.ofClaim(olds) ?? {};
  if (ctx.formerBuckets.mayReturn(buckets, next, { bucketName: name, policy })) return;
  const resourceNames = [splitUrn(program.resource)[1], splitUrn(olds.resource)[1]] as const;
  const subject = describeUrn(program.resource);
  ctx.records.planNewData(objectBucketClaimKind.kind, olds, { subject, causes, name, resourceNames });
}
