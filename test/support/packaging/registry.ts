import { npm } from "./installed-package";

/**
 * The registry that npm is configured to use.
 *
 * @throws Error if it does not respond, because installs would hang for minutes.
 */
export async function reachableRegistry(folder: string): Promise<string> {
  const registry = (await npm(["config", "get", "registry"], folder)).trim();
  const shortTimeouts = ["--fetch-retries=1", "--fetch-timeout=20000", "--prefer-online"];
  try {
    await npm(["view", "@pulumi/pulumi", "version", ...shortTimeouts], folder);
  } catch (error) {
    throw new Error(
      "the package registry that npm is configured with does not answer, and the tests of the published form " +
        "install from it as users do; set `npm config set registry`, or run the other test files by name",
      { cause: error },
    );
  }
  return registry;
}
