import { status } from "@grpc/grpc-js";
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { AuthenticationType } from "../../../../gen/deployment.v1alpha1/deployment/v1alpha1/deployment";
import { startLocalPostgres } from "../../../../tools/local/postgres";
import { rejectionOf } from "../../../drivers/common/support/calls";
import type { DriverClient } from "../../../drivers/postgres/support/driver-client";
import { type Login, type PostgresAdmin, loginOf } from "../../../drivers/postgres/support/postgres-admin";
import { Fixture } from "./fixture";

/** Error codes for a wrong password and for a role that may not log in. */
const WRONG_PASSWORD = "28P01";
const NO_LOGIN = ["28P01", "28000"];

const KEYS = ["DATABASE_URL", "PGDATABASE", "PGHOST", "PGPASSWORD", "PGPORT", "PGSSLMODE", "PGUSER"];

describe("PostgreSQL driver accounts on a real server", function () {
  this.timeout(180_000);
  let fixture: Fixture;
  let admin: PostgresAdmin;
  let client: DriverClient;
  let deployment: string;

  before(async () => {
    fixture = await Fixture.start();
    admin = fixture.admin;
    ({ client } = await fixture.startDriver());
  });

  after(() => fixture.stop());

  beforeEach(async () => {
    fixture.proxy.actionFor = () => "pass";
    deployment = admin.name();
    await client.create(deployment);
  });

  async function grant(...args: Parameters<DriverClient["grant"]>): Promise<Login> {
    return loginOf(await client.grant(...args));
  }

  it("returns one entry with libpq variables and a URL that work immediately [DEP-044] [DEP-066]", async () => {
    const account = admin.name();
    const reply = await client.grant(deployment, account);
    assert.equal(reply.accountId, account);
    assert.deepEqual([...reply.credentials.keys()], ["postgres"]);
    const secrets = reply.credentials.get("postgres")?.secrets ?? new Map<string, string>();
    assert.deepEqual([...secrets.keys()].sort(), KEYS);
    assert.ok([...secrets.keys()].every((key) => /^[A-Za-z0-9._-]+$/.test(key)));
    const { host, port } = fixture.server;
    assert.equal(secrets.get("PGHOST"), host);
    assert.equal(secrets.get("PGPORT"), `${port}`);
    assert.equal(secrets.get("PGSSLMODE"), "disable");
    const password = secrets.get("PGPASSWORD") ?? "";
    assert.equal(
      secrets.get("DATABASE_URL"),
      `postgresql://${account}:${password}@${host}:${port}/${deployment}?sslmode=disable`,
    );
    assert.equal(await admin.errorCodeOf(loginOf(reply)), undefined);
  });

  it("documents each of these keys [DEP-066]", () => {
    const readme = readFileSync(`${__dirname}/../../../../drivers/postgres/README.md`, "utf8");
    for (const key of KEYS) assert.match(readme, new RegExp(`^\\| [^|]*\`${key}\``, "m"), key);
  });

  it("gives two accounts distinct credentials, never the administrator's, and revokes them independently [DEP-026] [DEP-027]", async () => {
    const [a, b] = [await grant(deployment, admin.name()), await grant(deployment, admin.name())];
    const users = [a.user, b.user, fixture.server.user];
    const passwords = [a.password, b.password, fixture.server.password];
    assert.equal(new Set(users).size, 3);
    assert.equal(new Set(passwords).size, 3);
    assert.ok(a.password.length >= 32);
    await client.revoke(deployment, a.user);
    await client.revoke(deployment, a.user);
    assert.ok(NO_LOGIN.includes((await admin.errorCodeOf(a)) ?? ""));
    assert.equal(await admin.errorCodeOf(b), undefined);
    assert.deepEqual(await admin.roles(a.user), []);
  });

  it("keeps one account and only the last password after ten identical grants [DEP-025]", async () => {
    const name = admin.name();
    const logins = [];
    for (let count = 0; count < 10; count++) logins.push(await grant(deployment, name));
    const second = await grant(deployment, admin.name());
    const other = admin.name();
    await client.create(other);
    await rejectionOf(client.grant(other, name), status.ALREADY_EXISTS);
    assert.deepEqual([...new Set(logins.map(({ user }) => user))], [name]);
    const obstacles = [];
    for (const login of logins) obstacles.push(await admin.errorCodeOf(login));
    assert.deepEqual(obstacles, [...Array<string>(9).fill(WRONG_PASSWORD), undefined]);
    assert.equal(await admin.errorCodeOf(second), undefined);
    const accounts = await admin.query(
      `SELECT FROM pg_roles WHERE shobj_description(oid, 'pg_authid') LIKE '{"kind":"account"%"${deployment}"%'`,
    );
    assert.equal(accounts.length, 2);
  });

  it("keeps one account and one valid password after twenty concurrent identical grants from two processes [DEP-037]", async () => {
    const name = admin.name();
    const { client: second } = await fixture.startDriver();
    const replies = await Promise.all(
      Array.from({ length: 20 }, (_, index) => (index % 2 === 0 ? client : second).grant(deployment, name)),
    );
    const obstacles = [];
    for (const reply of replies) obstacles.push(await admin.errorCodeOf(loginOf(reply)));
    assert.equal(obstacles.filter((code) => code === undefined).length, 1);
    assert.equal(obstacles.filter((code) => code === WRONG_PASSWORD).length, 19);
  });

  it("rejects an existing name with another deployment or other parameters, and keeps its password [DEP-025]", async () => {
    const name = admin.name();
    const other = admin.name();
    await client.create(other);
    const login = await grant(deployment, name, { mode: "readonly" });
    const before = await admin.snapshot(name);
    for (const [of, params, reason] of [
      [other, { mode: "readonly" }, `to database "${deployment}"`],
      [deployment, { mode: "readwrite" }, "other parameters: mode"],
      [deployment, {}, "other parameters: mode"],
    ] as const) {
      const { details } = await rejectionOf(client.grant(of, name, params), status.ALREADY_EXISTS);
      assert.match(details, new RegExp(`"${name}".*${reason}`));
    }
    assert.deepEqual(await admin.snapshot(name), before);
    assert.equal(await admin.errorCodeOf(login), undefined);
  });

  it("neither adopts nor drops a foreign role [DEP-023] [DEP-027]", async () => {
    const name = admin.name();
    await admin.query(`CREATE ROLE "${name}" LOGIN PASSWORD 'own'`);
    const before = await admin.snapshot(name);
    const { details } = await rejectionOf(client.grant(deployment, name), status.ALREADY_EXISTS);
    assert.match(details, /not created by this driver/);
    await rejectionOf(client.revoke(deployment, name), status.FAILED_PRECONDITION);
    await rejectionOf(client.grant(deployment, fixture.server.user), status.ALREADY_EXISTS);
    await rejectionOf(client.revoke(deployment, fixture.server.user), status.FAILED_PRECONDITION);
    assert.deepEqual(await admin.snapshot(name), before);
  });

  it("does not revoke an account of another deployment [DEP-027]", async () => {
    const login = await grant(deployment, admin.name());
    const other = admin.name();
    await client.create(other);
    const { details } = await rejectionOf(client.revoke(other, login.user), status.FAILED_PRECONDITION);
    assert.match(details, new RegExp(`"${deployment}"`));
    assert.equal(await admin.errorCodeOf(login), undefined);
  });

  it("terminates a revoked account's sessions, including active ones, and blocks new logins [DEP-027]", async () => {
    const login = await grant(deployment, admin.name());
    const open = [await admin.connect(login), await admin.connect(login)];
    const working = open[0]?.query("SELECT pg_sleep(60)");
    const cut = assert.rejects(Promise.resolve(working));
    await sleep(50);
    await client.revoke(deployment, login.user);
    await cut;
    await assert.rejects(Promise.resolve(open[1]?.query("SELECT 1")));
    assert.ok(NO_LOGIN.includes((await admin.errorCodeOf(login)) ?? ""));
  });

  it("grants after a revoke, under the same or another name, and the latest credential works [DEP-020]", async () => {
    const name = admin.name();
    const first = await grant(deployment, name);
    await client.revoke(deployment, name);
    const second = await grant(deployment, name);
    const third = await grant(deployment, admin.name());
    assert.equal(await admin.errorCodeOf(first), WRONG_PASSWORD);
    assert.equal(await admin.errorCodeOf(second), undefined);
    assert.equal(await admin.errorCodeOf(third), undefined);
  });

  it("accepts but does not require the grant's parameters in a revoke [DEP-032] [DEP-046]", async () => {
    const params = { mode: "readonly", onRevoke: "refuse", connectionLimit: "3" };
    const [first, second] = [
      await grant(deployment, admin.name(), params),
      await grant(deployment, admin.name(), params),
    ];
    const [row] = await admin.query(`SELECT rolconnlimit FROM pg_roles WHERE rolname = '${first.user}'`);
    assert.equal(row?.["rolconnlimit"], 3);
    await client.revoke(deployment, first.user, params);
    await client.revoke(deployment, second.user);
    assert.deepEqual(await admin.roles(first.user), []);
    assert.deepEqual(await admin.roles(second.user), []);
  });

  it("returns NOT_FOUND for a grant on a missing deployment, and creates no role", async () => {
    const [missing, account] = [admin.name(), admin.name()];
    const { details } = await rejectionOf(client.grant(missing, account), status.NOT_FOUND);
    assert.match(details, new RegExp(`"${missing}"`));
    assert.deepEqual(await admin.roles(account), []);
  });

  it("rejects type IAM and creates no role [DEP-006]", async () => {
    const account = admin.name();
    const { details } = await rejectionOf(
      client.grant(deployment, account, {}, AuthenticationType.IAM),
      status.INVALID_ARGUMENT,
    );
    assert.match(details, /authentication_type/);
    assert.deepEqual(await admin.roles(account), []);
  });

  it("transfers a revoked account's objects to the database's administrators", async () => {
    const login = await grant(deployment, admin.name());
    await admin.queryAs(login, "CREATE TABLE kept AS SELECT 7 AS seven");
    await client.revoke(deployment, login.user);
    const keeper = await grant(deployment, admin.name(), { mode: "admin" });
    assert.deepEqual(await admin.queryAs(keeper, "SELECT seven FROM kept"), [{ seven: 7 }]);
    await admin.queryAs(keeper, "DROP TABLE kept");
  });

  it("rejects the revoke of an account that owns objects, if the grant specified this", async () => {
    const login = await grant(deployment, admin.name(), { onRevoke: "refuse" });
    await admin.queryAs(login, "CREATE TABLE mine (a int)");
    const open = await admin.connect(login);
    for (const context of [{}, { onRevoke: "reassign" }]) {
      const { details } = await rejectionOf(
        client.revoke(deployment, login.user, context),
        status.FAILED_PRECONDITION,
      );
      assert.match(details, new RegExp(`"${login.user}".*owns 1 .*"${deployment}"`));
    }
    await open.query("DROP TABLE mine");
    await open.end();
    assert.equal(await admin.errorCodeOf(login), undefined);
    await client.revoke(deployment, login.user);
    assert.deepEqual(await admin.roles(login.user), []);
  });

  it("restores login if a revoke is rejected because of an object created at the last moment", async () => {
    const login = await grant(deployment, admin.name(), { onRevoke: "refuse" });
    fixture.proxy.actionFor = (statement) =>
      statement.startsWith("ALTER ROLE") && statement.includes("NOLOGIN;")
        ? admin.queryAs(login, "CREATE TABLE late (a int)").then(() => undefined)
        : "pass";
    await rejectionOf(client.revoke(deployment, login.user), status.FAILED_PRECONDITION);
    assert.equal(await admin.errorCodeOf(login), undefined);
  });

  it("revokes an account whose database is gone, and one that owns something elsewhere [DEP-027]", async () => {
    const first = await grant(deployment, admin.name());
    await admin.queryAs(first, "CREATE TABLE gone (a int)");
    await admin.query(`DROP DATABASE "${deployment}" WITH (FORCE)`);
    await client.revoke(deployment, first.user);
    assert.deepEqual(await admin.roles(first.user), []);

    const second = admin.name();
    await client.create(second);
    const { user } = await grant(second, admin.name());
    await admin.query(`CREATE SCHEMA "${user}" AUTHORIZATION "${user}"`);
    await client.revoke(second, user);
    const [owner] = await admin.roles(user);
    assert.match(owner ?? "", /^deployment-rest-/);
    assert.deepEqual(await admin.query(`SELECT FROM pg_roles WHERE rolname = '${user}'`), []);
    // Once the role owns nothing, it is dropped with the deployment.
    await admin.query(`DROP SCHEMA "${user}"`);
    await client.delete(second);
    assert.deepEqual(await admin.roles(second), []);
  });

  it("never sends a password to the server, so the statement log contains none", async function () {
    const server = await startLocalPostgres({ settings: { log_statement: "all" } });
    try {
      const local = await fixture.startDriver({
        ...server.environment,
        POSTGRES_DRIVER_CLIENT_PORT: `${server.port}`,
      });
      await local.client.create("logged");
      const reply = await local.client.grant("logged", "app");
      const log = readFileSync(server.log, "utf8");
      assert.match(log, /CREATE ROLE "app"/);
      assert.ok(!log.includes(loginOf(reply).password));
      assert.ok(!log.includes(server.password));
    } finally {
      await server.stop();
    }
  });

  it("writes no secret to its log at any level [DEP-081]", async () => {
    const login = await grant(deployment, admin.name(), { connectionLimit: "4321" });
    const logs = fixture.logs();
    assert.match(logs, /"statement":"CREATE ROLE"/);
    assert.match(logs, new RegExp(`"rpc":"DriverGrantDeploymentAccess".*${login.user}`));
    assert.ok(!logs.includes(login.password), "the log contains the account's password");
    assert.ok(!logs.includes(fixture.server.password), "the log contains the administrator's password");
    assert.doesNotMatch(logs, /SCRAM-SHA-256/);
    // A duration, a port or a hashed name can have the parameter's digits by chance.
    assert.doesNotMatch(logs, /(?<!"ms":)\b4321\b/);
  });
});
