import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import type { Review } from "../../../../cli/review/review";
import { secretKind } from "../../../../provider/kubernetes/object";
import { useAppDatabaseStack } from "../../../support/apps/app-database-stack";
import { reviewOf } from "../../../support/cli/review";
import { Page } from "../../../support/docs/page";
import { query, statementsIn } from "../../../support/drivers/postgres-query";
import { assertCode } from "../../../support/errors";
import { languageVariables } from "../../../support/programs/languages/project";
import { Stack } from "../../../support/stack";

describe("the guide to an existing database, with the Pulumi CLI and PostgreSQL", function () {
  this.timeout(600_000);
  const { stack, cluster, server, contents, variables, psql, secret } = useAppDatabaseStack();
  const [first = "", access = ""] = new Page("docs/existing-database.md").blocks("ts");
  const trial = 'secretName: "wiki-trial"';
  const adopting = 'secretName: "wiki", adoptSecret: true';
  const up = ["up", "--yes", "--skip-preview"];
  const asSuperuser = (sql: string, database?: string) => query(server(), sql, database);
  const pagesAs = async (name: string) => psql((await secret(name, "docs")).url, "TABLE pages");
  const urlWith = (password: string) => `postgresql://wiki:${password}@127.0.0.1:${server().port}/wiki`;
  let other: Stack | undefined;

  function write(args: string, more = ""): void {
    assert.ok(first.includes(trial));
    const local = `host: "127.0.0.1", port: ${server().port}, sslMode: "disable"`;
    stack().write(first.replace('host: "db.example.com"', local).replace(trial, args) + more);
  }

  before(async () => {
    await cluster().createNamespace("docs");
    await asSuperuser("CREATE ROLE wiki LOGIN PASSWORD 'first-password'; CREATE ROLE wiki_reader");
    await asSuperuser("CREATE DATABASE wiki OWNER wiki");
    await psql(
      urlWith("first-password"),
      "CREATE TABLE pages AS SELECT 'home'; GRANT SELECT ON pages TO wiki_reader",
    );
    const stringData = { DATABASE_URL: urlWith("first-password") };
    await cluster().client.create(secretKind, { metadata: { namespace: "docs", name: "wiki" }, stringData });
  });
  after(() => other?.remove());

  it("moves in, and then has an empty preview, also after a refresh", async () => {
    write(trial);
    await stack().succeed(["config", "set", "existingDatabase", '{"name": "wiki", "role": "wiki"}']);
    await asSuperuser(statementsIn(await stack().fail(up)));
    await stack().succeed(up);
    assert.equal(await pagesAs("wiki-trial"), "home");
    write(adopting, access);
    await asSuperuser(statementsIn(await stack().fail(up)));
    await stack().succeed(up);
    assert.deepEqual([await pagesAs("wiki"), await pagesAs("reports")], ["home", "home"]);
    await stack().succeed(["preview", "--refresh", "--expect-no-changes"]);
  });

  it("fails a trigger once, from a saved plan", async () => {
    write(`${adopting}, rotation: { trigger: 1 }`, access);
    const plans = { PULUMI_EXPERIMENTAL: "true" };
    await stack().succeed(["preview", "--save-plan", "plan.json"], plans);
    const failed = await stack().fail([...up, "--plan", "plan.json"], plans);
    assertCode(failed, "RoleCanLogIn");
    await stack().succeed(up);
    await asSuperuser(statementsIn(failed));
    assert.equal(await pagesAs("wiki"), "home");
  });

  it("stops without the configuration, and review reports the accepted switch", async () => {
    await stack().succeed(["config", "rm", "existingDatabase"]);
    assertCode(await stack().fail(["preview"]), "DataLeftBehind", "existingDatabase");
    await stack().succeed(["config", "set", "--path", 'cosi:leaveData["wiki"]', "wiki", "--plaintext"]);
    const preview = await stack().succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    const switched = findings.find(
      ({ category, object }) => category === "workload-disrupted" && object === "wiki",
    );
    assert.match(switched?.why ?? JSON.stringify(findings), /^existingDatabase changed/);
  });

  it("leaves in a destroy, once the role has its login again", async () => {
    const stopped = await stack().fail(["destroy", "--yes", "--skip-preview"]);
    assertCode(stopped, "RoleDisabled");
    await asSuperuser(`ALTER ROLE wiki PASSWORD 'second-password'; ${statementsIn(stopped)}`);
    const stringData = { DATABASE_URL: urlWith("second-password") };
    await cluster().client.patch(
      secretKind,
      { namespace: "docs", name: "wiki-before-adoption" },
      { stringData },
    );
    await stack().succeed(["destroy", "--yes", "--skip-preview"]);
    assert.equal(await pagesAs("wiki"), "home");
    assert.deepEqual(await contents().roles(), ["wiki", "wiki_reader"]);
  });

  it("works through the plugin", async () => {
    other = await Stack.create({ source: "" }, { ...variables(), ...(await languageVariables("yaml")) });
    const postgres = { host: "127.0.0.1", port: server().port, sslMode: "disable", credentialsFromEnv: "DB" };
    const existingDatabase = { name: "wiki", role: "wiki" };
    const properties = {
      namespace: "docs",
      driver: "${postgres.reference}",
      existingDatabase,
      adoptSecret: true,
    };
    const project = {
      name: "program",
      runtime: "yaml",
      plugins: { providers: [{ name: "cosi", path: "node_modules/.bin" }] },
      resources: {
        postgres: { type: "cosi:Driver", properties: { postgres } },
        wiki: { type: "cosi:AppDatabase", properties },
        reader: { type: "cosi:AppDatabaseAccess", properties: { database: "${wiki}", role: "wiki_reader" } },
      },
    };
    fs.writeFileSync(path.join(other.folder, "Pulumi.yaml"), JSON.stringify(project));
    await other.up();
    assert.deepEqual([await pagesAs("wiki"), await pagesAs("reader")], ["home", "home"]);
    await other.succeed(["preview", "--expect-no-changes"]);
    await asSuperuser("ALTER ROLE wiki NOLOGIN");
    await asSuperuser(statementsIn(await other.fail(["destroy", "--yes", "--skip-preview"])));
    await other.destroy();
    assert.deepEqual(await contents().roles(), ["wiki", "wiki_reader"]);
  });
});
