import { execFileSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { librariesOf, type Image } from "../../../../tools/local/node/images";
import { copyPrograms } from "../../../../tools/local/postgres-programs";
import { provideTool } from "../../../../tools/toolchain/toolchain";

/**
 * Reads the variables of the official image. Like that image, it keeps the rules that initdb writes, which trust loopback
 * by default. The server logs its statements to the volume.
 */
const entrypoint = `
set -e
export LD_LIBRARY_PATH=/postgres/lib:/lib
unprivileged="chroot --userspec=999:999 /"
chown 999:999 /data
echo "$POSTGRES_PASSWORD" > /password
$unprivileged /postgres/bin/initdb --username="$POSTGRES_USER" --pwfile=/password --encoding=UTF8 --no-sync $POSTGRES_INITDB_ARGS
echo "host all all all scram-sha-256" >> "$PGDATA/pg_hba.conf"
exec $unprivileged /postgres/bin/postgres -h 0.0.0.0 -k "" -F -c log_statement=ddl -c log_line_prefix="%u " 2> /data/log
`;

/** An image with the tests' PostgreSQL server and psql. @param folder For its files, until it is imported. */
export async function postgresImage(name: string, folder: string): Promise<Image> {
  const programs = await copyPrograms(folder);
  // On Debian, the psql on PATH is a Perl script.
  const pgConfig = join(dirname((await provideTool("psql")).path), "pg_config");
  const psql = join(execFileSync(pgConfig, ["--bindir"], { encoding: "utf8" }).trim(), "psql");
  await writeFile(join(folder, "passwd"), "root:x:0:0::/:\npostgres:x:999:999::/:\n");
  const files = {
    ...(await librariesOf(join(programs, "postgres"))),
    ...(await librariesOf(psql)),
    "/postgres": dirname(programs),
    "/bin/psql": psql,
    "/bin/chown": "/bin/chown",
    "/bin/chroot": "/usr/sbin/chroot",
    "/etc/passwd": join(folder, "passwd"),
  };
  return { name, command: ["/bin/sh", "-c", entrypoint], files };
}
