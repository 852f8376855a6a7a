import { status } from "@grpc/grpc-js";
import assert from "node:assert/strict";
import { readlinkSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { rejectionOf } from "../../../drivers/common/support/calls";
import type { DriverClient } from "../../../drivers/postgres/support/driver-client";
import { type PostgresAdmin, loginOf } from "../../../drivers/postgres/support/postgres-admin";
import { DRIVER_NAME, type RunningDriver, Fixture } from "./fixture";

const IDLE_MS = 60_000;

describe("PostgreSQL driver deployments on a real server", function () {
  this.timeout(180_000);
  let fixture: Fixture;
  let admin: PostgresAdmin;
  let running: RunningDriver;
  let client: DriverClient;
  let idle: RunningDriver;
  let idleSince = 0;

  before(async () => {
    fixture = await Fixture.start();
    admin = fixture.admin;
    running = await fixture.startDriver();
    client = running.client;
    idle = await fixture.startDriver();
    await idle.client.create(admin.name());
    idleSince = Date.now();
  });

  after(() => fixture.stop());

  beforeEach(() => {
    fixture.proxy.actionFor = () => "pass";
  });

  it("creates a database with the requested name and returns the name as its id [DEP-001]", async () => {
    const name = admin.name();
    assert.deepEqual(await client.create(name), { deploymentId: name, deploymentInfo: undefined });
    assert.equal(await admin.databases(name), 1);
  });

  it("returns the same database for ten identical creates and another after a SIGKILL [DEP-021]", async () => {
    const name = admin.name();
    const first = await fixture.startDriver();
    const replies = [];
    for (let count = 0; count < 10; count++) {
      // The order of map entries is irrelevant.
      const params =
        count % 2 === 0
          ? { onDelete: "drop", connectionLimit: "5" }
          : { connectionLimit: "5", onDelete: "drop" };
      replies.push(await first.client.create(name, params));
    }
    await first.driver.stop("SIGKILL");
    replies.push(await client.create(name, { onDelete: "drop", connectionLimit: "5" }));
    assert.deepEqual(new Set(replies.map((reply) => JSON.stringify(reply))).size, 1);
    assert.equal(await admin.databases(name), 1);
    const [row] = await admin.query(`SELECT datconnlimit FROM pg_database WHERE datname = '${name}'`);
    assert.equal(row?.["datconnlimit"], 5);
  });

  it("rejects an existing name with different parameters and changes nothing [DEP-022]", async () => {
    const name = admin.name();
    await client.create(name, { connectionLimit: "5" });
    const before = await admin.snapshot(name);
    for (const params of [{}, { connectionLimit: "6" }, { connectionLimit: "5", onDelete: "drop" }]) {
      const { details } = await rejectionOf(client.create(name, params), status.ALREADY_EXISTS);
      assert.match(details, new RegExp(`"${name}".*other parameters: (connectionLimit|onDelete)`));
    }
    assert.deepEqual(await admin.snapshot(name), before);
  });

  it("does not adopt, delete or grant access to a foreign database [DEP-023]", async () => {
    const name = admin.name();
    await admin.query(`CREATE DATABASE "${name}"`);
    await admin.query("CREATE TABLE kept (a int)", name);
    const before = await admin.snapshot(name);
    const { details } = await rejectionOf(client.create(name), status.ALREADY_EXISTS);
    assert.match(details, new RegExp(`"${name}".*not created by this driver`));
    await rejectionOf(client.delete(name), status.FAILED_PRECONDITION);
    await rejectionOf(client.grant(name, admin.name()), status.FAILED_PRECONDITION);
    await rejectionOf(client.status(name), status.NOT_FOUND);
    assert.deepEqual(await admin.snapshot(name), before);
  });

  it("does not touch a foreign database created during a create, and leaves no role [DEP-023]", async () => {
    const name = admin.name();
    let isCreated = false;
    fixture.proxy.actionFor = (statement) => {
      if (isCreated || !statement.startsWith("CREATE DATABASE")) return "pass";
      isCreated = true;
      return admin.query(`CREATE DATABASE "${name}"`).then(() => undefined);
    };
    await rejectionOf(client.create(name), status.ALREADY_EXISTS);
    assert.ok(isCreated);
    const [row] = await admin.query(
      `SELECT pg_get_userbyid(datdba) AS owner FROM pg_database WHERE datname = '${name}'`,
    );
    assert.equal(row?.["owner"], fixture.server.user);
    assert.deepEqual(await admin.roles(name), []);
  });

  it("rejects the name of another driver's deployment [DEP-023]", async () => {
    const name = admin.name();
    const other = await fixture.startDriver({ POSTGRES_DRIVER_NAME: "other.integration.test" });
    await other.client.create(name);
    await rejectionOf(client.create(name), status.ALREADY_EXISTS);
    await rejectionOf(client.delete(name), status.FAILED_PRECONDITION);
    assert.equal(await admin.databases(name), 1);
  });

  it("rejects a second owner's create, which would otherwise return the first owner's database", async () => {
    const name = admin.name();
    const [first, second] = [fixture.clientFor("aa", running), fixture.clientFor("bb", running)];
    await first.create(name);
    await first.create(name);
    await client.create(name);
    await rejectionOf(second.create(name), status.ALREADY_EXISTS);
    const account = admin.name();
    await first.grant(name, account);
    await rejectionOf(second.grant(name, account), status.ALREADY_EXISTS);
  });

  it("reserves a name for its owner after the database is dropped manually or by an interrupted delete [DEP-023]", async () => {
    const name = admin.name();
    const [first, second] = [fixture.clientFor("aa", running), fixture.clientFor("bb", running)];
    await first.create(name, { onDelete: "drop" });
    await admin.query(`DROP DATABASE "${name}"`);
    const before = await admin.snapshot(name);
    for (const params of [{}, { onDelete: "drop" }]) {
      const { details } = await rejectionOf(second.create(name, params), status.ALREADY_EXISTS);
      assert.match(details, /another owner/);
    }
    assert.deepEqual(await admin.snapshot(name), before);
    await first.create(name);
    assert.equal(await admin.databases(name), 1);
    await first.delete(name);
    await second.create(name);
  });

  it("deletes the database and its roles idempotently, even if it was dropped externally [DEP-024]", async () => {
    const [first, second] = [admin.name(), admin.name()];
    await client.create(first);
    await client.delete(first);
    await client.delete(first);
    await client.create(second);
    await admin.query(`DROP DATABASE "${second}"`);
    await client.delete(second);
    await client.delete(admin.name());
    await client.delete("x".repeat(128));
    for (const name of [first, second]) {
      assert.equal(await admin.databases(name), 0);
      assert.deepEqual(await admin.roles(name), []);
    }
  });

  it("recreates a manually dropped database, even with different parameters", async () => {
    const name = admin.name();
    await client.create(name);
    await admin.query(`DROP DATABASE "${name}"`);
    assert.deepEqual((await client.status(name)).deploymentStatus?.type, { $case: "error", value: true });
    await client.create(name, { connectionLimit: "7" });
    assert.equal(await admin.databases(name), 1);
    await client.delete(name);
  });

  it("deletes with or without the create parameters as context [DEP-032] [DEP-046]", async () => {
    const [first, second] = [admin.name(), admin.name()];
    const params = {
      onDelete: "refuse-tables",
      connectionLimit: "5",
      extensions: "citext",
      encoding: "UTF8",
    };
    await client.create(first, params);
    await client.delete(first, params);
    await client.create(second);
    const { accountId } = await client.grant(second, admin.name());
    await client.revoke(second, accountId);
    await client.delete(second);
    assert.equal((await admin.databases(first)) + (await admin.databases(second)), 0);
  });

  for (const [what, make, undo] of [
    ["table", "CREATE TABLE app.t (a int)", "DROP TABLE app.t"],
    ["view", "CREATE VIEW app.v AS SELECT 1 AS a", "DROP VIEW app.v"],
    ["sequence", "CREATE SEQUENCE app.s", "DROP SEQUENCE app.s"],
    ["large object", "SELECT lo_create(4711)", "SELECT lo_unlink(4711)"],
  ] as const) {
    it(`rejects the deletion of a database with a ${what} and removes nothing, regardless of the context`, async () => {
      const name = admin.name();
      await client.create(name);
      await admin.query(`CREATE SCHEMA app; ${make}`, name);
      for (const context of [{}, { onDelete: "drop" }]) {
        const { details } = await rejectionOf(client.delete(name, context), status.FAILED_PRECONDITION);
        assert.match(details, new RegExp(`"${name}".*such as (app\\.[tvs]|large object 4711);`));
      }
      await client.create(name);
      await admin.query(undo, name);
      await client.delete(name);
      assert.equal(await admin.databases(name), 0);
    });
  }

  it("drops a non-empty database if the create specified this, and terminates its sessions", async () => {
    const name = admin.name();
    await client.create(name, { onDelete: "drop" });
    await admin.query("CREATE TABLE t (a int)", name);
    const { user, password } = fixture.server;
    const open = await admin.connect({ database: name, user, password });
    await client.delete(name, { onDelete: "refuse-tables" });
    assert.equal(await admin.databases(name), 0);
    await assert.rejects(open.query("SELECT 1"));
  });

  it("rejects the deletion of a deployment with accounts, and lists them", async () => {
    const [name, account] = [admin.name(), admin.name()];
    await client.create(name, { onDelete: "drop" });
    await client.grant(name, account);
    const { details } = await rejectionOf(client.delete(name), status.FAILED_PRECONDITION);
    assert.match(details, new RegExp(`"${name}".*"${account}"`));
    await client.revoke(name, account);
    await client.delete(name);
  });

  it("reports a deployment as pending during creation, then ready, and unknown after deletion [DEP-014]", async () => {
    const name = admin.name();
    await rejectionOf(client.status(name), status.NOT_FOUND);
    let goOn = (): void => undefined;
    const mayGoOn = new Promise<void>((resolve) => {
      goOn = resolve;
    });
    const waits = new Promise<void>((resolve) => {
      fixture.proxy.actionFor = (statement) => {
        if (!statement.startsWith("CREATE DATABASE")) return "pass";
        resolve();
        return mayGoOn;
      };
    });
    const created = client.create(name);
    await waits;
    const pending = await client.status(name);
    assert.equal(pending.deploymentId, name);
    assert.deepEqual(pending.deploymentStatus, { type: { $case: "pending", value: true } });
    goOn();
    await created;
    const ready = await client.status(name);
    assert.equal(ready.deploymentId, name);
    assert.deepEqual(ready.deploymentStatus, { type: { $case: "ready", value: true } });
    await client.delete(name);
    await rejectionOf(client.status(name), status.NOT_FOUND);
  });

  it("continues a create whose caller gave up after ten milliseconds [DEP-051]", async () => {
    const name = admin.name();
    fixture.proxy.actionFor = (statement) => (statement.startsWith("CREATE DATABASE") ? sleep(300) : "pass");
    await rejectionOf(client.create(name, {}, 10), status.DEADLINE_EXCEEDED);
    assert.deepEqual((await client.create(name)).deploymentId, name);
    assert.equal(await admin.databases(name), 1);
    assert.deepEqual((await client.status(name)).deploymentStatus?.type, { $case: "ready", value: true });
  });

  it("creates one database for twenty concurrent identical creates, even from two processes [DEP-037]", async () => {
    const name = admin.name();
    const { client: second } = await fixture.startDriver();
    const replies = await Promise.all(
      Array.from({ length: 20 }, (_, index) => (index % 2 === 0 ? client : second).create(name)),
    );
    assert.ok(replies.every(({ deploymentId }) => deploymentId === name));
    assert.equal(await admin.databases(name), 1);
  });

  for (const name of ['a"b;drop', "a'b", "ä%2F b", "Upper", "a\\b", "-x", "$1", "a  b", "host=x"]) {
    it(`supports the full lifecycle of a deployment and an account named ${name}`, async () => {
      const start = admin.name();
      const deployment = `${start}${name}`;
      await client.create(deployment);
      await client.create(deployment);
      const reply = await client.grant(deployment, deployment);
      assert.equal(reply.accountId, deployment);
      const [row] = await admin.queryAs(
        loginOf(reply),
        "SELECT current_database() AS database, session_user AS user",
      );
      assert.deepEqual(row, { database: deployment, user: deployment });
      await client.revoke(deployment, deployment);
      await client.delete(deployment);
      await rejectionOf(client.status(deployment), status.NOT_FOUND);
      assert.deepEqual(await admin.roles(start), []);
    });
  }

  it("installs the requested extensions, whose tables do not block deletion", async () => {
    const name = admin.name();
    await client.create(name, { extensions: "pgcrypto,citext,pgcrypto" });
    const rows = await admin.query("SELECT extname FROM pg_extension ORDER BY 1", name);
    assert.deepEqual(
      rows.map(({ extname }) => extname),
      ["citext", "pgcrypto", "plpgsql"],
    );
    await client.delete(name);
  });

  it("rejects settings that the server does not support, and leaves nothing [DEP-056]", async () => {
    const name = admin.name();
    for (const [params, code, reason] of [
      [{ connectionLimit: "10001" }, status.OUT_OF_RANGE, /"connectionLimit": 10001/],
      [{ connectionLimit: "0" }, status.OUT_OF_RANGE, /"connectionLimit": 0/],
      [{ connectionLimit: "many" }, status.INVALID_ARGUMENT, /"connectionLimit": "many"/],
      [{ extensions: "nope" }, status.OUT_OF_RANGE, /"nope": the server does not have/],
      [{ extensions: "citext,file_fdw" }, status.OUT_OF_RANGE, /"file_fdw": .*superuser/],
      [{ encoding: "KLINGON" }, status.INVALID_ARGUMENT, /parameters: the server returned .*KLINGON/],
      [{ locale: "xx_XX.none" }, status.INVALID_ARGUMENT, /parameters: the server returned .*xx_XX/],
    ] as const) {
      const { details } = await rejectionOf(client.create(name, params), code);
      assert.match(details, reason);
      assert.match(details, new RegExp(`"${name}"`));
      assert.equal(await admin.databases(name), 0);
      assert.deepEqual(await admin.roles(name), []);
    }
    await client.create(name, { encoding: "LATIN1", locale: "C" });
  });

  it("keeps responses within the size limits for the longest names [DEP-041]", async () => {
    const longest = `${admin.name()}-`.padEnd(63, "x");
    const created = await client.create(longest);
    const reply = await client.grant(longest, longest);
    const secrets = [...(reply.credentials.get("postgres")?.secrets ?? [])].flat();
    assert.ok(Buffer.byteLength(created.deploymentId) <= 128 && Buffer.byteLength(reply.accountId) <= 128);
    assert.ok(secrets.reduce((sum, text) => sum + Buffer.byteLength(text), 0) <= 4096);
    assert.equal(await admin.errorCodeOf(loginOf(reply)), undefined);
    await client.revoke(longest, reply.accountId);
    await client.delete(longest);
  });

  it("still serves from the same process after a minute of inactivity [DEP-079]", async () => {
    await sleep(Math.max(0, idleSince + IDLE_MS - Date.now()));
    assert.deepEqual(await idle.client.getInfo(), { name: DRIVER_NAME });
    assert.equal(readlinkSync(`/proc/${idle.driver.pid}/exe`), process.execPath);
  });
});
