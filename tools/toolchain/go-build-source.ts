import { execFile } from "node:child_process";
import { chmod, copyFile, cp, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { promisify } from "node:util";

import { lastLines, runChild } from "../setup/run-child.mjs";
import { openLedger } from "../local/process-ledger";
import { goBuildEnvironment } from "./go-profile";
import { countPackages, listStalePackages, reportProgress } from "./go-progress";
import { isGoTool, type GoRecipe, type GoTool } from "./tool";
import type { ToolCache } from "./tool-cache";
import type { Report, ToolSource } from "./tool-source";

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Builds a tool into the cache from its pinned module in tools/go.
 *
 * @param environment - Selects `go` through PATH. GOPROXY, GOTOOLCHAIN and similar variables are passed on.
 */
export function goBuildSource(cache: ToolCache, environment: Environment): ToolSource {
  return {
    label: "built",
    description: `go build of ${cache.modules}`,
    find: async (tool, report) => {
      if (!isGoTool(tool)) return { reason: "it has no pinned Go module" };
      const goEnvironment = { ...environment, ...goBuildEnvironment(cache.profile) };
      if (!(await hasGo(goEnvironment))) {
        return {
          reason: "go is not on your PATH",
          remedy: "install Go 1.27 or later from https://go.dev/dl/ and run the same command again",
        };
      }
      const log = join(cache.folder, "logs", `${tool.name}.log`);
      // Opening the ledger stops orphaned builds, which would write to the same folder.
      const ledger = await openLedger();
      try {
        const path = await cache.add(
          tool,
          async (folder) => {
            report(`building ${tool.name} ${tool.version} from its Go module`);
            const onStart = (pid: number) => {
              ledger.recordProcess(`go build ${tool.name}`, pid);
            };
            await build({ tool, modules: cache.modules, folder, env: goEnvironment, log, onStart, report });
          },
          report,
        );
        return { path, version: tool.version, profile: cache.profile };
      } catch (error) {
        return {
          reason: error instanceof Error ? error.message : String(error),
          remedy: `see ${log}, fix the reported problem and run the same command again`,
        };
      }
    },
  };
}

async function hasGo(environment: Environment): Promise<boolean> {
  return promisify(execFile)("go", ["version"], { env: { ...environment } }).then(
    () => true,
    () => false,
  );
}

interface Build {
  readonly tool: GoTool;
  readonly modules: string;
  /** The output folder. */
  readonly folder: string;
  readonly env: Environment;
  readonly log: string;
  readonly onStart: (pid: number) => void;
  readonly report: Report;
}

async function build(job: Build): Promise<void> {
  const { tool, folder } = job;
  // The temporary files of a killed build are deleted with the folder.
  const work = join(folder, "work");
  await mkdir(work);
  const module = join(job.modules, tool.go.module);
  const source =
    tool.go.embedded === undefined ? module : await copyWithEmbedded(job, tool.go.embedded, module, work);
  const output = join(folder, tool.name);
  await go(job, source, work, [...listStalePackages, tool.go.package]);
  const stopReports = reportProgress(job.log, countPackages(job.log), job.report);
  const args = ["build", "-o", output, "-v", "-ldflags", tool.go.ldflags, tool.go.package];
  await go(job, source, work, args).finally(stopReports);
  const { beside } = tool.go;
  if (beside !== undefined) {
    await copyFile(
      join(await folderOf(job, beside.module, work), beside.file),
      join(folder, basename(beside.file)),
    );
  }
  await rm(work, { recursive: true, force: true });
}

async function go(job: Build, cwd: string, work: string, args: readonly string[]): Promise<void> {
  const env = { ...job.env, GOTMPDIR: work };
  const { code } = await runChild("go", args, { cwd, env, log: job.log, onStart: job.onStart });
  if (code === 0) return;
  const output = (await lastLines(job.log, 15)).replace(/^/gm, "      ");
  throw new Error(`go ${args[0] ?? ""} failed (exit code ${code ?? "none"}):\n${output}`);
}

/** Downloads a module that the tool's module requires, and returns its folder in Go's cache. */
async function folderOf(job: Build, required: string, work: string): Promise<string> {
  const cwd = join(job.modules, job.tool.go.module);
  await go(job, cwd, work, ["mod", "download", required]);
  const list = ["list", "-m", "-f", "{{.Dir}}", required];
  const { stdout } = await promisify(execFile)("go", list, { cwd, env: { ...job.env } });
  return stdout.trim();
}

/** Copies the module and its embedded files, so that neither the repository nor Go's cache is modified. */
async function copyWithEmbedded(
  job: Build,
  embedded: NonNullable<GoRecipe["embedded"]>,
  module: string,
  work: string,
): Promise<string> {
  const source = join(work, "source");
  await cp(module, source, { recursive: true });
  const required = await folderOf(job, embedded.module, work);
  for (const file of embedded.files) {
    const target = join(source, basename(file));
    await copyFile(join(required, file), target);
    // Go's module cache is read-only, and a copy keeps the mode.
    await chmod(target, 0o644);
  }
  const versioned = join(source, embedded.versioned);
  const schema: unknown = JSON.parse(await readFile(versioned, "utf8"));
  await writeFile(versioned, JSON.stringify(Object.assign({}, schema, { version: job.tool.version })));
  return source;
}
