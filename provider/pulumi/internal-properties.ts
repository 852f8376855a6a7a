import { readRecord, readString } from "../util/values";

/**
 * Bookkeeping properties. They are stored under names that start with `__`, which Pulumi hides in previews, and
 * most are packed into strings (see `encodeInternal`). The names are part of the released state format.
 */
const internal: ReadonlySet<string> = new Set([
  "aliased",
  "apiServer",
  "conflictingDeployment",
  "conflictingSidecar",
  "copied",
  "declaredClass",
  "editedClass",
  "finalizer",
  "formerBuckets",
  "grantedClass",
  "isDefaultName",
  "kind",
  "kubernetes",
  "layoutsHavePrefix",
  "lineage",
  "logicalName",
  "model",
  "moves",
  "nameComputed",
  "objects",
  "origin",
  "outline",
  "ownDeletionPolicy",
  "owner",
  "parent",
  "plainEndpoint",
  "resource",
  "rotationSince",
  "schemaVersion",
  "stack",
  "stackServer",
  "secretCommand",
  "secretEndpoint",
  "secretParameters",
  "secretRegion",
  "secretSettings",
  "servedVersion",
  "sharedSettings",
  "tokenFile",
  "told",
  "typedParameters",
  "warnings",
]);

/** Never packed: programs read these as outputs, or they may contain secret values. */
const storedSeparately: ReadonlySet<string> = new Set(["copied", "resource", "told", "warnings"]);

const hiddenPrefix = "__";

/** Packs the internal inputs that do not depend on outputs. */
export const staticInputsKey = `${hiddenPrefix}internal`;

/** Key in `__internal` that lists the properties with secret parts. */
export const secretNames = "secret";

/**
 * Key in `__internal` that lists the properties under `ignoreChanges`, which Pulumi cannot apply inside a
 * string.
 */
export const ignoredNames = "ignored";

/** Maps a public input to the internal flag that describes it. */
const companions: ReadonlyMap<string, string> = new Map([
  ["command", "secretCommand"],
  ["defaultEndpoint", "secretEndpoint"],
  ["defaultRegion", "secretRegion"],
  ["deletionPolicy", "ownDeletionPolicy"],
  ["parameters", "secretParameters"],
  ["settings", "secretSettings"],
]);

/** Packs the remaining internal outputs. */
export const recordedKey = `${hiddenPrefix}recorded`;

/** Key of a cluster target, at the top level or one level down. */
export const target = "kubernetes";

export function isInternal(name: string): boolean {
  return internal.has(name);
}

export function isStoredSeparately(name: string): boolean {
  return storedSeparately.has(name);
}

/** The internal flag that describes a public input, if any. */
export function companionOf(name: string): string | undefined {
  return companions.get(name);
}

export function hiddenName(name: string): string {
  return `${hiddenPrefix}${name}`;
}

/** The inverse of {@link hiddenName}. Returns `undefined` for other keys. */
export function nameOfHidden(key: string): string | undefined {
  const name = key.startsWith(hiddenPrefix) ? key.slice(hiddenPrefix.length) : "";
  return internal.has(name) ? name : undefined;
}

/** True for encoded properties. Direct callers, such as the plugin, pass decoded ones. */
export function hasHidden(properties: object): boolean {
  return Object.keys(properties).some(
    (key) => key === staticInputsKey || key === recordedKey || nameOfHidden(key) !== undefined,
  );
}

/** The property `__provider` of a dynamic resource. @param file The provider's path below `provider/` in `exports`. */
export function providerSource(file: string): string {
  return `exports.handler = () => require("pulumi-cosi/provider/${file}").provider;`;
}

/** The path that {@link providerSource} has put into a resource's properties. */
export function providerFileOf(properties: unknown): string | undefined {
  return /"pulumi-cosi\/provider\/([\w/-]+)"/.exec(readString(readRecord(properties)["__provider"]))?.[1];
}
