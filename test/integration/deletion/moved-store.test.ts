import assert from "node:assert/strict";
import { startLocalPostgres } from "../../../tools/local/postgres";
import { driverEnvironment, type LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { s3Client } from "../../../tools/local/stores/clients";
import { PostgresAdmin } from "../../drivers/postgres/support/postgres-admin";
import { startStatementProxy } from "../../drivers/postgres/support/statement-proxy";
import { startFaultProxy } from "../../drivers/s3/support/fault-proxy";
import { assertCode } from "../../support/errors";
import type { Executor, Invocation } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

type Variables = Readonly<Record<string, string>>;

/** Two servers of one kind, as the shell selects them. */
interface Stores {
  readonly home: Variables;
  /** The home server at another address. */
  readonly forwarded: Variables;
  readonly other: Variables;
  /** Creates a bucket or database of this name in the other server, with or without the home server's ownership record. */
  copy(name: string, record: "with record" | "without record"): Promise<void>;
  /** Which of the two servers have it. */
  holders(name: string): Promise<string>;
}

function accepting(output: string): Variables {
  const [, value = assert.fail(output)] = /PULUMI_COSI_ACCEPT_STORE=([\w,]+)/.exec(output) ?? [];
  return { PULUMI_COSI_ACCEPT_STORE: value };
}

describe("a delete after the shell has changed the store's address [DATA-011]", function () {
  this.timeout(180_000);
  const servers: { stop(): unknown }[] = [];
  let executor: Executor;
  async function started<T extends (typeof servers)[number]>(starting: Promise<T>): Promise<T> {
    const server = await starting;
    servers.push(server);
    return server;
  }
  before(async () => {
    executor = await simulatedExecutor();
  });
  after(async () => {
    await executor.stop();
    for (const server of servers) await server.stop();
  });

  /** Deploys one unprotected resource with `Delete` to the home server. */
  async function deploy(type: "Bucket" | "Deployment", name: string, home: Variables) {
    const stack = await executor.createStack("production");
    const driver =
      type === "Bucket"
        ? { command: ["cosi-driver-s3"] }
        : { command: ["deployment-driver-postgres"], contract: "deployment.v1alpha1" };
    const args = { driver: { $resource: "store" }, name, deletionPolicy: "Delete", protectData: false };
    const program = [
      { type: "Driver", name: "store", args: driver },
      { type, name: "data", args, options: { deleteBeforeReplace: true } },
    ];
    const run =
      (expected: string) =>
      async (variables: Variables, options: Partial<Invocation> = {}) => {
        const { status, output } = await stack.run({
          command: "up",
          program,
          skipPreview: true,
          variables: { ...variables, AWS_EC2_METADATA_DISABLED: "true" },
          ...options,
        });
        assert.equal(status, expected, output);
        return output;
      };
    const [succeed, fail] = [run("succeeded"), run("failed")];
    await succeed(home);
    return { succeed, fail };
  }

  const [replace, destroy] = [{ replace: "::data" }, { command: "destroy" } as const];

  function itFollowsTheTable(type: "Bucket" | "Deployment", stores: () => Stores): void {
    /** The driver accepts a PostgreSQL server with another ID only on request, even if it has the record. */
    const reachOther = async (attempt: (variables: Variables) => Promise<string>) =>
      type === "Bucket" ? stores().other : { ...stores().other, ...accepting(await attempt(stores().other)) };

    it("stops a replacement at another address of the same store, until the advised update has run", async () => {
      const { home, forwarded } = stores();
      const { succeed, fail } = await deploy(type, "forwarded", home);
      const stopped = await fail(forwarded, replace);
      assertCode(stopped, "DataProtected", "Move the store in its own update");
      assert.equal(await stores().holders("forwarded"), "home");
      await succeed({ ...forwarded, ...accepting(stopped) });
      assert.match(await succeed(forwarded, replace), /Deleted \w+ forwarded/);

      assert.match(await succeed(home, destroy), /If that was a copy/);
      assert.equal(await stores().holders("forwarded"), "");
    });

    it("neither replaces nor removes a copy, and names both stores", async () => {
      const { succeed, fail } = await deploy(type, "copied", stores().home);
      await stores().copy("copied", "with record");
      const other = await reachOther((variables) => fail(variables, replace));
      assertCode(await fail(other, replace), "DataProtected");
      const output = await succeed(other, destroy);
      assertCode(output, "WrongStore", "It was not deleted");
      const [, copy, original] = /copy at (\S+:\d+) and the original at (\S+:\d+)/.exec(output) ?? [];
      assert.notEqual(copy, original, output);
      assert.equal(await stores().holders("copied"), "home other");
    });

    it("deletes nothing in an accepted store that lacks the record", async () => {
      const { home, other } = stores();
      const { succeed, fail } = await deploy(type, "stranger", home);
      await stores().copy("stranger", "without record");
      const output = await succeed({ ...other, ...accepting(await fail(other, destroy)) }, destroy);
      assertCode(output, "WrongStore", "The original may remain", "Did not delete");
      assert.equal(await stores().holders("stranger"), "home other");
    });
  }

  async function holdersAmong<Server>(
    pair: Server[],
    has: (server: Server) => Promise<boolean>,
  ): Promise<string> {
    const found = await Promise.all(pair.map(has));
    return ["home", "other"].filter((_, index) => found[index]).join(" ");
  }

  describe("of a bucket on MinIO", () => {
    let stores: Stores;
    before(async function () {
      const home: LocalStore = await started(startStoreOrSkip(this, "minio"));
      const other: LocalStore = await started(startStoreOrSkip(this, "minio"));
      const { endpoint } = await started(startFaultProxy(home.endpoint));
      stores = {
        home: driverEnvironment(home),
        forwarded: driverEnvironment({ ...home, endpoint }),
        other: driverEnvironment(other),
        async copy(Bucket, record) {
          const { TagSet } = await s3Client(home).getBucketTagging({ Bucket });
          await s3Client(other).createBucket({ Bucket });
          if (record === "with record")
            await s3Client(other).putBucketTagging({ Bucket, Tagging: { TagSet } });
        },
        holders: (name) =>
          holdersAmong([home, other], async (store) =>
            (await administratorOf(store).buckets()).includes(name),
          ),
      };
    });

    itFollowsTheTable("Bucket", () => stores);
  });

  describe("of a database on PostgreSQL", () => {
    let stores: Stores, admin: PostgresAdmin;
    before(async () => {
      const [home, other] = [await started(startLocalPostgres()), await started(startLocalPostgres())];
      const proxy = await started(startStatementProxy(home.port));
      const otherAdmin = new PostgresAdmin(other);
      admin = new PostgresAdmin(home);
      stores = {
        home: home.environment,
        forwarded: { ...home.environment, PGPORT: String(proxy.port) },
        other: other.environment,
        async copy(name, record) {
          const [{ owner, statement } = {}] = await admin.query(
            `SELECT rolname AS owner, format('CREATE ROLE %1$I; COMMENT ON ROLE %1$I IS %2$L', rolname, shobj_description(datdba, 'pg_authid')) AS statement
             FROM pg_database JOIN pg_roles ON pg_roles.oid = datdba WHERE datname = '${name}'`,
          );
          if (record === "with record") await otherAdmin.query(String(statement));
          await otherAdmin.query(
            `CREATE DATABASE ${name}${record === "with record" ? ` OWNER "${String(owner)}"` : ""}`,
          );
        },
        holders: (name) =>
          holdersAmong([admin, otherAdmin], async (each) => (await each.databases(name)) > 0),
      };
    });

    itFollowsTheTable("Deployment", () => stores);

    it("replaces a dropped database at another address, because no update could move it", async () => {
      const { succeed } = await deploy("Deployment", "dropped", stores.home);
      await admin.query("DROP DATABASE dropped");
      await succeed(stores.forwarded, replace);
      assert.equal(await stores.holders("dropped"), "home");
    });
  });
});
