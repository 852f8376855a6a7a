/**
 * Set inside tests: the comma-separated tools that were installed before mocha started, or `*` if mocha was started
 * directly.
 */
export const providedToolsVariable = "PULUMI_COSI_PROVIDED_TOOLS";

/**
 * False inside a test, where a download would count against the test's timeout.
 *
 * @throws Error if the test's tier does not list the tool. This does not depend on the cache, which would hide it.
 */
export function mayInstall(name: string, environment: Readonly<NodeJS.ProcessEnv> = process.env): boolean {
  const provided = environment[providedToolsVariable];
  if (provided === undefined) return true;
  if (provided === "*" || provided.split(",").includes(name)) return false;
  throw new Error(
    `A test uses ${name}, which was not installed before the tests started. ` +
      "Add it to the test's tier in tools/setup/required-tools.ts.",
  );
}
