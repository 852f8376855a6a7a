import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";

import { rustfsVariable } from "../../setup/required-tools";
import { ToolUnavailableError } from "../../toolchain/toolchain";
import { versionOf } from "../../toolchain/user-source";
import { directFetch } from "../direct-fetch";
import type { StoreRecipe } from "./recipe";

/**
 * Finds the program that the user has named. No command builds RustFS, because that takes an hour.
 *
 * @throws ToolUnavailableError if the variable is not set. A wrong path is an ordinary error, so it skips no test.
 */
export async function provideRustfs(): Promise<{ path: string; version: string; source: string }> {
  const named = process.env[rustfsVariable] ?? "";
  if (named === "")
    throw new ToolUnavailableError(
      { name: "RustFS", remedy: `set ${rustfsVariable}` },
      `Set ${rustfsVariable} to the path of the rustfs program.`,
    );
  const path = resolve(named);
  const version = await versionOf(path, ["--version"]);
  if (version === undefined)
    throw new Error(`${rustfsVariable} names ${path}, which does not report a version.`);
  return { path, version, source: "yours" };
}

export const rustfs: StoreRecipe = {
  product: "RustFS",
  backend: "minio",
  ports: 1,
  async start({ folder, access, start }) {
    const { path, version } = await provideRustfs();
    const data = join(folder, "data");
    await mkdir(data);
    await start({
      name: "rustfs",
      command: path,
      args: ["server", data],
      cwd: folder,
      env: {
        HOME: folder,
        RUSTFS_ACCESS_KEY: access.accessKeyId,
        RUSTFS_SECRET_KEY: access.secretAccessKey,
        // By default, it listens on all interfaces, serves a console and asks its makers' site for updates.
        RUSTFS_ADDRESS: new URL(access.endpoint).host,
        RUSTFS_CONSOLE_ENABLE: "false",
        RUSTFS_CHECK_UPDATE: "false",
        // For an unoptimized build.
        RUSTFS_RUNTIME_THREAD_STACK_SIZE: String(64 * 2 ** 20),
      },
      ready: async () => (await directFetch(`${access.endpoint}/health/ready`)).ok,
    });
    return { version };
  },
};
