import * as fs from "node:fs";
import * as path from "node:path";
import { readResources } from "../../../cli/graph/resources";
import { buildGraph, type Node, type StackGraph } from "../../../cli/graph/stack-graph";

const folder = path.join(__dirname, "fixtures");

export const fixtures = fs.readdirSync(folder).filter((name) => name.endsWith(".json"));

/** Reads a recorded state or preview, trimmed to the fields that diagrams use. */
export function fixture(name: string): string {
  return fs.readFileSync(path.join(folder, name), "utf8");
}

export function graphOf(text: string): StackGraph {
  return buildGraph(readResources(text, "a test"));
}

const uid = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{16}/g;

/** Formats a node as `BucketClaim shop/photos`, without UIDs or name suffixes. */
export function nodeLabel({ kind, name, namespace }: Node): string {
  return `${kind} ${namespace === undefined ? name : `${namespace}/${name}`}`.replaceAll(uid, "<id>");
}

/** Formats the edges as `<from> | <label> | <to>`, sorted. */
export function edgesOf({ nodes, edges }: StackGraph): string[] {
  const names = new Map(nodes.map((node) => [node.id, nodeLabel(node)]));
  return edges.map(({ from, to, label }) => [names.get(from), label, names.get(to)].join(" | ")).sort();
}

/** Formats the nodes as `<step> <resource>: <effect>`, in destroy order. */
export function stepsOf({ nodes }: StackGraph): string[] {
  return nodes
    .flatMap((node) => (node.onDestroy === undefined ? [] : [{ node, ...node.onDestroy }]))
    .map(({ node, step, text }) => `${String(step).padStart(2)} ${nodeLabel(node)}: ${text}`)
    .sort();
}
