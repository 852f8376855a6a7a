import assert from "node:assert/strict";
import ts from "typescript";
import { startLocalPostgres } from "../../../tools/local/postgres";
import type { Postgres } from "../../../tools/local/postgres-access";
import { runStatus } from "../../support/cli/status";
import { edited } from "../../support/docs/moving-in";
import { Page } from "../../support/docs/page";
import { query, queryAs } from "../../support/drivers/postgres-query";
import type { Invocation, StackExecutor } from "../../support/sequences/executors/executor";
import { useSimulatedStack } from "../../support/simulated-stack";
import { inventoryReport } from "../../support/stores/inventory";

describe("docs/delete-retained-data.md, on MinIO and PostgreSQL with a simulated engine", function () {
  this.timeout(180_000);
  const page = new Page("docs/delete-retained-data.md");
  const [recipe = ""] = page.blocks("ts");
  const stacks = useSimulatedStack("minio");
  const destroy = { command: "destroy" } as const;
  const administrator = { PGUSER: "limited", PGPASSWORD: "limited-password" };
  let postgres: Postgres, credentials: Record<string, string>;

  before(async () => {
    postgres = await startLocalPostgres();
    await query(postgres, "CREATE ROLE limited LOGIN CREATEDB CREATEROLE PASSWORD 'limited-password'");
    const { accessKeyId, secretAccessKey } = stacks.store().server;
    credentials = {
      STORE_ACCESS_KEY_ID: accessKeyId,
      STORE_SECRET_ACCESS_KEY: secretAccessKey,
      DB_USER: administrator.PGUSER,
      DB_PASSWORD: administrator.PGPASSWORD,
    };
    // The commands run in this process.
    Object.assign(process.env, credentials);
  });
  after(async () => {
    for (const name of Object.keys(credentials)) Reflect.deleteProperty(process.env, name);
    await postgres.stop();
  });

  async function run(stack: StackExecutor, program: string, options: Partial<Invocation> = {}) {
    const { PGHOST, PGPORT } = postgres.environment;
    const local = edited(
      edited(program, "https://s3.example.com", stacks.store().server.endpoint),
      'host: "db.example.com"',
      `host: "${PGHOST}", port: ${PGPORT}, sslMode: "disable"`,
    );
    const source = ts.transpile(local, { module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ES2022 });
    return stack.run({
      command: "up",
      program: [{ type: "Script", name: "page", args: { source, config: {} } }],
      variables: { ...stacks.cluster().variables, ...credentials },
      ...options,
    });
  }
  async function succeed(...args: Parameters<typeof run>): Promise<void> {
    const { status, output } = await run(...args);
    assert.equal(status, "succeeded", output);
  }
  /** A program with the page's Drivers. */
  const declaring = (resources: string) =>
    [...recipe.split("\n").filter((line) => /^import|cosi\.Driver/.test(line)), resources].join("\n");
  const application = (name: string, bucket = "", database = "") =>
    declaring(`
      new cosi.AppBucket("${name}-photos", { namespace: "staging", driver, ${bucket} });
      new cosi.AppDatabase("${name}-orders", { namespace: "staging", driver: postgres, ${database} });`);
  const secret = async (name: string) => (await stacks.secrets()).get(`staging/${name}`) ?? assert.fail(name);
  const roles = () => query(postgres, "SELECT rolname FROM pg_roles ORDER BY 1");

  it("finds a closed pull request's data, shows who still uses it, and deletes it with its roles", async () => {
    const [prod, pullRequest, adopter, cleanup] = [
      await stacks.createStack("prod"),
      await stacks.createStack("pr-7"),
      await stacks.createStack("reports"),
      await stacks.createStack("cleanup"),
    ];
    await succeed(prod, application("prod"));
    const rolesBefore = await roles();
    await succeed(pullRequest, application("pr"));
    await stacks.store().seed((await secret("pr-photos"))["BUCKET_NAME"] ?? "");
    await queryAs(await secret("pr-orders"), "CREATE TABLE items AS SELECT 'tea' AS item");
    const start = Date.now() - 1000;
    await succeed(pullRequest, application("pr"), destroy);

    // 1. Find the data.
    const pattern = /--origin 'shop(\/.*)'/.exec(page.text)?.[1] ?? assert.fail();
    const inventory = async (...args: string[]) =>
      inventoryReport({}, { deployment: { resources: await prod.state() } }, ...args);
    const found = await inventory("--origin", `*${pattern}`);
    const [bucket = assert.fail(), database = assert.fail(), ...more] = [
      ...found.buckets,
      ...(found.databases ?? []),
    ];
    assert.deepEqual([more, found.accounts, found.logins, found.skipped], [[], [], [], []]);
    for (const { status, released, releasedAt = "" } of [bucket, database]) {
      assert.deepEqual([status, released], ["other-stack", true]);
      assert.ok(Date.parse(releasedAt) >= start && Date.parse(releasedAt) <= Date.now(), releasedAt);
    }
    const adopting = application(
      "reports",
      `existingBucketId: "${bucket.name}"`,
      `existingDeploymentId: "${database.name}"`,
    );
    await succeed(adopter, adopting);
    const adopted = await inventory("--origin", `*${pattern}`);
    assert.deepEqual([adopted.buckets, adopted.databases], [[bucket], [database]]);

    // 2. Take ownership.
    const filled = (text: string) =>
      text
        .replaceAll("<bucket>", bucket.name)
        .replaceAll("<bucket's owner>", bucket.owner ?? "")
        .replaceAll("<database>", database.name)
        .replaceAll("<database's owner>", database.owner ?? "");
    await succeed(cleanup, filled(recipe));
    const taken = await inventory("--origin", "*/cleanup");
    assert.deepEqual(
      [...taken.buckets, ...(taken.databases ?? [])].map(({ name, released }) => [name, released]),
      [bucket, database].map(({ name }) => [name, undefined]),
    );

    // 3. Check who can reach it.
    assert.match(
      (await runStatus(await cleanup.state(), "photos")).out,
      /\/reports\/reports-photos +other stack/,
    );
    const asAdministrator = { ...postgres.environment, ...administrator, PGDATABASE: "postgres" };
    const { PGUSER: login = "", PGDATABASE = "" } = await secret("reports-orders");
    const reach = JSON.stringify(await queryAs(asAdministrator, filled(page.blocks("sql")[0] ?? "")));
    assert.ok(reach.includes(login) && !reach.includes((await secret("prod-orders"))["PGUSER"] ?? ""), reach);

    // 4. Allow the deletion. The adopter's login is left, as if its stack had been lost.
    const allowing = edited(filled(recipe), "allowDeletion = false", "allowDeletion = true");
    await succeed(cleanup, allowing);
    const refused = await run(cleanup, allowing, destroy);
    assert.deepEqual([refused.status, refused.output.includes(login)], ["failed", true], refused.output);
    assert.equal((await queryAs(await secret("reports-orders"), "TABLE items")).length, 1);
    await queryAs(
      { ...asAdministrator, PGDATABASE },
      (/`(REASSIGN OWNED .*?)`/.exec(page.text)?.[1] ?? "").replaceAll("<login>", login),
    );
    await succeed(cleanup, allowing, destroy);

    const left = await inventory();
    assert.deepEqual(
      [...left.buckets, ...(left.databases ?? [])].map(({ status }) => status),
      ["managed", "managed"],
    );
    assert.deepEqual(await roles(), rolesBefore);
  });
});
