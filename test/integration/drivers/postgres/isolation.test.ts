import assert from "node:assert/strict";
import { readFileSync, readlinkSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { prepareCluster } from "../../../../tools/local/postgres-cluster";
import { createRunFolder } from "../../../../tools/local/run-folder";
import type { DriverProcess } from "../../../drivers/common/support/driver-process";
import { makeFolders } from "../../../drivers/common/support/folders";
import type { DriverClient } from "../../../drivers/postgres/support/driver-client";
import { startDriver } from "../../../drivers/postgres/support/driver-process";
import { NO_CAPABILITIES, OWN_NAMESPACES, skipUnlessPermitted } from "../../../support/drivers/isolation";
import { Fixture } from "./fixture";

describe("the PostgreSQL driver in a restricted environment", function () {
  this.timeout(180_000);

  it("runs on a read-only root, in namespaces shared only with its server [DEP-084] [DEP-077]", async function () {
    skipUnlessPermitted(this, OWN_NAMESPACES);
    const access = { host: "127.0.0.1", port: 5432, user: "postgres", password: "secret-of-admin" };
    const own = await createRunFolder("postgres");
    const { command, args, identity } = await prepareCluster(own.path, access);
    const asServer =
      identity === undefined
        ? []
        : ["setpriv", `--reuid=${identity.uid}`, `--regid=${identity.gid}`, "--clear-groups"];
    const folders = makeFolders();
    const { driver, client } = await startDriver(folders.socket, {
      workFolder: folders.workFolder,
      env: {
        PATH: process.env["PATH"] ?? "",
        LC_ALL: "C",
        PGHOST: access.host,
        PGUSER: access.user,
        PGPASSWORD: access.password,
        PGSSLMODE: "disable",
      },
      through: [
        ...[...OWN_NAMESPACES, "sh", "-c", SERVER_THEN_DRIVER, "sh", folders.socketFolder, own.path],
        ...[[...asServer, command, ...args].map(quoted).join(" ")],
      ] as const,
    });
    try {
      const inside = insideOf(driver);
      for (const kind of ["pid", "mnt", "net"]) {
        const namespace = readlinkSync(`/proc/${inside}/ns/${kind}`);
        assert.notEqual(namespace, readlinkSync(`/proc/self/ns/${kind}`), kind);
      }
      await untilServerAnswers(client);
      await lifeCycle(client);
    } finally {
      client.close();
      await driver.stop("SIGKILL");
      folders.remove();
      await own.remove();
    }
  });

  describe("on a real server", () => {
    let fixture: Fixture;

    before(async () => {
      fixture = await Fixture.start();
    });

    after(() => fixture.stop());

    it("needs no capability", async function () {
      skipUnlessPermitted(this, NO_CAPABILITIES);
      const { driver, client } = await fixture.startDriver({}, NO_CAPABILITIES);
      const capabilities = readFileSync(`/proc/${driver.pid}/status`, "utf8").match(/^Cap\w+:\t\w+$/gm);
      assert.ok(capabilities?.length === 5);
      assert.ok(
        capabilities.every((line) => /:\t0+$/.test(line)),
        capabilities.join(),
      );
      await lifeCycle(client);
    });
  });
});

/** Starts the server from a command line, then execs the driver. Only two folders are writable. */
const SERVER_THEN_DRIVER = `
  set -e
  run=$1 own=$2 server=$3
  shift 3
  mount --bind "$run" "$run"
  mount --bind "$own" "$own"
  mount -o remount,ro,bind /
  ip link set lo up
  eval "exec $server" >&2 &
  exec "$@"
`;

/** Quotes a shell argument. */
function quoted(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`;
}

/** The host PID of the process that unshare started. */
function insideOf({ pid }: DriverProcess): string {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").trim();
}

async function untilServerAnswers(client: DriverClient): Promise<void> {
  const end = Date.now() + 60_000;
  for (;;) {
    try {
      await client.delete("first");
      return;
    } catch (error) {
      assert.ok(Date.now() < end, String(error));
      await sleep(200);
    }
  }
}

async function lifeCycle(client: DriverClient): Promise<void> {
  assert.notEqual((await client.getInfo()).name, "");
  await client.create("isolated");
  const { accountId, credentials } = await client.grant("isolated", "isolated-app");
  assert.ok(credentials.get("postgres")?.secrets.get("PGPASSWORD"));
  assert.deepEqual((await client.status("isolated")).deploymentStatus?.type, { $case: "ready", value: true });
  await client.revoke("isolated", accountId);
  await client.delete("isolated");
}
