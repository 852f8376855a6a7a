import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { rootCertificates } from "node:tls";
import { promisify } from "node:util";
import { Client } from "pg";
import type { CaVolume, CaVolumeMount } from "../../../../components/app";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { startLocalPostgres, type LocalPostgres } from "../../../../tools/local/postgres";
import { createRunFolder } from "../../../../tools/local/run-folder";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { CertificateAuthority } from "../../../support/certificate-authority";
import { query } from "../../../support/drivers/postgres-query";
import { assertCode } from "../../../support/errors";
import { startFakePod } from "../../../support/kubernetes/fake-pods";
import type { Executor, Invocation, StackExecutor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { TestCluster } from "../../../support/sequences/stores/test-cluster";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const variableOf: Record<string, string> = {
  host: "PGHOST",
  port: "PGPORT",
  user: "PGUSER",
  password: "PGPASSWORD",
  caFile: "PGSSLROOTCERT",
  sslMode: "PGSSLMODE",
  clientPort: "POSTGRES_DRIVER_CLIENT_PORT",
  clientSslMode: "POSTGRES_DRIVER_CLIENT_SSLMODE",
};

const environmentOf = (settings: object) =>
  Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [variableOf[name] ?? name, String(value)]),
  );

describe("the Secret of a database, with a simulated engine and PostgreSQL over TLS [DATA-014]", function () {
  this.timeout(180_000);
  const authority = new CertificateAuthority();
  const cleanup: (() => unknown)[] = [];
  let psqlPath: string, folder: string, caFile: string;
  let server: LocalPostgres, cluster: TestCluster, executor: Executor, stack: StackExecutor;

  before(async function () {
    psqlPath = (await skipIfUnavailable(this, "psql", provideTool("psql"))).path;
    const run = await createRunFolder("database-secret");
    cleanup.unshift(() => run.remove());
    folder = run.path;
    server = await startLocalPostgres({ tls: authority.issue(["127.0.0.1", "localhost"]) });
    cleanup.unshift(() => server.stop());
    await query(server, "CREATE ROLE limited LOGIN CREATEDB CREATEROLE PASSWORD 'own-password'");
    cluster = await TestCluster.start();
    cleanup.unshift(() => cluster.issuer.plane.stop());
    executor = await simulatedExecutor();
    cleanup.unshift(() => executor.stop());
  });
  beforeEach(async () => {
    // A new path starts a new driver, which reads the file once.
    caFile = path.join(fs.mkdtempSync(path.join(folder, "ca-")), "ca.pem");
    fs.writeFileSync(caFile, authority.cert);
    await cluster.clear();
    stack = await executor.createStack("staging");
  });
  after(async () => {
    for (const stop of cleanup) await stop();
  });

  const settings = () => ({
    host: server.host,
    port: server.port,
    user: "limited",
    password: "own-password",
    caFile,
  });
  const started = { contract: "deployment.v1alpha1", command: ["deployment-driver-postgres"] };
  const forms = {
    postgres: (changes = {}) => ({ postgres: { ...settings(), ...changes } }),
    command: (changes = {}) => ({ ...started, environment: environmentOf({ ...settings(), ...changes }) }),
  };

  function withWorkload(type: string, name: string, args: object) {
    const outputs = ["volumes", "volumeMounts", "roleName"].map(
      (output) => [output, { $resource: name, output }] as const,
    );
    const workload = { app: { $resource: name }, access: Object.fromEntries(outputs) };
    return [
      { type, name, args },
      { type: "FakeWorkload", name: `${name}-workload`, args: workload },
    ];
  }

  async function up(
    driver: object,
    { orders, reports, ...options }: { orders?: object; reports?: object } & Partial<Invocation> = {},
  ) {
    const program = [
      { type: "Driver", name: "driver", args: driver },
      ...withWorkload("AppDatabase", "orders", {
        namespace: "staging",
        driver: { $resource: "driver" },
        ...orders,
      }),
      ...(reports
        ? withWorkload("AppDatabaseAccess", "reports", { database: { $resource: "orders" }, ...reports })
        : []),
    ];
    const variables = { ...cluster.variables, ...options.variables };
    const { status, output } = await stack.run({ command: "up", program, ...options, variables });
    assert.equal(status, "succeeded", output);
    return output;
  }

  /** A fake Pod with real clients. Its volumes are written below a new folder, and its paths are moved there. */
  async function pod(name = "orders") {
    const secrets = await cluster.secrets();
    const data = secrets.get(`staging/${name}`) ?? assert.fail("no Secret");
    const spec = (await stack.state()).find(({ urn }) => urn.endsWith(`::${name}-workload`))?.outputs["spec"];
    const outputs = fieldAt(spec, "access") as {
      volumes: CaVolume[];
      volumeMounts: CaVolumeMount[];
      roleName?: string;
    };
    const root = fs.mkdtempSync(path.join(folder, "pod-"));
    for (const mount of outputs.volumeMounts) {
      const { secret } =
        outputs.volumes.find((volume) => volume.name === mount.name) ?? assert.fail("no volume");
      const files = secrets.get(`staging/${secret.secretName}`) ?? {};
      fs.mkdirSync(root + mount.mountPath, { recursive: true });
      for (const item of secret.items ?? Object.keys(files).map((key) => ({ key, path: key })))
        fs.writeFileSync(path.join(root, mount.mountPath, item.path), files[item.key] ?? "");
    }
    const url = (data["DATABASE_URL"] ?? "").replace("sslrootcert=", `$&${encodeURIComponent(root)}`);
    const variables = { ...data, PGSSLROOTCERT: root + (data["PGSSLROOTCERT"] ?? "/none") };
    const psql = async (sql: string, env: NodeJS.ProcessEnv = variables, ...target: string[]) =>
      (await promisify(execFile)(psqlPath, ["-XwqAt", "-c", sql, ...target], { env })).stdout.trim();
    async function connectAll(): Promise<void> {
      await psql("SELECT 1");
      await psql("SELECT 1", {}, url);
      const client = new Client({ connectionString: url });
      await client.connect();
      await client.end();
    }
    return { ...outputs, data, annotations: fieldAt(spec, "podAnnotations"), psql, connectAll };
  }

  for (const [form, driver] of Object.entries(forms)) {
    it(`follows the address, port, TLS mode and CA of a Driver with ${form}, with the same password`, async () => {
      await up(driver({ clientPort: 6432, clientSslMode: "disable" }));
      const first = await pod();
      assert.deepEqual([first.data["PGPORT"], first.volumes], ["6432", []]);

      await up(driver({ host: "localhost" }));
      const moved = await pod();
      await moved.connectAll();
      for (const key of ["DATABASE_URL", "JDBC_URL"])
        assert.match(moved.data[key] ?? "", new RegExp(`localhost:${server.port}/.*sslmode=verify-full`));

      fs.appendFileSync(caFile, rootCertificates.slice(0, 5).join("\n"));
      await up(driver({ host: "localhost" }));
      const renewed = await pod();
      await renewed.connectAll();
      assert.equal(renewed.data["ca.crt"]?.match(/BEGIN/g)?.length, 6);
      assert.equal(renewed.data["PGPASSWORD"], first.data["PGPASSWORD"]);
      assert.notDeepEqual(renewed.annotations, moved.annotations);

      assert.equal(
        await up(driver({ host: "localhost" }), { refresh: true, stepFault: { at: 1, on: "update" } }),
        "",
      );
    });
  }

  it("has a CA over 4 KB from the shell, and does not follow the shell's address", async () => {
    fs.appendFileSync(caFile, rootCertificates.slice(0, 5).join("\n"));
    const variables = environmentOf(settings());
    await up(started, { variables });
    const first = await pod();
    await first.connectAll();
    const tunnel = { refresh: true, variables: { ...variables, PGHOST: "localhost" } };
    assert.match(await up(started, tunnel), /set POSTGRES_DRIVER_CLIENT_HOST in the Driver's environment/);
    assert.deepEqual((await pod()).data, first.data);
    await up({ ...started, environment: { POSTGRES_DRIVER_CLIENT_HOST: "localhost" } }, tunnel);
    assert.equal((await pod()).data["PGHOST"], "localhost");
  });

  it("keeps the path of its CA when the Driver changes to postgres, also after a rotation", async () => {
    await up(forms.command({ POSTGRES_DRIVER_CLIENT_SSLROOTCERT: "/etc/postgres/ca.crt" }));
    const first = await pod();
    await up(forms.postgres());
    assert.deepEqual((await pod()).data, first.data);
    await up(forms.postgres(), { orders: { rotation: { trigger: 1 } } });
    const rotated = await pod();
    assert.notEqual(rotated.data["PGUSER"], first.data["PGUSER"]);
    assert.equal(rotated.data["PGSSLROOTCERT"], "/etc/postgres/ca.crt");
    await rotated.connectAll();
  });

  it("takes a CA with a byte order mark, from the Driver and from caBundle", async () => {
    const caBundle = `\uFEFF${authority.cert}`;
    const driver = forms.postgres({ caFile: undefined, caBundle });
    await up(driver, { reports: { caBundle, secretMountPath: "/etc/db" } });
    for (const name of ["orders", "reports"]) {
      const { data, connectAll } = await pod(name);
      assert.equal(data["ca.crt"]?.trim(), authority.cert.trim());
      await connectAll();
    }
  });

  it("reports only a login that was replaced, by names that secretKeys also has", async () => {
    const args = { databaseName: "orders", restartWorkloads: false, secretKeys: { DB_NAME: "PGDATABASE" } };
    const rotate = (rotation: object) =>
      up(forms.postgres(), { orders: { ...args, rotation: { waitSeconds: 1, ...rotation } } });
    await rotate({ everyDays: 90 });
    const running = await startFakePod(cluster, "staging", "orders", [{ secretRef: { name: "orders" } }]);
    try {
      assert.doesNotMatch(await rotate({ everyDays: 60 }), /OldKeyInUse/);
      const output = await rotate({ everyDays: 0.000_001 });
      assertCode(output, "OldKeyValid", "Pod staging/orders");
      assert.doesNotMatch(output, /\[secret\]/);
    } finally {
      await running.exit();
    }
  });

  it("leaves out a CA that is too large for a variable, and takes caBundle instead", async () => {
    fs.writeFileSync(caFile, authority.cert.repeat(400));
    assert.match(await up(forms.postgres()), /128 KiB/);
    assert.equal((await pod()).data["ca.crt"], undefined);
    await up(forms.postgres(), {
      orders: { caBundle: authority.cert, secretMountPath: "/etc/db" },
      reports: {},
    });
    assert.equal((await pod()).volumeMounts[0]?.mountPath, "/etc/db");
    for (const name of ["orders", "reports"]) await (await pod(name)).connectAll();
  });

  for (const [form, driver] of [
    ["its default name", () => forms.postgres()],
    [
      "another name",
      () => ({
        ...started,
        environment: { ...environmentOf(settings()), POSTGRES_DRIVER_NAME: "Main.Example.test" },
      }),
    ],
  ] as const) {
    it(`lacks the role that its login runs as, which is the output roleName, if the driver has ${form}`, async () => {
      for (const trigger of [1, 2]) {
        await up(driver(), { orders: { rotation: { trigger } } });
        const { data, roleName, psql } = await pod();
        assert.equal(await psql("SELECT current_user"), roleName);
        assert.equal(data["DATABASE_ROLE"], undefined);
      }
    });
  }

  it("of an access has its own login, whose role keeps a row policy through a rotation and a new mode", async () => {
    await up(forms.postgres(), { reports: { accessMode: "ro" } });
    const [orders, first] = [await pod(), await pod("reports")];
    await orders.psql(`CREATE TABLE items AS SELECT generate_series(1, 3) AS id;
      ALTER TABLE items ENABLE ROW LEVEL SECURITY;
      CREATE POLICY low ON items TO "${first.roleName ?? ""}" USING (id < 2)`);
    await assert.rejects(first.psql("DELETE FROM items"), /permission denied/);

    await up(forms.postgres(), { reports: { accessMode: "ro", rotation: { trigger: 1 } } });
    assert.equal(await (await pod("reports")).psql("SELECT id FROM items"), "1");
    await assert.rejects(first.psql("SELECT 1"), /password authentication failed/);

    await up(forms.postgres(), { reports: { rotation: { trigger: 1 } } });
    const writer = await pod("reports");
    assert.equal(writer.roleName, first.roleName);
    assert.equal(await writer.psql("DELETE FROM items RETURNING id"), "1");

    await up(forms.postgres());
    await assert.rejects(writer.psql("SELECT 1"), /password authentication failed/);
    assert.equal(await orders.psql("SELECT count(*) FROM items"), "2");
  });
});
