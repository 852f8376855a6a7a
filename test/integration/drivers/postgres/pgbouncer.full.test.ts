import assert from "node:assert/strict";
import type { Driver } from "../../../../drivers/postgres/core/driver";
import { providePgBouncer, startPgBouncer } from "../../../../tools/local/pgbouncer";
import { startLocalPostgres, type LocalPostgres } from "../../../../tools/local/postgres";
import { environmentOf } from "../../../../tools/local/postgres-access";
import { Page } from "../../../support/docs/page";
import { PostgresAdmin, type Login } from "../../../drivers/postgres/support/postgres-admin";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";
import { outcome } from "./core-fixture";
import { coreAt } from "./fixture";

describe("logins behind PgBouncer in transaction mode, without a superuser", function () {
  const poolSize = 3;
  const cleanups: (() => unknown)[] = [];
  const lookup =
    new Page("docs/database-reference.md").blocks("sql").find((block) => block.includes("user_lookup")) ?? "";
  let server: LocalPostgres, admin: PostgresAdmin, driver: Driver;

  before(async function () {
    await skipIfUnavailable(this, "pgbouncer", providePgBouncer());
    server = await startLocalPostgres();
    cleanups.unshift(() => server.stop());
    admin = new PostgresAdmin(server);
    await admin.query(
      "CREATE ROLE manager LOGIN PASSWORD 'own' CREATEDB CREATEROLE; CREATE ROLE pgbouncer LOGIN PASSWORD 'own'",
    );
    driver = coreAt(environmentOf({ ...server, user: "manager", password: "own" }));
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  async function startPooler(settings: Record<string, string>): Promise<PostgresAdmin> {
    const { port, stop } = await startPgBouncer(
      { ...server, user: "pgbouncer", password: "own" },
      {
        pool_mode: "transaction",
        default_pool_size: `${poolSize}`,
        auth_query: "SELECT * FROM pgbouncer.user_lookup($1)",
        ...settings,
      },
    );
    cleanups.unshift(stop);
    return new PostgresAdmin({ ...server, port });
  }

  async function grant(database: string, user: string): Promise<Login> {
    const { password } = await driver.accounts.grant(database, user, new Map([["mode", "admin"]]));
    return { database, user, password };
  }

  it("rotate with two full pools, and are deleted, if it has auth_dbname", async () => {
    await admin.query(lookup);
    const pooler = await startPooler({ auth_dbname: "postgres" });
    const parameters = { connectionLimit: `${2 * poolSize + 2}`, onDelete: "drop" };
    await driver.deployments.create("orders", new Map(Object.entries(parameters)));
    const fillPool = async (login: Login) => {
      const clients = await Promise.all(Array.from({ length: poolSize }, () => pooler.connect(login)));
      for (const client of clients) await client.query("BEGIN; TABLE items");
      for (const client of clients) await client.query("COMMIT").then(() => client.end());
    };
    const old = await grant("orders", "first");
    await pooler.queryAs(old, "CREATE TABLE items (item text)");
    await fillPool(old);
    const next = await grant("orders", "second");
    await fillPool(next);
    assert.equal(
      (await admin.query("SELECT FROM pg_stat_activity WHERE datname = 'orders'")).length,
      2 * poolSize,
    );
    const last = await grant("orders", "third");

    await driver.accounts.revoke("orders", old.user);
    assert.notEqual(await pooler.errorCodeOf(old), undefined);
    await pooler.queryAs(next, "ALTER TABLE items ADD price int");
    for (const { user } of [next, last]) await driver.accounts.revoke("orders", user);
    await driver.deployments.delete("orders");
    assert.equal(await admin.databases("orders"), 0);
  });

  it("name the auth_user that blocks a delete without auth_dbname, until the advice is followed", async () => {
    const pooler = await startPooler({});
    await driver.deployments.create("blocked", new Map());
    await admin.query(`${lookup}; GRANT CONNECT ON DATABASE blocked TO pgbouncer`, "blocked");
    await pooler.queryAs(await grant("blocked", "app"), "SELECT 1");
    await driver.accounts.revoke("blocked", "app");
    assert.match(
      await outcome(driver.deployments.delete("blocked")),
      /role "pgbouncer".*pg_signal_backend.*auth_dbname/,
    );
    await admin.query("GRANT pg_signal_backend TO manager");
    await driver.deployments.delete("blocked");
    assert.equal(await admin.databases("blocked"), 0);
  });
});
