// Describes the rights that the program declares for a key. It never guesses those that it cannot see.
import {
  deletablePatterns,
  parseRights,
  rightsParameters,
} from "../../provider/contracts/extension/key-rights";
import { readList } from "../../provider/util/values";
import { modeKeys, rightsOfMode } from "./mode";
import { defaultMode } from "./written-inputs";
import { dataKindOf, hasBundledDriver, isAdopted } from "./resources";
import { hiddenOrValue, isHidden, readable } from "./values";
import type { PlannedState } from "./preview";

/** An access, or a bucket that has its own account. */
interface Key {
  readonly type: string;
  readonly state: PlannedState;
  /** False if the preview omits its inputs. */
  readonly isKnown: boolean;
}

/**
 * The buckets or the database of an access, each with the key's rights on it. A target that is not in `used` is a name.
 *
 * @param used The buckets and databases that the access depends on. Two stores can have a bucket of one name.
 */
export function targetsOf<Data extends { state: PlannedState; before?: PlannedState | undefined }>(
  key: Key,
  used: readonly Data[],
): (readonly [rights: string, target: Data | string])[] {
  const { inputs } = key.state;
  const entries = [
    { name: readable(inputs["bucketName"] ?? inputs["deploymentName"]), rights: rightsOf(key) },
    ...readList(inputs["additionalBuckets"]).map((entry) => ({
      name: readable(hiddenOrValue(entry, "bucketName")),
      rights: rightsOf(key, hiddenOrValue(entry, "accessMode")),
    })),
  ];
  const named = entries.flatMap(({ name, rights }) => {
    const data = used.find(({ state, before }) =>
      [state.id, before?.id, state.inputs["name"]].includes(name),
    );
    return name === undefined ? [] : [[rights, data ?? name] as const];
  });
  // A preview does not know the name of a new bucket, and in controller mode an access names only its claim.
  const unnamed = [...new Set(entries.filter(({ name }) => name === undefined).map(({ rights }) => rights))];
  if (unnamed.length === 0) return named;
  const others = used.filter((data) => !named.some(([, known]) => known === data));
  const claim = readable(hiddenOrValue(inputs, "spec.bucketClaimName")) ?? "(unknown)";
  const rest = others.length === 0 ? [claim] : others;
  return [...named, ...rest.map((target) => [unnamed.join(" or "), target] as const)];
}

/** Such as `read, write`. @param ownMode The mode of an additional bucket. */
export function rightsOf(key: Key, ownMode?: unknown): string {
  const { inputs } = key.state;
  if (isAdopted(key.state)) return "rights set in the store";
  const className = ["spec.bucketAccessClassName", "spec.storageClassName"]
    .map((path) => readable(hiddenOrValue(inputs, path)))
    .find(Boolean);
  if (className !== undefined) return `rights of class ${className}`;
  if ((inputs["policyActions"] ?? null) !== null) return "rights of its policyActions";
  if (!key.isKnown || isHidden(ownMode) || hasHiddenRights(key)) {
    const named = readable(inputs["bucketAccessClassName"] ?? inputs["deploymentAccessClassName"]);
    return named === undefined ? "rights not shown" : `rights of class ${named}`;
  }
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
export function limitsOf(key: Key): string[] {
  if (!hasBundledDriver(key.state) || isAdopted(key.state) || hasHiddenRights(key)) return [];
  const rights = narrowing(key);
  return [
    rights.prefix !== "" && `only below ${rights.prefix}`,
    rights.deletePrefixes.length > 0 && `may delete ${deletablePatterns(rights).join(", ")}`,
    rights.allowBucketListing && "may list all objects",
    rights.allowRetention && "may set retention",
  ].filter((line) => line !== false);
}

function narrowing(key: Key) {
  return parseRights((name) => readable(parameterOf(key, name)));
}

function hasHiddenRights(key: Key): boolean {
  return [...modeKeys, ...rightsParameters].some((name) => isHidden(parameterOf(key, name)));
}

function parameterOf({ state }: Key, name: string): unknown {
  return hiddenOrValue(state.inputs, `parameters.${name}`);
}
