import * as fs from "node:fs";
import * as path from "node:path";

/** The measured programs. Each becomes the `index.ts` of a separate project. */
export type ProgramName = "claims" | "plain";

export function sourceOf(name: ProgramName): string {
  return fs.readFileSync(path.join(__dirname, `${name}.ts`), "utf8");
}
