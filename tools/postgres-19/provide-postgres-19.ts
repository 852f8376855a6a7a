import { provideNpmTools } from "../toolchain/npm-tools";

/**
 * Installs PostgreSQL 19 into the cache.
 *
 * @returns Its `node_modules` folder.
 */
export function providePostgres19(): Promise<string> {
  return provideNpmTools("postgres-19", __dirname, ["--ignore-scripts"]);
}
