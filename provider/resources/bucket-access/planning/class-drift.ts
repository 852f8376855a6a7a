import { warnIfAccessDiffers } from "../../../lifecycle/class-edits";
import { modelName as objectBucketModel } from "../../../models/objectbucket/kinds";
import type { RunContext } from "../../../run/context";
import type { History } from "../../../run/steps";
import { select } from "../../../util/select";
import { isRecord } from "../../../util/values";
import { adopted } from "../adopting/existing-account";
import { normalizeAuthenticationType, type AccessInputs } from "../inputs";
import { rotationTime, timestamp } from "../../../keys/key-times";
import { requiresRoles } from "./service-account";
import type { AccessOutputs } from "../state";

/** The inputs that an access copies from its class. */
export const classInputs = ["parameters", "authenticationType", "policyActions"] as const;

/** The class's values as the program has them, in the spelling that an access stores. */
export function declaredTerms(program: AccessInputs): Pick<AccessInputs, (typeof classInputs)[number]> {
  return {
    ...select(program, classInputs),
    authenticationType: normalizeAuthenticationType(program.authenticationType),
  };
}

/**
 * Warns while the class of an access has other values than its account was granted with. Call from `diff`, because only
 * the outputs have those values. The inputs keep the copy that the access was created with.
 *
 * @param checked The inputs with the planned rotation.
 */
export function warnOfClassDrift(
  ctx: RunContext,
  olds: AccessOutputs,
  checked: AccessInputs,
  { inputs: program = checked, options }: History<AccessInputs>,
): void {
  const { bucketAccessClassName: className, objects } = checked;
  if (className === undefined || className !== olds.bucketAccessClassName) return;
  // An ObjectBucketClaim, and an access request of cosi-2020-07, warn about their own classes. An adopted account never
  // had the permissions of the class, so an edit of the class does not concern it.
  if (objects?.model === objectBucketModel || isRecord(objects?.account) || adopted(checked) !== undefined)
    return;
  // The program has only a stored copy of a class that it names, and the grant has seen a newer version.
  if (olds.__hasNewerTerms === true && options.__liveClass !== undefined) return;
  // After a rename with an alias, the checked inputs keep the former name, which another access may have by now.
  const access = isRecord(olds.objects)
    ? `${olds.objects.access.namespace}/${olds.objects.access.name}`
    : program.logicalName;
  const when = whenApplied(olds, checked);
  warnIfAccessDiffers(ctx, { access, className, when }, select(olds, classInputs), declaredTerms(program));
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
