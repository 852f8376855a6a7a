import { cp, mkdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";

import { lastLines, runChild } from "../setup/run-child.mjs";
import { provideNpmTools } from "../toolchain/npm-tools";
import type { FileReport } from "./score";
import type { Target } from "./targets";

const notCopied = ["node_modules", ".git", ".setup", "dist"];
const progressIntervalMs = 30_000;

/** Runs StrykerJS in a copy of the checkout, so that even a killed run leaves no mutant in the user's sources. */
export class Stryker {
  private constructor(
    private readonly modules: string,
    private readonly copy: string,
  ) {}

  /** Installs Stryker into the cache, and copies the checkout with its uncommitted changes into an empty folder. */
  static async prepare(root: string, folder: string): Promise<Stryker> {
    const modules = await provideNpmTools("stryker", __dirname, ["--ignore-scripts"]);
    const copy = join(folder, "checkout");
    await cp(root, copy, {
      recursive: true,
      dereference: true,
      filter: (path) => path === root || !notCopied.includes(basename(path)),
    });
    // Stryker's runner takes mocha from the working folder, and cannot load mocha 12. Node looks in the nearest
    // node_modules first, so it finds mocha 11 there, and every other package one folder up.
    await mkdir(join(copy, "node_modules"));
    await symlink(join(modules, "mocha"), join(copy, "node_modules", "mocha"));
    await symlink(join(root, "node_modules"), join(folder, "node_modules"));
    return new Stryker(modules, copy);
  }

  /**
   * @param onProgress Receives Stryker's latest line at intervals.
   * @throws Error with Stryker's output if it fails, as it does if a test fails without any mutant.
   */
  async run(target: Target, onProgress: (line: string) => void): Promise<FileReport> {
    const [config, report, log] = [this.#file("config.json"), this.#file("report.json"), this.#file("log")];
    await rm(report, { force: true });
    await writeFile(config, JSON.stringify(this.#configOf(target, report)));
    const program = join(this.modules, "@stryker-mutator", "core", "bin", "stryker.js");
    const timer = setInterval(() => void lastLines(log, 1).then(onProgress), progressIntervalMs);
    const options = { cwd: this.copy, log };
    const { code } = await runChild(process.execPath, [program, "run", config], options).finally(() => {
      clearInterval(timer);
    });
    if (code !== 0) throw new Error(`Stryker failed for ${target.file}:\n${await lastLines(log)}`);
    const { files } = JSON.parse(await readFile(report, "utf8")) as { files: Record<string, FileReport> };
    return files[target.file] ?? { source: "", mutants: [] };
  }

  #file(name: string): string {
    return join(this.copy, "..", `stryker.${name}`);
  }

  #configOf(target: Target, report: string): object {
    return {
      mutate: [target.file],
      testRunner: "mocha",
      mochaOptions: { spec: target.tests },
      coverageAnalysis: "perTest",
      // The copy already is a sandbox, and the tests load TypeScript without a type check.
      inPlace: true,
      disableTypeChecks: false,
      concurrency: 1,
      // Stryker also stops an endless loop by counting, so this limit can be too long for a busy machine to reach.
      timeoutMS: 60_000,
      reporters: ["json", "progress-append-only"],
      jsonReporter: { fileName: report },
    };
  }
}
