/** What changes the rights of an access mode. Each name is an input, an access parameter and a capability. */
export interface KeyRights {
  /** Empty for the whole bucket. Otherwise it ends with a slash and is plain text in a policy. */
  readonly prefix: string;
  readonly allowDelete: boolean;
  /** Relative to `prefix`, and plain text in a policy. An entry without a final slash names one object. */
  readonly deletePrefixes: readonly string[];
  readonly allowRetention: boolean;
  readonly allowBucketListing: boolean;
}

export type RightsParameter = keyof KeyRights;

/** The access modes of this package and its bundled drivers. */
export const rightsOfModes: ReadonlyMap<string, readonly string[]> = new Map([
  ["private", []],
  ["connect", []],
  ["ro", ["read"]],
  ["wo", ["write"]],
  ["rw", ["read", "write"]],
  ["readonly", ["read"]],
  ["readwrite", ["read", "write"]],
  ["admin", ["read", "write", "administer"]],
]);

/** Converts between the input of a right and its parameter. */
interface ValueType<Value> {
  /** Completes "must be". */
  readonly name: string;
  /** Returns `undefined` for an input of another type. */
  readonly format: (input: unknown) => string | undefined;
  readonly parse: (parameter: string) => Value;
}

interface Right<Value> {
  readonly type: ValueType<Value>;
  /** The parameter that changes nothing, and therefore needs no capability. */
  readonly unset: string;
  /** Parameters that stand for one that a preview hides. */
  readonly narrowest: string;
  readonly widest: string;
  /** Explains why a parameter is invalid. Never quotes a path, which may be secret. */
  readonly problem: (parameter: string) => string | undefined;
  /** What a key can newly do through this right. Completes "the account can". */
  readonly gain: (before: KeyRights, after: KeyRights) => string | undefined;
}

const text: ValueType<string> = {
  name: "a string",
  format: (input) => (typeof input === "string" ? input : undefined),
  parse: (parameter) => parameter,
};

const list: ValueType<readonly string[]> = {
  name: "a list of strings that are not empty and have no commas",
  // Sorted, so that another order keeps the key.
  format: (input) =>
    Array.isArray(input) && input.every((entry) => typeof entry === "string" && /^[^,]+$/.test(entry))
      ? [...new Set<string>(input)].sort().join()
      : undefined,
  parse: (parameter) => (parameter === "" ? [] : parameter.split(",")),
};

/** The one definition of each right. Stores and the policy pack add their parts in tables over the same type. */
export const rightDefinitions: { readonly [Name in RightsParameter]: Right<KeyRights[Name]> } = {
  prefix: {
    type: text,
    unset: "",
    narrowest: "?",
    widest: "",
    problem: prefixProblem,
    gain: (before, { prefix }) => {
      if (prefix.startsWith(before.prefix)) return undefined;
      return prefix === "" ? "access the whole bucket" : `access the objects below ${prefix}`;
    },
  },
  allowDelete: flag("allowDelete", true, "delete objects"),
  deletePrefixes: {
    type: list,
    unset: "",
    narrowest: "",
    widest: "?",
    problem: deletePrefixesProblem,
    gain: (before, after) => {
      if (before.allowDelete || after.allowDelete) return undefined;
      const gained = deletablePatterns(after).filter(
        (path) =>
          !deletablePatterns(before).some((old) =>
            old.endsWith("*") ? path.startsWith(old.slice(0, -1)) : path === old,
          ),
      );
      return gained.length === 0 ? undefined : `delete ${gained.join(", ")}`;
    },
  },
  allowRetention: flag("allowRetention", false, "set the retention of objects"),
  allowBucketListing: flag("allowBucketListing", false, "list the names of all objects"),
};

export const rightsParameters = Object.keys(rightDefinitions) as readonly RightsParameter[];

/** A value for every right. */
export function forEveryRight<Value>(
  valueOf: (name: RightsParameter) => Value,
): Record<RightsParameter, Value> {
  const entries = rightsParameters.map((name) => [name, valueOf(name)]);
  return Object.fromEntries(entries) as Record<RightsParameter, Value>;
}

/** The rights that parameters ask for. */
export function parseRights(parameterOf: (name: RightsParameter) => string | undefined): KeyRights {
  return forEveryRight((name) => {
    const { type, unset } = rightDefinitions[name];
    return type.parse(parameterOf(name) ?? unset);
  }) as KeyRights;
}

/** The rights parameters that differ from their defaults. */
export function usedRightsParameters(valueOf: (name: RightsParameter) => unknown): RightsParameter[] {
  return rightsParameters.filter(
    (name) => valueOf(name) !== undefined && valueOf(name) !== rightDefinitions[name].unset,
  );
}

/** The objects that `deletePrefixes` covers, as patterns of a policy. */
export function deletablePatterns({ prefix, deletePrefixes }: KeyRights): string[] {
  return deletePrefixes.map((path) => prefix + path + (path.endsWith("/") ? "*" : ""));
}

/** The paths must fit into a tag of 256 characters, together with the other parameters. */
const maximumPrefixBytes = 128;
const maximumPathBytes = 150;

/** Explains why `deletePrefixes` does not fit the other rights. */
export function deletePrefixesConflict({
  prefix,
  allowDelete,
  deletePrefixes,
}: KeyRights): string | undefined {
  if (deletePrefixes.length === 0) return undefined;
  if (allowDelete) return "limits nothing while the key can delete every object; set allowDelete to false";
  return Buffer.byteLength(prefix + deletePrefixes.join()) > maximumPathBytes
    ? `is longer than ${maximumPathBytes} bytes together with prefix; use fewer or shorter entries`
    : undefined;
}

function flag(name: RightsParameter, byDefault: boolean, effect: string): Right<boolean> {
  return {
    type: {
      name: "a boolean",
      format: (input) => (typeof input === "boolean" ? String(input) : undefined),
      parse: (parameter) => (byDefault ? parameter !== "false" : parameter === "true"),
    },
    unset: String(byDefault),
    narrowest: "false",
    widest: "true",
    problem: (value) => (value === "true" || value === "false" ? undefined : "is not one of true, false"),
    gain: (before, after) => (before[name] === false && after[name] === true ? effect : undefined),
  };
}

function prefixProblem(prefix: string): string | undefined {
  if (prefix === "" || prefix === "/") return "is empty; leave it out for access to the whole bucket";
  const problem = pathProblem(prefix);
  if (problem !== undefined) return problem;
  if (!prefix.endsWith("/")) return 'must end with "/", because "team-a" would also cover "team-ab/"';
  return Buffer.byteLength(prefix) > maximumPrefixBytes
    ? `is longer than ${maximumPrefixBytes} bytes`
    : undefined;
}

function deletePrefixesProblem(parameter: string): string | undefined {
  const problems = list.parse(parameter).map((path) => (path === "" ? "is empty" : pathProblem(path)));
  const index = problems.findIndex((problem) => problem !== undefined);
  return index === -1 ? undefined : `has an entry that ${problems[index] ?? ""}`;
}

function pathProblem(path: string): string | undefined {
  // Policies give `*`, `?`, `$` and `:` a meaning, Ceph 16 reads `+` as a space, and tags allow little else.
  if (/[^\p{L}\p{N}_./=@-]/u.test(path))
    return "may contain only letters, digits and _ . / = @ -, and no wildcards or policy variables";
  // Some stores normalize paths, so the policy would name other objects than the requests.
  return /(^|\/)(\.{0,2}\/|\.{1,2}$)/.test(path)
    ? 'must not start with "/", or have an empty, "." or ".." segment'
    : undefined;
}
