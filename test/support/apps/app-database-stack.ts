import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { promisify } from "node:util";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { fieldAt } from "../../../provider/kubernetes/fields";
import { secretKind } from "../../../provider/kubernetes/object";
import { withoutNodes } from "../../../tools/demo/without-nodes";
import { startLocalPostgres } from "../../../tools/local/postgres";
import type { PostgresAccess } from "../../../tools/local/postgres-access";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { Page } from "../docs/page";
import { Cluster } from "../kubernetes/cluster";
import { quickProgram } from "../programs/program";
import { PostgresContents, query } from "../drivers/postgres-query";
import { Stack } from "../stack";
import { skipIfUnavailable } from "../stores/start-or-skip";

const deploymentKind = { apiVersion: "apps/v1", kind: "Deployment", plural: "deployments" };

/** The first program of the manual, for the test's server and with more arguments. */
export function program(args = "", options = ""): string {
  const [documented = ""] = new Page("docs/app-database.md").blocks("ts");
  const [host, declaration] = ['host: "db.example.com"', 'extensions: ["vector"] });'];
  assert.ok(documented.includes(host) && documented.includes(declaration));
  return (
    withoutNodes +
    documented
      .replace(host, 'host: "127.0.0.1", port: Number(process.env.PGPORT), sslMode: "disable"')
      .replace(declaration, `extensions: ["vector"], ${args} }, { ${options} });`)
  );
}

/** As on a managed server, the extension is untrusted, but the administrator may install it. */
async function addFakeVector(server: PostgresAccess): Promise<void> {
  const [row] = await query(server, "SELECT setting FROM pg_config WHERE name = 'SHAREDIR'");
  const folder = path.join(String(fieldAt(row, "setting")), "extension");
  fs.writeFileSync(path.join(folder, "vector.control"), "default_version = '1'\nsuperuser = false\n");
  fs.writeFileSync(path.join(folder, "vector--1.sql"), "CREATE DOMAIN vector AS text;");
}

/** Gives a suite PostgreSQL, an API server without the namespace `shop`, and an empty stack for {@link program}. */
export function useAppDatabaseStack() {
  const cleanup: (() => unknown)[] = [];
  let psqlPath: string;
  let cluster: Cluster;
  let contents: PostgresContents;
  let variables: Record<string, string>;
  let stack: Stack;
  let server: PostgresAccess;

  before(async function () {
    psqlPath = (await skipIfUnavailable(this, "psql", provideTool("psql"))).path;
    const postgres = await startLocalPostgres();
    cleanup.unshift(() => postgres.stop());
    server = postgres;
    cluster = await Cluster.start({ controllerManager: false });
    cleanup.unshift(() => cluster.stop());
    await addFakeVector(postgres);
    const [user, password] = ["limited", "own-password"];
    await query(postgres, `CREATE ROLE ${user} LOGIN CREATEDB CREATEROLE PASSWORD '${password}'`);
    const administrator = { DB_USER: user, DB_PASSWORD: password, PGUSER: user, PGPASSWORD: password };
    await cluster.createNamespace("bi");
    contents = await PostgresContents.of(postgres);
    variables = { ...cluster.variables, ...postgres.environment, ...administrator, ...quickProgram };
    stack = await Stack.create({ source: program() }, variables);
    cleanup.unshift(() => stack.remove());
  });
  after(async () => {
    for (const stop of cleanup) await stop();
  });

  /** Runs a statement with nothing but `env`, or with nothing but a URL. */
  async function psql(login: Record<string, string> | string, sql: string): Promise<string> {
    const [env, target] = typeof login === "string" ? [{}, [login]] : [login, []];
    const args = ["--no-psqlrc", "--no-password", "--quiet", "-At", "--command", sql, ...target];
    return (await promisify(execFile)(psqlPath, args, { env })).stdout.trim();
  }

  async function secret(name: string, namespace = "shop") {
    const env = decoded(secretFormat, await cluster.get(secretKind, name, namespace));
    return { env, url: env["DATABASE_URL"] ?? assert.fail("the Secret has no DATABASE_URL") };
  }

  async function assertOnlyCurrentLogins(): Promise<void> {
    const users = [await secret("orders"), await secret("reports", "bi")].map(({ env }) => env["PGUSER"]);
    assert.deepEqual(await contents.logins(), users);
  }

  async function observe() {
    const { metadata, spec } = await cluster.get(deploymentKind, "web", "shop");
    return { ...(await secret("orders")), uid: metadata.uid, template: fieldAt(spec, "template") };
  }

  return {
    psql,
    secret,
    observe,
    assertOnlyCurrentLogins,
    stack: () => stack,
    cluster: () => cluster,
    server: () => server,
    contents: () => contents,
    variables: () => variables,
  };
}
