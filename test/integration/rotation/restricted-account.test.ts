import assert from "node:assert/strict";
import { garageCall } from "../../../tools/local/stores/garage";
import { query, queryAs, refusedLogin, statementsIn } from "../../support/drivers/postgres-query";
import { assertCode } from "../../support/errors";
import { appDatabase, DatabaseStack } from "../../support/sequences/databases/database-stack";
import type { Declaration } from "../../support/sequences/executors/executor";
import { useSimulatedStack } from "../../support/simulated-stack";

type Variables = Readonly<Record<string, string>>;

const namespace = "staging";
const due = { everyDays: 1e-9 };
const notDue = { everyDays: 90 };

function useKeys(backend: "minio" | "garage") {
  const stack = useSimulatedStack(backend);
  const secret = async (name = "photos") => (await stack.secrets()).get(`${namespace}/${name}`) ?? {};
  return {
    stack,
    secret,
    accountId: async () => (await secret())["AWS_ACCESS_KEY_ID"] ?? "",
    app: (args: object, name = "photos"): Declaration => ({
      type: "AppBucket",
      name,
      args: { driver: stack.driver, namespace, bucketName: name, ...args },
    }),
    rightsOf: async (
      { AWS_ACCESS_KEY_ID = "", AWS_SECRET_ACCESS_KEY = "" }: Variables,
      bucket = "photos",
    ) => {
      // On Garage, the listing gives the administrator its rights on new buckets.
      await stack.store().buckets();
      await stack.store().seed(bucket);
      return stack
        .store()
        .rights({ accessKeyId: AWS_ACCESS_KEY_ID, secretAccessKey: AWS_SECRET_ACCESS_KEY }, bucket);
    },
  };
}

describe("a scheduled rotation of a MinIO account that an administrator has disabled [DATA-015]", function () {
  const { stack, secret, accountId, app, rightsOf } = useKeys("minio");
  const setStatus = async (status: "enabled" | "disabled") =>
    stack.store().minioAccounts?.setStatus(await accountId(), status);
  const outputsOf = async (urnEnd: string) =>
    (await stack.state()).find(({ urn }) => urn.endsWith(urnEnd))?.outputs ?? assert.fail(urnEnd);
  const stored = async () => [
    await secret(),
    (await outputsOf("cosi:BucketAccess::photos"))["grantedAt"],
    (await outputsOf("Secret::photos"))["__checksum"],
  ];

  it("grants nothing and passes, rotates the other keys, and leaves the account to a trigger", async () => {
    const program = (rotation: object) => [app({ rotation }), app({ rotation }, "logs")];
    await stack.up(program(notDue));
    await setStatus("disabled");
    const [before, disabled] = [await stored(), await secret()];
    for (let period = 1; period <= 2; period++) {
      const other = await secret("logs");
      const output = await stack.up(program(due));
      assertCode(output, "AccountChanged", await accountId(), "rotation.trigger");
      assert.equal(output.match(/warning: /g)?.length, 1, output);
      assert.deepEqual([await stored(), await rightsOf(disabled)], [before, []]);
      assert.deepEqual(await rightsOf(other, "logs"), []);
      assert.notDeepEqual(await rightsOf(await secret("logs"), "logs"), []);
    }
    assert.doesNotMatch(await stack.up(program(notDue), { refresh: true }), /skipped|UntrackedKey/);
    assert.deepEqual([await stored(), (await stack.store().accounts()).length], [before, 2]);

    await stack.up(program({ ...notDue, trigger: 1 }));
    assert.notDeepEqual(await rightsOf(await secret()), []);
    assert.ok(!(await stack.store().accounts()).includes(disabled["AWS_ACCESS_KEY_ID"] ?? ""));
  });

  it("keeps the account if the delete of the old entry is left to a retry, and rotates it once it is enabled", async () => {
    await stack.up([app({ rotation: notDue })]);
    await setStatus("disabled");
    const old = await secret();
    const stepFault = { at: 1, file: "bucket-access/provider", on: "delete" };
    await stack.failingUp([app({ rotation: due })], { stepFault });
    await stack.up([app({ rotation: notDue })]);
    await setStatus("enabled");
    assert.notDeepEqual(await rightsOf(old), []);
    assert.doesNotMatch(await stack.up([app({ rotation: due })]), /warning/);
    assert.deepEqual([await rightsOf(old), await stack.store().accounts()], [[], [await accountId()]]);
  });

  it("gives a new key for an edit of the rights, for a missing account, and after an interrupted grant", async () => {
    const assertRotates = async (args: object) => {
      const old = await secret();
      await stack.up([app({ rotation: due, ...args })]);
      assert.deepEqual([await rightsOf(old), await stack.store().accounts()], [[], [await accountId()]]);
      assert.notDeepEqual(await rightsOf(await secret()), []);
    };
    await stack.up([app({ rotation: notDue })]);
    await stack.store().deleteAccount(await accountId());
    await assertRotates({});
    await stack.killedUp([app({ rotation: due })], { killAfter: 1 });
    await setStatus("disabled");
    await assertRotates({});
    await setStatus("disabled");
    await assertRotates({ accessMode: "ro" });
  });

  it("keeps the account of a claim's access, until a destroy revokes it", async () => {
    const { driver } = stack;
    const program = (rotation: object): Declaration[] => [
      { type: "objectbucket.StorageClass", name: "buckets", args: { driver } },
      {
        type: "objectbucket.ObjectBucketClaim",
        name: "photos",
        args: { namespace, storageClass: { $resource: "buckets" }, bucketName: "photos", rotation },
      },
    ];
    await stack.up(program(notDue));
    await stack.up(program(due));
    await setStatus("disabled");
    const old = await secret();
    assertCode(await stack.up(program(due)), "AccountChanged", await accountId());
    await stack.up(program(notDue), { refresh: true });
    assert.deepEqual(
      [await secret(), await rightsOf(old), (await stack.store().accounts()).length],
      [old, [], 1],
    );
    await stack.up([], { command: "destroy" });
    assert.deepEqual(await stack.store().accounts(), []);
  });
});

describe("a scheduled rotation of a Garage key that an administrator has restricted [DATA-015]", function () {
  const { stack, secret, accountId, app, rightsOf } = useKeys("garage");

  it("gives no right back, and still applies the program's other edits", async () => {
    await stack.up([app({ rotation: notDue })]);
    const admin = stack.store().server.admin ?? assert.fail("Garage has an admin API.");
    const { id: bucketId } = await garageCall<{ id: string }>(admin, "GetBucketInfo?globalAlias=photos");
    const accessKeyId = await accountId();
    await garageCall(admin, "DenyBucketKey", { bucketId, accessKeyId, permissions: { write: true } });
    const endpointOverride = "https://s3.example.com";
    assertCode(await stack.up([app({ rotation: due, endpointOverride })]), "AccountChanged", "restricted");
    const kept = await secret();
    assert.deepEqual(
      [kept["AWS_ACCESS_KEY_ID"], kept["AWS_ENDPOINT_URL_S3"]],
      [accessKeyId, endpointOverride],
    );
    assert.deepEqual(await rightsOf(kept), ["read", "outside"]);

    await stack.up([app({ rotation: { trigger: 1 }, endpointOverride })]);
    assert.deepEqual([await rightsOf(kept), (await rightsOf(await secret())).includes("write")], [[], true]);
  });
});

describe("the rotation of a login that an administrator has changed [DATA-015]", function () {
  const stack = DatabaseStack.use();
  const disable = async (name?: string) =>
    query(stack.postgres, `ALTER ROLE "${(await stack.secret(name))["PGUSER"] ?? ""}" NOLOGIN`);
  const assertRefused = (login: Variables) =>
    assert.rejects(queryAs(login, "SELECT"), { code: refusedLogin });
  const items = async (name?: string) =>
    (await queryAs(await stack.secret(name), "SELECT FROM items")).length;

  it("keeps NOLOGIN in a schedule, also in the retry of its grant, but not after a trigger or an edit", async () => {
    const program = (rotation: object) => [appDatabase({ rotation })];
    await stack.succeed(program(notDue));
    await stack.fill();
    await stack.succeed(program(due));
    assert.equal(await items(), 1);

    await disable();
    const old = await stack.secret();
    const output = await stack.succeed(program(due));
    const next = await stack.secret();
    assert.notEqual(next["PGUSER"], old["PGUSER"]);
    for (const login of [old, next]) await assertRefused(login);
    await query(stack.postgres, statementsIn(output));
    assert.equal(await items(), 1);

    await disable();
    await stack.fail(program(due), { outage: { at: 1, losesReply: true } });
    await stack.succeed(program(notDue));
    assert.notEqual((await stack.secret())["PGUSER"], next["PGUSER"]);
    await assertRefused(await stack.secret());

    await stack.succeed(program({ trigger: 1 }));
    assert.equal(await items(), 1);

    const withReader = (args: object) => [
      ...program({ trigger: 1 }),
      { type: "AppDatabaseAccess", name: "reader", args: { database: { $resource: "orders" }, ...args } },
    ];
    await stack.succeed(withReader({ accessMode: "rw", rotation: notDue }));
    await disable("reader");
    await stack.succeed(withReader({ accessMode: "ro", rotation: due }));
    assert.equal(await items("reader"), 1);
  });

  for (const [title, grants] of Object.entries({
    "one table": "CREATE TABLE rates (n int); GRANT SELECT ON rates TO :login",
    "many kinds of object": `CREATE SCHEMA "Dba's"; GRANT USAGE ON SCHEMA "Dba's" TO :login;
      DO $$ BEGIN FOR n IN 1..60 LOOP EXECUTE format('CREATE TABLE "Dba''s".t%s (id serial)', n); END LOOP; END $$;
      GRANT SELECT ON ALL TABLES IN SCHEMA "Dba's" TO :login; GRANT USAGE ON "Dba's".t1_id_seq TO :login;
      ALTER DEFAULT PRIVILEGES IN SCHEMA "Dba's" GRANT SELECT ON TABLES TO :login;
      CREATE TABLE a (n int); CREATE TABLE b (n int); CREATE TABLE c (n int); CREATE TABLE d (n int);
      GRANT SELECT ON a, b, c TO :login; GRANT SELECT (n) ON d TO :login;
      CREATE FUNCTION rate(int) RETURNS int RETURN 1; GRANT EXECUTE ON FUNCTION rate TO :login;
      CREATE ROLE analyst; CREATE TABLE e (n int); GRANT SELECT ON e TO analyst WITH GRANT OPTION;
      GRANT USAGE ON SCHEMA public TO analyst; SET ROLE analyst; GRANT SELECT ON e TO :login; RESET ROLE;
      GRANT CONNECT ON DATABASE postgres TO :login; GRANT SET ON PARAMETER log_statement TO :login`,
  })) {
    it(`disables a login with a superuser's grant on ${title}, and prints what finishes its revoke`, async () => {
      const program = (trigger: number) => [
        appDatabase({ rotation: { trigger } }, title.replaceAll(" ", "-")),
      ];
      const secret = () => stack.secret(title.replaceAll(" ", "-"));
      await stack.succeed(program(0));
      const old = await secret();
      const { PGUSER: user = "", PGDATABASE: database = "" } = old;
      await queryAs(old, "CREATE TABLE items AS SELECT 'tea' AS item");
      await query(stack.postgres, grants.replaceAll(":login", `"${user}"`), database);

      const output = await stack.fail(program(1));
      await assertRefused(old);
      assert.doesNotMatch(output, /DROP OWNED|remaining privileges/);
      for (const [, statements = ""] of output.matchAll(
        /`([^`]*REVOKE [^`]+)` in (?:any database|database)/g,
      ))
        await query(stack.postgres, statements, database);
      await stack.succeed(program(1));
      assert.deepEqual(await query(stack.postgres, `SELECT FROM pg_roles WHERE rolname = '${user}'`), []);
      assert.deepEqual(await queryAs(await secret(), "SELECT item FROM items"), [{ item: "tea" }]);
    });
  }
});
