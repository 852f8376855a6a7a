import { execFile } from "node:child_process";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";

import { contentHash } from "../setup/content-hash.mjs";
import { lastLines, runChild, type ChildOptions } from "../setup/run-child.mjs";
import { addEntry } from "../toolchain/cache-entry";
import { cacheFolder } from "../toolchain/cache-folder";
import { goBuildEnvironment, goProfile } from "../toolchain/go-profile";
import { mayInstall } from "../toolchain/inside-tests";
import { provideTool, ToolUnavailableError } from "../toolchain/toolchain";
import { isExecutable } from "../toolchain/user-source";

type EnvironmentName = "python-packages" | "python-clients" | "moto";

/**
 * Installs this folder's requirements.txt into a virtual environment in the cache.
 *
 * @returns the folder of the environment.
 * @throws ToolUnavailableError if Python, its venv module or a package is missing.
 */
export function providePythonPackages(): Promise<string> {
  return provideEnvironment("python-packages", __dirname);
}

/** Like {@link providePythonPackages}, for moto, which imitates AWS. */
export function provideMoto(): Promise<string> {
  return provideEnvironment("moto", join(__dirname, "..", "moto"));
}

/** Like {@link providePythonPackages}, for the Python clients of the application suite. */
export function providePythonClients(): Promise<string> {
  return provideEnvironment("python-clients", join(__dirname, "..", "applications"));
}

async function provideEnvironment(name: EnvironmentName, source: string): Promise<string> {
  const mayDownload = mayInstall(name);
  const python = await provideTool("python3");
  const hash = await contentHash(source, ["requirements.txt"], [python.path, python.version]);
  const entry = join(cacheFolder(), "python", hash);
  return addEntry(entry, {
    find: async () => ((await isExecutable(join(entry, "bin", "python"))) ? entry : undefined),
    make: async (folder) => {
      if (!mayDownload) throw new Error("It is not in the cache. Run `npm run test:full`.");
      await run(python.path, ["-m", "venv", folder], name);
      const install = ["install", "--no-deps", "--requirement", join(source, "requirements.txt")];
      await run(join(folder, "bin", "python"), ["-m", "pip", ...install], name);
    },
    onWait: () => undefined,
  }).catch(rethrowAsUnavailable(name));
}

/**
 * Downloads and compiles the packages that the Go example pins, into Go's own caches. The flags are those of the
 * toolchain's builds, so a build of the Pulumi CLI has already compiled most of them.
 *
 * @returns the variables with which `go` uses these caches, with any HOME and without a network.
 * @throws ToolUnavailableError if Go or a package is missing.
 */
export async function provideGoPackages(): Promise<Record<string, string>> {
  return goVariables(mayInstall("go-packages")).catch(rethrowAsUnavailable("go-packages"));
}

async function goVariables(mayDownload: boolean): Promise<Record<string, string>> {
  const sdk = "github.com/pulumi/pulumi/sdk/v3/go/pulumi/config";
  const cwd = join(__dirname, "..", "..", "examples", "other-languages", "go");
  const variables = goBuildEnvironment(goProfile(process.env));
  const options = { cwd, env: { ...process.env, ...variables } };
  if (mayDownload) await run("go", ["build", sdk], "go-packages", options);
  const { stdout } = await promisify(execFile)("go", ["env", "GOROOT", "GOCACHE", "GOMODCACHE"], options);
  const [root = "", GOCACHE = "", GOMODCACHE = ""] = stdout.split("\n");
  const { CGO_ENABLED, GOFLAGS, GOWORK } = variables;
  const PATH = [join(root, "bin"), process.env["PATH"]].join(delimiter);
  const offline = {
    CGO_ENABLED,
    GOFLAGS,
    GOWORK,
    GOCACHE,
    GOMODCACHE,
    GOPROXY: "off",
    GOTOOLCHAIN: "local",
    PATH,
  };
  // Fails if a module has not been downloaded.
  await promisify(execFile)("go", ["list", "-deps", sdk], { cwd, env: { ...process.env, ...offline } });
  return offline;
}

function rethrowAsUnavailable(name: EnvironmentName | "go-packages"): (cause: unknown) => never {
  const remedy = name === "go-packages" ? "install Go" : "install Python with its venv module";
  return (cause) => {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new ToolUnavailableError({ name, remedy }, `${name} is unavailable. ${reason}`, { cause });
  };
}

async function run(
  command: string,
  args: readonly string[],
  name: string,
  options: ChildOptions = {},
): Promise<void> {
  const log = join(cacheFolder(), "logs", `${name}.log`);
  const { code } = await runChild(command, args, { ...options, log });
  if (code === 0) return;
  throw new Error(
    `${command} ${args.join(" ")} failed (exit code ${code ?? "none"}):\n${await lastLines(log)}`,
  );
}
