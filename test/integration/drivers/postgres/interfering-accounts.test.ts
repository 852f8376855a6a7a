import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { PostgresAdmin } from "../../../drivers/postgres/support/postgres-admin";
import { lockNumber } from "../../../drivers/postgres/support/lock-number";
import { CoreFixture, outcome } from "./core-fixture";

const DENIED = "42501";
const WRONG_PASSWORD = "28P01";
const NO_LOGIN = [WRONG_PASSWORD, "28000"];

/** The first version in which a database administrator cannot assume another account's role. */
const SEPARATE_ACCOUNTS = 160_000;

describe("accounts that interfere with the PostgreSQL driver", function () {
  this.timeout(180_000);
  let core: CoreFixture;
  let admin: PostgresAdmin;

  before(async () => {
    core = await CoreFixture.start();
    admin = core.fixture.admin;
  });

  after(() => core.fixture.stop());

  beforeEach(() => {
    core.fixture.proxy.actionFor = () => "pass";
  });

  async function version(): Promise<number> {
    const [row] = await admin.query("SELECT current_setting('server_version_num')::int AS version");
    return Number(row?.["version"]);
  }

  it("cannot block a revoke or other calls by holding a lock that the driver uses [DEP-027]", async () => {
    const database = await core.deployment();
    const login = await core.grant(database, { mode: "readonly" });
    const other = await core.deployment();
    const holder = await admin.connect({ ...login, database: "postgres" });
    for (const key of [`account ${login.user}`, `deployment ${other}`]) {
      await holder.query(`SELECT pg_advisory_lock(${lockNumber(key)})`);
    }
    await core.grant(other);
    assert.equal(await core.revoke(login), "OK");
    assert.ok(NO_LOGIN.includes((await admin.errorCodeOf(login)) ?? ""));
    await holder.end();
  });

  it("cannot block their revoke with a transaction that alters their own role [DEP-027]", async () => {
    const login = await core.grant(await core.deployment(), { mode: "readonly" });
    const holder = await admin.connect(login);
    await holder.query(`BEGIN; ALTER ROLE "${login.user}" PASSWORD 'x'`);
    assert.equal(await core.revoke(login), "OK");
    assert.ok(NO_LOGIN.includes((await admin.errorCodeOf(login)) ?? ""));
    await holder.end();
  });

  it("as administrators, cannot block another account's revoke by assuming its role in version 15 [DEP-027]", async function () {
    if ((await version()) >= SEPARATE_ACCOUNTS) this.skip();
    const database = await core.deployment();
    const [keeper, writer] = [await core.grant(database, { mode: "admin" }), await core.grant(database)];
    const holder = await admin.connect(keeper);
    await holder.query(`BEGIN; SET ROLE "${writer.user}"; ALTER ROLE "${writer.user}" PASSWORD 'x'`);
    assert.equal(await core.revoke(writer), "OK");
    assert.ok(NO_LOGIN.includes((await admin.errorCodeOf(writer)) ?? ""));
    assert.equal(await admin.errorCodeOf(keeper), undefined);
    await holder.end();
  });

  for (const [what, change] of [
    ["the password", "PASSWORD 'mine'"],
    ["a setting", "IN DATABASE % SET work_mem = '1MB'"],
  ] as const) {
    it(`cannot block a repeated grant's password reset with a transaction that changes ${what} [DEP-025]`, async () => {
      const login = await core.grant(await core.deployment(), { mode: "admin" });
      const [holder, other] = [await admin.connect(login), await admin.connect(login)];
      await holder.query("BEGIN; SET ROLE NONE");
      await holder.query(`ALTER ROLE "${login.user}" ${change.replace("%", `"${login.database}"`)}`);
      const again = core.driver.accounts.grant(login.database, login.user, new Map([["mode", "admin"]]));
      assert.equal(await outcome(again), "OK");
      assert.equal(await admin.errorCodeOf(login), WRONG_PASSWORD);
      assert.equal(await admin.errorCodeOf({ ...login, password: (await again).password }), undefined);
      // A session that blocks nothing remains open.
      await other.query("SELECT 1");
      await Promise.all([holder.end(), other.end()]);
    });
  }

  it("cannot block the deletion of another deployment or its roles [DEP-024]", async () => {
    const login = await core.grant(await core.deployment());
    await admin.queryAs(login, "CREATE TABLE mine (a int)");
    const other = await core.deployment();
    const { reader } = core.driver.deployments.rolesOf(other);
    for (const statement of [
      `ALTER ROLE "${login.user}" IN DATABASE "${other}" SET work_mem = '1MB'`,
      `GRANT SELECT ON mine TO "${reader}"`,
    ]) {
      await core.driver.deployments.create(other, new Map());
      const holder = await admin.connect(login);
      await holder.query(`BEGIN; ${statement}`);
      assert.equal(await core.delete(other), "OK");
      assert.deepEqual(await admin.roles(other), []);
      await holder.end();
    }
  });

  it("as administrators, cannot assume another account's role or change its password from version 16 [DEP-026]", async function () {
    if ((await version()) < SEPARATE_ACCOUNTS) this.skip();
    const database = await core.deployment();
    const [keeper, writer] = [await core.grant(database, { mode: "admin" }), await core.grant(database)];
    await admin.queryAs(writer, "CREATE TABLE mine (a int)");
    assert.equal(
      await admin.errorCodeOf(keeper, "ALTER TABLE mine ADD COLUMN b int; DROP TABLE mine"),
      undefined,
    );
    for (const statement of [
      `SET ROLE "${writer.user}"`,
      `ALTER ROLE "${writer.user}" PASSWORD 'stolen'`,
      `ALTER ROLE "${writer.user}" RENAME TO stolen`,
    ]) {
      assert.equal(await admin.errorCodeOf(keeper, statement), DENIED, statement);
    }
    assert.equal(await admin.errorCodeOf(writer), undefined);
  });

  it("cannot connect to a new deployment before its privileges are set", async () => {
    const login = await core.grant(await core.deployment());
    const name = admin.name();
    const { user, password } = core.fixture.server;
    const tried: (string | undefined)[] = [];
    core.fixture.proxy.actionFor = (statement) => {
      if (!statement.startsWith("REVOKE ALL ON DATABASE")) return "pass";
      return (async () => {
        tried.push(await admin.errorCodeOf({ ...login, database: name }));
        tried.push(await admin.errorCodeOf({ user, password, database: name }));
      })();
    };
    await core.driver.deployments.create(name, new Map());
    assert.deepEqual(tried, ["55000", "55000"]);
    assert.equal(await admin.errorCodeOf({ ...login, database: name }), DENIED);
  });

  it("cannot write in readonly mode, not even a large object", async () => {
    const database = await core.deployment();
    const [reader, writer] = [await core.grant(database, { mode: "readonly" }), await core.grant(database)];
    for (const call of ["lo_from_bytea(0, 'x')", "lo_create(0)", "lo_creat(0)"]) {
      assert.equal(await admin.errorCodeOf(reader, `SELECT ${call}`), DENIED, call);
      assert.equal(await admin.errorCodeOf(writer, `SELECT ${call}`), undefined, call);
    }
  });

  it("are found and revoked after their role is renamed [DEP-027]", async () => {
    const login = await core.grant(await core.deployment());
    const renamed = { ...login, user: `${login.user}-x` };
    await admin.query(`ALTER ROLE "${login.user}" RENAME TO "${renamed.user}"`);
    const again = core.driver.accounts.grant(login.database, login.user, new Map());
    assert.match(await outcome(again), /^already-exists: .*renamed/);
    assert.equal(await admin.errorCodeOf(renamed), undefined);
    assert.equal(await core.revoke(login), "OK");
    assert.ok(NO_LOGIN.includes((await admin.errorCodeOf(renamed)) ?? ""));
  });

  it("can log in again after a revoke is rejected for owned objects, even following an interrupted revoke", async () => {
    const login = await core.grant(await core.deployment(), { onRevoke: "refuse" });
    const open = await admin.connect(login);
    await open.query("BEGIN; CREATE TABLE mine (a int)"); // The table is not yet visible to other sessions.
    let cut = false;
    core.fixture.proxy.actionFor = (statement) => {
      if (cut || !statement.startsWith("ALTER ROLE")) return "pass";
      cut = true;
      return "lost after";
    };
    // Terminating the session rolls back its table. A superuser then gives the account an object.
    assert.match(await core.revoke(login), /^unavailable/);
    await open.end();
    core.fixture.proxy.restore();
    assert.ok(NO_LOGIN.includes((await admin.errorCodeOf(login)) ?? ""));
    await admin.query(`CREATE TABLE mine (a int); ALTER TABLE mine OWNER TO "${login.user}"`, login.database);
    assert.match(await core.revoke(login), /^failed-precondition/);
    assert.equal(await admin.errorCodeOf(login), undefined);
    // An account that a server administrator locked remains locked.
    await admin.query(`ALTER ROLE "${login.user}" NOLOGIN`);
    assert.match(await core.revoke(login), /^failed-precondition/);
    assert.ok(NO_LOGIN.includes((await admin.errorCodeOf(login)) ?? ""));
  });

  it("cannot block a third account for long by reading objects that a revoke reassigns", async () => {
    const database = await core.deployment();
    const [leaver, reader] = [await core.grant(database), await core.grant(database, { mode: "readonly" })];
    await admin.queryAs(leaver, "CREATE TABLE t (a int)");
    const idle = await admin.connect(reader);
    await idle.query("BEGIN; SELECT * FROM t");
    const waiting = "SELECT FROM pg_locks WHERE NOT granted AND mode = 'AccessExclusiveLock'";
    const revoked = core.revoke(leaver);
    while ((await admin.query(waiting)).length === 0) await sleep(20);
    // The current attempt and all later ones stop waiting for the lock well within twenty seconds.
    await admin.queryAs(reader, "SET lock_timeout = '10s'; SELECT * FROM t");
    await idle.query("COMMIT");
    assert.equal(await revoked, "OK");
    await idle.end();
  });

  it("are recognized by a driver whose name differs only in case [DEP-027]", async () => {
    const login = await core.grant(await core.deployment());
    const other = core.fixture.core({ POSTGRES_DRIVER_NAME: core.driver.name.toUpperCase() });
    assert.equal(await outcome(other.accounts.revoke(login.database, login.user)), "OK");
    assert.equal(await outcome(other.deployments.delete(login.database)), "OK");
    assert.ok(NO_LOGIN.includes((await admin.errorCodeOf(login)) ?? ""));
  });

  it("cannot have a non-ASCII name in a LATIN1 database", async () => {
    const database = await core.deployment({ encoding: "LATIN1", locale: "C" });
    const account = `${admin.name()}-é`;
    const granted = core.driver.accounts.grant(database, account, new Map());
    assert.match(await outcome(granted), /^invalid-argument: name has non-ASCII characters/);
    const latin = new Map([
      ["encoding", "LATIN1"],
      ["locale", "C"],
    ]);
    const created = core.driver.deployments.create(account, latin);
    assert.match(await outcome(created), /^invalid-argument: name has non-ASCII characters/);
    assert.deepEqual(await admin.roles(account.slice(0, -2)), []);
    assert.equal(await admin.databases(account), 0);
  });

  it("with a non-ASCII name are still reported as existing after their database is recreated as LATIN1", async () => {
    const database = await core.deployment();
    const account = `${admin.name()}-é`;
    const grant = () => outcome(core.driver.accounts.grant(database, account, new Map()));
    assert.equal(await grant(), "OK");
    await admin.query(`DROP DATABASE "${database}"`);
    const latin = new Map([
      ["encoding", "LATIN1"],
      ["locale", "C"],
    ]);
    await core.driver.deployments.create(database, latin);
    assert.match(await grant(), /^failed-precondition: the account exists, but the driver cannot .*ASCII/);
  });
});
