import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { promisify } from "node:util";
import { fieldAt, listAt, stringAt } from "../../../../provider/kubernetes/fields";
import { createRunFolder, type RunFolder } from "../../../../tools/local/run-folder";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { program, useAppDatabaseStack } from "../../../support/apps/app-database-stack";
import { Page } from "../../../support/docs/page";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

/** No kubelet completes a Job here. The names are fixed so that the test can read the objects. */
const withoutKubelet = `require("@pulumi/pulumi").runtime.registerStackTransformation(({ type, name, props, opts }: any) => {
  if (!type.startsWith("kubernetes:batch/")) return undefined;
  const annotations = { "pulumi.com/skipAwait": "true", "pulumi.com/deletionPropagationPolicy": "background" };
  return { props: { ...props, metadata: { ...props.metadata, name, annotations } }, opts };
});
`;

function recipes(trigger: number): string {
  const blocks = new Page("docs/app-database.md").blocks("ts").filter((text) => text.includes("k8s.batch"));
  assert.equal(blocks.length, 2);
  const rotation = `rotation: { trigger: ${trigger} }`;
  const rotating = blocks.join("").replaceAll(/accessMode: "\w+"/g, `$&, ${rotation}`);
  const other = `new cosi.AppDatabaseAccess("other", { namespace, database: orders, accessMode: "connect" });`;
  return withoutKubelet + program(rotation) + rotating + other;
}

describe("the manual's recipes for several applications and several databases, with the Pulumi CLI", function () {
  this.timeout(900_000);
  const { stack, cluster, psql, secret } = useAppDatabaseStack();
  let volume: RunFolder, tools: string;
  const as = async (name: string, sql: string) => psql((await secret(name)).env, sql);

  const run = (command: string, args: readonly string[], env: object = {}) =>
    promisify(execFile)(command, args, { cwd: volume.path, env: { ...env, PATH: `${tools}:/usr/bin:/bin` } });

  /** Runs each container's command with the variables of its Secret, in place of a kubelet. */
  async function runContainers(kind: "Job" | "CronJob", name: string): Promise<void> {
    const { spec } = await cluster().get(
      { apiVersion: "batch/v1", kind, plural: `${kind.toLowerCase()}s` },
      name,
      "shop",
    );
    const job = kind === "Job" ? spec : fieldAt(spec, "jobTemplate", "spec");
    for (const container of listAt(job, "template", "spec", "containers")) {
      const [command = "", ...args] = listAt(container, "command").map(String);
      const [source] = listAt(container, "envFrom");
      await run(command, args, (await secret(stringAt(source, "secretRef", "name") ?? "")).env);
    }
  }

  before(async function () {
    volume = await createRunFolder("backups");
    // This installation has the pg_dump of the server's version.
    tools = path.dirname(
      (await skipIfUnavailable(this, "postgres-pgvector", provideTool("postgres-pgvector"))).path,
    );
    await cluster().createNamespace("shop");
    stack().write(recipes(1));
    await stack().up();
    await runContainers("Job", "billing-schema");
    await as(
      "billing",
      "CREATE TABLE invoices (id serial, item text); INSERT INTO invoices (item) VALUES ('tea')",
    );
    await as("orders", "CREATE TABLE items AS SELECT 'milk' AS item");
    await as("logs", "CREATE TABLE lines AS SELECT 'started' AS line");
  });
  after(() => volume.remove());

  it("lets an application migrate its own schema after a rotation, and hides it from the others", async () => {
    const before = await secret("billing");
    stack().write(recipes(2));
    await stack().up();
    await assert.rejects(psql(before.env, "SELECT"), /password authentication failed/);
    await as(
      "billing",
      "ALTER TABLE invoices ADD n int; CREATE TABLE refunds (); INSERT INTO invoices DEFAULT VALUES",
    );

    assert.equal(await as("billing", "SELECT max(id) FROM billing.invoices"), "2");
    await assert.rejects(as("billing", "TABLE public.items"), /permission denied/);
    for (const name of ["other", "orders-backup"])
      await assert.rejects(as(name, "TABLE billing.invoices"), /permission denied/);
  });

  it("dumps each database with its own rotated login, once the application has granted its tables", async () => {
    await assert.rejects(runContainers("CronJob", "backup"), /permission denied for/);
    const role = `"${(await secret("orders-backup")).env["DATABASE_ROLE"]}"`;
    for (const objects of ["TABLES", "SEQUENCES"])
      await as("billing", `GRANT SELECT ON ALL ${objects} IN SCHEMA billing TO ${role}`);
    await runContainers("CronJob", "backup");
    const [logs = "", orders = ""] = fs
      .readdirSync(volume.path)
      .filter((name) => name.endsWith(".dump"))
      .sort();
    const contents = async (dump: string) => (await run("pg_restore", ["--file=-", dump])).stdout;
    assert.match(await contents(logs), /^started$/m);
    assert.match(await contents(orders), /^1\ttea\t[\s\S]*^milk$/m);
    await assert.rejects(
      psql({ ...(await secret("logs-backup")).env, PGDATABASE: "orders" }, "SELECT"),
      /permission denied/,
    );

    await as("logs", "ALTER TABLE lines ENABLE ROW LEVEL SECURITY");
    await assert.rejects(runContainers("CronJob", "backup"), /row-level security/);
  });
});
