#!/usr/bin/env node
/*
 * The entry point of the npm scripts. It works in a fresh checkout with only Node.js: it installs the
 * dependencies, and runs commands.ts.
 */
import { createRequire } from "node:module";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";

import { installDependencies } from "./dependencies.mjs";
import { requireNode, requireUnix } from "./platform.mjs";
import { step } from "./progress.mjs";
import { endWithParent } from "./shutdown.mjs";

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
const [command = "", ...args] = process.argv.slice(2);

/** @returns {Promise<number>} the exit code */
const run = async () => {
  requireUnix(process.platform);
  requireNode(process.versions.node);
  await step("dependencies", async ({ note, detail }) => detail(await installDependencies(root, note)));
  process.env["PATH"] = [join(root, "node_modules", ".bin"), process.env["PATH"]].join(delimiter);
  const require = createRequire(import.meta.url);
  process.chdir(root);
  require("./load-typescript.cjs");
  return require("./commands.ts").runCommand(command, args, root);
};

if (!COMMANDS.includes(command)) {
  console.error(`usage: node tools/setup/run.mjs ${COMMANDS.join("|")} [arguments]`);
  process.exit(2);
}
if (process.env["npm_lifecycle_event"] !== undefined) endWithParent();
try {
  process.exitCode = await run();
} catch (error) {
  console.error(`\n${error instanceof Error ? error.message : String(error)}`);
  // CI reads the last line, even if the setup failed.
  if (command.startsWith("test")) console.log("0 passed, 1 failed");
  process.exitCode = 1;
}
