import type { Step } from "../measure/cycle";
import type { Sample } from "../measure/size";
import { median } from "./median";

interface Figure {
  readonly title: string;
  readonly value: (step: Step, n: number) => number;
}

const total = (counts: Readonly<Record<string, number>>): number =>
  Object.values(counts).reduce((sum, count) => sum + count, 0);

const seconds: Figure = { title: "seconds", value: (step) => step.wallSeconds };

/** Reported for the precompiled `up` only. */
const details: readonly Figure[] = [
  { title: "program memory, MB", value: (step) => step.byRole.program.peakMegabytes },
  { title: "provider host memory, MB", value: (step) => step.byRole["provider host"].peakMegabytes },
  { title: "program CPU, seconds", value: (step) => step.byRole.program.cpuSeconds },
  { title: "provider host CPU, seconds", value: (step) => step.byRole["provider host"].cpuSeconds },
  { title: "CLI CPU, seconds", value: (step) => step.byRole.cli.cpuSeconds },
  { title: "API requests per claim", value: (step, n) => total(step.requests) / n },
  { title: "state per claim, KB", value: (step, n) => step.stateBytes / 1000 / n },
];

function rpcSeconds({ command, bare }: Sample): number {
  return { up: bare.upSeconds, destroy: bare.destroySeconds, preview: 0, refresh: 0 }[command];
}

/** A Markdown table of the medians and their ratio. */
export function tableOf(samples: readonly Sample[]): string {
  const groups = Map.groupBy(samples, ({ n, variant, command }) => `${n} | ${variant} | ${command}`);
  const rows = [...groups].flatMap(([title, group]) => {
    const detailed = group.some(({ variant, command }) => variant === "precompiled" && command === "up");
    return [seconds, ...(detailed ? details : [])].map((figure) => {
      const ours = median(group.map((sample) => figure.value(sample.ours, sample.n)));
      const baseline = median(
        group.map(
          (sample) => figure.value(sample.baseline, sample.n) + (figure === seconds ? rpcSeconds(sample) : 0),
        ),
      );
      return `| ${title}: ${figure.title} | ${ours.toFixed(1)} | ${baseline.toFixed(1)} | ${(ours / baseline).toFixed(2)} |`;
    });
  });
  return [
    "| Claims | Variant | Figure | pulumi-cosi | Baseline | Ratio |",
    "|--:|---|---|--:|--:|--:|",
    ...rows,
  ].join("\n");
}
