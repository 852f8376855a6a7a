import { status } from "@grpc/grpc-js";
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "pg";
import { startLocalPostgres, type LocalPostgres } from "../../../../tools/local/postgres";
import { rejectionOf } from "../../../drivers/common/support/calls";
import { lockNumber } from "../../../drivers/postgres/support/lock-number";
import { PostgresAdmin, loginOf } from "../../../drivers/postgres/support/postgres-admin";
import type { ProxyAction } from "../../../drivers/postgres/support/statement-proxy";
import { CertificateAuthority } from "../../../support/certificate-authority";
import { outcome } from "./core-fixture";
import { coreAt, Fixture } from "./fixture";

describe("the administrator of the PostgreSQL driver", function () {
  this.timeout(180_000);
  let fixture: Fixture;
  let admin: PostgresAdmin;

  before(async () => {
    fixture = await Fixture.start();
    admin = fixture.admin;
  });

  after(() => fixture.stop());

  /** Creates a role with a password for a driver to use. */
  async function makeRole(attributes: string): Promise<Record<string, string>> {
    const name = admin.name();
    await admin.query(`CREATE ROLE "${name}" LOGIN PASSWORD 'own' ${attributes}`);
    return { PGUSER: name, PGPASSWORD: "own" };
  }

  it("is never the account that it revokes", async () => {
    const { client } = await fixture.startDriver({});
    const [deployment, account] = [admin.name(), admin.name()];
    await client.create(deployment);
    const granted = await client.grant(deployment, account);
    const mistaken = await fixture.startDriver(
      Object.fromEntries(granted.credentials.get("postgres")?.secrets ?? []),
    );
    const { details } = await rejectionOf(
      mistaken.client.revoke(deployment, account),
      status.FAILED_PRECONDITION,
    );
    assert.match(details, /logged in as this account; set PGUSER/);
    await admin.queryAs(loginOf(granted), "SELECT 1");
  });

  for (const inherit of ["INHERIT", "NOINHERIT"]) {
    it(`needs only CREATEDB and CREATEROLE for a deployment's lifecycle, from version 16 also with ${inherit}`, async () => {
      const [row] = await admin.query("SELECT current_setting('server_version_num')::int AS version");
      const attributes = Number(row?.["version"]) >= 160_000 ? inherit : "INHERIT";
      const { client } = await fixture.startDriver(await makeRole(`CREATEDB CREATEROLE ${attributes}`));
      const deployment = admin.name();
      await client.create(deployment, { extensions: "citext" });
      await client.create(deployment, { extensions: "citext" });
      const logins = [];
      for (const mode of ["readonly", "readwrite", "admin"]) {
        logins.push(loginOf(await client.grant(deployment, `${admin.name()}-${mode}`, { mode })));
      }
      const [reader, writer, keeper] = logins;
      assert.ok(reader !== undefined && writer !== undefined && keeper !== undefined);
      await admin.queryAs(
        writer,
        `CREATE TABLE t (a serial PRIMARY KEY); CREATE VIEW v AS SELECT * FROM t; CREATE TYPE mood AS ENUM ('good');
         CREATE FUNCTION f() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1'`,
      );
      await admin.queryAs(
        keeper,
        "SET ROLE NONE; CREATE SCHEMA own; CREATE FUNCTION own.f() RETURNS int LANGUAGE sql AS 'SELECT 1'",
      );
      await admin.queryAs(
        keeper,
        "ALTER TABLE t ADD COLUMN b int; CREATE SCHEMA app; CREATE TABLE app.t (a int)",
      );
      await admin.queryAs(reader, "SELECT * FROM t, app.t");
      const again = loginOf(await client.grant(deployment, writer.user, { mode: "readwrite" }));
      assert.equal(await admin.errorCodeOf(writer), "28P01");
      const open = await admin.connect(again);
      await client.revoke(deployment, writer.user);
      await assert.rejects(open.query("SELECT 1"));
      assert.equal(await admin.errorCodeOf(reader, "SELECT * FROM t"), undefined);
      assert.equal(
        await admin.errorCodeOf(keeper, "DROP TABLE t CASCADE; DROP SCHEMA app CASCADE"),
        undefined,
      );
      await client.revoke(deployment, reader.user);
      await client.revoke(deployment, keeper.user);
      await client.delete(deployment);
      assert.equal(await admin.databases(deployment), 0);
      assert.deepEqual(await admin.roles(deployment), []);
    });
  }

  it("works if access to the maintenance database is restricted as the README describes", async () => {
    const role = await makeRole("CREATEDB CREATEROLE");
    await admin.query(
      `GRANT CONNECT ON DATABASE postgres TO "${role["PGUSER"] ?? ""}"; REVOKE CONNECT ON DATABASE postgres FROM PUBLIC`,
    );
    try {
      const driver = fixture.core(role);
      const name = admin.name();
      await driver.deployments.create(name, new Map());
      const { accountId, password } = await driver.accounts.grant(name, admin.name(), new Map());
      const login = { database: "postgres", user: accountId, password };
      assert.equal(await admin.errorCodeOf(login), "42501");
      await driver.accounts.revoke(name, accountId);
      await driver.deployments.delete(name);
    } finally {
      await admin.query("GRANT CONNECT ON DATABASE postgres TO PUBLIC");
    }
  });

  it("terminates a foreign session that blocks a call, given the privileges in the README", async () => {
    const role = await makeRole("CREATEDB CREATEROLE");
    const stranger = await makeRole("");
    await admin.query(`GRANT pg_signal_backend TO "${role["PGUSER"] ?? ""}"`);
    const name = admin.name();
    const holder = await admin.connect({
      database: "postgres",
      user: stranger["PGUSER"] ?? "",
      password: stranger["PGPASSWORD"] ?? "",
    });
    await holder.query(`SELECT pg_advisory_lock(${lockNumber(`deployment ${name}`)})`);
    await fixture.core(role).deployments.create(name, new Map());
    await holder.end();
  });

  it("gets PERMISSION_DENIED and leaves nothing if it cannot create databases or roles [DEP-060]", async () => {
    for (const attributes of ["", "CREATEROLE", "CREATEDB"]) {
      const { client } = await fixture.startDriver(await makeRole(attributes));
      const name = admin.name();
      const { details } = await rejectionOf(client.create(name), status.PERMISSION_DENIED);
      assert.match(details, new RegExp(`"${name}".*42501.*lacks administrator rights`));
      assert.equal(await admin.databases(name), 0);
      assert.deepEqual(await admin.roles(name), []);
    }
  });

  it("gets UNAUTHENTICATED for a wrong password, which appears in neither the message nor the log [DEP-060] [DEP-081]", async () => {
    const { client, driver } = await fixture.startDriver({ PGPASSWORD: "wrong-password" });
    const name = admin.name();
    for (const call of [
      () => client.create(name),
      () => client.delete(name),
      () => client.grant(name, "a"),
      () => client.revoke(name, "a"),
      () => client.status(name),
    ]) {
      const { details } = await rejectionOf(call(), status.UNAUTHENTICATED);
      assert.match(details, new RegExp(`"${name}".*28P01`));
      assert.ok(!details.includes("wrong-password"));
    }
    assert.ok(!driver.stderr.includes("wrong-password"));
  });

  for (const [variable, value] of [
    ["PGSSLNEGOTIATION", "direct"],
    ["PGREPLICATION", "database"],
  ] as const) {
    it(`is unaffected by ${variable}, which the driver ignores`, async () => {
      const { client } = await fixture.startDriver({ [variable]: value });
      await client.create(admin.name());
    });
  }

  it("deletes a deployment during autovacuum without pg_signal_backend", async () => {
    const server = await startLocalPostgres({
      settings: {
        autovacuum: "on",
        autovacuum_naptime: "1",
        autovacuum_vacuum_cost_delay: "100",
        autovacuum_vacuum_cost_limit: "1",
      },
    });
    try {
      const superuser = new PostgresAdmin(server);
      await superuser.query("CREATE ROLE limited LOGIN PASSWORD 'own' CREATEDB CREATEROLE");
      const { deployments } = coreAt({ ...server.environment, PGUSER: "limited", PGPASSWORD: "own" });
      await deployments.create("busy", new Map([["onDelete", "drop"]]));
      await superuser.query("CREATE TABLE t AS SELECT generate_series(1, 100000)", "busy");
      const workers = "SELECT FROM pg_stat_activity WHERE datname = 'busy' AND query LIKE 'autovacuum:%'";
      while ((await superuser.query(workers)).length === 0) await sleep(100);
      const login = { database: "postgres", user: "limited", password: "own" };
      assert.equal(await superuser.errorCodeOf(login, "DROP DATABASE busy WITH (FORCE)"), "42501");
      const open = await superuser.connect({ ...login, database: "busy" });
      await deployments.delete("busy");
      assert.equal(await superuser.databases("busy"), 0);
      await assert.rejects(open.query("SELECT 1"));
    } finally {
      await server.stop();
    }
  });

  it("names the role whose session blocks a delete", async () => {
    const { deployments } = fixture.core(await makeRole("CREATEDB CREATEROLE"));
    const [name, user = ""] = [admin.name(), (await makeRole(""))["PGUSER"]];
    await deployments.create(name, new Map());
    await admin.query(`GRANT CONNECT ON DATABASE "${name}" TO "${user}"`);
    const session = await admin.connect({ database: name, user, password: "own" });
    assert.match(
      await outcome(deployments.delete(name)),
      new RegExp(`^failed-precondition: .*role "${user}" in it; close`),
    );
    await session.end();
    await deployments.delete(name);
  });

  it("names itself in a GRANT, and repeats a change after a lost connection, but not after a crash", async function () {
    if (!fixture.server.local) this.skip();
    const { deployments } = fixture.core(await makeRole("CREATEDB CREATEROLE"));
    const [{ proxy }, name, grants] = [fixture, admin.name(), new Array<string>()];
    const failAtGrant = (fault: () => ProxyAction) => {
      proxy.actionFor = (statement) =>
        statement.startsWith("GRANT") && grants.push(statement) ? fault() : "pass";
    };
    const create = () => outcome(deployments.create(name, new Map()));
    failAtGrant(() => "lost before");
    assert.match(await create(), /^unavailable/);
    proxy.restore();
    failAtGrant(async () => {
      const [backend] = await admin.query(
        "SELECT pid FROM pg_stat_activity WHERE xact_start IS NOT NULL AND application_name = 'deployment-driver-postgres' ORDER BY backend_start DESC",
      );
      process.kill(Number(backend?.["pid"]), "SIGKILL");
    });
    let result = await create();
    for (; result.startsWith("unavailable") && grants.length < 3; result = await create()) await sleep(100);
    assert.match(result, /^failed-precondition: the server crashed/);
    assert.equal(grants.length, 2);
    assert.doesNotMatch(grants.join(), /CURRENT_USER/);
    proxy.actionFor = () => "pass";
    assert.equal(await create(), "OK");
  });

  describe("on a server with TLS", () => {
    const authority = new CertificateAuthority();
    const folder = mkdtempSync(join(tmpdir(), "cosi-tls-"));
    const caFile = join(folder, "ca.pem");
    let secure: LocalPostgres;
    let env: Record<string, string>;

    before(async () => {
      writeFileSync(caFile, authority.cert);
      secure = await startLocalPostgres({ tls: authority.issue(["127.0.0.1"]) });
      // Empty settings use their defaults.
      env = { ...secure.environment, PGSSLMODE: "", POSTGRES_DRIVER_CLIENT_PORT: "" };
    });

    after(async () => {
      await secure.stop();
      rmSync(folder, { recursive: true });
    });

    it("rejects an untrusted certificate unless its CA is given [DEP-071]", async () => {
      const first = await fixture.startDriver(env);
      const { details } = await rejectionOf(first.client.create("photos"), status.UNAVAILABLE);
      assert.match(details, /"photos".*certificate.*PGSSLROOTCERT/);
      const second = await fixture.startDriver({ ...env, PGSSLROOTCERT: caFile });
      await second.client.create("photos");
      const { credentials } = await second.client.grant("photos", "tls-reader");
      assert.equal(credentials.get("postgres")?.secrets.get("PGSSLMODE"), "verify-full");
    });

    it("grants credentials with which pg verifies a private CA, without the key in the CA file", async () => {
      const [withKey, mounted] = [join(folder, "with-key.pem"), join(folder, "mounted ca.crt")];
      writeFileSync(withKey, authority.cert + authority.issue(["127.0.0.1"]).key);
      const { client } = await fixture.startDriver({
        ...env,
        PGSSLROOTCERT: withKey,
        POSTGRES_DRIVER_CLIENT_SSLROOTCERT: mounted,
      });
      await client.create("private");
      const secrets = (await client.grant("private", "private-reader")).credentials.get("postgres")?.secrets;
      assert.equal(secrets?.get("PGSSLROOTCERT"), mounted);
      assert.equal(secrets.get("ca.crt")?.trim(), authority.cert.trim());
      writeFileSync(mounted, secrets.get("ca.crt") ?? "");
      const workload = new Client({ connectionString: secrets.get("DATABASE_URL") });
      await workload.connect();
      const { rows } = await workload.query("SELECT current_database() AS name");
      await workload.end();
      assert.deepEqual(rows, [{ name: "private" }]);
    });

    it("omits a CA bundle that exceeds the contract's size limit [DEP-041]", async () => {
      const bundle = join(folder, "bundle.pem");
      writeFileSync(bundle, authority.cert.repeat(20));
      const { client } = await fixture.startDriver({ ...env, PGSSLROOTCERT: bundle });
      await client.create("bundle");
      const { credentials } = await client.grant("bundle", "bundle-reader");
      assert.equal(credentials.get("postgres")?.secrets.has("ca.crt"), false);
    });

    it("accepts PGSSLROOTCERT=system and then rejects a private CA", async () => {
      const { client } = await fixture.startDriver({ ...env, PGSSLROOTCERT: "system" });
      assert.match((await rejectionOf(client.create("public"), status.UNAVAILABLE)).details, /certificate/);
    });

    it("verifies the certificate even if verification is disabled in Node [DEP-071]", async () => {
      for (const PGSSLMODE of ["verify-full", "verify-ca"]) {
        const { client } = await fixture.startDriver({
          ...env,
          PGSSLMODE,
          NODE_TLS_REJECT_UNAUTHORIZED: "0",
        });
        const { details } = await rejectionOf(client.create("unverified"), status.UNAVAILABLE);
        assert.match(details, /"unverified".*certificate/);
      }
    });

    it("rejects a certificate that is malformed or issued for another host [DEP-071]", async () => {
      const other = await startLocalPostgres({ tls: authority.issue(["localhost", "127.0.0.2"]) });
      try {
        const strict = await fixture.startDriver({
          ...env,
          PGPORT: `${other.port}`,
          PGPASSWORD: other.password,
          PGSSLROOTCERT: caFile,
        });
        const { details } = await rejectionOf(strict.client.create("photos"), status.UNAVAILABLE);
        assert.match(details, /127\.0\.0\.1.*PGHOST.*PGSSLMODE=verify-ca/);
        const lax = await fixture.startDriver({
          ...env,
          PGPORT: `${other.port}`,
          PGPASSWORD: other.password,
          PGSSLROOTCERT: caFile,
          PGSSLMODE: "verify-ca",
        });
        await lax.client.create("photos");
      } finally {
        await other.stop();
      }
      const plain = await fixture.startDriver({ PGSSLMODE: "", PGPORT: `${fixture.server.port}` });
      const { details } = await rejectionOf(plain.client.create("photos"), status.UNAVAILABLE);
      assert.match(details, /does not use TLS.*PGSSLMODE=disable/);
    });

    it("connects with sslMode require, although it cannot verify the certificate", async () => {
      const { client } = await fixture.startDriver({ ...env, PGSSLMODE: "require" });
      await client.create("encrypted");
    });
  });
});
