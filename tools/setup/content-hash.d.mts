/**
 * Hashes the names and contents of files and folders, but not their timestamps.
 *
 * @param root - The base folder of `paths`.
 * @param paths - Files and folders below `root`, in any order. They may be missing. `node_modules` is
 * excluded.
 * @param salt - Anything else that the result depends on.
 * @returns 16 hexadecimal digits.
 */
export function contentHash(
  root: string,
  paths: readonly string[],
  salt?: readonly string[],
): Promise<string>;

/** All files below a folder, relative to it, sorted; none when it is absent. `node_modules` is left out. */
export function filesBelow(folder: string): Promise<string[]>;
