import assert from "node:assert/strict";
import { ownerOf } from "../../../../provider/contracts/metadata";
import { probeBucket } from "../../../../provider/resources/bucket-access/checking/s3-probe";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { readStringMap } from "../../../../provider/util/values";
import { freePorts } from "../../../../tools/local/free-ports";
import { startLocalPostgres, type LocalPostgres } from "../../../../tools/local/postgres";
import type { PostgresAccess } from "../../../../tools/local/postgres-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { query, queryAs } from "../../../support/drivers/postgres-query";
import { assertCode } from "../../../support/errors";
import { ScriptStack } from "../../../support/recovery/advice/script-stack";
import type { Executor, Invocation, StackExecutor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { assertWorks, keyOf } from "../../../support/stores/probes";
import { startStoreOrSkip } from "../../../support/stores/start-or-skip";
import { grantThrough, startStoreDriver } from "../../../support/stores/store-driver";

type Login = Record<string, string>;

describe("a destroy after a failed update has stored a Driver's new address, with a simulated engine [DATA-011]", function () {
  this.timeout(180_000);
  const cleanup: (() => unknown)[] = [];
  let executor: Executor, engine: StackExecutor, old: LocalPostgres, next: LocalPostgres, name: string;
  let count = 0;

  before(async () => {
    [old, next] = await Promise.all([startLocalPostgres(), startLocalPostgres()]);
    cleanup.push(old.stop, next.stop);
    executor = await simulatedExecutor();
    cleanup.unshift(() => executor.stop());
  });
  beforeEach(async () => {
    name = `orders_${++count}`;
    engine = await executor.createStack(`orders-${count}`);
  });
  after(async () => {
    for (const stop of cleanup) await stop();
  });

  const on = ({ host, port, user, password }: PostgresAccess) =>
    new ScriptStack(
      engine,
      { postgres: { host, port, user, password, sslMode: "disable" }, retryBudgetSeconds: 0.2 },
      {},
    );
  const program = (trigger = 2) => `
    const deployment = new cosi.Deployment("db", { driver, name: "${name}", deletionPolicy: "Delete", parameters: { onDelete: "drop" } });
    new cosi.DeploymentAccess("app", { deployment, rotation: { trigger: ${trigger}, overlapHours: 1 } });`;
  const login = async (): Promise<Login> => {
    const access = (await engine.state()).find(({ urn }) => urn.endsWith("DeploymentAccess::app"));
    return readStringMap(fieldAt(access?.outputs, "credentials", "postgres"));
  };
  const works = (logins: readonly Login[], { port }: PostgresAccess) =>
    Promise.all(
      logins.map((one) =>
        queryAs({ ...one, PGPORT: String(port) }, "SELECT", "postgres").then(
          () => true,
          () => false,
        ),
      ),
    );

  /**
   * Deploys a waiting and a current login, copies them to the other server, and fails an update that moves there.
   *
   * @param comment The SQL expression for the comment of each copied role.
   */
  async function failMove(
    target: PostgresAccess,
    comment = "shobj_description(oid, 'pg_authid')",
  ): Promise<Login[]> {
    const logins: Login[] = [];
    for (const trigger of [1, 2]) {
      await on(old).up(program(trigger));
      logins.push(await login());
    }
    const roles = await query(
      old,
      `SELECT format('CREATE ROLE %1$I %2$s PASSWORD %3$L; COMMENT ON ROLE %1$I IS %4$L', rolname,
        CASE WHEN rolcanlogin THEN 'LOGIN' END, rolpassword, ${comment}) AS sql
        FROM pg_authid WHERE concat(rolname, shobj_description(oid, 'pg_authid')) LIKE '%${name}%'`,
    );
    await query(next, roles.map((row) => fieldAt(row, "sql")).join(";"));
    const [owner] = await query(
      old,
      `SELECT datdba::regrole::text AS name FROM pg_database WHERE datname = '${name}'`,
    );
    await query(next, `CREATE DATABASE ${name} OWNER ${String(fieldAt(owner, "name"))}`);
    await query(
      next,
      `CREATE TABLE items AS SELECT 'tea' AS item; ALTER TABLE items OWNER TO "${logins[1]?.["PGUSER"]}"`,
      name,
    );
    assert.deepEqual(
      [await works(logins, old), await works(logins, next)],
      [
        [true, true],
        [true, true],
      ],
    );
    await on(target).fails(program());
    return logins;
  }

  async function destroy(target: PostgresAccess, options: Partial<Invocation>, expected = "succeeded") {
    const declared = on(target).declare(program());
    const { status, output } = await engine.run({
      command: "destroy",
      program: declared,
      variables: {},
      ...options,
    });
    assert.equal(status, expected, output);
    return output;
  }

  for (const runProgram of [true, false]) {
    it(`ends the logins at both, and keeps the data at the new one, ${runProgram ? "with" : "without"} --run-program`, async () => {
      const logins = await failMove(next);
      assert.doesNotMatch(await destroy(next, { runProgram }), /KeyUnverified/);
      assert.deepEqual(
        [await works(logins, old), await works(logins, next)],
        [
          [false, false],
          [false, false],
        ],
      );
      assert.deepEqual(await query(next, "TABLE items", name), [{ item: "tea" }]);
    });
  }

  it("ends the keys of a bucket at both stores, and keeps the bucket at the new one", async function () {
    const stores = [await startStoreOrSkip(this, "minio"), await startStoreOrSkip(this, "minio")] as const;
    cleanup.push(...stores.map(({ stop }) => stop));
    const [atOld, atNext] = stores.map(
      ({ endpoint, accessKeyId, secretAccessKey }) =>
        new ScriptStack(engine, { s3: { endpoint, accessKeyId, secretAccessKey } }, {}),
    ) as [ScriptStack, ScriptStack];
    const source = `const bucket = new cosi.Bucket("photos", { driver, name: "photos", deletionPolicy: "Delete" });
      new cosi.BucketAccess("app", { bucket, name: "app" });`;
    await atOld.up(source);
    const { outputs = {} } =
      (await engine.state()).find(({ urn }) => urn.endsWith("BucketAccess::app")) ?? {};
    const owner = ownerOf({ seed: String(fieldAt(outputs, "driver", "seed")) });
    const copier = await startStoreDriver(stores[1]);
    cleanup.unshift(() => copier.stop());
    await copier.client.create("photos");
    const copy = await grantThrough(copier.client, "photos", "app", undefined, owner);
    await assertWorks(copy);
    await atNext.fails(source);

    const run = await engine.run({
      command: "destroy",
      runProgram: true,
      program: atNext.declare(source),
      variables: {},
    });
    assert.equal(run.status, "succeeded", run.output);
    for (const key of [keyOf(outputs), copy])
      assert.equal((await probeBucket({ ...key, pathStyle: true })).outcome, "rejected");
    assert.deepEqual(await Promise.all(stores.map((store) => administratorOf(store).buckets())), [
      [],
      ["photos"],
    ]);
  });

  it("ends the logins before the delete of the database can fail", async () => {
    const logins = await failMove(next);
    await query(old, `ALTER DATABASE ${name} IS_TEMPLATE true`);
    await destroy(next, { runProgram: true }, "failed");
    assert.deepEqual(await works(logins, next), [false, false]);
  });

  it("ends the logins at the address of the failed update after the program was reverted", async () => {
    const logins = await failMove(next);
    await destroy(old, { runProgram: true });
    assert.deepEqual(await works(logins, next), [false, false]);
  });

  it("keeps a login that an access of another Driver uses at the new address", async () => {
    const logins = await failMove(next);
    const { host, port, user, password } = next;
    const { PGUSER: accountId, ...login } = logins[1] ?? {};
    const existingAccount = {
      accountId,
      credentials: { postgres: { ...login, PGUSER: accountId, PGPORT: String(port) } },
    };
    const source = `
      const cosi = require("pulumi-cosi");
      const driver = new cosi.Driver("next", ${JSON.stringify({ postgres: { host, port, user, password, sslMode: "disable" } })});
      const deployment = new cosi.Deployment("copy", { driver, existingDeploymentId: "${name}" });
      new cosi.DeploymentAccess("kept", { deployment, existingAccount: ${JSON.stringify(existingAccount)} });`;
    // Both servers have a login with this ID, so the revoke at the old one needs the confirmation.
    const variables = { PULUMI_COSI_DISTINCT_IDS: String(accountId) };
    const declared = [{ type: "Script", name: "program", args: { source } }];
    const { status, output } = await engine.run({ command: "up", program: declared, variables });
    assert.equal(status, "succeeded", output);
    assert.deepEqual(
      [await works(logins, old), await works(logins, next)],
      [
        [false, false],
        [false, true],
      ],
    );
  });

  it("keeps the logins of another owner", async () => {
    const logins = await failMove(
      next,
      `regexp_replace(shobj_description(oid, 'pg_authid'), '"owner":"\\w+"', '"owner":"${"0".repeat(32)}"')`,
    );
    assertCode(await destroy(next, { runProgram: true }), "OtherOwner");
    assert.deepEqual(
      [await works(logins, old), await works(logins, next)],
      [
        [false, false],
        [true, true],
      ],
    );
  });

  it("disables a copy without its record if it has the state's password, and names the other", async () => {
    const logins = await failMove(next, "NULL::text");
    const output = await destroy(next, { runProgram: true });
    assert.match(output, new RegExp(`KeyUnverified.*Account ${logins[0]?.["PGUSER"]} was not revoked`));
    assert.deepEqual(await works(logins, next), [true, false]);
  });

  const faults = {
    "cannot be reached": async () => ({ port: (await freePorts(1))[0] ?? assert.fail() }),
    "rejects the administrator": () => Promise.resolve({ password: "mistyped" }),
  };
  for (const [fault, change] of Object.entries(faults)) {
    it(`warns and continues if the new address ${fault}`, async () => {
      const target = { ...next, ...(await change()) };
      const logins = await failMove(target);
      const output = await destroy(target, { runProgram: true });
      for (const { PGUSER } of logins)
        assert.match(output, new RegExp(`KeyUnverified.*Account ${PGUSER} was not revoked`));
      assert.deepEqual([await works(logins, old), await engine.state()], [[false, false], []]);
    });
  }
});
