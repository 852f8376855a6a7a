import { status } from "@grpc/grpc-js";
import assert from "node:assert/strict";
import type { Driver } from "../../../../drivers/postgres/core/driver";
import { kindOf } from "../../../../drivers/postgres/core/server-error";
import { rejectionOf } from "../../../drivers/common/support/calls";
import type { PostgresAdmin } from "../../../drivers/postgres/support/postgres-admin";
import type { ProxyAction } from "../../../drivers/postgres/support/statement-proxy";
import { sampleOf } from "../../../support/faults/sample";
import { Fixture } from "./fixture";

const NONE = new Map<string, string>();

/** A generous deadline, so that a hung call still fails. */
const ANSWERED_MS = 30_000;

/** The command of a statement, such as `CREATE ROLE`. Taking and releasing a lock count as commands. */
const KEYWORD = /(?:CREATE|ALTER|DROP) [A-Z]+|SELECT pg_advisory_\w+|[A-Z]+/;

/** A connection that is lost before a statement leaves the same state as one that is lost after the previous one. */
const fates = sampleOf("fates", ["lost before", "lost after"] as const, (fate) =>
  fate === "lost after" ? [fate] : [],
);

describe("interrupted PostgreSQL driver operations", function () {
  this.timeout(300_000);
  let fixture: Fixture;
  let admin: PostgresAdmin;
  let driver: Driver;

  before(async () => {
    fixture = await Fixture.start();
    admin = fixture.admin;
    driver = fixture.core();
  });

  after(() => fixture.stop());

  afterEach(() => {
    fixture.proxy.actionFor = () => "pass";
    fixture.proxy.silentAtEnd = false;
    fixture.proxy.restore();
  });

  /** One of the four calls, with its own objects. */
  interface Work {
    readonly name: string;
    /** The requirements that the call must meet even if interrupted. */
    readonly ids: string;
    /** Creates the call's prerequisites. */
    readonly prepare: (name: string) => Promise<void>;
    readonly call: (name: string, by: Driver) => Promise<unknown>;
    /** Asserts that the call completed and had no other effect. */
    readonly verify: (name: string) => Promise<void>;
    /** The minimum number of statements between the first and the last. */
    readonly statements: number;
  }

  const works: readonly Work[] = [
    {
      name: "create",
      ids: "[DEP-021] [DEP-051]",
      prepare: () => Promise.resolve(),
      call: (name, by) => by.deployments.create(name, NONE),
      verify: async (name) => {
        assert.deepEqual(await driver.deployments.status(name), { state: "ready" });
        const { accountId, password } = await driver.accounts.grant(name, `${name}-a`, NONE);
        const login = { database: name, user: accountId, password };
        assert.equal(await admin.errorCodeOf(login, "CREATE TABLE t (a int)"), undefined);
        assert.equal((await admin.roles(name)).length, 5);
      },
      statements: 10,
    },
    {
      name: "grant",
      ids: "[DEP-025] [DEP-051]",
      prepare: (name) => driver.deployments.create(name, NONE),
      call: (name, by) => by.accounts.grant(name, `${name}-a`, NONE),
      verify: async (name) => {
        const { accountId, password } = await driver.accounts.grant(name, `${name}-a`, NONE);
        assert.equal(await admin.errorCodeOf({ database: name, user: accountId, password }), undefined);
        assert.equal((await admin.roles(name)).length, 5);
        await driver.accounts.revoke(name, accountId);
        assert.equal((await admin.roles(name)).length, 4);
      },
      statements: 10,
    },
    {
      name: "revoke",
      ids: "[DEP-027] [DEP-051]",
      prepare: async (name) => {
        await driver.deployments.create(name, NONE);
        const { accountId, password } = await driver.accounts.grant(name, `${name}-a`, NONE);
        await admin.queryAs({ database: name, user: accountId, password }, "CREATE TABLE t (a int)");
      },
      call: (name, by) => by.accounts.revoke(name, `${name}-a`),
      verify: async (name) => {
        const roles = await admin.roles(name);
        assert.equal(roles.length, 5);
        const [row] = await admin.query("SELECT tableowner FROM pg_tables WHERE tablename = 't'", name);
        assert.match(String(row?.["tableowner"]), /^deployment-heir-/);
        assert.ok(roles.includes(String(row?.["tableowner"])));
      },
      statements: 10,
    },
    {
      name: "delete",
      ids: "[DEP-024] [DEP-051]",
      prepare: (name) => driver.deployments.create(name, NONE),
      call: (name, by) => by.deployments.delete(name),
      verify: async (name) => {
        assert.equal(await admin.databases(name), 0);
        assert.deepEqual(await admin.roles(name), []);
      },
      statements: 5,
    },
  ];

  /**
   * The numbers of the statements to interrupt, without an end. Of those that an undisturbed call sends, the sample has
   * one for each keyword.
   */
  async function* statementNumbers(work: Work, seed: string): AsyncGenerator<number> {
    const name = admin.name();
    await work.prepare(name);
    const sent: { number: number; keyword: string }[] = [];
    fixture.proxy.actionFor = (statement) => {
      sent.push({ number: sent.length + 1, keyword: KEYWORD.exec(statement)?.[0] ?? "" });
      return "pass";
    };
    await work.call(name, driver);
    fixture.proxy.actionFor = () => "pass";
    for (const { number } of sampleOf(seed, sent, ({ keyword }) => [keyword])) yield number;
    for (let number = sent.length + 1; ; number++) yield number;
  }

  for (const work of works) {
    for (const fate of fates) {
      it(`a retry completes ${work.name} interrupted at a statement (connection ${fate} it) ${work.ids}`, async () => {
        for await (const last of statementNumbers(work, `retry ${fate}`)) {
          const name = admin.name();
          await work.prepare(name);
          let count = 0;
          let lastStatement = "";
          fixture.proxy.actionFor = (statement) => {
            if (++count !== last) return "pass";
            lastStatement = statement;
            return fate;
          };
          const kind = await work.call(name, driver).then(() => undefined, kindOf);
          fixture.proxy.actionFor = () => "pass";
          fixture.proxy.restore();
          if (count < last) {
            assert.ok(last > work.statements, `${last} statements`);
            assert.equal(kind, undefined);
            return;
          }
          const isDone = lastStatement.startsWith("SELECT pg_advisory_unlock");
          assert.equal(kind, isDone ? undefined : "unavailable", `statement ${last}`);
          await work.call(name, driver);
          await work.verify(name);
        }
      });
    }
  }

  for (const [index, opposite, undo, roles] of [
    [0, "delete", (name: string) => driver.deployments.delete(name), 0],
    [1, "revoke", (name: string) => driver.accounts.revoke(name, `${name}-a`), 4],
  ] as const) {
    const work = works[index];
    if (work === undefined) throw new Error(`there is no work ${index}`);

    for (const fate of fates) {
      it(`a ${opposite} cleans up ${work.name} interrupted at a statement (connection ${fate} it) [DEP-051]`, async () => {
        for await (const last of statementNumbers(work, `undo ${fate}`)) {
          const name = admin.name();
          await work.prepare(name);
          let count = 0;
          fixture.proxy.actionFor = () => (++count === last ? fate : "pass");
          await work.call(name, driver).catch(() => undefined);
          fixture.proxy.actionFor = () => "pass";
          fixture.proxy.restore();
          await undo(name);
          assert.equal((await admin.roles(name)).length, roles, `statement ${last}`);
          assert.equal(await admin.databases(name), roles === 0 ? 0 : 1, `statement ${last}`);
          if (count < last) return;
        }
      });
    }
  }

  it("create leaves nothing if its retry is rejected because an extension is no longer available [DEP-056]", async () => {
    const name = admin.name();
    const extensions = (list: string) => new Map([["extensions", list]]);
    fixture.proxy.actionFor = (statement) => (statement.startsWith("REVOKE ALL") ? "lost before" : "pass");
    await assert.rejects(driver.deployments.create(name, extensions("citext")));
    fixture.proxy.actionFor = () => "pass";
    fixture.proxy.restore();
    const { owner } = driver.deployments.rolesOf(name);
    const [row] = await admin.query(
      `SELECT shobj_description(oid, 'pg_authid') AS record FROM pg_roles WHERE rolname = '${owner}'`,
    );
    const record = String(row?.["record"]).replace("citext", "gone");
    await admin.query(`COMMENT ON ROLE "${owner}" IS '${record}'`);
    const kind = await driver.deployments.create(name, extensions("gone")).then(() => undefined, kindOf);
    assert.equal(kind, "out-of-range");
    assert.equal(await admin.databases(name), 0);
    assert.deepEqual(await admin.roles(name), []);
  });

  for (const [index, beginning] of [
    [0, "SELECT pg_advisory_lock"],
    [0, "CREATE ROLE"],
    [0, "COMMIT"],
    [0, "CREATE DATABASE"],
    [0, "REVOKE ALL"],
    [1, "CREATE ROLE"],
    [1, "COMMIT"],
    [2, "ALTER ROLE"],
    [2, "SELECT pid"],
    [2, "REASSIGN"],
    [2, "COMMIT"],
    [3, "DROP DATABASE"],
    [3, "DROP ROLE"],
  ] as const) {
    const work = works[index];
    if (work === undefined) throw new Error(`there is no work ${index}`);

    it(`${work.name} completes after the driver was killed during ${beginning} ${work.ids}`, async () => {
      const name = admin.name();
      await work.prepare(name);
      const { driver: first, client } = await fixture.startDriver();
      let killed: Promise<unknown> | undefined;
      fixture.proxy.actionFor = (statement): ProxyAction => {
        if (killed !== undefined || !statement.startsWith(beginning)) return "pass";
        // The server still receives the statement, and may be running it when the next driver is called.
        killed = first.stop("SIGKILL");
        return "lost during";
      };
      await rejectionOf(callOf(client, work.name, name), status.UNAVAILABLE);
      assert.ok(killed !== undefined);
      await fixture.proxy.loss();
      fixture.proxy.restore();
      await work.call(name, fixture.core());
      await work.verify(name);
    });
  }

  it("responds, holds no lock and exits on SIGTERM if the network hangs at the end of a call [DEP-051] [DEP-079]", async () => {
    const { driver: running, client } = await fixture.startDriver();
    const name = admin.name();
    fixture.proxy.silentAtEnd = true;
    await client.create(name, {}, ANSWERED_MS);
    await client.create(name, {}, ANSWERED_MS);
    fixture.proxy.silentAtEnd = false;
    await client.create(name, {}, ANSWERED_MS);
    fixture.proxy.silentAtEnd = true;
    await client.create(name, {}, ANSWERED_MS);
    assert.deepEqual(await running.stop("SIGTERM"), { code: 0, signal: null });
  });

  it("lets one process work on a deployment at a time, and asks the other to retry", async () => {
    const name = admin.name();
    const { user, password } = fixture.server;
    let letGo = (): void => undefined;
    const done = new Promise<void>((resolve) => {
      letGo = resolve;
    });
    let atWork = 0;
    let most = 0;
    fixture.proxy.actionFor = (statement) => {
      if (!statement.startsWith("SELECT shobj_description")) return "pass";
      atWork += 1;
      most = Math.max(most, atWork);
      return done.then(() => {
        atWork -= 1;
      });
    };
    const calls = [fixture.core(), fixture.core(), fixture.core()].map((one) =>
      one.deployments.create(name, NONE),
    );
    const waiting = "SELECT FROM pg_locks WHERE locktype = 'advisory' AND NOT granted";
    while ((await admin.queryAs({ database: "postgres", user, password }, waiting)).length < 2);
    letGo();
    await Promise.all(calls);
    assert.equal(most, 1);
    assert.equal(await admin.databases(name), 1);
  });
});

/** A gRPC call to a driver that will be killed. */
function callOf(
  client: Awaited<ReturnType<Fixture["startDriver"]>>["client"],
  work: string,
  name: string,
): Promise<unknown> {
  switch (work) {
    case "create":
      return client.create(name);
    case "grant":
      return client.grant(name, `${name}-a`);
    case "revoke":
      return client.revoke(name, `${name}-a`);
    default:
      return client.delete(name);
  }
}
