import type { ObjectIdentity } from "../../kubernetes/object";

export interface RequestName {
  readonly namespace: string;
  readonly name: string;
}

const maxNameLength = 253;

/** Source: COSI proposal of 2020-07-08, Bucket, `name`. */
export function bucketNameOf({ namespace, name }: RequestName): string {
  return `bucket-${name}-${namespace}`;
}

/** Lower-cased, because the proposal's prefix `bucketAccess` is not valid in an object name. */
export function accessNameOf({ namespace, name }: RequestName): string {
  return `bucketaccess-${name}-${namespace}`;
}

export function derivedNameProblem(name: string): string | undefined {
  if (name.length <= maxNameLength) return undefined;
  return `produces the object name "${name}" of ${name.length} characters. The limit is ${maxNameLength}. Use a shorter name.`;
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

/** The inverse of `identityString`; `undefined` for a malformed value. */
export function parseIdentity(annotation: string): ObjectIdentity | undefined {
  const [namespace, name, uid, ...rest] = annotation.split("/");
  if (namespace === undefined || name === undefined || uid === undefined || rest.length > 0) return undefined;
  return { namespace, name, uid };
}
