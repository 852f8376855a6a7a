/** The access parameters that change the rights of a mode. Each is also the name of its capability. */
export const rightsParameters = ["prefix", "allowDelete", "allowRetention"] as const;

export type RightsParameter = (typeof rightsParameters)[number];

/** The values that change nothing, and therefore need no capability. */
const defaults: Readonly<Partial<Record<RightsParameter, string>>> = {
  allowDelete: "true",
  allowRetention: "false",
};

/** The rights parameters that differ from their defaults. */
export function usedRightsParameters(valueOf: (name: RightsParameter) => unknown): RightsParameter[] {
  return rightsParameters.filter((name) => valueOf(name) !== undefined && valueOf(name) !== defaults[name]);
}

/** The prefix must fit into a tag of 256 characters, together with the other parameters. */
const maximumPrefixBytes = 128;

/** Explains why a key cannot be limited to a prefix. Never quotes the value, which may be secret. */
export function prefixProblem(prefix: string): string | undefined {
  // Policies give `*`, `?`, `$` and `:` a meaning, Ceph 16 reads `+` as a space, and tags allow little else.
  if (/[^\p{L}\p{N}_./=@-]/u.test(prefix))
    return "may contain only letters, digits and _ . / = @ -, and no wildcards or policy variables";
  if (prefix === "" || prefix === "/") return "is empty; leave it out for access to the whole bucket";
  if (!prefix.endsWith("/")) return 'must end with "/", because "team-a" would also cover "team-ab/"';
  // Some stores normalize paths, so the policy would name other objects than the requests.
  if (/(^|\/)\.{0,2}\//.test(prefix)) return 'must not start with "/", or have an empty, "." or ".." segment';
  return Buffer.byteLength(prefix) > maximumPrefixBytes
    ? `is longer than ${maximumPrefixBytes} bytes`
    : undefined;
}
