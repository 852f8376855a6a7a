// Describes the rights that the program declares for a key. It never guesses those that it cannot see.
import {
  deletablePatterns,
  parseRights,
  rightsParameters,
} from "../../provider/contracts/extension/key-rights";
import { modeKeys, rightsOfMode } from "../review/mode";
import { defaultMode } from "../review/written-inputs";
import { dataKindOf, hasBundledDriver, isAdopted } from "../review/resources";
import { hiddenOrValue, isHidden, readable } from "../review/values";
import type { GraphResource } from "./resources";

/** Such as `read, write`. @param ownMode The mode of an additional bucket. */
export function rightsOf(key: GraphResource, ownMode?: unknown): string {
  const { inputs } = key.state;
  if (isAdopted(key.state)) return "rights set in the store";
  const className = ["spec.bucketAccessClassName", "spec.storageClassName"]
    .map((path) => readable(hiddenOrValue(inputs, path)))
    .find(Boolean);
  if (className !== undefined) return `rights of class ${className}`;
  if ((inputs["policyActions"] ?? null) !== null) return "rights of its policyActions";
  if (!key.isKnown || isHidden(ownMode) || hasHiddenRights(key)) return "rights not shown";
  const given =
    ownMode ?? inputs["accessMode"] ?? modeKeys.map((name) => parameterOf(key, name)).find(Boolean);
  if (!hasBundledDriver(key.state))
    return readable(given) === undefined ? "rights set by the driver" : `mode ${String(readable(given))}`;
  const mode = readable(given) ?? defaultMode;
  const rights = rightsOfMode(mode) ?? [];
  const deletes = dataKindOf(key) === "bucket" && rights.includes("write") && narrowing(key).allowDelete;
  return rights.length === 0 ? `mode ${mode}` : [...rights, ...(deletes ? ["delete"] : [])].join(", ");
}

/** What applies to all buckets of a key besides its mode. */
export function limitsOf(key: GraphResource): string[] {
  if (!hasBundledDriver(key.state) || isAdopted(key.state) || hasHiddenRights(key)) return [];
  const rights = narrowing(key);
  return [
    rights.prefix !== "" && `only below ${rights.prefix}`,
    rights.deletePrefixes.length > 0 && `may delete ${deletablePatterns(rights).join(", ")}`,
    rights.allowBucketListing && "may list all objects",
    rights.allowRetention && "may set retention",
  ].filter((line) => line !== false);
}

function narrowing(key: GraphResource) {
  return parseRights((name) => readable(parameterOf(key, name)));
}

function hasHiddenRights(key: GraphResource): boolean {
  return [...modeKeys, ...rightsParameters].some((name) => isHidden(parameterOf(key, name)));
}

function parameterOf({ state }: GraphResource, name: string): unknown {
  return hiddenOrValue(state.inputs, `parameters.${name}`);
}
