import assert from "node:assert/strict";
import { ManagedPostgres } from "../../../support/drivers/managed-postgres";
import { createTables } from "../../../support/drivers/postgres-query";

const count = 5_000;

for (const version of [15, 18] as const) {
  describe(`a login that owns ${count} tables, on PostgreSQL ${version} with default settings`, function () {
    this.timeout(600_000);
    const server = ManagedPostgres.use(version);

    it("is rotated, changes its mode and is removed", async () => {
      const { superuser, administrator } = server;
      const alter = `ALTER TABLE t1 ADD n int; ALTER TABLE t1 DROP n; INSERT INTO t${count} DEFAULT VALUES`;
      const giveTablesTo = (role: string) =>
        superuser.queryAs(
          administrator,
          `DO $$ BEGIN FOR n IN 1..${count} LOOP
            EXECUTE format('ALTER TABLE t%s OWNER TO "${role}"', n); COMMIT; END LOOP; END $$`,
        );
      const first = await server.grant({});
      await superuser.queryAs(first, createTables("t", count));
      const second = await server.rotate(first);
      await superuser.queryAs(second, alter);

      await giveTablesTo(second.user);
      const third = await server.rotate(second, { mode: "connect", stableRole: "true" });
      await superuser.queryAs(server.migrator, `${alter}; GRANT CREATE ON SCHEMA public TO "${third.role}"`);

      await giveTablesTo(third.user);
      await server.revoke(third);
      await superuser.queryAs(server.migrator, alter);
      for (const { user } of [first, second, third])
        assert.deepEqual(await superuser.query(`SELECT FROM pg_roles WHERE rolname = '${user}'`), []);
      const tables = await superuser.queryAs(
        administrator,
        "SELECT FROM pg_tables WHERE schemaname = 'public'",
      );
      assert.equal(tables.length, count);
    });
  });
}
