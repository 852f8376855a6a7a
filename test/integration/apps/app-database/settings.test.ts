import assert from "node:assert/strict";
import { assertCode } from "../../../support/errors";
import { query, queryAs } from "../../../support/drivers/postgres-query";
import { printedMove } from "../../../support/leave-data";
import { appDatabase, DatabaseStack } from "../../../support/sequences/databases/database-stack";
import { databaseSequences, runDatabaseSequence } from "../../../support/sequences/databases/sequence";
import { samples } from "../../../support/samples";

describe("the settings of an AppDatabase, on PostgreSQL", function () {
  this.timeout(180_000);
  const stack = DatabaseStack.use();
  const up = (args = {}, options = {}) => stack.succeed([appDatabase(args)], options);
  const failingUp = (args = {}, options = {}) => stack.fail([appDatabase(args)], options);
  const destroy = { command: "destroy" } as const;
  const outage = { outage: { at: 1, losesReply: false } };
  const deleting = { deletionPolicy: "Delete" };
  const dropping = { ...deleting, dropOnDelete: true };

  async function deploy(args = {}): Promise<string> {
    await up(args);
    return stack.fill();
  }

  it("change in place, as parameters and as inputs, and never drop an extension [DATA-015]", async () => {
    await deploy(deleting);
    const secret = await stack.secret();
    const parameters = { extensions: "pgcrypto", connectionLimit: "7" };
    await up({ ...deleting, parameters });
    assert.deepEqual(await stack.settings(), { limit: 7, extensions: ["pgcrypto"] });
    await up({ parameters, extensions: ["pgcrypto", "citext"], connectionLimit: 9 });
    assert.deepEqual(await stack.settings(), { limit: 9, extensions: ["citext", "pgcrypto"] });
    assert.match(await up(), /stays installed/);
    assert.deepEqual(await stack.settings(), { limit: -1, extensions: ["citext", "pgcrypto"] });
    assert.deepEqual(await stack.secret(), secret);
  });

  it("are not a part of the generated name, so a retained database returns with other ones", async () => {
    await deploy({ connectionLimit: 5, dropOnDelete: true });
    await stack.succeed([]);
    await up({ extensions: ["pgcrypto"] });
    assert.deepEqual(await stack.settings(), { limit: -1, extensions: ["pgcrypto"] });
  });

  it("are restored after a refresh, which leaves an undeclared limit alone", async () => {
    const extensions = ["pgcrypto"];
    const name = await deploy({ extensions });
    const drift = () =>
      query(stack.postgres, `DROP EXTENSION pgcrypto; ALTER DATABASE "${name}" CONNECTION LIMIT 44`, name);
    await drift();
    assert.match(await up({ extensions }, { refresh: true }), /extensions changed on the server/);
    assert.deepEqual(await stack.settings(), { limit: 44, extensions });
    await up({ extensions, connectionLimit: 8 });
    await drift();
    await up({ extensions, connectionLimit: 8 }, { refresh: true });
    assert.deepEqual(await stack.settings(), { limit: 8, extensions });
    assert.equal(await up({ extensions, connectionLimit: 8 }, { refresh: true, ...outage }), "");
  });

  it("raise a limit that leaves no connection before they install an extension", async () => {
    const name = await deploy();
    await query(stack.postgres, `ALTER DATABASE "${name}" CONNECTION LIMIT 0`);
    await up({ extensions: ["pgcrypto"], connectionLimit: 8 });
    assert.deepEqual(await stack.settings(), { limit: 8, extensions: ["pgcrypto"] });
  });

  it("do not recreate a dropped database", async () => {
    const name = await deploy();
    await query(stack.postgres, `DROP DATABASE "${name}"`);
    assertCode(await failingUp({ parameters: { connectionLimit: "8" } }), "BucketMissing", name);
    assert.equal(await stack.exists(name), false);
  });

  it("apply to an adopted database, except for dropOnDelete", async () => {
    const name = await deploy();
    await stack.succeed([], destroy);
    const adopting = { existingDeploymentId: name, databaseName: name, protectData: false };
    assert.match(await up({ ...adopting, connectionLimit: 6, dropOnDelete: true }), /has no effect/);
    await up({ ...adopting, connectionLimit: 6, extensions: ["pgcrypto"], dropOnDelete: true });
    assert.deepEqual(await stack.settings(), { limit: 6, extensions: ["pgcrypto"] });
    const sql = `SELECT shobj_description(datdba, 'pg_authid')::json -> 'parameters' AS recorded FROM pg_database WHERE datname = '${name}'`;
    assert.deepEqual(await query(stack.postgres, sql), [
      { recorded: { connectionLimit: "6", extensions: "pgcrypto" } },
    ]);
  });

  it("do not lower or remove the limit of another stack's database, unless protectData is false", async () => {
    const name = await deploy({ connectionLimit: 80 });
    await stack.reset();
    const adopting = { existingDeploymentId: name };
    const limit = async () => (await stack.settings()).limit;
    for (let round = 0; round < 2; round++) {
      assertCode(
        await failingUp({ ...adopting, connectionLimit: 5 }),
        "DataProtected",
        "from 80 to 5",
        "protectData",
      );
      await up(adopting);
      assert.equal(await limit(), 80);
    }
    assert.match(await up({ ...adopting, connectionLimit: 90 }), /was 80, and is now 90/);
    assert.match(await up(adopting), /stays 90/);
    assert.match(await up({ ...adopting, connectionLimit: 5, protectData: false }), /was 90, and is now 5/);
    assert.equal(await limit(), 5);
  });

  it("lower the limit of a database that the same stack has adopted", async () => {
    const name = await deploy({ connectionLimit: 80 });
    await stack.succeed([]);
    await up({ existingDeploymentId: name, connectionLimit: 5 });
    assert.equal((await stack.settings()).limit, 5);
  });

  describe("a database that was made with CREATE DATABASE", () => {
    const steps = "docs/existing-database.md";
    const adopting = { existingDeploymentId: "wiki" };
    before(() => query(stack.postgres, "CREATE DATABASE wiki"));

    it("is not adopted or recorded, and the errors link to the steps for existingDatabase", async () => {
      assertCode(await failingUp(adopting), "AdoptionFailed", "wiki", steps);
      assert.doesNotMatch(JSON.stringify(stack.state()), /wiki/);
      assertCode(await failingUp({ databaseName: "wiki" }), "BucketAlreadyExists", steps);
      assertCode(
        await failingUp({ existingDeploymentId: "wikki" }),
        "BucketNotFound",
        "existingDeploymentId",
      );
      assert.doesNotMatch(await up(), /existingDeploymentId/);
      await stack.fill();
    });

    it("is adopted with a warning if the lookup fails, and is not looked up again", async () => {
      await stack.succeed([]);
      assert.match(
        await failingUp(adopting, { outage: { at: 0, losesReply: false } }),
        /adopted without verifying/,
      );
      assertCode(await failingUp({ ...adopting, protectData: false }), "DriverCallFailed", steps);
    });

    it("works with existingAccount", async () => {
      const existingAccount = {
        accountId: "editor",
        credentials: { postgres: { PGPASSWORD: "editor-password" } },
      };
      const output = await stack.succeed([
        { type: "Deployment", name: "wiki", args: { driver: { $resource: "postgres" }, ...adopting } },
        {
          type: "DeploymentAccess",
          name: "editor",
          args: { deployment: { $resource: "wiki" }, existingAccount },
        },
      ]);
      assert.doesNotMatch(output, /warning/);
    });
  });

  it("reject invalid values", async () => {
    for (const [args, text] of [
      [{ connectionLimit: 0 }, "connectionLimit must be"],
      [{ connectionLimit: 1.5 }, "connectionLimit must be"],
      [{ extensions: ["citext", "a,b"] }, "extensions[1]"],
      [{ databaseName: "postgres" }, "databaseName is reserved"],
      [{ databaseName: "a", existingDeploymentId: "b" }, "databaseName differs"],
    ] as const)
      assertCode(await failingUp(args), "InvalidArgument", text);
  });

  describe("an untrusted extension", () => {
    const extensions = ["bloom"];

    it("is installed once the Driver allows it", async () => {
      stack.environment = { ...stack.postgres.environment };
      await deploy();
      assertCode(await failingUp({ extensions }), "SettingRejected", "POSTGRES_DRIVER_ALLOWED_EXTENSIONS");
      stack.environment["POSTGRES_DRIVER_ALLOWED_EXTENSIONS"] = "bloom, earthdistance";
      await stack.succeed([
        appDatabase({ extensions }),
        appDatabase({ extensions: ["earthdistance"] }, "maps"),
      ]);
      await queryAs(await stack.secret(), "CREATE INDEX ON items USING bloom (item)");
      await queryAs(await stack.secret("maps"), "SELECT cube_dim(ll_to_earth(1, 2))");
    });

    it("is accepted once a superuser has installed it, if the administrator cannot", async () => {
      stack.environment["POSTGRES_DRIVER_ALLOWED_EXTENSIONS"] = "bloom";
      const name = await deploy();
      assertCode(await failingUp({ extensions }), "SettingRejected", "superuser run `CREATE EXTENSION");
      await query(stack.postgres, "CREATE EXTENSION bloom", name);
      await up({ extensions });
    });
  });

  describe("databaseName", () => {
    it("names the database, and is rejected if it differs from it", async () => {
      assert.equal(await deploy({ databaseName: "shop_orders" }), "shop_orders");
      assertCode(await failingUp({ databaseName: "other" }), "DataProtected", 'set it to "shop_orders"');
      await up();
      await up({ databaseName: "shop_orders" });
      const replacing = { databaseName: "shop_orders", parameters: { locale: "C" } };
      assertCode(await failingUp(replacing), "BucketNameInUse", "Revert the change");
      await stack.settings();
    });

    it("never takes the database of another stack [DATA-011]", async () => {
      await deploy({ databaseName: "taken" });
      await stack.reset();
      assertCode(
        await failingUp({ databaseName: "taken", ...dropping }),
        "BucketAlreadyExists",
        "another owner",
      );
      await stack.succeed([], destroy);
      assert.ok(await stack.exists("taken"));
    });

    it("keeps the database in a rename without an alias, even with dropOnDelete [DATA-003]", async () => {
      const name = await deploy({ databaseName: "renamed", ...dropping });
      await stack.succeed([appDatabase({ databaseName: name, ...dropping, connectionLimit: 9 }, "sales")]);
      assert.equal((await queryAs(await stack.secret("sales"), "TABLE items")).length, 1);
    });
  });

  it("return to the data when a replacement is reverted, and do not call it empty [DATA-016]", async () => {
    const name = await deploy();
    const parameters = { extensions: "pgcrypto" };
    await up({ parameters });
    const replacing = { parameters: { ...parameters, locale: "C" } };
    const stop = await failingUp(replacing);
    assertCode(stop, "DataLeftBehind", `from the database ${name} to a new, empty one`);
    await up(replacing, { leaveData: printedMove(stop) });
    const output = await up({ parameters }, { refresh: true });
    assert.match(output, new RegExp(`returns workloads to the earlier database ${name}`));
    assert.doesNotMatch(output, /empty/);
    await stack.settings();
  });

  it("advise a revert and an alias after a rename under Delete, which keeps the data", async () => {
    await deploy(deleting);
    const output = await stack.fail([appDatabase(deleting, "sales")]);
    assert.match(output, /revert the rename, run pulumi up, and then rename it with an alias.*dropOnDelete/);
    assert.doesNotMatch(output.slice(0, output.indexOf("revert the rename")), /drop/);
    await up(deleting);
    await stack.succeed([appDatabase(deleting, "sales", { aliases: [{ name: "orders" }] })]);
    await stack.settings();
  });

  describe("dropOnDelete [DATA-013]", () => {
    async function assertKept(name: string, reason = /" holds tables/): Promise<void> {
      assert.match(await stack.fail([], destroy), reason);
      assert.ok(await stack.exists(name));
    }

    async function assertDropped(name: string): Promise<void> {
      await stack.succeed([], destroy);
      assert.equal(await stack.exists(name), false);
    }

    it("overrides parameters.onDelete, which holds without it", async () => {
      const args = { ...deleting, parameters: { onDelete: "drop" } };
      const name = await deploy({ ...args, dropOnDelete: false });
      await assertKept(name);
      await up(args);
      await assertDropped(name);
    });

    it("needs the state", async () => {
      const name = await deploy(dropping);
      await failingUp(deleting, outage);
      await stack.succeed([], { command: "refresh" });
      await assertKept(name);
    });

    it("needs the record, which a rejected extension does not keep on [DATA-016]", async () => {
      const name = await deploy(dropping);
      const importState = stack.backUp();
      await failingUp({ ...deleting, extensions: ["missing"] });
      await importState();
      await assertKept(name, /set dropOnDelete to true. Apply that with pulumi up --refresh/);
      await up(dropping, { refresh: true });
      await assertDropped(name);
    });

    it("keeps the tables that an earlier resource retained", async () => {
      const name = await deploy();
      await stack.succeed([]);
      await up(deleting);
      assertCode(await stack.succeed([]), "RetainedAtStore", "protectData");
      await up(dropping);
      assertCode(await stack.succeed([], destroy), "RetainedAtStore", "protectData");
      assert.ok(await stack.exists(name));
    });

    it("does not lift protectData", async () => {
      await deploy(dropping);
      assertCode(
        await failingUp({ ...dropping, parameters: { locale: "C" } }),
        "DataProtected",
        "protectData",
      );
    });
  });

  describe("in generated sequences", () => {
    const numRuns = Number(process.env["PULUMI_COSI_TEST_DATABASE_SEQUENCES"] ?? 10);
    for (const [index, sequence] of samples(databaseSequences, 1, numRuns).entries()) {
      const steps = sequence.steps.map(({ fault = "up", next }) => `${fault}, ${next}`);
      it(`${index}: ${steps.join("; ")}`, () => runDatabaseSequence(stack, `sequence_${index}`, sequence));
    }
  });
});
