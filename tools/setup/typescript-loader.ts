import { join } from "node:path";

/** The module to pass to Node's `--require`, so that a child process can load TypeScript. */
export const typescriptLoader = join(__dirname, "load-typescript.cjs");
