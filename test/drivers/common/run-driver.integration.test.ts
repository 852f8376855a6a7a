import { status } from "@grpc/grpc-js";
import assert from "node:assert/strict";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { startDriver as startPostgresDriver } from "../postgres/support/driver-process";
import { startFakeServer } from "../postgres/support/fake-server";
import { fakeServerEnv, SECRET } from "../postgres/support/fake-server-config";
import { startDriver as startS3Driver } from "../s3/support/driver-process";
import { startFakeStore, storeError } from "../s3/support/fake-store";
import { rejectionOf } from "./support/calls";
import { DriverProcess, withUmask, type StartOptions } from "./support/driver-process";
import { makeFolders, type Folders } from "./support/folders";
import { HealthClient, NOT_SERVING, SERVING } from "./support/health-client";
import { openHandlesOf } from "./support/listeners";

/** A fake store or database server that denies every request. */
interface FakeBackend {
  readonly env: Readonly<Record<string, string>>;
  requests(): number;
  /** Holds the responses back. */
  delay(until: Promise<void>): void;
  stop(): Promise<void>;
}

const drivers = [
  {
    program: "s3",
    command: "cosi-driver-s3",
    endpoint: "COSI_ENDPOINT",
    prefix: "S3_DRIVER",
    services: [
      "cosi.v1alpha1.Provisioner",
      "cosi.v1alpha1.Identity",
      "cosi.v1.CosiController",
      "cosi.v1.DynamicBucketHandler",
      "cosi.v1.StaticBucketHandler",
    ],
    invalid: { AWS_REGION: "", S3_DRIVER_S3_ENDPOINT: "not a URL" },
    ids: {
      serves: "[GRPC-098] [GRPC-007]",
      listens: "[GRPC-086]",
      invalid: "[GRPC-099]",
      signal: "[GRPC-108]",
      hangUp: "[GRPC-057]",
      files: "[GRPC-103] [GRPC-113]",
    },
    startDriver: startS3Driver,
    async startBackend(): Promise<FakeBackend> {
      const store = await startFakeStore();
      const delay = (until: Promise<void>) => {
        store.answer = () => until.then(() => storeError(403, "AccessDenied"));
      };
      delay(Promise.resolve());
      const env = {
        AWS_REGION: "eu-test-1",
        AWS_ACCESS_KEY_ID: "admin",
        AWS_SECRET_ACCESS_KEY: SECRET,
        S3_DRIVER_S3_ENDPOINT: store.endpoint,
        S3_DRIVER_BACKEND: "iam",
      };
      return { env, delay, requests: () => store.requests.length, stop: () => store.stop() };
    },
  },
  {
    program: "postgres",
    command: "deployment-driver-postgres",
    endpoint: "Deployment_ENDPOINT",
    prefix: "POSTGRES_DRIVER",
    services: ["deployment.v1alpha1.Provisioner", "deployment.v1alpha1.Identity"],
    invalid: { PGPASSWORD: "", PGPORT: "many" },
    ids: {
      serves: "[DEP-075] [DEP-007]",
      listens: "[DEP-071]",
      invalid: "[DEP-076]",
      signal: "[DEP-079]",
      hangUp: "[DEP-051]",
      files: "[DEP-077] [DEP-081]",
    },
    startDriver: startPostgresDriver,
    async startBackend(): Promise<FakeBackend> {
      const server = await startFakeServer();
      server.answer = { code: "42501", message: "no" };
      return {
        env: fakeServerEnv(server.port),
        delay: (until) => void (server.wait = until),
        requests: () => server.connections,
        stop: () => server.stop(),
      };
    },
  },
] as const;

for (const each of drivers) {
  const { program, command, endpoint, prefix, services, invalid, ids } = each;
  const testsSharedCode = program === "postgres";

  describe(`${command} as a process`, () => {
    let backend: FakeBackend;
    let folders: Folders;
    const running: DriverProcess[] = [];
    const clients: { close(): void }[] = [];

    beforeEach(async () => {
      backend = await each.startBackend();
      folders = makeFolders();
    });

    afterEach(async () => {
      for (const client of clients.splice(0)) client.close();
      await Promise.all(running.splice(0).map((driver) => driver.stop("SIGKILL")));
      folders.remove();
      await backend.stop();
    });

    async function start(variables: Record<string, string> = {}, options: Partial<StartOptions> = {}) {
      const env = { ...backend.env, ...variables };
      const started = await each.startDriver(folders.socket, {
        env,
        workFolder: folders.workFolder,
        ...options,
      });
      const health = new HealthClient(folders.socket);
      running.push(started.driver);
      clients.push(started.client, health);
      return { ...started, health };
    }

    /** Starts a driver, expects the exit status of a configuration error, and returns its output. */
    async function failToStart(variables: Record<string, string>): Promise<string> {
      const env = { ...backend.env, [endpoint]: `unix://${folders.socket}`, ...variables };
      const driver = new DriverProcess(program, { env, workFolder: folders.workFolder });
      running.push(driver);
      assert.deepEqual(await driver.exited, { code: 78, signal: null });
      return driver.stderr;
    }

    it(`serves on ${endpoint} with a valid two-label name, using only documented variables ${ids.serves}`, async () => {
      const { name } = await (await start()).client.getInfo();
      assert.match(
        name,
        /^[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?(\.[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?)+$/,
      );
      assert.ok(name.length <= 63);
      assert.ok(fs.statSync(folders.socket).isSocket());
    });

    it(`listens only on its socket, and reports its health there without contacting the backend ${ids.listens}`, async () => {
      const { driver, client, health } = await start();
      for (const service of ["", ...services]) assert.equal(await health.check(service), SERVING, service);
      assert.equal(backend.requests(), 0);
      await rejectionOf(health.check("example.v1.Other"), status.NOT_FOUND);
      await rejectionOf(client.create("orders"), status.PERMISSION_DENIED);
      const { sockets, listeners } = openHandlesOf(driver.pid);
      assert.ok(sockets > 0);
      assert.deepEqual(listeners, []);
    });

    it("uses the configured name, and the configured socket mode under any umask", async () => {
      const variables = { [`${prefix}_NAME`]: "one.test", [`${prefix}_SOCKET_MODE`]: "0660" };
      const { client } = await start(variables, { through: withUmask("077") });
      assert.deepEqual(await client.getInfo(), { name: "one.test" });
      assert.equal(fs.statSync(folders.socket).mode & 0o777, 0o660);
    });

    for (const [variable, value] of [
      [endpoint, "tcp://127.0.0.1:1"],
      [endpoint, "unix:///nonexistent-folder/driver.sock"],
      ...Object.entries<string>(invalid),
    ] as const) {
      it(`exits with status 78 and one line of output when ${variable} is "${value}" ${ids.invalid}`, async () => {
        assert.match(
          await failToStart({ [variable]: value }),
          new RegExp(`^${command}: ${variable}: [^\\n]+\\n$`),
        );
        assert.deepEqual(fs.readdirSync(folders.socketFolder), []);
      });
    }

    for (const signal of testsSharedCode ? (["SIGTERM", "SIGINT"] as const) : (["SIGTERM"] as const)) {
      it(`on ${signal}, reports NOT_SERVING, finishes a call in flight, removes its socket and exits 0 ${ids.signal}`, async () => {
        const { driver, client, health } = await start();
        const seen: string[] = [];
        const watching = health.watch(services[0], (reply) => seen.push(reply));
        await until(() => seen.length === 1);
        backend.delay(until(() => seen.length === 2));
        const call = rejectionOf(client.delete("orders"), status.PERMISSION_DENIED);
        await until(() => backend.requests() > 0);
        driver.signal(signal);
        await call;
        assert.deepEqual(seen, [SERVING, NOT_SERVING]);
        assert.deepEqual(await driver.exited, { code: 0, signal: null });
        assert.deepEqual(fs.readdirSync(folders.socketFolder), []);
        await watching;
      });
    }

    it(`finishes the work of a caller that hung up before it exits ${ids.hangUp}`, async () => {
      const { driver, client } = await start();
      backend.delay(sleep(1000));
      await rejectionOf(client.create("orders", {}, 300), status.DEADLINE_EXCEEDED);
      client.close();
      assert.deepEqual(await driver.stop(), { code: 0, signal: null });
      assert.match(driver.stderr, /"rpc":"DriverCreate\w+".*"code":"PERMISSION_DENIED"/);
    });

    it("loads no package of Pulumi, which would double its start-up time", async () => {
      const listModules = join(folders.workFolder, "list-modules.cjs");
      const script = `process.on("exit", () => require("node:fs").writeFileSync("modules", Object.keys(require.cache).join("\\n")));`;
      fs.writeFileSync(listModules, script);
      const { driver, client } = await start({ NODE_OPTIONS: `--require "${listModules}"` });
      await rejectionOf(client.create("orders"), status.PERMISSION_DENIED);
      client.close();
      await driver.stop();
      const modules = fs.readFileSync(join(folders.workFolder, "modules"), "utf8");
      assert.match(modules, /node_modules\/@grpc\//);
      assert.equal(/^.*node_modules\/@pulumi\/.*$/m.exec(modules)?.[0], undefined);
    });

    for (const hasHome of [true, false]) {
      it(`writes no file ${hasHome ? "in" : "and does not need"} a home, and logs to stderr ${ids.files}`, async () => {
        const { workFolder } = folders;
        const { driver, client } = await start(hasHome ? { HOME: workFolder, TMPDIR: workFolder } : {});
        await rejectionOf(client.create("orders"), status.PERMISSION_DENIED);
        await rejectionOf(client.grant("orders", "reader"), status.PERMISSION_DENIED);
        assert.deepEqual(fs.readdirSync(folders.socketFolder), ["driver.sock"]);
        assert.deepEqual(fs.readdirSync(workFolder), []);
        assert.deepEqual(openHandlesOf(driver.pid).files, []);
        client.close();
        await driver.stop();
        assert.equal(driver.stdout, "");
        const lines = driver.stderr.trim().split("\n");
        assert.ok(lines.length >= 4);
        assert.ok(lines.every((line) => typeof JSON.parse(line) === "object"));
        assert.ok(!driver.stderr.includes(SECRET));
      });
    }

    // Both drivers create their socket with the same code.
    if (!testsSharedCode) return;

    it("creates its socket with mode 0600 under any umask [GRPC-093] [DEP-075]", async () => {
      await start({}, { through: withUmask("000") });
      assert.equal(fs.statSync(folders.socket).mode & 0o777, 0o600);
    });

    it("replaces the socket that a killed driver left [GRPC-100] [DEP-076]", async () => {
      await (await start()).driver.stop("SIGKILL");
      assert.ok(fs.statSync(folders.socket).isSocket());
      await (await start()).client.getInfo();
    });

    it("does not replace a socket in use or a file that is not a socket [GRPC-100] [DEP-076]", async () => {
      const { client } = await start();
      assert.match(await failToStart({}), new RegExp(`${endpoint}: another process listens`));
      await client.getInfo();

      const otherSocket = join(folders.socketFolder, "other.sock");
      const other = createServer().listen(otherSocket);
      clients.push(other);
      await once(other, "listening");
      await failToStart({ [endpoint]: `unix://${otherSocket}` });
      assert.ok(fs.statSync(otherSocket).isSocket());

      const notes = join(folders.socketFolder, "notes.sock");
      fs.writeFileSync(notes, "someone's notes");
      assert.match(await failToStart({ [endpoint]: `unix://${notes}` }), /: .*not a socket/);
      assert.equal(fs.readFileSync(notes, "utf8"), "someone's notes");
    });

    it("does not remove another driver's socket at the same path on exit [GRPC-100] [GRPC-108] [DEP-076] [DEP-079]", async () => {
      const first = await start();
      first.client.close();
      fs.unlinkSync(folders.socket);
      const { health } = await start();
      assert.deepEqual(await first.driver.stop(), { code: 0, signal: null });
      assert.deepEqual(fs.readdirSync(folders.socketFolder), ["driver.sock"]);
      assert.equal(await health.check(""), SERVING);
    });
  });
}

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await sleep(10);
}
