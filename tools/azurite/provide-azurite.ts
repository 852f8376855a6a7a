import { provideNpmTools } from "../toolchain/npm-tools";

/**
 * Installs Azurite and the Azure SDK into the cache. They are too large to be dependencies of the repository.
 *
 * @returns Their `node_modules` folder.
 */
export function provideAzurite(): Promise<string> {
  return provideNpmTools("azurite", __dirname, ["--ignore-scripts"]);
}
