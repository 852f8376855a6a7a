import assert from "node:assert/strict";
import { isRecord } from "../../../../provider/util/values";
import {
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import { setEndpoint, storeCredentials } from "../../../../tools/local/example-store";
import { startPostgres } from "../../../../tools/local/postgres";
import type { Postgres } from "../../../../tools/local/postgres-access";
import type { Store } from "../../../../tools/local/store-access";
import type { StoreAdmin } from "../../../drivers/s3/support/store-admin";
import { afterExample, Page } from "../../../support/docs/page";
import { assertPicture } from "../../../support/docs/picture";
import { type Cluster, deploymentKinds, objectStorageKinds } from "../../../support/kubernetes/cluster";
import { diagnostics, tracedRpcs } from "../../../support/programs/output";
import { quickProgram } from "../../../support/programs/program";
import { assertCode } from "../../../support/errors";
import { ExampleServers } from "../../../support/examples/example-servers";
import { ExampleObjects } from "../../../support/examples/objects";
import { ExampleWorkload } from "../../../support/examples/workload";
import {
  insufficientPrivilege,
  PostgresContents,
  queryAs,
  refusedLogin,
} from "../../../support/drivers/postgres-query";
import { Stack } from "../../../support/stack";
import { assertInOrder } from "../../../support/models/in-order";
import { Timeline } from "../../../support/models/timeline";

const example = "deployments/bucket-and-database";
const workloadKind: KubernetesKind = { apiVersion: "apps/v1", kind: "Deployment", plural: "deployments" };
const watched = [workloadKind, secretKind].map((kind) => ({ kind, namespaced: false }));

type Environment = Readonly<Record<string, string>>;

describe("the example of a bucket and a database, on real backends and a real API server", function () {
  this.timeout(600_000);
  let store: Store;
  let postgres: Postgres;
  let cluster: Cluster;
  let admin: StoreAdmin;
  let contents: PostgresContents;
  let objects: ExampleObjects;
  let stack: Stack;
  let servers: ExampleServers;
  /** The environment of the workload's container. */
  let env: Environment;
  let up: string;
  let events: readonly string[];

  before(async () => {
    [servers, postgres] = await Promise.all([ExampleServers.start(), startPostgres()]);
    ({ store, admin, cluster } = servers);
    contents = await PostgresContents.of(postgres);
    objects = new ExampleObjects(cluster, [...deploymentKinds, ...objectStorageKinds]);
    const administrator = { DB_USER: postgres.user, DB_PASSWORD: postgres.password };
    stack = await servers.stackOf(
      example,
      { postgres: address() },
      { ...storeCredentials(store), ...administrator },
    );
    const timeline = await Timeline.start(cluster.client, cluster.plane.kubeconfig, "default", watched);
    up = await stack.up();
    events = await timeline.texts();
    env = await environment();
  });
  after(() => Promise.all([servers.stop(), postgres.stop()]));

  const address = () => JSON.stringify({ host: postgres.host, port: postgres.port, sslMode: "disable" });

  const workload = async (): Promise<KubernetesObject> => {
    const [found] = await cluster.client.list(workloadKind, { namespace: "shop" });
    assert.ok(found);
    return found;
  };

  /** Resolves the container's environment as a kubelet would. */
  async function environment(): Promise<Environment> {
    const { spec } = await workload();
    const template = isRecord(spec) && isRecord(spec["template"]) ? spec["template"] : {};
    const { containers } = template["spec"] as {
      containers: { envFrom: { secretRef: { name: string } }[] }[];
    };
    const sources = await Promise.all(
      (containers[0]?.envFrom ?? []).map(({ secretRef }) => objects.secret("shop", secretRef.name)),
    );
    return Object.assign({}, ...sources) as Environment;
  }

  const bucketClient = (): ExampleWorkload =>
    new ExampleWorkload(
      store,
      { ...env, endpoint: env["AWS_ENDPOINT_URL_S3"] ?? "", region: env["AWS_REGION"] ?? "" },
      { accessKeyId: "AWS_ACCESS_KEY_ID", secretAccessKey: "AWS_SECRET_ACCESS_KEY" },
    );

  it("creates one bucket, one database and an account for each, with one call each", async () => {
    assert.deepEqual(
      tracedRpcs(up)
        .filter((rpc) => rpc !== "DriverGetInfo")
        .toSorted(),
      [
        "DriverCreateBucket",
        "DriverCreateDeployment",
        "DriverGrantBucketAccess",
        "DriverGrantDeploymentAccess",
        "ListBucketIds",
        "ListBucketIds",
        "ListReleasedBuckets",
        "ListReleasedBuckets",
      ],
    );
    const outputs = await stack.outputs();
    assert.equal(await admin.bucketsNamed(String(outputs["bucket"])), 1);
    assert.deepEqual(await contents.databases(), [outputs["database"]]);
    assert.equal((await contents.logins()).length, 1);
    assert.doesNotMatch(diagnostics(up), /error/);
  });

  it("has a state that matches the diagram in its documentation", async () => {
    const state = (await stack.state()).text
      .replaceAll(`"host": "${postgres.host}"`, '"host": "db.example.com"')
      .replaceAll(`"port": ${postgres.port}`, '"port": 5432');
    await assertPicture("bucket-and-database.svg", state, ["--compact"]);
  });

  it("gives one workload everything it needs for both in its environment", async () => {
    for (const key of Object.keys(env)) {
      if (key !== "BucketInfo") assert.match(key, /^[A-Z_][A-Z0-9_]*$/);
    }
    const bucket = env["BUCKET_NAME"] ?? "";
    await bucketClient().write(bucket, "cat", "meow");
    assert.equal(await bucketClient().read(bucket, "cat"), "meow");
    await queryAs(env, "CREATE TABLE orders (item text)");
    await queryAs(env, "INSERT INTO orders VALUES ('lamp')");
    assert.deepEqual(await queryAs(env, "SELECT item FROM orders"), [{ item: "lamp" }]);
    const { hostname, port, username, pathname } = new URL(env["DATABASE_URL"] ?? "");
    assert.deepEqual(
      [hostname, port, username, pathname],
      [env["PGHOST"], env["PGPORT"], env["PGUSER"], `/${env["PGDATABASE"] ?? ""}`],
    );
  });

  it("denies the workload access to other resources", async () => {
    await bucketClient().assertDenied(servers.other, "plan");
    for (const statement of ["CREATE DATABASE mine", "CREATE ROLE me", "SELECT * FROM pg_authid"]) {
      await assert.rejects(queryAs(env, statement), { code: insufficientPrivilege }, statement);
    }
  });

  it("records the current status in each object", async () => {
    const { deploymentName } = (await cluster.get(requestKind, "orders", "shop"))["status"] as {
      deploymentName: string;
    };
    const status = async (kind: KubernetesKind, name: string, namespace?: string): Promise<unknown> =>
      (await cluster.get(kind, name, namespace))["status"];
    assert.deepEqual(await status(requestKind, "orders", "shop"), { deploymentName, ready: true });
    const deploymentID = env["PGDATABASE"];
    assert.deepEqual(await status(deploymentKind, deploymentName), { deploymentID, ready: true });
    const accountID = env["PGUSER"];
    assert.deepEqual(await status(accessKind, "orders", "shop"), { accessGranted: true, accountID });
  });

  it("starts the workload only after both Secrets exist", async () => {
    const { metadata } = await workload();
    for (const secret of ["photos", "orders"]) {
      assertInOrder(events, `Secret ${secret} added`, `Deployment ${metadata.name} added`);
    }
  });

  it("has an empty second preview without the cluster or the administrators' credentials", async () => {
    const variables = {
      ...(await cluster.unreachable(stack.environment.folder)),
      DB_PASSWORD: "",
      STORE_SECRET_ACCESS_KEY: "",
    };
    const preview = await stack.succeed(["preview", "--expect-no-changes"], variables);
    assert.deepEqual(tracedRpcs(preview), []);
  });

  it("can be previewed with the remaining snippets of the documentation page", async () => {
    const page = new Page("docs/database-reference.md");
    // Skip the snippet that must precede the first component.
    const parts = page.programParts().filter((part) => !part.includes("install("));
    const other = await Stack.create({ source: afterExample(example, parts) }, quickProgram);
    try {
      await setEndpoint(other, store);
      await other.succeed(["config", "set", "--plaintext", "postgres", address()]);
      const variables = await cluster.unreachable(other.environment.folder);
      const preview = await other.succeed(["preview"], { ...variables, PULUMI_COSI_TRACE: "1" });
      assert.deepEqual(tracedRpcs(preview), []);
      assert.match(preview, /DeploymentRequest ledger create/);
    } finally {
      await other.remove();
    }
  });

  it("stops a destroy at a database with tables, as the class specifies, and resumes once it is empty", async () => {
    const workloadBefore = await workload();
    const timeline = await Timeline.start(cluster.client, cluster.plane.kubeconfig, "kube-public", watched);
    await timeline.whenWatchable();
    await admin.remove(env["BUCKET_NAME"] ?? "", "cat");
    const refused = await stack.fail(["destroy", "--yes", "--skip-preview", "--continue-on-error"]);
    assertCode(refused, "DriverCallFailed", /orders.*\n *DriverDeleteDeployment: FAILED_PRECONDITION/);
    assert.match(refused, /\] database "\S+" holds tables.* drop its contents as the administrator /);
    assert.deepEqual(await contents.databases(), [env["PGDATABASE"]]);
    await assert.rejects(queryAs(env, "SELECT 1"), { code: refusedLogin });
    const texts = await timeline.texts();
    for (const secret of ["photos", "orders"]) {
      assertInOrder(texts, `Deployment ${workloadBefore.metadata.name} deleted`, `Secret ${secret} deleted`);
    }

    const ofAdmin = { ...postgres.environment, PGDATABASE: env["PGDATABASE"] ?? "" };
    await queryAs(ofAdmin, "DROP TABLE orders");
    await stack.destroy();
    assert.deepEqual(await contents.databases(), []);
    assert.deepEqual(await contents.roles(), []);
    assert.equal(await admin.bucketsNamed(env["BUCKET_NAME"] ?? ""), 0);
    await servers.assertNothingLeft(stack, objects);
    assert.deepEqual(await objects.namespaces("shop"), []);
    assert.equal((await objects.definitions()).length, 10);
  });
});

function kindNamed(name: string): KubernetesKind {
  const found = deploymentKinds.find(({ kind }) => kind === name);
  if (found === undefined) throw new Error(`there is no kind ${name}`);
  return found;
}

const requestKind = kindNamed("DeploymentRequest");
const deploymentKind = kindNamed("Deployment");
const accessKind = kindNamed("DeploymentAccess");
