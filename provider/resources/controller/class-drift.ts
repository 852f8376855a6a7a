import type { KubernetesObject } from "../../kubernetes/object";
import { isUnknown, readString } from "../../util/values";
import { classDigest } from "./class-digest";
import { ifAllowed, type Operation, type RelatedObject } from "./kind";
import type { ControlledInputs, ControlledOutputs } from "./state";
import type { Warnings } from "./warnings";

/**
 * The output that records the class of a new access. An adopted account may have been granted with any values.
 *
 * @param live The class, if it was read before the access was created.
 */
export function grantedClassOf(
  { claimUid, adopt, declaredClass }: ControlledInputs,
  live: KubernetesObject | undefined,
): Pick<ControlledOutputs, "grantedClass"> {
  const grantedClass = live === undefined ? declaredClass : classDigest(live);
  return claimUid === undefined || adopt === true || grantedClass === undefined ? {} : { grantedClass };
}

/** Records an edit of the live class in a refresh, so that later previews warn without reading it. */
export async function withEditedClass(
  { client, warnings }: Operation,
  accessClass: RelatedObject,
  state: ControlledOutputs,
): Promise<ControlledOutputs> {
  if (state.grantedClass === undefined) return state;
  const live = await ifAllowed(client.get(accessClass.kind, accessClass));
  if (live === undefined || live === null) return state;
  const outputs: ControlledOutputs = { ...state, editedClass: classDigest(live) };
  warnOfEditedClass(warnings, state, outputs.editedClass);
  if (outputs.editedClass === state.grantedClass) delete outputs.editedClass;
  return outputs;
}

/**
 * Warns while the class of an access has other values than its account was granted with (DATA-014).
 *
 * @param current The digest of the class, if it is known.
 */
export function warnOfEditedClass(
  warnings: Warnings,
  { grantedClass, spec }: ControlledOutputs,
  current: string | undefined,
): void {
  if (grantedClass === undefined || current === undefined || isUnknown(current) || current === grantedClass)
    return;
  warnings.warn(
    `differs from its class ${readString(spec["bucketAccessClassName"])}, and its credentials keep their old permissions. ` +
      "The change applies at the next rotation or replacement. To apply it now, change rotation.trigger.",
  );
}
