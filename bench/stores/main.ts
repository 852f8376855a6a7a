/** `npm run bench:stores [-- --store NAME]`: measures create plus grant on real stores and prints a Markdown table. */
import { parseArgs } from "node:util";
import { parseStoreName, startLocalStore, STORE_NAMES } from "../../tools/local/store";
import { step } from "../../tools/setup/progress.mjs";
import { ToolUnavailableError } from "../../tools/toolchain/toolchain";
import { measureStore, type StoreFigures } from "./measure";

const SIZES = [100, 1000] as const;
const MAX_RATIO = 2;
const HEADINGS = [
  "store",
  "driver",
  "same calls",
  `ratio (≤ ${MAX_RATIO})`,
  "fewest calls",
  ...SIZES.map((size) => `at ${size} buckets`),
  "targets",
];

function cells({ driverMs, sameCallsMs, fewestCallsMs, bySize }: StoreFigures): string[] {
  const time = (ms: number) => `${ms.toFixed(1)} ms`;
  const ratio = driverMs / sameCallsMs;
  const counts = bySize.map(({ requests }) => requests);
  return [
    time(driverMs),
    time(sameCallsMs),
    ratio.toFixed(2),
    time(fewestCallsMs),
    ...bySize.map(({ requests, ms }) => `${requests} requests, ${time(ms)}`),
    ratio <= MAX_RATIO && Math.max(...counts) === counts[0] ? "met" : "missed",
  ];
}

async function main(): Promise<void> {
  const { values } = parseArgs({ options: { store: { type: "string", multiple: true } } });
  const rows = [HEADINGS, HEADINGS.map(() => "---")];
  for (const name of values.store?.map(parseStoreName) ?? STORE_NAMES) {
    await step(name, async ({ note }) => {
      const store = await startLocalStore(name, note);
      const figures = await measureStore(store, SIZES).finally(store.stop);
      rows.push([`${store.product} ${store.version}`, ...cells(figures)]);
    }).catch((error: unknown) => {
      if (!(error instanceof ToolUnavailableError) || values.store !== undefined) throw error;
      console.error(`Skipping ${name}: ${error.message}`);
    });
  }
  console.log(rows.map((row) => `\n| ${row.join(" | ")} |`).join(""));
}

main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
});
