import assert from "node:assert/strict";
import * as path from "node:path";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../provider/kubernetes/object";
import { Workload } from "../../../tools/demo/workload";
import { storeCredentials, withStoreInputs } from "../../../tools/local/example-store";
import { startLocalPostgres } from "../../../tools/local/postgres";
import type { PostgresAccess } from "../../../tools/local/postgres-access";
import { STORE_NAMES } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf, type Administrator } from "../../../tools/local/stores/administrator";
import { accessesIn } from "../../support/cli/status";
import { PostgresContents, query, queryAs, refusedLogin } from "../../support/drivers/postgres-query";
import { Cluster } from "../../support/kubernetes/cluster";
import { runProgram } from "../../support/packaging/installed-package";
import { programWithTsNode } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

// In `npm test`, this is the store of the demo.
const [storeName = "seaweedfs"] = STORE_NAMES;
const namespace = `shop-${process.pid}`;
const existingBucket = "invoices-2019";

function program(store: LocalStore, postgres: PostgresAccess, trigger: string): string {
  const source = `import * as cosi from "pulumi-cosi";

const namespace = "${namespace}";
const rotation = { trigger: "${trigger}" };
const store = new cosi.Driver("store", { s3: { endpoint: "${store.endpoint}", credentialsFromEnv: "STORE" } });
const postgres = new cosi.Driver("postgres", {
  postgres: { host: "${postgres.host}", port: ${postgres.port}, sslMode: "disable", credentialsFromEnv: "DB" },
});

new cosi.AppBucket("photos", {
  namespace, driver: store, rotation, deletionPolicy: "Delete", settings: { emptyOnDelete: true },
});
new cosi.AppBucket("invoices", { namespace, driver: store, existingBucketId: "${existingBucket}", accessMode: "ro" });
new cosi.AppDatabase("orders", { namespace, driver: postgres, rotation, deletionPolicy: "Delete", dropOnDelete: true });
`;
  return withStoreInputs(source, store);
}

// `Stack` also fails each command that leaks a key or a password.
describe(`an AppBucket, an existing bucket and an AppDatabase, with the Pulumi CLI on ${storeName}`, function () {
  this.timeout(300_000);
  const cleanup: (() => unknown)[] = [];
  let store: LocalStore;
  let admin: Administrator;
  let postgres: PostgresAccess;
  let databases: PostgresContents;
  let cluster: Cluster;
  let stack: Stack;
  /** The application that used the existing bucket before the stack did. */
  let formerApp: Workload;
  let storeBefore: Awaited<ReturnType<typeof storeContents>>;
  let first: { photos: Workload; orders: Record<string, string> };

  function workload(variables: Record<string, string>): Workload {
    const started = Workload.fromEnvironment(variables);
    cleanup.unshift(() => {
      started.close();
    });
    return started;
  }

  async function secret(name: string): Promise<Record<string, string>> {
    return decoded(secretFormat, await cluster.get(secretKind, name, namespace));
  }

  async function storeContents() {
    return { buckets: await admin.buckets(), users: await admin.users(), grants: await admin.grants() };
  }

  async function status() {
    const { environment, folder: cwd, variables } = stack;
    const cli = path.join(__dirname, "../../../dist/cli/main.js");
    const env = { ...environment.env, ...variables };
    const { code, text, stdout } = await runProgram(process.execPath, [cli, "status", "--json"], {
      cwd,
      env,
    });
    stack.watchOutput(["status"], () => text);
    assert.ok(code <= 1, text);
    const rows = accessesIn({ out: stdout }).map(({ name, keys, findings }) =>
      [name, ...keys.map(({ atStore }) => atStore), ...findings.map((finding) => finding.code)].join(" "),
    );
    return { code, rows: rows.sort() };
  }

  before(async function () {
    store = await startStoreOrSkip(this, storeName);
    cleanup.unshift(() => store.stop());
    const server = await startLocalPostgres();
    cleanup.unshift(() => server.stop());
    cluster = await Cluster.start({ controllerManager: false });
    cleanup.unshift(() => cluster.stop());
    await cluster.createNamespace(namespace);
    postgres = server;
    databases = await PostgresContents.of(postgres);

    admin = administratorOf(store);
    const key = await admin.createUser("former-app", await admin.createBucket(existingBucket));
    formerApp = workload({
      BUCKET_NAME: existingBucket,
      AWS_ENDPOINT_URL_S3: store.endpoint,
      AWS_REGION: store.region,
      S3_FORCE_PATH_STYLE: "true",
      AWS_ACCESS_KEY_ID: key.accessKeyId,
      AWS_SECRET_ACCESS_KEY: key.secretAccessKey,
    });
    await formerApp.write("march.txt", "paid");
    storeBefore = await storeContents();

    const credentials = {
      ...storeCredentials(store),
      DB_USER: postgres.user,
      DB_PASSWORD: postgres.password,
    };
    stack = await Stack.create(
      { source: program(store, postgres, "first") },
      { ...cluster.variables, ...credentials, ...programWithTsNode },
      { kubernetesPlugin: false },
    );
    cleanup.unshift(() => stack.remove());
  });
  after(async () => {
    for (const stop of cleanup) await stop();
  });

  it("give each workload a Secret that works for its own data only [DATA-014]", async () => {
    await stack.up();
    first = { photos: workload(await secret("photos")), orders: await secret("orders") };
    await first.photos.write("cat.jpg", "cat");
    await first.photos.expectDenied(existingBucket);
    const invoices = workload(await secret("invoices"));
    assert.equal(await invoices.read("march.txt"), "paid");
    await invoices.expectDenied(existingBucket);
    await queryAs(first.orders, "CREATE TABLE orders AS SELECT 'tea' AS item");
    await assert.rejects(queryAs(first.orders, "CREATE DATABASE other"), /permission denied/);
  });

  it("store only the program's line for each declared resource, and no trace for the components' children", async () => {
    const { resources } = await stack.state();
    const traces = (isChild: boolean) =>
      resources
        .filter(({ type, urn }) => type.includes("cosi") && urn.includes("$") === isChild)
        .map((resource) => JSON.stringify(Reflect.get(resource, "stackTrace") ?? null));
    assert.equal(traces(false).filter((trace) => /index\.ts#\d+/.test(trace)).length, 5);
    assert.doesNotMatch(traces(false).join(), /@pulumi|\/(components|provider)\/|node:/);
    const positions = resources.map((resource) => String(Reflect.get(resource, "sourcePosition")));
    assert.ok(positions.filter((position) => /index\.ts#\d+/.test(position)).length >= 5);
    assert.deepEqual(traces(true), Array(9).fill("null"));
  });

  it("have an empty preview [DATA-010]", async () => {
    assert.deepEqual(await stack.plannedSteps(), []);
  });

  it("keep their data in a rotation, which revokes the old key and the old login [DATA-015]", async () => {
    stack.write(program(store, postgres, "second"));
    await stack.up();
    assert.equal(await workload(await secret("photos")).read("cat.jpg"), "cat");
    await first.photos.expectRevoked("cat.jpg");
    assert.deepEqual(await queryAs(await secret("orders"), "SELECT item FROM orders"), [{ item: "tea" }]);
    await assert.rejects(queryAs(first.orders, "SELECT 1"), { code: refusedLogin });
  });

  it("pass status, until somebody changes a password", async () => {
    assert.deepEqual(await status(), { code: 0, rows: ["invoices works", "orders works", "photos works"] });
    const { PGUSER = "" } = await secret("orders");
    await query(postgres, `ALTER ROLE "${PGUSER}" PASSWORD 'changed-by-hand'`);
    assert.deepEqual(await status(), {
      code: 1,
      rows: ["invoices works", "orders dead dead-key", "photos works"],
    });
  });

  it("leave only the existing bucket, its object and its own key after destroy [DATA-003]", async () => {
    await stack.destroy();
    assert.deepEqual(await storeContents(), storeBefore);
    assert.equal(await formerApp.read("march.txt"), "paid");
    assert.deepEqual([await databases.databases(), await databases.logins()], [[], []]);
    assert.deepEqual(await cluster.client.list(secretKind, { namespace }), []);
  });
});
