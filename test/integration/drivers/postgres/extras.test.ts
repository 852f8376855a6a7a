import assert from "node:assert/strict";
import { deploymentRoles } from "../../../../drivers/postgres/core/role-names";
import type { Login } from "../../../drivers/postgres/support/postgres-admin";
import { CoreFixture } from "./core-fixture";
import { DRIVER_NAME } from "./fixture";

describe("the rights that were added to a PostgreSQL login [DATA-014]", function () {
  this.timeout(180_000);
  let core: CoreFixture, database: string, login: Login;
  const run = (statement: string) => core.fixture.admin.query(statement);

  before(async () => {
    core = await CoreFixture.start();
    database = await core.deployment();
  });
  beforeEach(async () => {
    login = await core.grant(database, { mode: "readonly", stableRole: "true" });
  });
  after(() => core.fixture.stop());

  async function extrasOf({ user: accountId, password: secret }: Login) {
    const account = { bucketId: database, accountId, additionalBuckets: [] };
    const { extras } = await core.driver.checks.inspect(account, { id: accountId, secret }, "search");
    return extras?.found ?? assert.fail();
  }

  /** Asserts the names, and that a repair leaves what the remedies end. */
  async function assertFound(...names: string[]): Promise<void> {
    await core.driver.checks.removeExtraRights({
      bucketId: database,
      accountId: login.user,
      additionalBuckets: [],
    });
    const found = await extrasOf(login);
    assert.deepEqual(found.map(({ name }) => name).sort(), names.sort());
    for (const { remedy } of found) await run(/`(.*)`/.exec(remedy)?.[1] ?? assert.fail(remedy));
    assert.deepEqual(await extrasOf(login), []);
  }

  async function newRole(options = ""): Promise<string> {
    const name = core.fixture.admin.name();
    await run(`CREATE ROLE "${name}" ${options}`);
    return name;
  }

  it("are none for a login of any mode, with grants on tables and roles of the application", async () => {
    const role = await newRole();
    const logins = [];
    for (const mode of ["connect", "readonly", "readwrite", "admin"])
      for (const stableRole of ["true", "false"])
        logins.push(await core.grant(database, { mode, stableRole }));
    await core.fixture.admin.queryAs(
      logins.at(-1) ?? assert.fail(),
      `CREATE TABLE orders (id int); GRANT INSERT ON orders TO "${role}", "${login.user}"`,
    );
    for (const one of [login, ...logins]) {
      await run(`GRANT "${role}" TO "${one.user}"`);
      assert.deepEqual(await extrasOf(one), []);
    }
  });

  it("include every attribute", async () => {
    const attributes = ["SUPERUSER", "CREATEROLE", "CREATEDB", "REPLICATION", "BYPASSRLS"];
    await run(`ALTER ROLE "${login.user}" ${attributes.join(" ")}`);
    await assertFound(...attributes);
  });

  it("include predefined roles, but not the roles that those contain", async () => {
    await run(`GRANT pg_write_all_data, pg_monitor TO "${login.user}"`);
    await assertFound("pg_write_all_data", "pg_monitor");
  });

  it("include those of the driver's roles that it is a member of", async () => {
    const { reader } = deploymentRoles(DRIVER_NAME, database);
    await run(`ALTER ROLE "${reader}" BYPASSRLS; GRANT pg_read_server_files TO "${reader}"`);
    await assertFound("BYPASSRLS", "pg_read_server_files");
  });

  it("include those behind a role of the application, which keeps them", async () => {
    const powerful = await newRole("SUPERUSER");
    const role = await newRole(`IN ROLE pg_write_all_data, "${powerful}"`);
    await run(`GRANT "${role}" TO "${login.user}"`);
    await assertFound("pg_write_all_data", powerful);
    assert.deepEqual(await run(`SELECT pg_has_role('${role}', '${powerful}', 'MEMBER') AS is`), [
      { is: true },
    ]);
  });

  it("include the roles of another database, and of a login with a higher mode, which keeps them", async () => {
    const { reader } = deploymentRoles(DRIVER_NAME, await core.deployment());
    const writer = await core.grant(database, { mode: "readwrite" });
    await run(`GRANT "${reader}", "${writer.user}" TO "${login.user}"`);
    await assertFound(reader, deploymentRoles(DRIVER_NAME, database).writer);
    assert.equal(await core.fixture.admin.errorCodeOf(writer, "CREATE TABLE written (id int)"), undefined);
  });
});
