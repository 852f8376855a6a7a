import assert from "node:assert/strict";
import { Client } from "pg";
import { startPostgres } from "../../../tools/local/postgres";
import type { ErrorCode } from "../../../provider/util/errors";
import { printedEntries } from "../../support/resume-data";
import { assertCode } from "../../support/errors";
import type { Declaration } from "../../support/sequences/executors/executor";
import { useSimulatedStack } from "../../support/simulated-stack";

describe("the revert of a renamed resource's removal, on a simulated engine [DATA-016]", function () {
  this.timeout(120_000);
  const stack = useSimulatedStack("minio");
  const { driver } = stack;
  const namespace = "staging";
  const secret = async (name: string) => (await stack.secrets()).get(`${namespace}/${name}`);
  const contents = async () => [await stack.secrets(), await stack.store().accounts()];

  type Program = (name: string, args?: object, options?: object) => Declaration[];
  const alias = { aliases: [{ name: "first" }] };
  const appBucket =
    (given: object = {}): Program =>
    (name, args, options = {}) => [
      { type: "AppBucket", name, args: { namespace, driver, ...given, ...args }, options },
    ];

  /** Creates the resource as "first", and renames it to "second". */
  async function rename(program: Program): Promise<void> {
    await stack.up(program("first"));
    await stack.up(program("second", {}, alias));
  }

  /** Expects the revert to fail without a change, and applies the inputs of its error. */
  async function revertAsAdvised(
    program: Program,
    args: object = {},
    code: ErrorCode = "NameRequired",
  ): Promise<object> {
    const before = await contents();
    const output = await stack.failingUp(program("second", args, alias), { skipPreview: true });
    assertCode(output, code);
    assert.deepEqual(await contents(), before);
    const [, secretName] = /, set secretName: "(.*?)"\. /.exec(output) ?? [];
    const inputs = secretName === undefined ? {} : { secretName };
    const resumeData = code === "DataLeftBehind" ? printedEntries(output) : undefined;
    await stack.up(program("second", { ...args, ...inputs }, alias), { resumeData });
    return inputs;
  }

  for (const [title, given] of Object.entries({ generated: {}, fixed: { bucketName: "photos" } })) {
    it(`returns an AppBucket with a ${title} name to its bucket and its Secret`, async () => {
      await rename(appBucket(given));
      const { BUCKET_NAME: bucket } = (await secret("first")) ?? {};
      await stack.store().seed(bucket ?? "");
      await stack.up([]);
      await revertAsAdvised(appBucket(given), {}, title === "fixed" ? "NameRequired" : "DataLeftBehind");
      assert.deepEqual([...(await stack.secrets()).keys()], [`${namespace}/first`]);
      assert.equal((await secret("first"))?.["BUCKET_NAME"], bucket);
    });
  }

  const appAccess: Program = (name, args, options = {}) => [
    ...appBucket()("photos"),
    { type: "AppBucketAccess", name, args: { bucket: { $resource: "photos" }, ...args }, options },
  ];

  for (const [title, program, rest] of [
    ["an AppBucket", appBucket(), []],
    ["an AppBucketAccess", appAccess, appBucket()("photos")],
  ] as const) {
    it(`returns ${title} to its Secret after a rotation and a removal that failed`, async () => {
      const rotated = { rotation: { trigger: "1" } };
      await rename(program);
      await stack.up(program("second", rotated, alias));
      const before = await contents();
      await stack.failingUp(rest, { stepFault: { at: 1, file: "bucket-access/provider", on: "delete" } });
      assert.deepEqual(await revertAsAdvised(program, rotated), { secretName: "first" });
      assert.deepEqual(await contents(), before);
    });
  }

  it("keeps the first name of a renamed component's Secret through a move, its revert and --replace", async () => {
    const paths = async () => [...(await stack.secrets()).keys()];
    await rename(appBucket());
    const data = await secret("first");
    await stack.up(appBucket()("second", { namespace: "staging-other" }, alias));
    assert.deepEqual(await paths(), ["staging-other/first"]);
    await stack.up(appBucket()("second", {}, alias));
    assert.deepEqual(await paths(), ["staging/first"]);
    // Without the alias, only the state of the bucket and of the access shows the rename.
    for (const options of [alias, {}]) {
      await stack.up(appBucket()("second", {}, options), { replace: "Secret::second" });
      assert.deepEqual([await paths(), await secret("first")], [["staging/first"], data]);
    }
  });

  it("returns an access to the Secret that a Pod refers to, and otherwise warns", async () => {
    await rename(appAccess);
    await stack.up(appBucket()("photos"));
    assert.match(
      await stack.up(appAccess("second", {}, alias)),
      /warning: .*\[NameRequired\].*secretName: "first"/,
    );
    await stack.up(appBucket()("photos"));
    const containers = [{ name: "web", image: "web", envFrom: [{ secretRef: { name: "first" } }] }];
    const pods = `/api/v1/namespaces/${namespace}/pods`;
    await stack.cluster().issuer.send("POST", pods, { metadata: { name: "web" }, spec: { containers } });
    try {
      assert.deepEqual(await revertAsAdvised(appAccess), { secretName: "first" });
    } finally {
      await stack.cluster().issuer.send("DELETE", `${pods}/web`);
    }
  });

  it("returns a Bucket to its data after its parent was added", async () => {
    const bucket = (args?: object, options = {}) => ({
      type: "Bucket",
      name: "data",
      args: { driver, ...args },
      options,
    });
    const wrapped: Program = (_name, args) => [
      { type: "Parent", name: "parent", args: {} },
      bucket(args, { parent: { $resource: "parent" }, aliases: [{ parent: { $resource: "stack" } }] }),
    ];
    await stack.up([bucket()]);
    await stack.up(wrapped("second"));
    const buckets = await stack.store().buckets();
    await stack.store().seed(buckets[0] ?? "");
    await stack.up([]);
    assert.deepEqual(await revertAsAdvised(wrapped, {}, "DataLeftBehind"), {});
    assert.deepEqual(await stack.store().buckets(), buckets);
  });

  it("returns an AppDatabase to its tables", async () => {
    const server = await startPostgres();
    const { environment } = server;
    const args = { command: ["deployment-driver-postgres"], contract: "deployment.v1alpha1", environment };
    const postgres = { type: "Driver", name: "postgres", args };
    const database: Program = (name, more, options = {}) => [
      postgres,
      { type: "AppDatabase", name, args: { namespace, driver: { $resource: "postgres" }, ...more }, options },
    ];
    async function query(text: string): Promise<unknown[]> {
      const client = new Client(
        (await secret("first"))?.["DATABASE_URL"] ?? assert.fail("there is no Secret"),
      );
      await client.connect();
      return (await client.query<object>(text).finally(() => client.end())).rows;
    }
    try {
      await rename(database);
      await query("CREATE TABLE orders AS SELECT 7 AS id");
      await stack.up([postgres]);
      await revertAsAdvised(database, {}, "DataLeftBehind");
      assert.deepEqual(await query("SELECT id FROM orders"), [{ id: 7 }]);
    } finally {
      await server.stop();
    }
  });

  const emptying = { driver, deletionPolicy: "Delete", settings: { emptyOnDelete: true } };
  for (const [type, args] of Object.entries({ Bucket: emptying, AppBucket: { namespace, ...emptying } })) {
    it(`keeps the data of a renamed ${type} whose alias is added only after a failed update`, async () => {
      const program = (name: string, options = {}) => [{ type, name, args, options }];
      const buckets = () => stack.store().buckets();
      await stack.up(program("first"));
      const original = await buckets();
      await stack.failingUp(program("second"), { stepFault: { at: 1, on: "delete" } });
      const output = await stack.failingUp(program("second", alias));
      assertCode(output, "DataProtected");
      assert.equal((await buckets()).length, 2);
      const [, name = ""] = /rename the resource to ".*?::(\w+)", remove its aliases/.exec(output) ?? [];
      await stack.up(program(name));
      assert.deepEqual(await buckets(), original);
    });
  }

  it("gives the current names to a component that never had its alias, also when it is restored", async () => {
    const program = appBucket({ secretName: "second" })("second", {}, alias);
    assert.doesNotMatch(await stack.up(appBucket()("second", {}, alias)), /NameRequired/);
    const { BUCKET_NAME: bucket = "" } = (await secret("second")) ?? {};
    await stack.up([]);
    assert.doesNotMatch(await stack.up(program), /NameRequired/);
    assert.deepEqual(
      [(await secret("second"))?.["BUCKET_NAME"], bucket.startsWith("second-")],
      [bucket, true],
    );
  });
});
