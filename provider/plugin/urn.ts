export interface ResourceName {
  /** Type token, `cosi:index:Bucket`. */
  readonly type: string;
  readonly name: string;
  /** The qualified type of the parent. Absent for children of the stack. */
  readonly parent?: string;
}

/** Parses `urn:pulumi:<stack>::<project>::<parent types>$<type>::<name>`. Omits the stack, which can be renamed. */
export function parseUrn(urn: string): ResourceName {
  const [, , types, ...name] = urn.split("::");
  if (types === undefined || name.length === 0)
    throw new Error(`${JSON.stringify(urn)} is not a resource URN`);
  const end = types.lastIndexOf("$");
  return {
    type: types.slice(end + 1),
    name: name.join("::"),
    ...(end < 0 ? {} : { parent: types.slice(0, end) }),
  };
}
