import { type ObjectIdentity, identityString } from "../cosi-proposals/objects";
export interface RequestName {
  readonly namespace: string;
  readonly name: string;
}

const longestName = 253;

/** Source: COSI proposal of 2020-07-08, Bucket, `name`. */
export function bucketNameOf({ namespace, name }: RequestName): string {
  return `bucket-${name}-${namespace}`;
}

/** Lower-cased, because the proposal's prefix `bucketAccess` is not valid in an object name. */
export function accessNameOf({ namespace, name }: RequestName): string {
  return `bucketaccess-${name}-${namespace}`;
}

export function derivedNameProblem(name: string): string | undefined {
  if (name.length <= longestName) return undefined;
  return `produces the object name "${name}" of ${name.length} characters. The limit is ${longestName}. Use a shorter name.`;
}

/** An entry of a Bucket's `bindings`. */
export function bindingEntry(accessName: string, { namespace, name }: RequestName): string {
  return `${accessName}:${namespace}/${name}`;
}

export function isBoundThrough(entry: string, { namespace, name }: RequestName): boolean {
  return entry.slice(entry.indexOf(":") + 1) === `${namespace}/${name}`;
}

/** Namespace of a provisioner, the part before the slash of its name. */
export function namespaceOfProvisioner(provisioner: string): string {
  return provisioner.slice(0, provisioner.indexOf("/"));
}
export type Request = ObjectIdentity;
export const requestMark = identityString;
