import { stringAt, stringsAt } from "../../kubernetes/fields";
import type { ObjectChange } from "../../kubernetes/metadata";
import type { KubernetesObject } from "../../kubernetes/object";
import { ownershipAnnotations, resourceAnnotation } from "../../kubernetes/ownership";
import { knownConfigKeys } from "../../models/objectbucket/additional-config";
import { rotatedName } from "../bucket-access/planning/rotation";
import type { ControlledKind } from "./kind";
import type { ControlledInputs } from "./state";

/** Stored on the object too, so that an adoption survives a lost state. */
export const adoptedAnnotation = "pulumi-cosi/adopted";

export function ownAnnotations(inputs: ControlledInputs): Record<string, string> {
  return {
    ...ownershipAnnotations(inputs),
    [resourceAnnotation]: inputs.resource,
    ...(inputs.adopt === true ? { [adoptedAnnotation]: "true" } : {}),
  };
}

/** The names depend only on the state, so an interrupted rotation finds its object again. */
export function desiredObject(
  model: ControlledKind,
  inputs: ControlledInputs,
  generation: number,
): KubernetesObject {
  const spec = { ...inputs.spec };
  if (inputs.adopt !== true && spec["additionalConfig"] !== undefined)
    spec["additionalConfig"] = withoutEmptySettings(stringsAt(spec, "additionalConfig"));
  const secretName = stringAt(spec, "credentialsSecretName");
  if (secretName !== null) spec["credentialsSecretName"] = rotatedName(secretName, generation);
  return { metadata: desiredMetadata(inputs, generation), spec: model.toSpec?.(spec) ?? spec };
}

function desiredMetadata(inputs: ControlledInputs, generation: number): KubernetesObject["metadata"] {
  const { namespace, name, labels = {}, annotations } = inputs;
  return {
    namespace,
    name: rotatedName(name, generation),
    labels,
    annotations: { ...annotations, ...ownAnnotations(inputs) },
  };
}

/** A merge patch for the mutable fields, or `undefined` if they match. Keys that others added are kept (OBC-111). */
export function patchFor(
  live: KubernetesObject,
  desired: KubernetesObject,
  previous?: ControlledInputs,
): ObjectChange | undefined {
  const before = previous && { metadata: desiredMetadata(previous, 0), spec: previous.spec };
  const at = (...path: string[]) =>
    mapPatch(stringsAt(live, ...path), stringsAt(desired, ...path), stringsAt(before, ...path));
  const labels = at("metadata", "labels");
  const annotations = at("metadata", "annotations");
  const additionalConfig = at("spec", "additionalConfig");
  if (!labels && !annotations && !additionalConfig) return undefined;
  return {
    metadata: { ...(labels && { labels }), ...(annotations && { annotations }) },
    ...(additionalConfig && { spec: { additionalConfig } }),
  };
}

type StringMap = Readonly<Record<string, string>>;

/** An empty value removes a setting, as in direct mode. Rook cannot parse one, and would ignore the other keys too. */
export function withoutEmptySettings(config: StringMap): StringMap {
  return Object.fromEntries(
    Object.entries(config).filter(([key, value]) => value !== "" || !knownConfigKeys.includes(key)),
  );
}

export function mapPatch(
  live: StringMap,
  desired: StringMap,
  previous: StringMap,
): Record<string, string | null> | undefined {
  const keys = Object.keys({ ...previous, ...desired }).filter((key) => live[key] !== desired[key]);
  return keys.length === 0 ? undefined : Object.fromEntries(keys.map((key) => [key, desired[key] ?? null]));
}
