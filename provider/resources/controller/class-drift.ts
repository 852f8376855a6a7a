import { rightsParameters } from "../../contracts/extension/key-rights";
import { stringsAt } from "../../kubernetes/fields";
import type { KubernetesObject } from "../../kubernetes/object";
import { effectiveParameters } from "../../models/objectstorage-v1alpha2/access-modes";
import { classFields } from "../../models/objectstorage-v1alpha2/class-fields";
import { select } from "../../util/select";
import { isUnknown, readString, readStringMap, tryParseRecord } from "../../util/values";
import { classDigest } from "./class-digest";
import { ifAllowed, type Operation, type RelatedObject } from "./kind";
import type { ControlledInputs, ControlledOutputs } from "./state";
import type { Warnings } from "./warnings";

/**
 * The outputs that record the class of a new access. An adopted account may have been granted with any values.
 *
 * @param live The class, if it was read before the access was created.
 */
export function grantedClassOf(
  { claimUid, adopt, declaredClass }: ControlledInputs,
  live: KubernetesObject | undefined,
): Pick<ControlledOutputs, "grantedClass" | "__grantedRights"> {
  const grantedClass = live === undefined ? declaredClass : classDigest(classFields(live));
  if (claimUid === undefined || adopt === true || grantedClass === undefined) return {};
  const rights = live && select(effectiveParameters(live), ["accessMode", ...rightsParameters]);
  return { grantedClass, ...(rights && { __grantedRights: JSON.stringify(rights) }) };
}

/** The parameters that gave an access its rights, or `undefined` if they are unknown. */
export function grantedParameters(
  { grantedClass, __grantedRights: rights }: ControlledOutputs,
  live: KubernetesObject,
): Record<string, string> | undefined {
  if (rights !== undefined) return readStringMap(tryParseRecord(rights));
  // Up to 0.8.0, the state has only the digest. That is enough if at most the mode was edited.
  const fields = classFields(live);
  const current = stringsAt(fields, "parameters");
  const others = Object.fromEntries(Object.entries(current).filter(([key]) => key !== "accessMode"));
  return [current, others, ...["ro", "wo", "rw"].map((accessMode) => ({ ...others, accessMode }))].find(
    (parameters) => classDigest({ ...fields, parameters }) === grantedClass,
  );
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
  const outputs: ControlledOutputs = { ...state, editedClass: classDigest(classFields(live)) };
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
