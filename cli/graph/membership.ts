import type { ResourceDescriptor } from "../../provider/models/descriptor";
import { componentTypes, resourceTypes, typeName } from "../../provider/models/descriptors";
import { isOwnDynamicType } from "../../provider/util/type-token";
import { isControlled } from "../review/controller";
import type { GraphResource } from "./resources";

/** The resources drawn as one node. */
export interface Members {
  readonly head: GraphResource;
  /** Includes `head`. */
  readonly all: readonly GraphResource[];
}

/**
 * Maps each URN to its node. Internal resources belong to the nearest component, and an account belongs to its access.
 * Resources of other packages appear as workloads if they depend on a node.
 */
export function membership(resources: readonly GraphResource[]): ReadonlyMap<string, Members> {
  const byUrn = new Map(resources.map((resource) => [resource.urn, resource]));
  const heads = new Map<string, GraphResource>();
  for (const resource of resources) {
    const head = headOf(resource, byUrn);
    if (head !== undefined) heads.set(resource.urn, head);
  }
  const storageUrns = new Set(heads.keys());
  for (const resource of resources.filter((each) => isWorkload(each, storageUrns))) {
    heads.set(resource.urn, resource);
  }
  const members = Map.groupBy(
    resources.filter(({ urn }) => heads.has(urn)),
    ({ urn }) => heads.get(urn),
  );
  const found = new Map<string, Members>();
  for (const [head, all] of members) {
    if (head === undefined) continue;
    const folded: Members = { head, all };
    for (const { urn } of all) found.set(urn, folded);
  }
  return found;
}

function headOf(
  resource: GraphResource,
  byUrn: ReadonlyMap<string, GraphResource>,
): GraphResource | undefined {
  const own = roleOf(resource.type);
  const ancestor = enclosingComponent(resource, byUrn);
  if (resource.isPending) return own === undefined ? undefined : resource;
  if (own === undefined) return ancestor;
  if (isControlled(resource)) return ancestor ?? resource;
  const hasNoSecret =
    resourceTypes.get(resource.type)?.writesSecret === "bucket" &&
    typeof resource.state.inputs["secretName"] !== "string";
  if (hasNoSecret) return ancestor;
  const isInAccess =
    own.kind === "account" && ancestor !== undefined && roleOf(ancestor.type)?.role === "access";
  return isInAccess ? ancestor : resource;
}

function enclosingComponent(
  { parent }: GraphResource,
  byUrn: ReadonlyMap<string, GraphResource>,
): GraphResource | undefined {
  const ancestor = parent === undefined ? undefined : byUrn.get(parent);
  if (ancestor === undefined) return undefined;
  return roleOf(ancestor.type) === undefined ? enclosingComponent(ancestor, byUrn) : ancestor;
}

function isWorkload(
  { urn, type, isComponent, dependsOn }: GraphResource,
  storageUrns: ReadonlySet<string>,
): boolean {
  if (isComponent || isOwnDynamicType(type) || /^(cosi|pulumi):/.test(type) || storageUrns.has(urn))
    return false;
  return dependsOn.some((other) => storageUrns.has(other));
}

/** `undefined` for internal resources and those of other packages. */
export function roleOf(type: string): ResourceDescriptor["node"] {
  const role = componentTypes.get(type)?.role;
  return role === undefined ? resourceTypes.get(type)?.node : { role, kind: typeName(type) };
}
