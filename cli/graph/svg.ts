import { InputError } from "../input";
import type { Diagram } from "./diagram";
import { computeLayout, metrics, widthOf, type Direction, type Layout, type Point } from "./layout";

const light = {
  page: "#ffffff",
  ink: "#1f2328",
  soft: "#59636e",
  line: "#818b98",
  box: "#f6f8fa",
  store: "#eaf2fb",
  workload: "#f3effc",
  good: "#1a7f37",
  care: "#9a6700",
  bad: "#cf222e",
};

const dark: typeof light = {
  page: "#0d1117",
  ink: "#f0f6fc",
  soft: "#b1bac4",
  line: "#7d8590",
  box: "#161b22",
  store: "#132339",
  workload: "#211b36",
  good: "#3fb950",
  care: "#d29922",
  bad: "#ff7b72",
};

/** Many viewers other than browsers draw a CSS variable as black. */
const colours = ({ page, ink, soft, line, box, store, workload, good, care, bad }: typeof light) => `
  text { fill: ${ink}; }
  .page { fill: ${page}; }
  .box { fill: ${box}; }
  .store { fill: ${store}; }
  .workload { fill: ${workload}; }
  .soft, .label { fill: ${soft}; }
  .head { fill: ${line}; }
  .box, .frame, .arrow { stroke: ${line}; }
  .created { stroke: ${good}; }
  .changed, .replaced { stroke: ${care}; }
  .loss, .deleted { stroke: ${bad}; }`;

/** Follows the reader's colour scheme. */
const style = `
  text { font-size: ${metrics.text}px; font-family: ui-monospace, SFMono-Regular, Menlo, Consolas, "DejaVu Sans Mono", monospace; }
  .title { font-weight: bold; }
  .label { text-anchor: middle; }
  .loss, .changed { stroke-width: 2; }
  .created, .replaced, .deleted { stroke-width: 3; }
  .changed { stroke-dasharray: 4 2; }
  .deleted { stroke-dasharray: 6 3; }
  .frame { fill: none; stroke-dasharray: 2 3; }
  .arrow { fill: none; stroke-width: 1.5; marker-end: url(#head); }${colours(light)}
  @media (prefers-color-scheme: dark) {${colours(dark)}
  }
`;

/** Approximate width of a documentation page. Wider images are scaled down. */
const pageWidth = 1000;

/** The time for a layout grows nearly with the square of this number, and no signal can interrupt it. */
export const maxSvgBoxes = 400;

/** Renders a self-contained SVG without scripts or external resources. @throws InputError */
export function renderSvg(diagram: Diagram): string {
  if (diagram.boxes.length > maxSvgBoxes) {
    throw new InputError(
      `The picture has ${diagram.boxes.length} boxes, and --format svg draws at most ${maxSvgBoxes}. Use --format ` +
        "mermaid. Without --all and --access, similar resources share a box, and --order draws one box per step.",
    );
  }
  const { direction, ...layout } = narrowLayout(diagram);
  const { width, height, frames, boxes, arrows } = layout;
  const size = `width="${width}" height="${height}" viewBox="0 0 ${width} ${height}"`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" ${size} role="img" aria-labelledby="title">`,
    `<title id="title">${escaped(diagram.title)}</title>`,
    `<style>${style}</style>`,
    `<defs><marker id="head" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="8" markerHeight="8" orient="auto">` +
      `<path class="head" d="M0 0L8 4L0 8Z"/></marker></defs>`,
    `<rect class="page" width="${width}" height="${height}"/>`,
    ...frames.map(frameOf),
    ...arrows.map(({ points }) => `<path class="arrow" d="${pathOf(points, direction)}"/>`),
    ...boxes.map(boxOf),
    ...frames.map(({ title, area }) => {
      const x = area.x + metrics.padding;
      const y = area.y + metrics.text + 4;
      return (
        textBackground(title, x, y) +
        `<text class="soft" x="${round(x)}" y="${round(y)}">${escaped(title)}</text>`
      );
    }),
    ...arrows.map(({ label, at }) => {
      // The width of the text depends on the viewer's font. A label on a horizontal arrow would leave a gap in it.
      const y = direction === "LR" ? at.y - 6 : at.y + metrics.text / 3;
      return (
        textBackground(label, at.x - widthOf(label) / 2, y) +
        `<text class="label" x="${round(at.x)}" y="${round(y)}">${escaped(label)}</text>`
      );
    }),
    "</svg>",
    "",
  ].join("\n");
}

/** Prefers left to right, unless that overflows the page and top to bottom is narrower. */
function narrowLayout(diagram: Diagram): Layout & { readonly direction: Direction } {
  const right = { ...computeLayout(diagram, "LR"), direction: "LR" } as const;
  if (right.width <= pageWidth) return right;
  const down = { ...computeLayout(diagram, "TB"), direction: "TB" } as const;
  return down.width < right.width ? down : right;
}

/** An opaque background for text outside a box. */
function textBackground(text: string, x: number, y: number): string {
  const { text: size } = metrics;
  const frame = `x="${round(x - 2)}" y="${round(y - size)}" width="${round(widthOf(text) + 4)}" height="${size + 4}"`;
  return `<rect class="page" ${frame}/>`;
}

function frameOf({ area }: Layout["frames"][number]): string {
  const { x, y, width, height } = area;
  return `<rect class="frame" x="${round(x)}" y="${round(y)}" width="${round(width)}" height="${round(height)}" rx="6"/>`;
}

function boxOf({ id, lines, shape, change, losesData, area }: Layout["boxes"][number]): string {
  const { x, y, width, height } = area;
  const classes = ["box", shape, change ?? (losesData ? "loss" : "")].filter((name) => name !== "").join(" ");
  const radius = { object: 3, store: 12, workload: Math.min(height / 2, 24) }[shape];
  const texts = lines.map((line, index) => {
    const from = y + metrics.padding + metrics.text + index * metrics.line;
    const kind = index === 0 ? "title" : "soft";
    return `<text class="${kind}" x="${round(x + metrics.padding)}" y="${round(from)}">${escaped(line)}</text>`;
  });
  const frame = `x="${round(x)}" y="${round(y)}" width="${round(width)}" height="${round(height)}"`;
  return `<g id="${id}"><rect class="${classes}" ${frame} rx="${radius}"/>${texts.join("")}</g>`;
}

/** Straight within a lane, curved between lanes. */
function pathOf(points: readonly Point[], direction: Direction): string {
  const parts = points.map(({ x, y }, index) => {
    const before = points[index - 1];
    if (before === undefined) return `M${round(x)} ${round(y)}`;
    const [across, along] = direction === "LR" ? [y - before.y, "x"] : [x - before.x, "y"];
    if (Math.abs(across) < 0.05) return `L${round(x)} ${round(y)}`;
    const middle = along === "x" ? (before.x + x) / 2 : (before.y + y) / 2;
    const handles =
      along === "x"
        ? [middle, before.y, middle, y].map(round).join(" ")
        : [before.x, middle, x, middle].map(round).join(" ");
    return `C${handles} ${round(x)} ${round(y)}`;
  });
  return parts.join("");
}

function round(value: number): string {
  return String(Math.round(value * 10) / 10);
}

const entities: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
  "'": "&#39;",
};

/** Characters that XML 1.0 forbids, even as entities. */
const unwritable = /[\p{Cc}\p{Cs}\ufffe\uffff]/gu;

function escaped(text: string): string {
  return text
    .replaceAll(unwritable, "\ufffd")
    .replaceAll(/[&<>"']/g, (character) => entities[character] ?? "");
}
