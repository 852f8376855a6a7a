/**
 * Loads one entry point from the working directory and prints the cost as JSON. Run it in a new process. It measures
 * CPU time, which excludes other processes.
 */
import { statSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

const [entry] = process.argv.slice(2);
const require = createRequire(join(process.cwd(), "program.js"));
const before = process.cpuUsage();
require(entry);
const { user, system } = process.cpuUsage(before);
const bytes = Object.fromEntries(Object.keys(require.cache).map((file) => [file, statSync(file).size]));
process.stdout.write(JSON.stringify({ milliseconds: (user + system) / 1000, bytes }));
