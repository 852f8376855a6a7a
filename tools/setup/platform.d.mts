/**
 * Rejects an unsupported platform before the setup starts.
 *
 * @param platform - `process.platform`.
 * @throws Error on Windows, recommending WSL.
 */
export function requireUnix(platform: string): void;

/**
 * Rejects a Node.js that is older than the `engines` of package.json, about which npm only warns.
 *
 * @param version - `process.versions.node`.
 */
export function requireNode(version: string): void;
