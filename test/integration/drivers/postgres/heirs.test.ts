import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { withoutHeirPrivileges } from "../../../../drivers/postgres/core/privileges";
import type { Login } from "../../../drivers/postgres/support/postgres-admin";
import { ManagedPostgres } from "../../../support/drivers/managed-postgres";
import {
  createTables,
  insufficientPrivilege as denied,
  statementsIn,
} from "../../../support/drivers/postgres-query";

for (const version of [15, 18] as const) {
  describe(`the heir of a login, on PostgreSQL ${version} without a superuser`, () => {
    const server = ManagedPostgres.use(version);
    const run = (login: Login, statement: string) => server.superuser.queryAs(login, statement);
    const codeOf = (login: Login, statement?: string) => server.superuser.errorCodeOf(login, statement);
    const connect = { mode: "connect", stableRole: "true" };

    it("keeps the login's views and its successor working between the batches of a revoke", async () => {
      const [old, reader] = [await server.grant({}), await server.grant({ mode: "readonly" })];
      await run(old, createTables("t", 110));
      await run(old, "CREATE VIEW both_ends AS TABLE t1 UNION ALL TABLE t110");
      const next = await server.grant({}, old);
      const blocker = await server.superuser.connect(next);
      await blocker.query("BEGIN; TABLE t110");
      const revoked = server.revoke(old);
      const left = `SELECT FROM pg_tables WHERE tableowner = '${old.user}'`;
      while ((await run(reader, left)).length > 10) await sleep(50);
      await run(reader, "TABLE both_ends");
      await run(next, "ALTER TABLE t1 ADD n int; ALTER TABLE t1 DROP n; INSERT INTO t109 DEFAULT VALUES");
      await blocker.end();
      await revoked;
      assert.deepEqual(await run(reader, left), []);
      await run(next, "TABLE both_ends; ALTER TABLE t110 ADD m int");
      assert.equal(await codeOf(reader, "DELETE FROM t1"), denied);
    });

    it("gets many tables in a schema in which the login may no longer create any", async () => {
      const old = await server.grant(connect);
      await server.superuser.query(
        `CREATE SCHEMA closed; GRANT ALL ON SCHEMA closed TO "${old.role}"`,
        server.database,
      );
      await run(old, createTables("closed.t", 55));
      await server.superuser.query(`REVOKE CREATE ON SCHEMA closed FROM "${old.role}"`, server.database);
      await run(await server.rotate(old), "ALTER TABLE closed.t55 ADD n int");
    });

    it("can do an owner's work, also if 0.11.0 created it, and is dropped with its last object", async () => {
      const [first, other] = [await server.grant({}), await server.grant({})];
      await run(
        first,
        "CREATE TABLE t (n int); CREATE MATERIALIZED VIEW m AS TABLE t; CREATE UNIQUE INDEX ON m (n)",
      );
      const second = await server.rotate(first);
      const [heir = ""] = await server.heirs();
      const roles = server.driver.deployments.rolesOf(server.database);
      await run(server.administrator, withoutHeirPrivileges(heir, server.database, roles).join("; "));
      const third = await server.rotate(second);
      await run(third, "ALTER TABLE t ADD id bigserial; REFRESH MATERIALIZED VIEW CONCURRENTLY m");
      await run(other, "INSERT INTO t (n) VALUES (1)");
      await run(await server.grant({ mode: "readonly" }), "TABLE t_id_seq");
      await run(third, "DROP TABLE t CASCADE");
      await server.rotate(third);
      assert.deepEqual(await server.heirs(), []);
    });

    it("may write only while it owns a SECURITY DEFINER function and its family has a login", async () => {
      const { writer } = server.driver.deployments.rolesOf(server.database);
      const writers = async () => {
        const rows = await server.superuser.query(
          `SELECT FROM pg_roles WHERE rolname LIKE 'deployment-heir-%' AND pg_has_role(oid, '${writer}', 'USAGE')`,
        );
        return rows.length;
      };
      await run(server.migrator, "CREATE TABLE log (n int)");
      const first = await server.grant({});
      await run(first, "CREATE TABLE own ()");
      const second = await server.rotate(first);
      assert.equal(await writers(), 0);
      await run(
        second,
        "CREATE FUNCTION note() RETURNS void LANGUAGE sql SECURITY DEFINER AS 'INSERT INTO log VALUES (1)'",
      );
      const third = await server.rotate(second);
      assert.match(third.warnings, /SECURITY DEFINER functions .* keep their right .*: public\.note\(\)/);
      await run(third, "SELECT note()");
      assert.equal(await writers(), 1);
      const reader = await server.grant({ mode: "readonly" }, third);
      assert.match(await server.revoke(third), /can no longer write .*: public\.note\(\)/);
      assert.deepEqual([await codeOf(reader, "SELECT note()"), await writers()], [denied, 0]);
      await run(server.migrator, "ALTER FUNCTION note OWNER TO CURRENT_USER");
      await run(reader, "SELECT note()");
    });

    it("may no longer write after the revoke of a last login that was dropped by hand", async () => {
      await run(server.migrator, "CREATE TABLE log (n int)");
      const first = await server.grant({});
      await run(
        first,
        "CREATE FUNCTION note() RETURNS void LANGUAGE sql SECURITY DEFINER AS 'INSERT INTO log VALUES (1)'",
      );
      const [last, reader] = [await server.rotate(first), await server.grant({ mode: "readonly" })];
      await run(reader, "SELECT note()");
      await server.superuser.query(`DROP OWNED BY "${last.user}"; DROP ROLE "${last.user}"`, server.database);
      await run(reader, "SELECT note()");
      await server.revoke(last);
      assert.equal(await codeOf(reader, "SELECT note()"), denied);
    });

    it("keeps no grant to the login's name, but the advice of the grant and of status does", async () => {
      const uses = [
        "TABLE whole",
        "UPDATE part SET a = 1",
        "SELECT nextval('s')",
        "TABLE hidden.t",
        "TABLE grouped",
      ];
      const [old, group] = [await server.grant(connect), server.superuser.name()];
      await run(server.administrator, `CREATE ROLE "${group}" ROLE "${old.user}"`);
      await run(
        server.migrator,
        `CREATE TABLE whole (); CREATE TABLE part (a int, b int); CREATE SEQUENCE s; CREATE TABLE grouped (); CREATE TABLE kept ();
         CREATE SCHEMA hidden; CREATE TABLE hidden.t (); GRANT SELECT ON grouped TO "${group}"; GRANT SELECT ON kept TO "${old.role}";
         GRANT SELECT ON whole, hidden.t, kept TO "${old.user}"; GRANT UPDATE (a) ON part TO "${old.user}";
         GRANT USAGE ON s TO "${old.user}"; GRANT USAGE ON SCHEMA hidden TO "${old.user}";
         ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO "${old.user}"`,
      );
      const next = await server.grant(connect, old);
      const [{ kind, remedy } = assert.fail(), ...others] = await server.extrasOf(next);
      assert.deepEqual([kind, others, statementsIn(next.warnings)], ["borrowed", [], statementsIn(remedy)]);
      assert.doesNotMatch(remedy, /public\.kept/);
      await run(server.administrator, statementsIn(remedy));
      assert.deepEqual(await server.extrasOf(next), []);
      await server.revoke(old);
      await run(server.migrator, "CREATE TABLE later ()");
      for (const statement of [...uses, "TABLE later"]) await run(next, statement);
      assert.equal(await codeOf(next, "UPDATE part SET b = 1"), denied);
    });

    it("gets the login's tables as usual if a superuser or the login itself was made the database's owner", async () => {
      const first = await server.grant({});
      const giveDatabaseTo = (role: string) =>
        server.superuser.query(`ALTER DATABASE "${server.database}" OWNER TO "${role}"`);
      await run(first, "CREATE TABLE one ()");
      await giveDatabaseTo("postgres");
      const second = await server.rotate(first);
      await run(second, "ALTER TABLE one ADD id serial; CREATE TABLE two ()");
      await giveDatabaseTo(second.user);
      const third = await server.rotate(second);
      assert.match(third.warnings, /owner was changed .* ownsDatabase/);
      await run(third, "ALTER TABLE one ADD n int; ALTER TABLE two ADD n int; CREATE TEMP TABLE scratch ()");
      await run(server.migrator, "CREATE SCHEMA other");
      assert.deepEqual(await server.extrasOf(third), []);
    });

    it("lets the successor revoke what the login granted, and gives a reused name nothing", async () => {
      const [old, guest] = [await server.grant({}), await server.grant(connect)];
      await run(server.migrator, `CREATE TABLE named (); GRANT SELECT ON named TO "${old.user}"`);
      await run(old, `CREATE TABLE t (); GRANT SELECT ON t TO "${guest.role}"`);
      const next = await server.rotate(old);
      await run(guest, "TABLE t");
      await run(next, `REVOKE SELECT ON t FROM "${guest.role}"`);
      const reused = await server.grant({ mode: "connect" }, undefined, old.user);
      for (const [login, table] of [
        [guest, "t"],
        [reused, "t"],
        [reused, "named"],
      ] as const)
        assert.equal(await codeOf(login, `TABLE ${table}`), denied);
    });
  });
}
