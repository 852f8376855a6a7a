import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { readStringMap } from "../../../../provider/util/values";
import { startLocalPostgres, type LocalPostgres } from "../../../../tools/local/postgres";
import { copyInstallation } from "../../../../tools/local/postgres-installation";
import { createRunFolder } from "../../../../tools/local/run-folder";
import { Page } from "../../../support/docs/page";
import { PostgresContents, query, queryAs } from "../../../support/drivers/postgres-query";
import { assertCode } from "../../../support/errors";
import { ScriptStack, advised } from "../../../support/recovery/advice/script-stack";
import type { StackExecutor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";
import { coreAt } from "./fixture";

const steps = "docs/database-reference.md#upgrade-to-a-new-server";
const program = (trigger: number) => `
  const deployment = new cosi.Deployment("orders", { driver, name: "orders" });
  new cosi.DeploymentAccess("app", { deployment, parameters: { mode: "admin" }, rotation: { trigger: ${trigger} } });`;

describe("a database that is imported into a newer PostgreSQL server without its role comments [DATA-011]", function () {
  this.timeout(180_000);
  const cleanup: (() => unknown)[] = [];
  let tools: string, folder: string, old: LocalPostgres, next: LocalPostgres, engine: StackExecutor;
  let contents: PostgresContents, first: Record<string, string>;

  const stackOn = ({ host, port, user, password }: LocalPostgres, variables = {}) =>
    new ScriptStack(engine, { postgres: { host, port, user, password, sslMode: "disable" } }, variables);
  const urlOf = ({ host, port, user, password }: LocalPostgres) =>
    `postgresql://${user}:${encodeURIComponent(password)}@${host}:${port}/postgres`;
  const shell = (script: string) =>
    execFileSync("sh", ["-ec", script], {
      cwd: folder,
      env: { PATH: `${tools}:${process.env["PATH"] ?? ""}`, OLD_SERVER: urlOf(old), NEW_SERVER: urlOf(next) },
    });

  async function login(): Promise<Record<string, string>> {
    const access = (await engine.state()).find(({ urn }) => urn.endsWith("DeploymentAccess::app"));
    return readStringMap(fieldAt(access?.outputs, "credentials", "postgres"));
  }

  function assertNamesSteps(text: string): void {
    assert.ok(text.includes(steps), text);
    assert.doesNotMatch(text, /NOLOGIN|into a new database|as leaked/);
  }

  before(async function () {
    const installation = await skipIfUnavailable(this, "postgres-15", copyInstallation("postgres-15"));
    cleanup.unshift(installation.remove);
    tools = installation.bin;
    const run = await createRunFolder("new-server");
    cleanup.unshift(() => run.remove());
    folder = run.path;
    old = await startLocalPostgres({ installation: tools });
    cleanup.unshift(old.stop);
    next = await startLocalPostgres();
    cleanup.unshift(next.stop);
    contents = await PostgresContents.of(next);
    const executor = await simulatedExecutor();
    cleanup.unshift(() => executor.stop());
    engine = await executor.createStack("staging");

    await stackOn(old).up(program(1));
    first = await login();
    await queryAs(first, "CREATE TABLE items AS SELECT 'tea' AS item");
    // This imitates CloudNativePG's import, which copies passwords and memberships, and skips the superuser.
    shell(`
      pg_dumpall --roles-only --dbname "$OLD_SERVER" | grep -Ev '^(COMMENT ON ROLE|(CREATE|ALTER) ROLE ${old.user}[ ;])' > all.sql
      pg_dump --create "\${OLD_SERVER%postgres}orders" >> all.sql
      psql -Xq -v ON_ERROR_STOP=1 -f all.sql "$NEW_SERVER"`);
  });
  after(async () => {
    for (const stop of cleanup) await stop();
  });

  it("stops every call of the driver with the steps, and never advises disabling a login", async () => {
    const driver = coreAt({ ...next.environment, POSTGRES_DRIVER_NAME: "postgres.pulumi-cosi.dev" });
    const account = { bucketId: "orders", accountId: first["PGUSER"] ?? "", additionalBuckets: [] };
    for (const call of [
      () => driver.deployments.create("orders", new Map()),
      () => driver.deployments.status("orders"),
      () => driver.deployments.delete("orders"),
      () => driver.accounts.grant("orders", "another", new Map()),
      () => driver.accounts.revoke("orders", account.accountId),
      () => driver.checks.inspect(account, { id: account.accountId, secret: first["PGPASSWORD"] ?? "" }),
    ])
      assertNamesSteps(await call().then(() => "it succeeded", String));
  });

  it("names the steps in the first error, and moves with the same login once they are followed", async () => {
    const error = await stackOn(next).fails(program(1));
    assertCode(error, "WrongStore", "ownership records of this database are missing");
    assertNamesSteps(error);
    const accepted = { PULUMI_COSI_ACCEPT_STORE: advised(error, /PULUMI_COSI_ACCEPT_STORE=(\w+)/) };
    assertNamesSteps(await stackOn(next, accepted).fails(program(2), { refresh: true }));
    assert.deepEqual([await login(), await contents.logins()], [first, [first["PGUSER"]]]);

    shell(
      new Page("docs/database-reference.md").blocks("sh").find((text) => text.includes("OLD_SERVER")) ?? "",
    );
    assert.equal(await stackOn(next, accepted).up(program(1)), "");
    const moved = await login();
    assert.deepEqual([moved["PGPORT"], moved["PGPASSWORD"]], [String(next.port), first["PGPASSWORD"]]);
    assert.equal(await stackOn(next).up(program(1), { refresh: true }), "");

    await stackOn(next).up(program(2));
    const rotated = await login();
    await queryAs(rotated, "ALTER TABLE items ADD amount int");
    assert.deepEqual(await queryAs(rotated, "SELECT item FROM items"), [{ item: "tea" }]);
    assert.deepEqual(await contents.logins(), [rotated["PGUSER"]]);
    assert.deepEqual(await query(old, "SELECT item FROM items", "orders"), [{ item: "tea" }]);
  });
});
