// `npm run test:mutation -- [files]` measures which changes to the guards their unit tests detect.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { onShutdown } from "../setup/shutdown.mjs";
import { count, scoreOf, type Score } from "./score";
import { Stryker } from "./stryker";
import { selectTargets } from "./targets";

const root = join(__dirname, "..", "..");

async function main(paths: readonly string[]): Promise<number> {
  const targets = selectTargets(paths, root);
  const folder = await mkdtemp(join(tmpdir(), "pulumi-cosi-mutation-"));
  const remove = () => rm(folder, { recursive: true, force: true });
  onShutdown(remove);
  try {
    const stryker = await Stryker.prepare(root, folder);
    let failed = 0;
    for (const [index, target] of targets.entries()) {
      console.log(`[${index + 1}/${targets.length}] ${target.file}`);
      const report = await stryker.run(target, (line) => {
        console.log(`  ${line}`);
      });
      const score = scoreOf(report, target.required);
      print(target.file, score);
      if (score.problems.length > 0) failed += 1;
    }
    console.log(`${targets.length - failed} passed, ${failed} failed`);
    return failed === 0 ? 0 : 1;
  } finally {
    await remove();
  }
}

function print(file: string, { mutants, percent, problems }: Score): void {
  const counts = (["detected", "survived", "disabled", "timed out"] as const).map(
    (outcome) => `${count(mutants, outcome)} ${outcome}`,
  );
  // Rounding up could show the required percentage for a file that fails.
  const shown = Math.floor(percent * 10) / 10;
  console.log(`${file}: ${shown}% (${counts.join(", ")}; ${count(mutants, "message")} in messages)`);
  const brief = (code: string) => (code.length > 100 ? `${code.slice(0, 97)}...` : code);
  for (const { outcome, line, original, replacement } of mutants) {
    if (outcome !== "detected" && outcome !== "message")
      console.log(`  line ${line}, ${outcome}: \`${brief(original)}\` to \`${brief(replacement)}\``);
  }
  for (const problem of problems) console.log(`  FAILED: ${problem}`);
}

main(process.argv.slice(2)).then(
  (code) => (process.exitCode = code),
  (error: unknown) => {
    console.error(error instanceof Error ? error.message : error);
    console.log("0 passed, 1 failed");
    process.exitCode = 1;
  },
);
