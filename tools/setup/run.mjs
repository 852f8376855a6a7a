#!/usr/bin/env node
/*
 * The entry point of the npm scripts. It works in a fresh checkout with only Node.js: it installs the
 * dependencies, switches to the Node version that they pin, and runs commands.ts.
 */
import { createRequire } from "node:module";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";

import { installDependencies, pinnedNodeVersion } from "./dependencies.mjs";
import { requireUnix } from "./platform.mjs";
import { step } from "./progress.mjs";
import { runChild } from "./run-child.mjs";
import { endWithParent } from "./shutdown.mjs";

const INSTALLED = "--installed";
const COMMANDS = [
  "demo",
  "test:unit",
  "test",
  "test:integration",
  "test:full",
  "test:changed",
  "test:mutation",
  "build",
  "soak",
  "bench",
  "bench:controller",
  "bench:daily",
  "bench:inventory",
  "bench:pod",
  "bench:refresh",
  "bench:status",
  "bench:stores",
];

const root = fileURLToPath(new URL("../../", import.meta.url)).replace(/\/$/, "");
const installed = process.argv[2] === INSTALLED;
const [command = "", ...args] = process.argv.slice(installed ? 3 : 2);

/** @returns {Promise<number>} the exit code */
const run = async () => {
  requireUnix(process.platform);
  if (!installed) {
    await step("dependencies", async ({ note, detail }) => detail(await installDependencies(root, note)));
    const bin = join(root, "node_modules", ".bin");
    process.env["PATH"] = [bin, process.env["PATH"]].join(delimiter);
    if (process.version !== (await pinnedNodeVersion(root))) {
      const end = await runChild(
        join(bin, "node"),
        [fileURLToPath(import.meta.url), INSTALLED, command, ...args],
        { cwd: root, ownsChildren: true },
      );
      if (end.code === null) throw new Error(`The run was ended by ${end.signal}.`);
      return end.code;
    }
  }
  const require = createRequire(import.meta.url);
  process.chdir(root);
  require("./load-typescript.cjs");
  return require("./commands.ts").runCommand(command, args, root);
};

if (!COMMANDS.includes(command)) {
  console.error(`usage: node tools/setup/run.mjs ${COMMANDS.join("|")} [arguments]`);
  process.exit(2);
}
if (!installed && process.env["npm_lifecycle_event"] !== undefined) endWithParent();
try {
  process.exitCode = await run();
} catch (error) {
  console.error(`\n${error instanceof Error ? error.message : String(error)}`);
  // CI reads the last line, even if the setup failed.
  if (command.startsWith("test")) console.log("0 passed, 1 failed");
  process.exitCode = 1;
}
