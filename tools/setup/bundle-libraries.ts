import { writeBundle } from "./bundle";

const entry = `export { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
export { distance as editDistance } from "fastest-levenshtein";
export { default as pLimit } from "p-limit";
export { default as pRetry } from "p-retry";
export { default as pTimeout } from "p-timeout";
export { quote as shellWord } from "shlex";
`;

const types = `${entry}export type { LimitFunction } from "p-limit";
`;

/**
 * Bundles the small libraries that the package uses. Most are ES modules, which Jest cannot
 * `require`. Their types are not shipped, so no exported declaration may name one.
 */
export function bundleLibraries(root: string, folder: string): Promise<void> {
  return writeBundle(root, folder, { entry, types });
}
