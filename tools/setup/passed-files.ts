import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { contentHash } from "./content-hash.mjs";

/** Records which test files have passed on the current sources, so that `--resume` can leave them out. */
export class PassedFiles {
  private constructor(
    private readonly folder: string,
    /** Identifies the sources and the settings. Absent outside a git checkout, where nothing is recorded. */
    private readonly key: string | undefined,
  ) {}

  /** @param settings - What else decides which tests a file has, such as the selected stores. */
  static async open(root: string, settings: readonly string[]): Promise<PassedFiles> {
    const folder = join(root, ".setup", "passed");
    mkdirSync(folder, { recursive: true });
    return new PassedFiles(folder, await keyOf(root, settings));
  }

  /** The number of tests that passed in the file, or `undefined` if the file has to run. */
  testsOf(file: string): number | undefined {
    const path = this.#pathOf(file);
    const [key, tests] = existsSync(path) ? readFileSync(path, "utf8").split(" ") : [];
    return key === this.key && tests !== undefined ? Number(tests) : undefined;
  }

  record(file: string, tests: number): void {
    if (this.key !== undefined) writeFileSync(this.#pathOf(file), `${this.key} ${tests}`);
  }

  forget(file: string): void {
    rmSync(this.#pathOf(file), { force: true });
  }

  #pathOf(file: string): string {
    return join(this.folder, encodeURIComponent(file));
  }
}

/** A hash of the commit, the uncommitted changes and the settings. */
async function keyOf(root: string, settings: readonly string[]): Promise<string | undefined> {
  const git = (...args: string[]) =>
    execFileSync("git", args, { cwd: root, encoding: "utf8", stdio: "pipe", maxBuffer: Infinity });
  let tracked: string[];
  let untracked: string[];
  try {
    tracked = [git("rev-parse", "HEAD"), git("diff", "--binary", "--no-ext-diff", "HEAD", "--")];
    untracked = git("ls-files", "-z", "--others", "--exclude-standard").split("\0").slice(0, -1);
  } catch {
    return undefined;
  }
  return contentHash(root, untracked, [...tracked, ...settings]);
}
