/**
 * Makes node_modules match package-lock.json: `npm ci`, unless it does already. One run at a time per checkout.
 *
 * It matches if the stamp in node_modules is for the same package.json files, lock file and platform, or, after the
 * user's own `npm ci` or `npm install`, if npm's record of installed packages matches the lock file.
 *
 * @param root - The folder of package.json.
 * @param say - Receives progress messages.
 * @returns "up to date" or "installed".
 * @throws Error with the end of npm's output when `npm ci` fails.
 */
export function installDependencies(root: string, say: (text: string) => void): Promise<string>;
