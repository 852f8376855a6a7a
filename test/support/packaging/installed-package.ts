import { execFile } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { tools } from "../../../tools/toolchain/tools";

const repository = path.join(__dirname, "..", "..", "..");

/** The result of a process. */
export interface ProcessResult {
  readonly code: number;
  /** Standard output and standard error. */
  readonly text: string;
}

/** Runs a program until it exits, with any exit code. */
export function runProgram(
  program: string,
  args: readonly string[],
  options: {
    readonly cwd: string;
    readonly env?: NodeJS.ProcessEnv;
    /** Milliseconds until the program is killed. Unlimited by default. */
    readonly timeout?: number;
  },
): Promise<ProcessResult & { readonly stdout: string }> {
  return new Promise((resolve) => {
    execFile(program, args, { ...options, maxBuffer: 64 * 1024 * 1024 }, (error, stdout, stderr) => {
      const code = error === null ? 0 : typeof error.code === "number" ? error.code : 1;
      resolve({ code, text: stdout + stderr, stdout });
    });
  });
}

/** The result of `npm pack`. The repository must be built first. */
export interface Tarball {
  readonly file: string;
  /** Paths of the files in it. */
  readonly contents: readonly string[];
}

/**
 * Packs a package into a folder.
 *
 * @param source A package folder, built by its npm scripts. Defaults to the repository's existing build, or to the
 * tarball that `PULUMI_COSI_TEST_TARBALL` names, which npm copies unchanged.
 */
export async function pack(folder: string, source?: string): Promise<Tarball> {
  const asItIs =
    source === undefined ? [process.env["PULUMI_COSI_TEST_TARBALL"] ?? ".", "--ignore-scripts"] : [];
  const args = ["pack", "--json", ...asItIs, "--pack-destination", folder];
  const printed = await npm(args, source ?? repository);
  // Script output precedes the JSON.
  const listing = printed.slice(printed.search(/^[[{]/m));
  // A list before npm 12, and an object by package name since.
  const [packed] = Object.values(
    JSON.parse(listing) as Record<string, { filename: string; files: { path: string }[] }>,
  );
  if (packed === undefined) throw new Error(`npm pack made nothing: ${listing}`);
  return { file: path.join(folder, packed.filename), contents: packed.files.map((entry) => entry.path) };
}

/** Installs tarballs, their dependencies and TypeScript in a folder that is independent of the repository. */
export async function install(tarball: Tarball | readonly Tarball[], folder: string): Promise<void> {
  fs.rmSync(path.join(folder, "node_modules"), { force: true });
  const manifest = fs.readFileSync(path.join(repository, "package.json"), "utf8");
  const { devDependencies } = JSON.parse(manifest) as { devDependencies: Record<string, string> };
  const compiler = ["typescript", "ts-node"].map((name) => `${name}@${devDependencies[name] ?? "latest"}`);
  const quiet = ["--prefer-offline", "--no-audit", "--no-fund", "--ignore-scripts"];
  const files = [tarball].flat().map(({ file }) => file);
  // Matches the plugin version in the toolchain.
  const kubernetes = `@pulumi/kubernetes@${tools["pulumi-resource-kubernetes"].version}`;
  await npm(["install", ...files, kubernetes, ...compiler, "--prefix", folder, ...quiet], folder);
}

/**
 * Runs npm and returns its standard output.
 *
 * @throws Error with the full output if it fails.
 */
export async function npm(args: readonly string[], cwd: string): Promise<string> {
  // npm sets this for its scripts. Otherwise npm is looked up on PATH.
  const script = process.env["npm_execpath"];
  const { code, text, stdout } =
    script?.endsWith(".js") === true
      ? await runProgram(process.execPath, [script, ...args], { cwd })
      : await runProgram("npm", args, { cwd });
  if (code !== 0) throw new Error(`npm ${args.join(" ")} ended with ${String(code)}:\n${text}`);
  return stdout;
}
