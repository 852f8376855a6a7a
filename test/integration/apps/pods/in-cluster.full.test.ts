import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";
import { until } from "../../../../tools/load/traffic";
import { HOME } from "../../../../tools/local/node/configuration";
import { createRunFolder } from "../../../../tools/local/run-folder";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { quickProgram } from "../../../support/programs/program";
import { usePodCluster } from "../../../support/apps/pods/pod-cluster";
import { postgresImage } from "../../../support/apps/pods/postgres-image";
import { rowOf, runStatus } from "../../../support/cli/status";
import { Stack } from "../../../support/stack";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const namespace = "shop";
const minioImage = "localhost/minio:1";
const passwords = {
  FIRST_PASSWORD: randomUUID(),
  SECOND_PASSWORD: randomUUID(),
  DATABASE_PASSWORD: randomUUID(),
};

/** Appended to the chart's container, so that the test application can report its requests. */
const instrumentation = `
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 }
          env:
            - { name: WORKLOAD, value: web }
            - { name: POD_NAMESPACE, value: ${namespace} }
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
`;

describe("examples/in-cluster, with MinIO and PostgreSQL in Pods and no other route to them", function () {
  this.timeout(600_000);
  this.bail(true);
  const cluster = usePodCluster();
  const cleanups: (() => unknown)[] = [];
  let stack: Stack;

  before(async function () {
    await skipIfUnavailable(this, "psql", provideTool("psql"));
    const { issuer, node } = cluster();
    const env = { MINIO_UPDATE: "off", MINIO_CALLHOME_ENABLE: "off", MINIO_BROWSER: "off", HOME: "/tmp" };
    await node.addImage({ name: minioImage, command: [(await provideTool("minio")).path], env });
    const folder = await createRunFolder("postgres-image");
    cleanups.push(folder.remove);
    const image = await postgresImage("localhost/postgres:1", folder.path);
    await node.addImage(image);
    for (const [name, claimedIn] of Object.entries({ minio: "storage", postgres: "databases" })) {
      await issuer.send("POST", "/api/v1/persistentvolumes", {
        metadata: { name },
        spec: {
          accessModes: ["ReadWriteOnce"],
          capacity: { storage: "1Gi" },
          claimRef: { namespace: claimedIn, name: `data-${name}-0` },
          hostPath: { path: `${HOME}/${name}`, type: "DirectoryOrCreate" },
        },
      });
    }
    // The environment has no kubeconfig, so only the provider knows the cluster.
    // Nothing reads the password variables. They tell the leak check that Pulumi and the driver may have these values.
    stack = await Stack.create({ example: "in-cluster" }, { ...quickProgram, ...passwords });
    cleanups.push(() => stack.remove());
    fs.writeFileSync(join(stack.folder, "chart/values.yaml"), "image: localhost/application:1\n");
    fs.appendFileSync(join(stack.folder, "chart/templates/deployment.yaml"), instrumentation);
    await configure(
      `--plaintext=kubeconfig=${issuer.plane.kubeconfig}`,
      `--plaintext=minioImage=${minioImage}`,
      `--plaintext=postgresImage=${image.name}`,
    );
    setPassword(passwords.DATABASE_PASSWORD, "postgresPassword");
    setPassword(passwords.FIRST_PASSWORD);
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  const configure = (...values: string[]) => stack.succeed(["config", "set-all", ...values]);

  /** Uses standard input, because other processes can read arguments. */
  function setPassword(input: string, key = "rootPassword"): void {
    const { pulumi, env } = stack.environment;
    execFileSync(pulumi, ["config", "set", "--secret", key], { cwd: stack.folder, env, input });
  }

  /** The access key IDs on MinIO's volume, which outlives the server. */
  function keysAtStore(): string[] {
    const folder = join(cluster().node.folder, "minio/.minio.sys/config/iam/users");
    return fs.existsSync(folder)
      ? fs.readdirSync(folder).filter((user) => fs.existsSync(join(folder, user, "identity.json")))
      : [];
  }

  /** The logins that have run the migration and were not dropped, from the log on PostgreSQL's volume. */
  function migratingLogins(): string[] {
    const file = join(cluster().node.folder, "postgres/log");
    const log = fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
    assert.deepEqual(log.match(/ERROR.*/g), null);
    const logins = log.match(/^\S+(?= LOG: +statement: CREATE TABLE)/gm) ?? [];
    return logins.filter((login) => !log.includes(`DROP ROLE "${login}"`));
  }

  /** Runs an update, after which both Pods must work with a new key that is the only one at the store. Likewise the Job. */
  async function upToNewKey(flags = ["--skip-preview"]): Promise<void> {
    const { traffic } = cluster().node;
    const before = [...keysAtStore(), ...migratingLogins()];
    assert.doesNotMatch(
      await stack.succeed(["up", "--yes", ...flags]),
      /warning: (access|bucket|driver|Secret)/,
    );
    await until("two Pods", () => traffic.running(namespace).length === 2);
    await traffic.settle(namespace);
    const [key = "", ...others] = keysAtStore();
    assert.deepEqual([before.includes(key), others], [false, []]);
    assert.deepEqual(
      migratingLogins().map((login) => before.includes(login)),
      [false],
    );
    for (const request of traffic.running(namespace))
      assert.deepEqual([request.key, request.error], [key, undefined]);
  }

  it("deploys the servers, the bucket, the database and the application in one update", async () => {
    await upToNewKey([]);
    cluster().node.traffic.expectRunning(namespace, ["web"]);
  });

  it("checks the database's password, although the port forward arrives on loopback", async () => {
    const { deployment } = JSON.parse(await stack.succeed(["stack", "export", "--show-secrets"])) as {
      deployment: { resources: object[] };
    };
    const status = await runStatus(deployment.resources);
    assert.equal(rowOf(status, "orders")["STATUS"], "ok", status.out + status.err);
  });

  it("rotates the key without a failed request", async () => {
    await configure("--plaintext=rotation=2");
    await upToNewKey();
    assert.deepEqual(cluster().node.traffic.failures(namespace), {});
  });

  // Requests fail while the only server restarts.
  it("changes the administrator's password and rotates the key in one update", async () => {
    await configure("--plaintext=rotation=3");
    setPassword(passwords.SECOND_PASSWORD);
    await upToNewKey();
    await stack.succeed(["preview", "--refresh", "--expect-no-changes"]);
  });

  it("revokes the key before it removes the store, in one destroy that keeps the volumes", async () => {
    await stack.destroy();
    assert.deepEqual([keysAtStore(), migratingLogins()], [[], []]);
    assert.deepEqual((await stack.state()).resources, []);
    for (const [name, claimedIn] of Object.entries({ minio: "storage", postgres: "databases" })) {
      const path = `/api/v1/namespaces/${claimedIn}`;
      for (const each of [path, `${path}/persistentvolumeclaims/data-${name}-0`])
        assert.doesNotMatch(
          JSON.stringify(await cluster().issuer.send("GET", each)),
          /deletionTimestamp|NotFound/,
        );
    }
  });
});
