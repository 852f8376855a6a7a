/** The library's own types do not resolve under `nodenext`: they are ES modules that import without extensions. */
declare module "@dagrejs/dagre" {
  /** Centre and size, in pixels. */
  interface PlacedNode {
    x: number;
    y: number;
    width: number;
    height: number;
  }

  interface PlacedEdge {
    /** Centre and size of the label. */
    x: number;
    y: number;
    width: number;
    height: number;
    points: { x: number; y: number }[];
  }

  export class Graph {
    constructor(options: { directed: boolean; compound: boolean; multigraph: boolean });
    setGraph(label: {
      rankdir: "LR" | "TB";
      nodesep: number;
      edgesep: number;
      ranksep: number;
      marginx: number;
      marginy: number;
    }): this;
    setNode(id: string, size: { width: number; height: number }): this;
    setParent(id: string, parent: string): this;
    setEdge(
      from: string,
      to: string,
      label: { width: number; height: number; labelpos: "c" },
      name: string,
    ): this;
    node(id: string): PlacedNode;
    edge(from: string, to: string, name: string): PlacedEdge;
  }

  /** Stores the computed positions in the graph. */
  export function layout(graph: Graph): void;
}
