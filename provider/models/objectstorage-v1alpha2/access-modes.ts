// In v1alpha2 an access names its modes, and its class can only forbid some. An access asks for the most that is allowed.
import { listAt, stringAt, stringsAt } from "../../kubernetes/fields";
import { describe, type KubernetesObject } from "../../kubernetes/object";
import { CosiError } from "../../util/errors";
import { classFields } from "./class-fields";
import { bucketAccessClassKind } from "./kinds";

/** The modes, widest first, with their values in the class parameter `accessMode`. */
const parameterValues = { ReadWrite: "rw", ReadOnly: "ro", WriteOnly: "wo" } as const;
type Mode = keyof typeof parameterValues;
const allModes = Object.keys(parameterValues) as Mode[];

export type AccessModes = Record<"objectData" | "objectMetadata" | "bucketMetadata", Mode>;

function firstAllowed(fields: object | undefined, category: keyof AccessModes, wanted: readonly Mode[]) {
  const disallowed = listAt(fields, "disallowedBucketAccessModes", category);
  return wanted.find((mode) => !disallowed.includes(mode));
}

/** The modes for objects that the parameter `accessMode` permits. Another driver may give it other values. */
function dataModes(fields: object | undefined): Mode[] {
  const limit = stringAt(fields, "parameters", "accessMode");
  const named = allModes.find((mode) => parameterValues[mode] === limit);
  return named === undefined || named === "ReadWrite" ? allModes : [named];
}

/**
 * OS2-010, OS2-039: every category gets a mode, because the sidecar sends `ANY` for an absent one.
 *
 * @param accessClass `undefined` if it may not be read.
 * @throws CosiError if the class leaves no mode for a category.
 */
export function accessModesOf(accessClass: KubernetesObject | undefined): AccessModes {
  const fields = accessClass && classFields(accessClass);
  const choose = (category: keyof AccessModes, wanted: readonly Mode[]): Mode => {
    const mode = firstAllowed(fields, category, wanted);
    if (mode !== undefined) return mode;
    // Equivalent mutant: `fields?.metadata` to `fields.metadata`, because only a class disallows a mode.
    // Equivalent mutant: `""` to `"Stryker was here!"`, because a class has a name.
    const name = fields?.metadata.name ?? "";
    throw new CosiError(
      "InvalidArgument",
      `${describe(bucketAccessClassKind, { name })} disallows ${[...new Set(wanted)].join(" and ")} ` +
        `for ${category}. An access without that category would let the driver grant anything. ` +
        `Use a class that allows ${wanted.at(-1) ?? ""} for ${category}.`,
    );
  };
  const objectData = choose("objectData", dataModes(fields));
  return {
    objectData,
    objectMetadata: choose("objectMetadata", [objectData, "ReadOnly"]),
    bucketMetadata: choose("bucketMetadata", ["ReadOnly"]),
  };
}

/** The parameters of an access class of either version, with an `accessMode` that its disallowed modes have lowered. */
export function effectiveParameters(accessClass: KubernetesObject): Record<string, string> {
  const fields = classFields(accessClass);
  const mode = firstAllowed(fields, "objectData", dataModes(fields)) ?? "ReadWrite";
  return {
    ...stringsAt(fields, "parameters"),
    ...(mode !== "ReadWrite" && { accessMode: parameterValues[mode] }),
  };
}
