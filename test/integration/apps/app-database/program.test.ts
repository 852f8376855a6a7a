import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { promisify } from "node:util";
import type { Review } from "../../../../cli/review/review";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { podKind, secretKind } from "../../../../provider/kubernetes/object";
import { withoutNodes } from "../../../../tools/demo/without-nodes";
import { startLocalPostgres } from "../../../../tools/local/postgres";
import type { PostgresAccess } from "../../../../tools/local/postgres-access";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { reviewOf } from "../../../support/cli/review";
import { Page } from "../../../support/docs/page";
import { Cluster } from "../../../support/kubernetes/cluster";
import { quickProgram } from "../../../support/programs/program";
import { assertCode } from "../../../support/errors";
import { languageVariables } from "../../../support/programs/languages/project";
import { PostgresContents, query } from "../../../support/drivers/postgres-query";
import { Stack } from "../../../support/stack";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";
import { plainPack, violationsIn, writePolicyPack } from "../../programs/policy-pack/policy-pack";

const deploymentKind = { apiVersion: "apps/v1", kind: "Deployment", plural: "deployments" };

/** The first program of the manual, for the test's server and with more arguments. */
function program(args = "", options = ""): string {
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

describe("an AppDatabase, with the Pulumi CLI and PostgreSQL [DATA-015]", function () {
  this.timeout(600_000);
  const cleanup: (() => unknown)[] = [];
  let psqlPath: string;
  let cluster: Cluster;
  let contents: PostgresContents;
  let variables: Record<string, string>;
  let stack: Stack;
  let first: Awaited<ReturnType<typeof observe>>;

  before(async function () {
    psqlPath = (await skipIfUnavailable(this, "psql", provideTool("psql"))).path;
    const postgres = await startLocalPostgres();
    cleanup.unshift(() => postgres.stop());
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

  async function review(): Promise<unknown[]> {
    const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    return findings
      .map(({ category, declaredAs, secret }) => [category, declaredAs, secret])
      .sort((a, b) => (a.join() < b.join() ? -1 : 1));
  }

  /** A Pod that no rollout replaces. There is no kubelet, so the test writes its status. */
  async function startBarePod(): Promise<void> {
    const containers = [{ name: "app", image: "app", envFrom: [{ secretRef: { name: "orders" } }] }];
    const { metadata } = await cluster.client.create(podKind, {
      metadata: { namespace: "shop", name: "bare" },
      spec: { nodeName: "node", containers },
    });
    const state = { running: { startedAt: "2020-01-01T00:00:00Z" } };
    await cluster.client.patchStatus(podKind, metadata, {
      phase: "Running",
      containerStatuses: [{ name: "app", image: "app", imageID: "", ready: true, restartCount: 0, state }],
    });
  }

  const upFails = () => stack.fail(["up", "--yes", "--skip-preview"]);

  it("creates no database if the namespace is missing", async () => {
    assertCode(await upFails(), "KubernetesRejected", "Namespace shop does not exist");
    assert.deepEqual(await contents.databases(), []);
  });

  it("gives a workload a database through the variables and through the URL", async () => {
    await cluster.createNamespace("shop");
    await stack.up();
    first = await observe();
    await startBarePod();
    assert.match(JSON.stringify(first.template), /"envFrom":\[\{"secretRef":\{"name":"orders"\}\}\]/);
    await psql(first.env, "CREATE TABLE orders (id serial, item text); CREATE SCHEMA billing");
    await psql(first.url, "INSERT INTO orders (item) VALUES ('tea'); CREATE TABLE billing.invoices (id int)");
    assert.equal(await psql(first.env, "SELECT item FROM orders"), "tea");
    await stack.succeed(["preview", "--expect-no-changes"]);
  });

  it("has the declared name and extension, and a reader in another namespace", async () => {
    const { url } = await secret("reports", "bi");
    assert.equal(
      await psql(url, "SELECT current_database(), item, '[1]'::vector FROM orders"),
      "orders|tea|[1]",
    );
    await assert.rejects(psql(url, "DELETE FROM orders"), /permission denied/);
  });

  it("is checked by the policy pack", async () => {
    const config = {
      "cosi-no-delete-in-production": { productionStacks: ["test"] },
      "cosi-credentials-in-named-namespaces": { namespaces: ["other"] },
    };
    const source = plainPack.replace(
      '"storage"',
      `"storage", ${JSON.stringify({ config, enforcementLevel: "advisory" })}`,
    );
    const pack = writePolicyPack(path.join(stack.environment.folder, "policy"), source);
    stack.write(program('deletionPolicy: "Delete"'));
    assert.deepEqual(violationsIn(await stack.run(["preview", "--policy-pack", pack])), [
      "advisory cosi-credentials-in-named-namespaces pulumi-nodejs:dynamic/cosi/kubernetes:Secret: orders",
      "advisory cosi-credentials-in-named-namespaces pulumi-nodejs:dynamic/cosi/kubernetes:Secret: reports",
      "advisory cosi-no-delete-in-production pulumi-nodejs:dynamic/cosi:Deployment: orders",
    ]);
  });

  it("shows a rotation in review, without a disrupted workload", async () => {
    stack.write(
      program("rotation: { trigger: 2, waitSeconds: 0 }").replace('"ro"', '"ro", rotation: { trigger: 2 }'),
    );
    assert.deepEqual(await review(), [
      ["credential-rotated", "AppDatabase orders", "shop/orders"],
      ["credential-rotated", "AppDatabaseAccess reports", "bi/reports"],
    ]);
  });

  it("keeps the old password if the rollout fails", async () => {
    stack.write(
      program("rotation: { trigger: 2, waitSeconds: 0 }", "protect: true").replace(
        "selector:",
        "replicas: -1, selector:",
      ),
    );
    assert.match(await upFails(), /spec\.replicas/);
    assert.equal(await psql(first.env, "SELECT item FROM orders"), "tea");
  });

  it("rotates under protect, and the new role reads and alters the tables of the old one", async () => {
    stack.write(program("rotation: { trigger: 2, waitSeconds: 0 }", "protect: true"));
    assertCode(await stack.up(), "OldKeyInUse", "shop/bare");
    const now = await observe();
    assert.equal(now.uid, first.uid);
    assert.notDeepEqual(now.template, first.template);
    await assert.rejects(psql(first.env, "SELECT 1"), /password authentication failed/);
    await assertOnlyCurrentLogins();
    await psql(now.env, "ALTER TABLE orders ADD amount int DEFAULT 1; CREATE INDEX ON orders (item)");
    await psql(now.url, "INSERT INTO orders (item) VALUES ('milk'); DROP SCHEMA billing CASCADE");
    assert.equal(await psql(now.url, "SELECT * FROM orders ORDER BY id"), "1|tea|1\n2|milk|1");
  });

  it("rejects a replacement that would delete the data, and review reports a removal", async () => {
    stack.write(program('deletionPolicy: "Delete"'));
    await stack.up();
    stack.write(program('deletionPolicy: "Delete", parameters: { locale: "C" }'));
    assertCode(await stack.fail(["preview"]), "DataProtected", "protectData");
    stack.write("");
    assert.deepEqual(await review(), [
      ["credential-revoked", "AppDatabase orders", "shop/orders"],
      ["credential-revoked", "AppDatabaseAccess reports", "bi/reports"],
      ["data-loss", "AppDatabase orders", undefined],
    ]);
  });

  it("is adopted from YAML, escapes the name in the URL, and retains the data on destroy", async () => {
    const odd = "a b/c?d#e%41@f:g&h=é";
    const other = await Stack.create({ source: "" }, { ...variables, ...(await languageVariables("yaml")) });
    cleanup.unshift(() => other.remove());
    const app = (properties: object) => ({
      type: "cosi:AppDatabase",
      properties: { namespace: "shop", driver: "${postgres.reference}", ...properties },
    });
    const driver = { contract: "deployment.v1alpha1", command: ["deployment-driver-postgres"] };
    const project = {
      name: "program",
      runtime: "yaml",
      plugins: { providers: [{ name: "cosi", path: "node_modules/.bin" }] },
      resources: {
        postgres: { type: "cosi:Driver", properties: driver },
        named: { type: "cosi:Deployment", properties: { driver: "${postgres.reference}", name: odd } },
        odd: app({ existingDeploymentId: "${named.deploymentId}" }),
        adopted: app({ existingDeploymentId: first.env["PGDATABASE"], secretName: "shared" }),
        carts: app({}),
        reader: { type: "cosi:AppDatabaseAccess", properties: { database: "${adopted}", accessMode: "ro" } },
      },
    };
    fs.writeFileSync(path.join(other.folder, "Pulumi.yaml"), JSON.stringify(project));
    await other.up();
    assert.equal(await psql((await secret("odd")).url, "SELECT current_database()"), odd);
    assert.equal(await psql((await secret("shared")).url, "SELECT count(*) FROM orders"), "2");
    assert.equal(await psql((await secret("reader")).url, "SELECT count(*) FROM orders"), "2");
    const carts = (await secret("carts")).env["PGDATABASE"];
    await other.destroy();
    assert.deepEqual(await contents.databases(), [odd, carts, first.env["PGDATABASE"]]);
    await assertOnlyCurrentLogins();
    assert.deepEqual(
      await cluster.client
        .list(secretKind, { namespace: "shop" })
        .then((all) => all.map(({ metadata }) => metadata.name)),
      ["orders"],
    );
  });
});
