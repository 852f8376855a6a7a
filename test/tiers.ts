import { readdirSync } from "node:fs";

/** The test commands, from the cheapest files to the most expensive ones. */
export const tiers = ["test:unit", "test", "test:integration", "test:full"] as const;
export type Tier = (typeof tiers)[number];

/** The tiers whose files each command runs. `.ci/run` runs `test` and `test:integration`, which do not overlap. */
const CONTENTS: Readonly<Record<Tier, readonly Tier[]>> = {
  "test:unit": ["test:unit"],
  test: ["test:unit", "test"],
  "test:integration": ["test:integration"],
  "test:full": tiers,
};

/** The first command that runs a file, given by its path from the repository root. A soak file needs the tools of `test:full`. */
export function tierOf(file: string): Tier {
  if (file.endsWith(".full.test.ts") || isSoakFile(file)) return "test:full";
  if (file.endsWith(".smoke.test.ts")) return "test";
  return /\/integration\/|\.integration\.test\.ts$/.test(file) ? "test:integration" : "test:unit";
}

/** The files that a command runs, as paths from the repository root. */
export function testFiles(command: Tier): string[] {
  return allFiles().filter((file) => !isSoakFile(file) && CONTENTS[command].includes(tierOf(file)));
}

/** The files that only `npm run soak` runs. */
export const soakFiles = (): string[] => allFiles().filter(isSoakFile);

const isSoakFile = (file: string): boolean => file.endsWith(".soak.test.ts");

const allFiles = (): string[] =>
  readdirSync(__dirname, { recursive: true, encoding: "utf8" })
    .map((file) => `test/${file}`)
    .filter((file) => file.endsWith(".test.ts"))
    .sort();
