import { roles, type Role } from "../../provider/models/descriptor";
import type { Members } from "./membership";
import type { GraphResource } from "./resources";
import type { Edge, Node } from "./stack-graph";

/** Edge labels by source and target role. */
const labels: Readonly<Partial<Record<Role, Readonly<Partial<Record<Role, string>>>>>> = {
  driver: { class: "provisioner of", static: "serves", claim: "serves", bucket: "serves" },
  class: { static: "class of", claim: "class of", access: "class of" },
  static: { claim: "bound to", bucket: "refers to" },
  claim: { bucket: "provisions", access: "accessed by", secret: "keys in" },
  bucket: { access: "accessed by", secret: "keys in" },
  access: { secret: "keys in" },
  secret: { secret: "copied to" },
};

/** Builds the dependency edges, without those that other edges imply. */
export function edgesOf(
  resources: readonly GraphResource[],
  members: ReadonlyMap<string, Members>,
  nodes: ReadonlyMap<string, Node>,
): Edge[] {
  const sources = new Map<string, Set<string>>();
  const byUrn = new Map(resources.map((resource) => [resource.urn, resource]));
  const nodeOf = (urn: string): Node | undefined => nodes.get(members.get(urn)?.head.urn ?? "");
  for (const { urn, dependsOn } of resources) {
    const to = nodeOf(urn);
    if (to === undefined) continue;
    const found = sources.getOrInsertComputed(to.id, () => new Set());
    const all =
      to.role === "workload" ? dependsOn.flatMap((need) => [need, ...secretsBehind(need, to)]) : dependsOn;
    for (const from of all.map(nodeOf)) if (from !== undefined && isBefore(from, to)) found.add(from.id);
  }

  /** A workload that depends on a binding uses the Secrets that the binding depends on. */
  function secretsBehind(urn: string, workload: Node): readonly string[] {
    const dependsOn = byUrn.get(urn)?.dependsOn ?? [];
    if (nodeOf(urn)?.role !== "claim" && nodeOf(urn)?.role !== "access") return [];
    return dependsOn.filter((need) => {
      const node = nodeOf(need);
      return node?.role === "secret" && node.namespace === workload.namespace;
    });
  }

  const roleOf = (id: string): Role | undefined => nodes.get(id)?.role;
  for (const [to, from] of sources) {
    const given = new Set([...from].map(roleOf));
    // Draw an access from its claim and a Secret from its access, not from the underlying bucket.
    const isBehind =
      (roleOf(to) === "access" && given.has("claim")) || (roleOf(to) === "secret" && given.has("access"));
    if (isBehind) sources.set(to, new Set([...from].filter((id) => roleOf(id) !== "bucket")));
  }
  return [...sources].flatMap(([to, from]) =>
    withoutImplied(from, sources).flatMap((id) => {
      const label = labelOf(nodes.get(id), nodes.get(to));
      return label === undefined ? [] : [{ from: id, to, label }];
    }),
  );
}

/** Drops backward edges, such as that from a Secret to the claim whose binding waits for it. */
function isBefore(from: Node, to: Node): boolean {
  if (from.role === "secret" && to.role === "secret") return from.id !== to.id;
  return roles.indexOf(from.role) < roles.indexOf(to.role);
}

function withoutImplied(
  from: ReadonlySet<string>,
  sources: ReadonlyMap<string, ReadonlySet<string>>,
): string[] {
  const implied = new Set<string>();
  const follow = (id: string): void => {
    for (const further of sources.get(id) ?? []) {
      if (implied.has(further)) continue;
      implied.add(further);
      follow(further);
    }
  };
  for (const id of from) follow(id);
  return [...from].filter((id) => !implied.has(id));
}

function labelOf(from: Node | undefined, to: Node | undefined): string | undefined {
  if (from === undefined || to === undefined) return undefined;
  return to.role === "workload" ? "used by" : labels[from.role]?.[to.role];
}
