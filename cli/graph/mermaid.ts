import { printable } from "../printable";
import type { Box, Diagram } from "./diagram";
import type { Change } from "./resources";

/** Only borders are coloured, so that light and dark themes both work. */
const styles: Readonly<Record<Change | "loss", string>> = {
  created: "stroke:#2da44e,stroke-width:3px",
  changed: "stroke:#bf8700,stroke-width:2px,stroke-dasharray:4 2",
  replaced: "stroke:#bf8700,stroke-width:3px",
  deleted: "stroke:#cf222e,stroke-width:3px,stroke-dasharray:6 3",
  loss: "stroke:#cf222e,stroke-width:2px",
};

/** Renders a Mermaid flowchart. */
export function renderMermaid(diagram: Diagram): string {
  const { frames, boxes, arrows } = diagram;
  const direction = diagram.arrows.every(({ label }) => label === "then") ? "TB" : "LR";
  const used = new Set(boxes.map(styleOf).filter((style) => style !== undefined));
  const lines = [
    `flowchart ${direction}`,
    ...boxes.filter(({ frame }) => frame === undefined).map((box) => `  ${node(box)}`),
    ...frames.flatMap(({ id, title }) => [
      `  subgraph ${id}["${escaped(title)}"]`,
      ...boxes.filter(({ frame }) => frame === id).map((box) => `    ${node(box)}`),
      "  end",
    ]),
    ...arrows.map(({ from, to, label }) => `  ${from} -->|${escaped(label)}| ${to}`),
    ...[...used].map((name) => `  classDef ${name} ${styles[name]}`),
    ...[...used].map((name) => {
      const ids = boxes.filter((box) => styleOf(box) === name).map(({ id }) => id);
      return `  class ${ids.join(",")} ${name}`;
    }),
  ];
  return `${lines.join("\n")}\n`;
}

function styleOf({ change, losesData }: Box): Change | "loss" | undefined {
  return change ?? (losesData ? "loss" : undefined);
}

function node({ id, lines, shape }: Box): string {
  const text = `"${lines.map(escaped).join("<br/>")}"`;
  if (shape === "store") return `${id}[(${text})]`;
  return shape === "workload" ? `${id}([${text}])` : `${id}[${text}]`;
}

/** Mermaid entity codes. A leading backquote would switch a label to Markdown. */
const codes: Readonly<Record<string, string>> = {
  "&": "#amp;",
  "<": "#lt;",
  ">": "#gt;",
  '"': "#quot;",
  "#": "#35;",
  "`": "#96;",
  "|": "#124;",
  "%": "#37;",
};

function escaped(text: string): string {
  return printable(text).replaceAll(/[&<>"#`|%]/g, (character) => codes[character] ?? character);
}
