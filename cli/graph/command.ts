import * as fs from "node:fs";
import { errorText } from "../../provider/util/error-text";
import type { Command } from "../command";
import { exitCodes } from "../exit-codes";
import { exportState } from "../exported-state";
import { InputError, limitsText, maxStackMiB } from "../input";
import { parseStackArguments, readStackSource } from "../stack-source";
import { UsageError } from "../usage-error";
import { accessDiagram } from "./access";
import { collapseSimilar } from "./collapse";
import { dependencyDiagram, orderDiagram, type Diagram } from "./diagram";
import { renderMermaid } from "./mermaid";
import { readResources } from "./resources";
import { buildGraph, type StackGraph } from "./stack-graph";
import { maxSvgBoxes, renderSvg } from "./svg";

const help = `Usage: pulumi-cosi graph [options] [file | - | -- <pulumi arguments>]

Draw a stack's drivers, classes, claims, buckets, accesses, Secrets and workloads, and what a
destroy does to each. Needs no driver or cluster and prints no secrets.

Examples:
  pulumi-cosi graph                    Run pulumi stack export in this directory
  pulumi-cosi graph -- --version 7     Pass arguments to pulumi stack export
  pulumi-cosi graph state.json         Read an exported state
  pulumi preview --json --show-sames | pulumi-cosi graph -
                                       Draw the planned changes

Options:
  --stack <name>         The stack (default: the current one)
  --format mermaid|svg   Output format (default: mermaid). An SVG has at most ${maxSvgBoxes} boxes
  --out <file>           Output file (default: standard output)
  --access               Draw who may do what: Secrets, keys with their rights, and buckets
  --order                Draw only the destroy steps
  --compact              Use the program's names, and leave out IDs, frames and destroy steps
  --all                  Do not collapse four or more similar resources into one
  -h, --help             Show this help

${limitsText(maxStackMiB)}
Exit codes: 0 success, 2 invalid arguments, 3 unreadable input or unwritable output.
`;

const flags = {
  format: { type: "string", default: "mermaid" },
  out: { type: "string" },
  access: { type: "boolean", default: false },
  order: { type: "boolean", default: false },
  compact: { type: "boolean", default: false },
  all: { type: "boolean", default: false },
  help: { type: "boolean", short: "h", default: false },
} as const;

/** `pulumi-cosi graph`. */
export const command: Command = {
  run: async (args, terminal) => {
    const { values, source } = parseStackArguments(args, flags);
    if (values.help) {
      terminal.out(help);
      return exitCodes.ok;
    }
    const { format, out } = values;
    if (format !== "mermaid" && format !== "svg") {
      throw new UsageError(`Invalid --format ${JSON.stringify(format)}. Use one of: mermaid, svg.`);
    }
    const [picture, other] = (["access", "order", "compact"] as const).filter((name) => values[name]);
    if (other !== undefined)
      throw new UsageError(`--${picture} and --${other} draw different pictures. Pass one of them.`);
    const resources = readResources(...(await readStackSource(source, terminal, exportState)));
    const diagram = values.access ? accessDiagram(resources) : buildDiagram(buildGraph(resources), values);
    if (diagram.boxes.length === 0) throw new InputError("The stack has no buckets, databases or keys.");
    const text = format === "svg" ? renderSvg(diagram) : renderMermaid(diagram);
    if (out === undefined) terminal.out(text);
    else writeFile(out, text);
    return exitCodes.ok;
  },
};

function buildDiagram(
  graph: StackGraph,
  { order, compact, all }: Record<"order" | "compact" | "all", boolean>,
): Diagram {
  if (graph.nodes.length === 0) throw new InputError("The stack has no pulumi-cosi resources.");
  if (!order) {
    const shown = all ? { ...graph, more: new Map() } : collapseSimilar(graph);
    return dependencyDiagram(shown, compact ? "compact" : "full");
  }
  if (graph.nodes.every(({ onDestroy }) => onDestroy === undefined)) {
    throw new InputError(
      "--order needs the unchanged resources too. Use pulumi preview --json --show-sames.",
    );
  }
  return orderDiagram(graph, all);
}

function writeFile(file: string, text: string): void {
  try {
    fs.writeFileSync(file, text);
  } catch (error) {
    throw new InputError(`${file} cannot be written: ${errorText(error)}`);
  }
}
