import { execFile } from "node:child_process";
import { chmod, mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

import { provideTool } from "../toolchain/toolchain";
import { createRunFolder, type RunFolder } from "./run-folder";

/** The server, and the programs that `pg_upgrade` needs. */
const PROGRAMS =
  "postgres initdb pg_checksums pg_controldata pg_ctl pg_dump pg_dumpall pg_resetwal pg_restore pg_upgrade psql vacuumdb";

/** Copies a PostgreSQL from conda-forge out of the cache, which the server's user may be unable to read. */
export async function copyInstallation(
  tool: "postgres-15" | "postgres-pgvector",
): Promise<Pick<RunFolder, "remove"> & { readonly bin: string }> {
  const cached = dirname(dirname((await provideTool(tool)).path));
  const run = promisify(execFile);
  const builtIn = dirname((await run(join(cached, "bin", "pg_config"), ["--sharedir"])).stdout.trim());
  const { path, remove } = await createRunFolder("pg-programs");
  const bin = join(path, "bin");
  await chmod(path, 0o755);
  await run("cp", ["-RP", join(cached, "lib"), join(cached, "share"), path]);
  await mkdir(bin);
  for (const name of PROGRAMS.split(" ")) {
    const program = relocated(await readFile(join(cached, "bin", name)), builtIn, path);
    await writeFile(join(bin, name), program, { mode: 0o755 });
  }
  return { bin, remove };
}

/** Conda's programs contain their installation's path, in strings that are padded to make room for another one. */
function relocated(program: Buffer, from: string, to: string): Buffer {
  for (let start = program.indexOf(from); start >= 0;) {
    const end = program.indexOf(0, start);
    const text = program.toString("utf8", start, end).replaceAll(from, to);
    const length = program.fill(0, start, end).write(text, start);
    start = program.indexOf(from, start + length);
  }
  return program;
}
