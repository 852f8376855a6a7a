/**
 * Rejects an unsupported platform before the setup starts.
 *
 * @param platform - `process.platform`.
 * @throws Error on Windows, recommending WSL.
 */
export function requireUnix(platform: string): void;
