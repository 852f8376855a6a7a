import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { Client } from "pg";
import { IMAGE } from "../../../../tools/load/load-node";
import { until } from "../../../../tools/load/traffic";
import { NODE_ADDRESS } from "../../../../tools/local/node/configuration";
import { bundle } from "../../../../tools/local/node/node";
import { startLocalPostgres, type LocalPostgres } from "../../../../tools/local/postgres";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { usePodCluster } from "../../../support/apps/pods/pod-cluster";
import { RunningApp } from "../../../support/apps/pods/running-app";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const databaseImage = "localhost/database-application:1";
const due = "everyDays: 0.00001";

describe("a program without any set-up for restarts, and Deployments that kubectl has applied [DATA-015]", function () {
  this.timeout(900_000);
  let postgres: LocalPostgres | undefined;
  let kubectl: string;
  let app: RunningApp;
  let count = 0;

  before(async function () {
    kubectl = (await skipIfUnavailable(this, "kubectl", provideTool("kubectl"))).path;
    postgres = await startLocalPostgres();
  });
  const cluster = usePodCluster(() => [{ endpoint: `postgres://127.0.0.1:${postgres?.port ?? 0}` }]);
  after(() => postgres?.stop());

  beforeEach(async () => {
    const variables = { ...postgres?.environment, POSTGRES_DRIVER_CLIENT_HOST: NODE_ADDRESS };
    app = await RunningApp.create(cluster(), `defaults-${++count}`, variables);
  });
  afterEach(() => app.remove());

  /** Applies an application that takes three seconds to shut down. */
  async function apply(
    name: string,
    secret: string,
    image: string,
    variables: object = {},
    rollout: object = {},
  ): Promise<void> {
    const fields = { POD_NAME: "metadata.name", POD_NAMESPACE: "metadata.namespace" };
    const values = { WORKLOAD: name, SHUTDOWN_SECONDS: "3", ...variables };
    const container = {
      name: "application",
      image,
      envFrom: [{ secretRef: { name: secret } }],
      env: [
        ...Object.entries(fields).map(([key, fieldPath]) => ({
          name: key,
          valueFrom: { fieldRef: { fieldPath } },
        })),
        ...Object.entries(values).map(([key, value]) => ({ name: key, value })),
      ],
      readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 },
    };
    const labels = { app: name };
    const spec = {
      ...rollout,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [container] } },
    };
    const { folder: cwd } = app.stack;
    writeFileSync(
      join(cwd, "manifest.json"),
      JSON.stringify({ apiVersion: "apps/v1", kind: "Deployment", metadata: { name }, spec }),
    );
    const flags = [`--kubeconfig=${cluster().issuer.plane.kubeconfig}`, `--namespace=${app.namespace}`];
    await promisify(execFile)(kubectl, ["apply", "--filename=manifest.json", "--cache-dir=.kube", ...flags], {
      cwd,
    });
    await app.watch([name]);
  }

  it("lose no request to a bucket through a schedule", async () => {
    const program = (args: string) => `
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
new cosi.AppBucket("photos", { namespace, driver, ${args} });`;
    await app.up(program("rotation: { everyDays: 90 }"));
    await apply("web", "photos", IMAGE);

    assert.doesNotMatch(await app.rollOut(program(`rotation: { ${due} }`)), /warning: (access|Secret)/);
  });

  it("lose no request to a narrowing whose rollout takes longer than the time limit", async () => {
    const waitSeconds = 45;
    const program = (args: string) => `
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
new cosi.AppBucket("photos", { namespace, driver, rotation: { waitSeconds: ${waitSeconds} }, ${args} });`;
    await app.up(program(""));
    // The rollout replaces one Pod at a time, and each takes at least 15 seconds.
    const strategy = { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
    await apply("web", "photos", IMAGE, {}, { replicas: 4, minReadySeconds: 15, strategy });
    await app.untilRunning("four Pods", (running) => running.length === 4);

    const startedAt = Date.now();
    const output = await app.rollOut(program('prefix: "a/"'));
    assert.doesNotMatch(output, /warning: (access|Secret).*\[(Old|Not|Restart)/);
    assert.ok(Date.now() - startedAt > waitSeconds * 1000);
  });

  it("keep their key if Ctrl-C ends the wait for them", async () => {
    const program = (args: string) => `
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
new cosi.AppBucket("photos", { namespace, driver, restartWorkloads: false, ${args} });`;
    await app.up(program(""));
    await apply("web", "photos", IMAGE);
    const old = await app.secret();

    const command = app.killableUp(program("rotation: { trigger: 1 }"));
    await until("the wait", () => command.output().includes("Waiting before revoking"));
    command.interrupt();
    assert.match((await command.ended).text, /OldKeyHeld.*cancelled.*stays valid and in the state/);
    assert.deepEqual([await app.isValid(old), await app.isValid(await app.secret())], [true, true]);
    await app.assertUndisturbed();
  });

  it("lose no query to a database through a trigger and a narrowing", async () => {
    const { node } = cluster();
    const script = join(node.folder, "database-application.js");
    writeFileSync(
      script,
      await bundle(join(__dirname, "../../../support/apps/pods/database-application.ts")),
    );
    await node.addImage({
      name: databaseImage,
      command: [process.execPath, "/application.js"],
      files: { "/application.js": script },
      env: { TRAFFIC_HOST: NODE_ADDRESS, TRAFFIC_PORT: String(node.traffic.port) },
    });
    const program = (rotation: string, accessMode = "rw") => `
const driver = new cosi.Driver("postgres", { command: ["deployment-driver-postgres"], contract: "deployment.v1alpha1" });
const database = new cosi.AppDatabase("orders", { namespace, driver, rotation: { ${rotation} } });
new cosi.AppDatabaseAccess("reports", { database, accessMode: "${accessMode}" });`;
    await app.up(program(""));
    await apply("web", "orders", databaseImage);
    await apply("reports", "reports", databaseImage);
    await app.watch(["web", "reports"]);

    for (const [workload, secret, next] of [
      ["web", "orders", program("trigger: 1")],
      ["reports", "reports", program("trigger: 1", "ro")],
    ] as const) {
      const old = await app.secret(secret);
      const output = await app.up(next);
      await app.assertUndisturbed(output);
      const current = await app.secret(secret);
      assert.deepEqual(
        app.running(workload).map(({ key }) => key),
        [current["PGUSER"]],
      );
      assert.deepEqual([await logsIn(old), await logsIn(current)], [false, true]);
      assert.doesNotMatch(output, /warning: (access|Secret)/);
    }
  });

  async function logsIn({
    PGUSER,
    PGPASSWORD,
    PGDATABASE,
  }: Readonly<Record<string, string>>): Promise<boolean> {
    const client = new Client({
      host: postgres?.host,
      port: postgres?.port,
      user: PGUSER,
      password: PGPASSWORD,
      database: PGDATABASE,
    });
    try {
      await client.connect();
      return true;
    } catch (error) {
      assert.match(String(error), /password authentication failed|not permitted to log in/);
      return false;
    } finally {
      await client.end();
    }
  }
});
