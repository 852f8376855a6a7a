import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import * as net from "node:net";
import { deploymentRoles } from "../../../../drivers/postgres/core/role-names";
import { Server } from "../../../../drivers/postgres/core/server";
import { postgresDriverName } from "../../../../provider/contracts/driver-name";
import { serviceKind } from "../../../../provider/driver/service/endpoints";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../../provider/kubernetes/object";
import { startLocalPostgres, type LocalPostgres } from "../../../../tools/local/postgres";
import { environmentOf } from "../../../../tools/local/postgres-access";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { PostgresAdmin } from "../../../drivers/postgres/support/postgres-admin";
import { PluginProcess } from "../../../provider/plugin/support/plugin-process";
import { RecordingEngine } from "../../../provider/plugin/support/recording-engine";
import { CertificateAuthority } from "../../../support/certificate-authority";
import { rowOf, runStatus } from "../../../support/cli/status";
import { assertCode } from "../../../support/errors";
import { FakeKubelet } from "../../../support/fake-kubelet";
import { PostgresContents } from "../../../support/drivers/postgres-query";
import type { Executor, Invocation, StackExecutor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { inventoryReport } from "../../../support/stores/inventory";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";
import {
  cluster as sharedCluster,
  newNamespace,
  type Cluster,
} from "../../../support/kubernetes/shared-cluster";
import { coreAt } from "./fixture";

describe("a Driver with the input postgres, on a server with TLS and without a superuser", function () {
  this.timeout(180_000);
  const authority = new CertificateAuthority();
  const manager = { user: "manager", password: "the-password-of-manager" };
  const cleanups: (() => unknown)[] = [];
  let server: LocalPostgres, admin: PostgresAdmin, contents: PostgresContents;
  let cluster: Cluster, namespace: string, executor: Executor, stack: StackExecutor;

  before(async () => {
    cluster = await sharedCluster();
    namespace = await newNamespace(cluster);
    server = await startLocalPostgres({
      tls: authority.issue(["127.0.0.1", `db.${namespace}.svc`]),
      clientCertificates: { ca: authority.cert, user: "certified" },
      settings: { log_statement: "ddl", max_connections: "30" },
    });
    cleanups.unshift(() => server.stop());
    admin = new PostgresAdmin(server);
    await admin.query(`CREATE ROLE manager LOGIN PASSWORD '${manager.password}' CREATEDB CREATEROLE`);
    await admin.query("CREATE ROLE certified LOGIN CREATEDB CREATEROLE");
    executor = await simulatedExecutor();
    cleanups.unshift(() => executor.stop());
  });
  beforeEach(async () => {
    stack = await executor.createStack("dev");
    contents = await PostgresContents.of(server);
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  const address = () => ({ host: server.host, port: server.port, caBundle: authority.cert });
  const environment = () => environmentOf({ ...server, ...manager });

  async function run(
    driver: object,
    {
      trigger = 1,
      fails = false,
      ...options
    }: Partial<Invocation> & { trigger?: number; fails?: boolean } = {},
  ) {
    const { kubeconfig } = cluster.target;
    const args = {
      namespace,
      kubeconfig,
      driver: { $resource: "server" },
      deletionPolicy: "Delete",
      rotation: { trigger },
    };
    const program = [
      { type: "Driver", name: "server", args: driver },
      { type: "AppDatabase", name: "orders", args },
    ];
    const { status, output } = await stack.run({ command: "up", program, variables: {}, ...options });
    assert.equal(status, fails ? "failed" : "succeeded", output);
    return output;
  }

  async function secret() {
    const env = decoded(
      secretFormat,
      (await cluster.client.get(secretKind, { namespace, name: "orders" })) ?? assert.fail(),
    );
    const { PGDATABASE: database = "", PGUSER: user = "", PGPASSWORD: password = "" } = env;
    return { env, login: { database, user, password } };
  }

  async function destroy(variables = {}): Promise<void> {
    const output = await run({}, { command: "destroy", variables });
    assert.match(output, /Deleted database orders-\w+ at (127\.0\.0\.1|db\.\S+\.svc):\d+/);
    assert.deepEqual([await contents.databases(), await contents.roles()], [[], []]);
  }

  it("replaces command without changing the Secret, and ignores the shell's variables", async () => {
    await run({
      command: ["deployment-driver-postgres"],
      contract: "deployment.v1alpha1",
      environment: environment(),
    });
    const before = await secret();
    const postgres = { host: server.host, port: server.port, sslMode: "disable", credentialsFromEnv: "DB" };
    const shell = {
      PGUSER: "app",
      PGPASSWORD: "wrong",
      PGDATABASE: "absent",
      POSTGRES_DRIVER_NAME: "other.test",
    };
    assert.match(await run({ postgres }, { variables: shell, fails: true }), /Set DB_USER and DB_PASSWORD/);
    const variables = { ...shell, DB_USER: manager.user, DB_PASSWORD: manager.password };
    assert.equal(await run({ postgres }, { variables }), "");
    assert.deepEqual(await secret(), before);
    assert.equal(await admin.errorCodeOf(before.login), undefined);
    assert.ok(!JSON.stringify(await stack.state()).includes(manager.password));
    await destroy(variables);
  });

  it("names its inputs in errors, and destroys with a password that has changed", async () => {
    const postgres = { ...address(), ...manager };
    assert.match(
      await run({ postgres: { ...postgres, caBundle: undefined } }, { fails: true }),
      /set postgres.caFile to/,
    );
    await run({ postgres });
    await admin.query("ALTER ROLE manager PASSWORD 'another-password'");
    const output = await run({}, { command: "destroy", fails: true });
    await destroy({
      [/PULUMI_COSI_\w+_PASSWORD/.exec(output)?.[0] ?? assert.fail(output)]: "another-password",
    });
    await admin.query(`ALTER ROLE manager PASSWORD '${manager.password}'`);
  });

  describe("compares a login with the state [DATA-014]:", () => {
    const driver = () => ({ postgres: { ...address(), ...manager } });
    const refreshed = (trigger = 1) => run(driver(), { refresh: true, trigger });

    it("sets a new password on the same role, which keeps its sessions and settings", async () => {
      await run(driver());
      assert.equal(await refreshed(), "");
      const { login } = await secret();
      const session = await admin.connect(login);
      await admin.query(`ALTER ROLE "${login.user}" PASSWORD 'other' CONNECTION LIMIT 7`);
      assertCode(await refreshed(), "KeyRejected", "access orders:", login.user);
      const repaired = await secret();
      const limit = "SELECT rolconnlimit FROM pg_roles WHERE rolname = session_user";
      assert.deepEqual(await admin.queryAs(repaired.login, limit), [{ rolconnlimit: 7 }]);
      assert.ok(repaired.env["DATABASE_URL"]?.includes(`${login.user}:${repaired.login.password}@`));
      assert.equal(await admin.errorCodeOf({ ...login, password: "other" }), "28P01");
      await session.query("SELECT 1").finally(() => session.end());
      assert.equal(await refreshed(), "");
      await destroy();
    });

    it("removes a wider membership, keeps a foreign one, and leaves a disabled login disabled", async () => {
      await run(driver());
      const { login } = await secret();
      const { owner, admin: group } = deploymentRoles(postgresDriverName, login.database);
      const asManager = (text: string) => admin.queryAs({ ...manager, database: "postgres" }, text);
      const isMember = async (role: string) =>
        (await admin.query(`SELECT pg_has_role('${login.user}', '${role}', 'MEMBER') AS is`))[0]?.["is"];
      await asManager(`GRANT "${owner}" TO "${login.user}"`);
      await admin.query(`GRANT pg_monitor TO "${login.user}"`);
      const widened = await refreshed();
      assertCode(widened, "AccountChanged", "has widened", owner, 'in the role "pg_monitor"');
      assert.deepEqual([await isMember(owner), await isMember("pg_monitor")], [false, true]);
      await admin.query(/have a superuser run `(.*?)`/.exec(widened)?.[1] ?? assert.fail(widened));

      await admin.query(`GRANT "${owner}" TO "${login.user}"`);
      const output = await run(driver(), { refresh: true, fails: true });
      await admin.query(/have a superuser run `(.*?)`/.exec(output)?.[1] ?? assert.fail(output));
      assert.equal(await refreshed(), "");

      await asManager(`ALTER ROLE "${login.user}" NOLOGIN; REVOKE "${group}" FROM "${login.user}"`);
      assertCode(await refreshed(), "AccountChanged", "has disabled", "has restricted");
      assert.deepEqual([await admin.errorCodeOf(login), await isMember(group)], ["28000", false]);
      await destroy();
    });

    it("revokes a login whose comment was replaced only if the state's password is still its own", async () => {
      await run(driver());
      const uncomment = ({ user }: { user: string }) => admin.query(`COMMENT ON ROLE "${user}" IS 'orders'`);
      const { login: first } = await secret();
      await admin.queryAs(first, "CREATE TABLE kept (id int)");
      await uncomment(first);
      assertCode(await refreshed(), "RecordMissing", "new trigger");
      await run(driver(), { trigger: 2 });
      assert.equal(await admin.errorCodeOf(first), "28P01");

      const { login: second } = await secret();
      await uncomment(second);
      await admin.query(`ALTER ROLE "${second.user}" PASSWORD 'other'`);
      const output = await run(driver(), { trigger: 3, fails: true });
      assertCode(output, "RecordMissing");
      assert.equal(await admin.errorCodeOf({ ...second, password: "other" }), undefined);
      const step = /run `(ALTER ROLE .*?)` as the administrator/.exec(output)?.[1] ?? assert.fail(output);
      await admin.queryAs({ ...manager, database: "postgres" }, step);
      await run(driver(), { trigger: 3 });
      assert.equal(await admin.errorCodeOf({ ...second, password: "other" }), "28P01");
      const { login: third } = await secret();
      assert.equal(await admin.errorCodeOf(third, "DROP TABLE kept"), undefined);
      await admin.query(`DROP ROLE ${/"revoked-\d+"/.exec(step)?.[0] ?? assert.fail(step)}`);
      await destroy();
    });

    it("revokes an older login that a restore has revived", async () => {
      await run(driver());
      const { login } = await secret();
      const [{ record } = {}] = await admin.query(
        `SELECT quote_literal(shobj_description(oid, 'pg_authid')) AS record FROM pg_roles WHERE rolname = '${login.user}'`,
      );
      await run(driver(), { trigger: 2 });
      await admin.queryAs(
        { ...manager, database: "postgres" },
        `CREATE ROLE "${login.user}" LOGIN PASSWORD '${login.password}'
          IN ROLE "${deploymentRoles(postgresDriverName, login.database).admin}";
          GRANT "${login.user}" TO manager;
          COMMENT ON ROLE "${login.user}" IS ${String(record)}`,
      );
      assert.equal(await admin.errorCodeOf(login), undefined);
      assertCode(await refreshed(2), "UntrackedKey", login.user, "earlier key");
      assert.equal(await admin.errorCodeOf(login), "28P01");
      assert.equal(await admin.errorCodeOf((await secret()).login), undefined);
      await destroy();
    });

    it("says which roles status does not list for a database", async () => {
      await run(driver());
      const { code, out } = await runStatus(await stack.state(), "orders");
      assert.equal(code, 0, out);
      assert.match(
        out,
        /\nFound no others who can reach orders-\w+\.\n\nNot listed: roles that the driver did not create/,
      );
      await destroy();
    });

    it("leaves a login that pg_hba.conf rejects unknown, and the exit code of status at 0", async () => {
      await run(driver());
      const { login } = await secret();
      const status = await admin.rejecting(login, async () => {
        assert.equal(await refreshed(), "");
        return runStatus(await stack.state());
      });
      assert.deepEqual([status.code, rowOf(status, "orders")["STATUS"]], [0, "unknown"], status.out);
      assert.match(status.out, /Cannot check key: .*pg_hba.conf/);
      assert.deepEqual((await secret()).login, login);
      await destroy();
    });

    it("names pg_hba.conf if it trusts the login, and repairs a changed password once it does not", async () => {
      await run(driver());
      const { login } = await secret();
      await admin.query(`ALTER ROLE "${login.user}" PASSWORD 'other'`);
      const status = await admin.trusting(login, async () => runStatus(await stack.state()));
      assert.deepEqual([status.code, rowOf(status, "orders")["STATUS"]], [0, "unknown"], status.out);
      assert.match(status.out, /pg_hba.conf trusts it.*Replace trust with scram-sha-256/);
      assert.equal(rowOf(await runStatus(await stack.state()), "orders")["STATUS"], "key dead");
      await refreshed();
      assert.equal(await admin.errorCodeOf((await secret()).login), undefined);
      await destroy();
    });

    it("fails the check of a login if the administrator has taken the server's last connection", async () => {
      const { user, password } = server;
      await run({ postgres: { ...address(), user, password } });
      const state = await stack.state();
      const sessions = [];
      try {
        for (;;) sessions.push(await admin.connect({ database: "postgres", user, password }));
      } catch (error) {
        assert.match(String(error), /too many clients/);
      }
      await sessions.pop()?.end();
      const status = await runStatus(state);
      await Promise.all(sessions.map((session) => session.end()));
      assert.deepEqual([status.code, rowOf(status, "orders")["STATUS"]], [3, "unknown"], status.out);
      assert.match(status.out, /Failed to check key: .*too many clients/);
      await destroy();
    });

    it("finds the login of a later rotation in an older state, and destroys it without a refresh", async () => {
      await run(driver());
      await stack.state();
      const importOlder = stack.backUp();
      await run(driver(), { trigger: 2 });
      await run(driver(), { trigger: 3 });
      const { login } = await secret();
      await importOlder();
      assertCode(await run(driver(), { command: "refresh" }), "UntrackedKey", login.user, "later key");
      await importOlder();
      await destroy();
    });
  });

  it("stops a rotation that would lose a setting, with a command that disables the old login", async () => {
    const driver = { postgres: { ...address(), ...manager } };
    await run(driver);
    const { login } = await secret();
    await admin.query(`ALTER ROLE "${login.user}" SET temp_file_limit = '1MB'`);
    const output = await run(driver, { trigger: 2, fails: true });
    assert.deepEqual([(await secret()).login, await contents.logins()], [login, [login.user]]);

    const session = await admin.connect(login);
    const ended = once(session, "error");
    await admin.queryAs(
      { ...manager, database: "postgres" },
      /`(ALTER ROLE.*?)`/.exec(output)?.[1] ?? assert.fail(output),
    );
    await ended;
    assert.equal(await admin.errorCodeOf(login), "28000");

    await admin.query("GRANT SET ON PARAMETER temp_file_limit TO manager");
    assert.match(await run(driver, { trigger: 2 }), /setting temp_file_limit/);
    // The first returns to the original name, and the second keeps it.
    for (let count = 0; count < 2; count++) {
      await run(driver, { trigger: 2, replace: "DeploymentAccess::orders" });
      const { login: next } = await secret();
      assert.deepEqual(await admin.queryAs(next, "SHOW temp_file_limit"), [{ temp_file_limit: "1MB" }]);
      assert.deepEqual(await contents.logins(), [next.user]);
    }
    await destroy();
  });

  it("verifies TLS through a Service and a fake kubelet, with the credentials of a Secret", async function () {
    // Another cluster cannot reach a kubelet on this machine's loopback.
    if (process.env["PULUMI_COSI_TEST_KUBECONFIG"]) this.skip();
    await skipIfUnavailable(this, "socat", provideTool("socat"));
    const kubelet = await FakeKubelet.start(cluster.client);
    cleanups.unshift(() => kubelet.stop());
    const [metadata, labels] = [{ namespace, name: "db" }, { app: "db" }];
    const spec = { selector: labels, ports: [{ name: "sql", port: 6000, targetPort: 5432 }] };
    await cluster.client.create(serviceKind, { metadata, spec });
    await cluster.client.create(secretKind, {
      metadata,
      stringData: { username: manager.user, password: manager.password },
    });
    await kubelet.addPod({ ...metadata, labels, ports: { 5432: server.port } });
    const service = { ...metadata, port: "sql", kubeconfig: cluster.target.kubeconfig };
    await run({ postgres: { service, credentialsFromSecret: metadata, caBundle: authority.cert } });
    const { env, login } = await secret();
    assert.deepEqual(
      [env["PGHOST"], env["PGPORT"], env["PGSSLMODE"]],
      [`db.${namespace}.svc`, "6000", "verify-full"],
    );
    assert.equal(await admin.errorCodeOf(login), undefined);
    assert.ok(!JSON.stringify(await stack.state()).includes(manager.password));
    const { databases } = await inventoryReport({}, { deployment: { resources: await stack.state() } });
    const listed = databases?.find(({ name }) => name === env["PGDATABASE"]);
    assert.deepEqual([listed?.status, listed?.server], ["managed", `db.${namespace}.svc:6000`]);
    await destroy();
  });

  it("logs in with a client certificate, from its inputs or from a Secret, which no workload gets", async () => {
    const { cert, key } = authority.issue(["certified"], undefined, "certified");
    const [postgres, metadata] = [
      { ...address(), user: "certified" },
      { namespace, name: "certified" },
    ];
    const stranger = authority.issue(["stranger"]);
    for (const wrong of [
      { password: "unused" },
      { clientCertificate: stranger.cert, clientKey: stranger.key },
    ]) {
      const output = await run({ postgres: { ...postgres, ...wrong } }, { fails: true });
      assert.match(output, /set postgres.clientCertificate and postgres.clientKey/);
      assert.doesNotMatch(output, /postgres.password/);
    }
    await run({ postgres: { ...postgres, clientCertificate: cert, clientKey: key } });
    await cluster.client.create(secretKind, { metadata, stringData: { "tls.crt": cert, "tls.key": key } });
    const credentialsFromSecret = { ...metadata, kubeconfig: cluster.target.kubeconfig };
    await run({ postgres: { ...postgres, credentialsFromSecret } }, { trigger: 2 });
    const { env, login } = await secret();
    assert.equal(await admin.errorCodeOf(login), undefined);
    assert.doesNotMatch(JSON.stringify(env), /PRIVATE KEY/);
    assert.ok(!JSON.stringify(await stack.state()).includes(key.split("\n")[1] ?? ""));
    await destroy();
  });

  it("reads the CA from a Secret, and passes a renewed one on with the same password", async () => {
    const metadata = { namespace, name: "authority" };
    const caFromSecret = { ...metadata, kubeconfig: cluster.target.kubeconfig };
    const driver = {
      postgres: { ...address(), ...manager, caBundle: undefined, caFromSecret },
      connectTimeoutSeconds: 2,
    };
    const setCa = (pem: string) =>
      cluster.client.patch(secretKind, metadata, { stringData: { "ca.crt": pem } });
    await cluster.client.create(secretKind, {
      metadata,
      stringData: { "ca.crt": "hidden", "ca.key": "hidden" },
    });
    assert.match(
      await run(driver, { fails: true }),
      /StoreSecretInvalid.*not up to 100 KB of PEM.*postgres.caFromSecret/s,
    );
    // The driver's response has no room for this bundle.
    await setCa(authority.cert.repeat(12));
    await run(driver);
    const before = await secret();
    assert.equal(before.env["ca.crt"], authority.cert.repeat(12));
    assert.equal(await run(driver, { refresh: true }), "");

    const renewed = new CertificateAuthority("renewed").cert + authority.cert;
    await setCa(renewed);
    await run(driver, { refresh: true });
    await setCa("hidden");
    assert.match(await run(driver, { command: "refresh" }), /StoreSecretInvalid/);
    await setCa(renewed);
    const { env, login } = await secret();
    assert.deepEqual([env["ca.crt"], login], [renewed, before.login]);
    await destroy();
  });

  it("sends a password itself only with sendPlainPasswords", async () => {
    for (const sendPlainPasswords of [false, true]) {
      await run(
        { postgres: { ...address(), ...manager, sendPlainPasswords } },
        { trigger: Number(sendPlainPasswords) },
      );
      const { login } = await secret();
      assert.equal(await admin.errorCodeOf(login), undefined);
      assert.equal(readFileSync(server.log, "utf8").includes(login.password), sendPlainPasswords);
    }
    await destroy();
  });

  it("works in the plugin", async () => {
    const engine = await new RecordingEngine().start();
    cleanups.unshift(() => {
      engine.kill();
    });
    const plugin = await PluginProcess.start(engine);
    cleanups.unshift(() => plugin.kill());
    const urn = (type: string) => `urn:pulumi:dev::shop::cosi:index:${type}::orders`;
    const metadata = { namespace, name: "plugin-ca" };
    await cluster.client.create(secretKind, { metadata, stringData: { pem: authority.cert } });
    const caFromSecret = { ...metadata, key: "pem", kubeconfig: cluster.target.kubeconfig };
    const { cert: clientCertificate, key: clientKey } = authority.issue(
      ["certified"],
      undefined,
      "certified",
    );
    const { outputs } = await plugin.checkAndCreate(urn("Driver"), {
      postgres: {
        host: server.host,
        port: server.port,
        user: "certified",
        clientCertificate,
        clientKey,
        caFromSecret,
      },
    });
    await plugin.checkAndCreate(urn("Deployment"), { driver: outputs["reference"], name: "from-plugin" });
    assert.deepEqual(await contents.databases(), ["from-plugin"]);
  });

  it("closes TLS connections without a reset", async () => {
    const [closed, faults]: [Promise<unknown>[], string[]] = [[], []];
    const relay = net.createServer({ allowHalfOpen: true }, (client) => {
      const upstream = net.connect({ host: server.host, port: server.port, allowHalfOpen: true });
      client.on("data", () => upstream.readableEnded && faults.push("data after the server closed"));
      for (const socket of [client, upstream]) {
        socket.on("error", ({ message }) => {
          faults.push(message);
          client.destroy();
        });
      }
      closed.push(new Promise((resolve) => client.once("close", resolve)));
      client.pipe(upstream).pipe(client);
    });
    await once(relay.listen(0, "127.0.0.1"), "listening");
    cleanups.unshift(() => relay.close());
    const driver = coreAt({
      ...environment(),
      PGPORT: `${(relay.address() as net.AddressInfo).port}`,
      PGSSLMODE: "require",
    });
    await driver.deployments.create("relayed", new Map());
    await driver.deployments.delete("relayed");
    await Promise.all(closed);
    assert.deepEqual(faults, []);
  });

  it("deletes a database whose roles have rights in one that is dropped meanwhile", async () => {
    const { deployments } = coreAt(environment());
    for (const name of ["one", "two"]) await deployments.create(name, new Map());
    await admin.query(`GRANT USAGE ON SCHEMA public TO "${deployments.rolesOf("one").reader}"`, "two");
    // Shadows the inherited method until the second delete starts.
    const inherited = Object.getPrototypeOf(Server.prototype) as Server;
    const restore = () => Reflect.deleteProperty(Server.prototype, "connected");
    Server.prototype.connected = async function (database, task) {
      if (database === "two" && restore()) await deployments.delete("two");
      return inherited.connected.bind(this)(database, task);
    };
    await deployments.delete("one").finally(restore);
    assert.deepEqual([await contents.databases(), await contents.roles()], [[], []]);
  });
});
