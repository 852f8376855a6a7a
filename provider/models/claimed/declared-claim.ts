// DATA-019: Pulumi deletes a claim's binding and bucket along with the claim's object, before it passes their new inputs.
// The claim's guard is checked first, so the program describes the claim there.
import { rejectEmptyReplacement } from "../../pulumi/left-data";
import type { RunContext } from "../../run/context";
import type { ReplaceableClaim } from "../../run/former-buckets";
import { describeUrn, splitUrn } from "../../util/type-token";
import { containsUnknown, sameValue } from "../../util/values";
import { isStatic, type BindingOutputs } from "./binding-state";
import type { ClaimedApi } from "./claimed-api";

/**
 * Records whether the program replaces the claim with one that gets a new, empty bucket. The bucket's `diff` then decides,
 * because it knows the policy. A static claim has no bucket of its own, so its replacement is decided here.
 *
 * @param replaceable Describes a binding to `ctx.formerBuckets`.
 */
export function planNewData<Outputs extends BindingOutputs>(
  ctx: RunContext,
  { kinds, fields, terms, nameInput }: ClaimedApi,
  olds: Outputs,
  replaceable: (inputs: Outputs) => ReplaceableClaim,
): void {
  const stored = { ...olds.claim, kubernetes: olds.kubernetes, resource: olds.resource };
  const { next, policy } = ctx.records.ofClaim(stored) ?? {};
  if (next === undefined) return;
  const { namespace, name, resource, className, protocols, bucketName, bucketClass } = next;
  const differs = (now: unknown, before: unknown) =>
    now !== undefined && !containsUnknown(now) && !sameValue(now, before);
  const changes = {
    namespace: differs(namespace, olds.claim.namespace),
    name: differs(name, olds.claim.name),
    [fields.className]: differs(className, olds.bucketClass?.name),
    protocols: !isStatic(olds) && differs(protocols, olds.bucketFields?.["protocols"]),
    [nameInput ?? ""]: differs(bucketName, olds.bucketName),
  };
  const causes = Object.keys(changes).filter((input) => changes[input]);
  if (causes.length === 0) return;
  const successor = replaceable({
    ...olds,
    resource,
    claim: { ...olds.claim, namespace, name },
    bucketClass,
    bucketFields: { deletionPolicy: policy, ...(protocols && { protocols }) },
  });
  // A preview that does not know the class leaves a possible return to the update.
  const known = bucketClass === undefined ? undefined : successor;
  if (ctx.formerBuckets.mayReturn(olds.formerBuckets, known, { bucketName, policy })) return;
  const resourceNames = [splitUrn(resource)[1], splitUrn(olds.resource)[1]] as const;
  const planned = { subject: describeUrn(resource), causes, name: bucketName, resourceNames };
  if (isStatic(olds))
    rejectEmptyReplacement(ctx, {
      ...planned,
      noun: terms.bucket,
      old: [olds.bucketName],
      adoption: undefined,
    });
  else ctx.records.planNewData(kinds.claim.kind, stored, planned);
}
