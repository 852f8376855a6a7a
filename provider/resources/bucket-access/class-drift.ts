import { warnIfAccessDiffers } from "../../lifecycle/class-edits";
import { modelName as objectBucketModel } from "../../models/objectbucket/kinds";
import type { RunContext } from "../../run/context";
import { select } from "../../util/select";
import { isRecord } from "../../util/values";
import { adopted } from "./existing-account";
import type { AccessInputs } from "./inputs";
import { rotationTime, timestamp } from "../../keys/key-times";
import { requiresRoles } from "./service-account";

/** The inputs that an access copies from its class. */
export const classInputs = ["parameters", "authenticationType", "policyActions"] as const;

/**
 * Warns while the class of an access has other values than its account was granted with.
 *
 * @param checked The inputs with the stored copy and the planned rotation.
 * @param current The class's values in the program.
 */
export function warnOfClassDrift(
  ctx: RunContext,
  olds: Partial<AccessInputs>,
  checked: AccessInputs,
  current: Pick<AccessInputs, (typeof classInputs)[number]>,
): void {
  const { bucketAccessClassName: className, objects } = checked;
  if (className === undefined || className !== olds.bucketAccessClassName) return;
  // An ObjectBucketClaim, and an access request of cosi-2020-07, warn about their own classes. An adopted account never
  // had the permissions of the class, so an edit of the class does not concern it.
  if (objects?.model === objectBucketModel || isRecord(objects?.account) || adopted(checked) !== undefined)
    return;
  const access = isRecord(olds.objects)
    ? `${olds.objects.access.namespace}/${olds.objects.access.name}`
    : checked.logicalName;
  const when = whenApplied(olds, checked);
  warnIfAccessDiffers(ctx, { access, className, when }, select(checked, classInputs), current);
}

function whenApplied(olds: Partial<AccessInputs>, checked: AccessInputs): string {
  // An access for a ServiceAccount has no key to rotate, so only a replacement applies the class.
  if (requiresRoles(checked))
    return "at the next replacement. To apply it now, use a class with another name";
  return (checked.rotation?.generation ?? 0) === (olds.rotation?.generation ?? 0)
    ? `at the next rotation${dueDate(checked)} or replacement. To apply it now, change rotation.trigger`
    : "with the rotation in this update";
}

function dueDate({ rotation, rotationSince }: AccessInputs): string {
  const due = timestamp(rotationTime(rotationSince, rotation));
  return due === null ? "" : ` (due on ${due.slice(0, 10)})`;
}
