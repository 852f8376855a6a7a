// Every process checks this first. npm only warns about `engines`, and an older runtime would fail in the middle of a change.
import type { ErrorCode } from "./errors/codes";

/** The major version in the `engines` of package.json. */
export const oldestNodeVersion = 26;

/** The message for a Node.js that is too old, with its error code. */
export function nodeVersionProblem(): string | undefined {
  const { node } = process.versions;
  if (Number.parseInt(node, 10) >= oldestNodeVersion) return undefined;
  // `withCode` would make `--help` load more modules.
  const code: ErrorCode = "NodeTooOld";
  return `[${code}] Node.js ${node} is too old for pulumi-cosi. Install Node.js ${oldestNodeVersion} or later, and repeat the command.`;
}
