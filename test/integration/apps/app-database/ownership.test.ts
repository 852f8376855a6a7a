import assert from "node:assert/strict";
import { sqlStateOf } from "../../../../drivers/postgres/core/server-error";
import { accessesIn, runStatus, useLongLivedStatusDrivers } from "../../../support/cli/status";
import { insufficientPrivilege, query, queryAs, statementsIn } from "../../../support/drivers/postgres-query";
import { assertCode } from "../../../support/errors";
import { appDatabase, DatabaseStack } from "../../../support/sequences/databases/database-stack";

const quick = { skipPreview: true };
const access = (accessMode: string, trigger = 0) => ({
  type: "AppDatabaseAccess",
  name: "app",
  args: { database: { $resource: "orders" }, accessMode, rotation: { trigger } },
});

for (const version of [15, 18] as const) {
  describe(`the owner of an AppDatabase, on PostgreSQL ${version} without a superuser`, function () {
    this.timeout(180_000);
    useLongLivedStatusDrivers();
    const stack = DatabaseStack.use(version === 15 ? version : undefined);
    const up = (args = {}, options = {}) => stack.succeed([appDatabase(args)], { ...quick, ...options });
    const failingUp = (args = {}) => stack.fail([appDatabase(args)], quick);
    const asAdministrator = (sql: string) => queryAs(stack.environment, sql, "postgres");
    const asSuperuser = (sql: string) => query(stack.postgres, sql);

    async function canAlter(secretName = "orders"): Promise<boolean> {
      const secret = await stack.secret(secretName);
      return queryAs(secret, `ALTER DATABASE "${secret["PGDATABASE"]}" SET work_mem = '9MB'`).then(
        () => true,
        (error: unknown) => {
          assert.equal(sqlStateOf(error), insufficientPrivilege);
          return false;
        },
      );
    }

    async function findings(name = "orders") {
      const accesses = accessesIn(await runStatus(await stack.state(), "--json"));
      return accesses.find((found) => found.name === name)?.findings ?? assert.fail(name);
    }

    it("includes every admin login while ownsDatabase is set, and their changes stay", async () => {
      await stack.succeed([appDatabase({ ownsDatabase: true }), access("admin")], quick);
      assert.deepEqual([await canAlter(), await canAlter("app"), await findings()], [true, true, []]);
      const secret = await stack.secret();
      await queryAs(secret, `GRANT CONNECT ON DATABASE "${secret["PGDATABASE"]}" TO PUBLIC`);
      assert.match(await stack.succeed([appDatabase(), access("rw")], quick), /as the owner stays/);
      assert.deepEqual(
        [await canAlter(), await canAlter("app"), await stack.secret()],
        [false, false, secret],
      );
      assert.deepEqual(await queryAs(secret, "SHOW work_mem"), [{ work_mem: "9MB" }]);
      const [open, ...others] = await findings();
      assert.deepEqual([open?.code, open?.name, others], ["extra-right", "PUBLIC", []]);
      await asAdministrator(statementsIn(open?.message));

      const [{ owner, admin }] = (await queryAs(
        secret,
        "SELECT datdba::regrole::text AS owner, quote_ident(current_user) AS admin FROM pg_database WHERE datname = current_database()",
      )) as [{ owner: string; admin: string }];
      await asAdministrator(`GRANT ${owner} TO ${admin}`);
      const [membership] = await findings();
      assert.match(membership?.message ?? "", /as if ownsDatabase were set/);
      await asSuperuser(statementsIn(membership?.message));
      assert.deepEqual([await canAlter(), await findings()], [false, []]);
    });

    it("can lock the driver out, and the rotation's error then disables the old login", async () => {
      await up({ ownsDatabase: true });
      const old = await stack.secret();
      const name = String(old["PGDATABASE"]);
      await queryAs(old, `ALTER DATABASE "${name}" ALLOW_CONNECTIONS false`, "postgres");
      const rotated = { ownsDatabase: true, rotation: { trigger: 1 } };
      await asAdministrator(statementsIn(await failingUp(rotated)));
      await assert.rejects(queryAs(old, "SELECT", "postgres"), { code: "28000" });
      await asAdministrator(`ALTER DATABASE "${name}" ALLOW_CONNECTIONS true`);
      await up(rotated);
      assert.ok(await canAlter());
    });

    it("stops a connect login and a delete after a change by hand, until the advice is followed", async () => {
      const deleting = { deletionPolicy: "Delete", dropOnDelete: true };
      const program = (trigger: number, accessTrigger: number) => [
        appDatabase({ ...deleting, rotation: { trigger } }),
        access("connect", accessTrigger),
      ];
      await stack.succeed(program(0, 0), quick);
      const [name, leaked, connector] = [await stack.fill(), await stack.secret(), await stack.secret("app")];
      await asSuperuser(`ALTER DATABASE "${name}" OWNER TO postgres`);
      const advice = /owner was changed to "postgres".*have a superuser run.*ownsDatabase/;
      assert.match(await stack.succeed(program(1, 0), quick), advice);
      await assert.rejects(queryAs(leaked, "SELECT"), { code: "28P01" });
      await stack.settings();
      const [finding] = await findings();
      assert.equal(finding?.code, "changed-owner");
      assert.match(finding.message, advice);

      const stopped = await stack.fail(program(1, 1), quick);
      assert.match(stopped, advice);
      assert.match(stopped, /NOLOGIN/);
      await queryAs(connector, "SELECT");
      assert.match(await stack.fail(program(1, 0).slice(0, 1), quick), /the login is disabled/);
      await assert.rejects(queryAs(connector, "SELECT"), { code: "28000" });
      await asSuperuser(statementsIn(stopped));
      await stack.succeed(program(1, 0).slice(0, 1), quick);
      assert.deepEqual(await findings(), []);

      await asAdministrator(`ALTER DATABASE "${name}" OWNER TO limited`);
      const kept = await stack.fail([], { ...quick, command: "destroy" });
      assert.match(kept, /needs no superuser/);
      assert.ok(await stack.exists(name));
      await asAdministrator(statementsIn(kept));
      await stack.succeed([], { ...quick, command: "destroy" });
      assert.equal(await stack.exists(name), false);
    });

    if (version === 15) return;

    it("is not assumed from the record, which outlives a recreated database", async () => {
      await up();
      const name = await stack.fill();
      await asSuperuser(`DROP DATABASE "${name}"`);
      await asAdministrator(`CREATE DATABASE "${name}"`);
      assert.match(await failingUp({ rotation: { trigger: 1 } }), /not created by this driver/);
    });

    it("follows the program after a refresh, also from a state that is older than the setting", async () => {
      await up();
      const importState = stack.backUp();
      await up({ ownsDatabase: true });
      await importState();
      assert.match(await up({}, { refresh: true }), /ownsDatabase changed on the server/);
      assert.equal(await canAlter(), false);
      assert.equal(await up({}, { refresh: true }), "");
    });

    it("is changed only by the database's own stack, whatever protectData says", async () => {
      await up();
      const adopting = { existingDeploymentId: await stack.fill(), protectData: false };
      await stack.succeed([], quick);
      await up({ ...adopting, ownsDatabase: true });
      assert.ok(await canAlter());
      await stack.reset();
      await up({ ...adopting, ownsDatabase: true });
      await up(adopting);
      assert.ok(await canAlter());
      const output = await failingUp({ ...adopting, ownsDatabase: false });
      assertCode(output, "DataProtected", "only that stack", "Remove ownsDatabase here");
      await up(adopting);
      assert.ok(await canAlter());
      await asAdministrator(statementsIn(output));
      assert.equal(await canAlter(), false);
    });

    it("does not help with an extension that needs a superuser, whose advice works after a failed create", async () => {
      stack.environment["POSTGRES_DRIVER_ALLOWED_EXTENSIONS"] = "earthdistance";
      const args = { ownsDatabase: true, extensions: ["earthdistance"] };
      const output = await failingUp(args);
      assert.match(output, /First create it without extensions/);
      await up({ ownsDatabase: true });
      await query(stack.postgres, statementsIn(output), await stack.fill());
      await up(args);
      await queryAs(await stack.secret(), "SELECT ll_to_earth(1, 2)");
    });

    it("cannot put control characters into the log through a table's name", async () => {
      const name = '"a\n::error::\u001b[2J"';
      const deleting = appDatabase({ deletionPolicy: "Delete" });
      await stack.succeed([deleting, access("connect")], quick);
      await queryAs(
        await stack.secret(),
        `CREATE TABLE ${name} (); GRANT SELECT ON ${name} TO "${(await stack.secret("app"))["PGUSER"]}"`,
      );
      const rotated = access("connect", 1);
      const overlapping = {
        ...rotated,
        args: { ...rotated.args, rotation: { trigger: 1, overlapHours: 1 } },
      };
      const outputs = [await stack.succeed([deleting, overlapping], quick)];
      const [finding] = await findings("app");
      assert.equal(finding?.code, "borrowed-rights");
      outputs.push(
        await stack.succeed([], { command: "refresh" }),
        await stack.fail([], { ...quick, command: "destroy" }),
      );
      for (const output of outputs) {
        assert.ok(output.includes("::error::\\u{1b}[2J"), output);
        assert.ok(!output.includes("\u001b") && !output.includes("\n::error::"), output);
      }
    });
  });
}
