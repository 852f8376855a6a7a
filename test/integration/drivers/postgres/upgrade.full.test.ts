import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { startLocalPostgres, type LocalPostgres } from "../../../../tools/local/postgres";
import { environmentOf } from "../../../../tools/local/postgres-access";
import { copyInstallation } from "../../../../tools/local/postgres-installation";
import { serverIdentity } from "../../../../tools/local/postgres-programs";
import { PostgresAdmin, type Login } from "../../../drivers/postgres/support/postgres-admin";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";
import { outcome } from "./core-fixture";
import { coreAt } from "./fixture";

describe("a server that pg_upgrade has taken from PostgreSQL 15 to 18", function () {
  this.timeout(300_000);
  const cleanups: (() => unknown)[] = [];
  /** Each is an administrator without superuser rights, and the name of its database. */
  const administrators = ["current", "earlier", "unprepared"] as const;
  const modes = ["admin", "readwrite", "readonly", "connect"];
  const logins = new Map<string, Login>();
  let server: LocalPostgres, admin: PostgresAdmin;

  const driverOf = (user: string) => coreAt(environmentOf({ ...server, user, password: "own" }));
  const loginOf = (database: string, mode: string) => logins.get(`${database}-${mode}`) ?? assert.fail();

  async function grant(database: string, mode: string, generation: number): Promise<void> {
    const [lineage, parameters] = [
      `${database}-${mode}`,
      new Map(Object.entries({ mode, stableRole: "true" })),
    ];
    const user = `${lineage}-${generation}`;
    const { password } = await driverOf(database).accounts.grant(database, user, parameters, undefined, {
      lineage,
    });
    logins.set(lineage, { database, user, password });
  }

  before(async function () {
    const old = await skipIfUnavailable(this, "postgres-15", copyInstallation("postgres-15"));
    cleanups.unshift(old.remove);
    const next = await skipIfUnavailable(this, "postgres-pgvector", copyInstallation("postgres-pgvector"));
    cleanups.unshift(next.remove);
    const before = await startLocalPostgres({ installation: old.bin });
    cleanups.unshift(before.stop);
    [server, admin] = [before, new PostgresAdmin(before)];
    for (const name of administrators) {
      await admin.query(`CREATE ROLE ${name} LOGIN PASSWORD 'own' CREATEDB CREATEROLE`);
      await driverOf(name).deployments.create(name, new Map([["onDelete", "drop"]]));
      for (const mode of modes) await grant(name, mode, 1);
      await admin.queryAs(loginOf(name, "readwrite"), "CREATE TABLE items AS SELECT 'tea' AS item");
    }
    // Releases up to 0.5.0 left the option out.
    await admin.query(
      "UPDATE pg_auth_members SET admin_option = false WHERE member IN ('earlier'::regrole, 'unprepared'::regrole)",
    );
    await driverOf("earlier").deployments.updateSettings("earlier", new Map([["connectionLimit", "20"]]), [
      "connectionLimit",
    ]);

    const oldData = String((await admin.query("SHOW data_directory"))[0]?.["data_directory"]);
    const run = (program: string, args: string[], data: string) =>
      promisify(execFile)(program, args, {
        cwd: dirname(data),
        env: { PATH: process.env["PATH"], LC_ALL: "C", PGPASSWORD: before.password },
        ...serverIdentity(),
      });
    await run(join(old.bin, "pg_ctl"), ["stop", "--pgdata", oldData], oldData);
    server = await startLocalPostgres({
      installation: next.bin,
      password: before.password,
      beforeStart: async (data) => {
        await run(join(next.bin, "pg_checksums"), ["--disable", "--no-sync", data], data);
        // The servers that pg_upgrade starts listen only on a socket in its working directory.
        await run(
          join(next.bin, "pg_upgrade"),
          ["-b", old.bin, "-d", oldData, "-D", data, "-U", before.user, "--no-sync"],
          data,
        );
      },
    });
    cleanups.unshift(server.stop);
    admin = new PostgresAdmin(server);
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  async function assertRotatesAndDeletes(name: string): Promise<void> {
    const { accounts, deployments } = driverOf(name);
    for (const mode of modes) {
      const old = loginOf(name, mode);
      assert.equal(await admin.errorCodeOf(old), undefined);
      await grant(name, mode, 2);
      await accounts.revoke(name, old.user);
      assert.equal(await admin.errorCodeOf(old), "28P01");
      assert.equal(
        await admin.errorCodeOf(loginOf(name, mode), "TABLE items"),
        mode === "connect" ? "42501" : undefined,
      );
    }
    for (const mode of modes) await accounts.revoke(name, loginOf(name, mode).user);
    await deployments.delete(name);
    assert.deepEqual(await admin.roles(name), [name]);
  }

  it("rotates and revokes the logins of this release", () => assertRotatesAndDeletes("current"));

  it("does so for those of an earlier release, after any change on version 15", () =>
    assertRotatesAndDeletes("earlier"));

  it("otherwise gives the statement that repairs them", async () => {
    const name = "unprepared";
    const revoke = await outcome(driverOf(name).accounts.revoke(name, loginOf(name, "admin").user));
    const [repair, sameRepair] = [revoke, await outcome(grant(name, "admin", 2))].map(
      (message) => /^permission-denied: .*superuser run `(.*)`/.exec(message)?.[1] ?? assert.fail(message),
    );
    assert.equal(repair, sameRepair);
    await admin.query(repair ?? "");
    await assertRotatesAndDeletes(name);
  });

  it("installs pgvector, whose index the application can use", async () => {
    const { deployments, accounts } = coreAt({
      ...server.environment,
      POSTGRES_DRIVER_ALLOWED_EXTENSIONS: "vector",
    });
    await deployments.create("search", new Map([["extensions", "vector"]]));
    const { password } = await accounts.grant("search", "app", new Map([["mode", "admin"]]));
    const app = { database: "search", user: "app", password };
    await admin.queryAs(
      app,
      `CREATE TABLE items (id int, v vector(2)); CREATE INDEX ON items USING hnsw (v vector_l2_ops);
       INSERT INTO items VALUES (1, '[0,0]'), (2, '[5,5]')`,
    );
    assert.deepEqual(await admin.queryAs(app, "SELECT id FROM items ORDER BY v <-> '[4,4]' LIMIT 1"), [
      { id: 2 },
    ]);
  });
});
