import type { Edge, Node, StackGraph } from "./stack-graph";

/** A graph in which repeated structures appear once. */
export interface CollapsedGraph extends StackGraph {
  /** The "… N more" caption, by node ID. */
  readonly more: ReadonlyMap<string, string>;
}

/** Larger groups of similar families are collapsed. */
const maxUncollapsed = 3;

/** A claim with its bucket, accesses, Secrets and workloads. */
interface Family {
  readonly nodes: readonly Node[];
  readonly namespaces: readonly string[];
  /** Number of similar families in the same namespaces. */
  readonly similar: number;
}

/** Collapses similar families, first within each namespace and then across namespaces. */
export function collapseSimilar(graph: StackGraph): CollapsedGraph {
  const inNamespace = foldBy(familiesOf(graph), graph, (name) => name).map(({ first, others }) => ({
    ...first,
    similar: others,
  }));
  const folded = foldBy(inNamespace, graph, () => "");
  const more = new Map<string, string>();
  for (const { first, others } of folded) {
    const captions = [
      ...(first.similar > 0 ? [`${first.similar} more like it`] : []),
      ...(others > 0 ? [`${others} more namespaces with the same`] : []),
    ];
    if (captions.length === 0) continue;
    for (const { id } of first.nodes) more.set(id, `… ${captions.join(", ")}`);
  }
  const shown = new Set(folded.flatMap(({ first }) => first.nodes.map(({ id }) => id)));
  const nodes = graph.nodes.filter(({ id, role }) => shown.has(id) || isShared(role));
  const ids = new Set(nodes.map(({ id }) => id));
  return { nodes, edges: graph.edges.filter(({ from, to }) => ids.has(from) && ids.has(to)), more };
}

function isShared(role: Node["role"]): boolean {
  return role === "driver" || role === "class";
}

/** A workload that uses several families forms its own. */
function familiesOf({ nodes, edges }: StackGraph): Family[] {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const parts = new Map<string, string>();
  const rootOf = (id: string): string => {
    const above = parts.get(id) ?? id;
    return above === id ? id : rootOf(above);
  };
  const joinable = edges.filter(({ from }) => !isShared(byId.get(from)?.role ?? "driver"));
  const isWorkload = ({ to }: Edge): boolean => byId.get(to)?.role === "workload";
  for (const { from, to } of joinable.filter((edge) => !isWorkload(edge)))
    parts.set(rootOf(to), rootOf(from));
  const ofWorkloads = Map.groupBy(joinable.filter(isWorkload), ({ to }) => to);
  for (const [workload, uses] of ofWorkloads) {
    const [only, ...others] = new Set(uses.map(({ from }) => rootOf(from)));
    if (only !== undefined && others.length === 0) parts.set(workload, only);
  }
  const families = Map.groupBy(
    nodes.filter(({ role }) => !isShared(role)),
    ({ id }) => rootOf(id),
  );
  return [...families.values()].map((all) => ({
    nodes: all,
    namespaces: [...new Set(all.map(({ namespace }) => namespace).filter((each) => each !== undefined))],
    similar: 0,
  }));
}

/** @param namespaceKey Namespaces with the same key count as equal. */
function foldBy(
  families: readonly Family[],
  graph: StackGraph,
  namespaceKey: (namespace: string) => string,
): { first: Family; others: number }[] {
  const neighbours = neighboursOf(graph);
  const shapes = Map.groupBy(families, (family) => shapeOf(family, neighbours, namespaceKey));
  return [...shapes.values()].flatMap((similar) => {
    const [first, ...others] = similar;
    if (first === undefined) return [];
    return similar.length > maxUncollapsed
      ? [{ first, others: others.length }]
      : similar.map((family) => ({ first: family, others: 0 }));
  });
}

interface Neighbours {
  readonly before: ReadonlyMap<string, readonly string[]>;
  readonly after: ReadonlyMap<string, readonly string[]>;
}

function neighboursOf({ edges }: StackGraph): Neighbours {
  const before = new Map<string, string[]>();
  const after = new Map<string, string[]>();
  for (const { from, to } of edges) {
    before.getOrInsert(to, []).push(from);
    after.getOrInsert(from, []).push(to);
  }
  return { before, after };
}

/** A key that is equal for families that differ only in names. */
function shapeOf(
  { nodes, similar }: Family,
  { before, after }: Neighbours,
  namespaceKey: (namespace: string) => string,
): string {
  const inside = new Map(nodes.map((node) => [node.id, node]));
  const shapes = new Map<string, string>();
  const shape = (node: Node): string => {
    const known = shapes.get(node.id);
    if (known !== undefined) return known;
    const { role, kind, namespace, store, details, change, onUpdate, onDestroy } = node;
    const of = (ids: readonly string[] = []): string[] =>
      ids.map((id) => {
        const family = inside.get(id);
        return family === undefined ? id : shape(family);
      });
    const outside = (after.get(node.id) ?? []).filter((id) => !inside.has(id));
    const where = namespace === undefined ? store : namespaceKey(namespace);
    const own = [role, kind, where, details, change, onUpdate?.text, onDestroy?.text, onDestroy?.step];
    const text = JSON.stringify([own, of(before.get(node.id)).sort(), outside.toSorted()]);
    shapes.set(node.id, text);
    return text;
  };
  return JSON.stringify([similar, nodes.map(shape).sort()]);
}
