import assert from "node:assert/strict";
import { startLocalPostgres } from "../../../tools/local/postgres";
import { assertCode } from "../../support/errors";
import { printedMove } from "../../support/leave-data";
import { queryAs, refusedLogin } from "../../support/drivers/postgres-query";
import { borrowCluster } from "../../support/kubernetes/borrowed-cluster";
import type {
  Declaration,
  Executor,
  Invocation,
  StackExecutor,
} from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { s3Input } from "../../support/sequences/model/declarations";
import type { TestCluster } from "../../support/sequences/stores/test-cluster";
import { TestStore } from "../../support/sequences/stores/test-store";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

describe("moving an application to another store [DATA-015]", function () {
  this.timeout(180_000);
  let cluster: TestCluster, minio: TestStore, garage: TestStore, executor: Executor, stack: StackExecutor;
  const stops: (() => Promise<void>)[] = [];

  before(async function () {
    const loan = await borrowCluster();
    ({ cluster } = loan);
    stops.unshift(loan.release);
    const issuer = () => Promise.resolve(cluster.issuer);
    minio = await skipIfUnavailable(this, "minio", TestStore.start("minio", issuer));
    stops.unshift(() => minio.server.stop());
    garage = await skipIfUnavailable(this, "garage", TestStore.start("garage", issuer));
    stops.unshift(() => garage.server.stop());
    executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
  });
  beforeEach(async () => {
    await Promise.all([minio.clear(), garage.clear(), cluster.clear()]);
    stack = await executor.createStack("staging");
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  const driver = (store: TestStore, args = {}): Declaration => ({
    type: "Driver",
    name: store.backend,
    args: { s3: s3Input(store), ...args },
  });
  const app = (type: string, args: object): Declaration[] => [
    { type, name: "photos", args: { namespace: "staging", ...args } },
    { type: "FakeWorkload", name: "web", args: { app: { $resource: "photos" } } },
  ];
  const appBucket = (name: string, args = {}) => app("AppBucket", { driver: { $resource: name }, ...args });
  const copy = { type: "Bucket", name: "copy", args: { driver: { $resource: "garage" }, name: "photos" } };
  const withCopy = (program: Declaration[]) => [driver(minio), driver(garage), copy, ...program];
  const adoptsCopy = { existingBucketId: { $resource: "copy", output: "bucketId" } };
  const accessToCopy = app("AppBucketAccess", { bucket: { $resource: "copy" } });
  const failingRollout = { variables: { SEQUENCES_ROLLOUT: "fails" } };

  const run =
    (expected: string) =>
    async (program: Declaration[], options: Partial<Invocation> = {}) => {
      const variables = { ...cluster.variables, ...options.variables };
      const { status, output } = await stack.run({ command: "up", program, ...options, variables });
      assert.equal(status, expected, output);
      assert.doesNotMatch(output, /AccessInterrupted|does not own|may already be revoked/);
      return output;
    };
  const [up, failingUp] = [run("succeeded"), run("failed")];

  async function currentKey() {
    const data = (await cluster.secrets()).get("staging/photos") ?? {};
    const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: secretAccessKey = "" } = data;
    return {
      accessKeyId,
      secretAccessKey,
      endpoint: data["AWS_ENDPOINT_URL_S3"],
      bucket: data["BUCKET_NAME"] ?? "",
    };
  }
  type Key = Awaited<ReturnType<typeof currentKey>>;

  /** Deploys the program and puts objects in its buckets. */
  async function deploy(program: Declaration[]): Promise<Key> {
    await up(program);
    for (const store of [minio, garage]) for (const bucket of await store.buckets()) await store.seed(bucket);
    return currentKey();
  }

  async function assertReads(store: TestStore, key: Key): Promise<void> {
    assert.equal(key.endpoint, store.server.endpoint);
    assert.ok((await store.rights(key, key.bucket)).includes("read"));
  }

  /** Asserts that the Secret's key reads the objects in this store, and that no other key is left. */
  async function assertOnlyKeyIn(store: TestStore): Promise<void> {
    const key = await currentKey();
    await assertReads(store, key);
    assert.deepEqual([...(await minio.accounts()), ...(await garage.accounts())], [key.accessKeyId]);
  }

  for (const args of [{}, { bucketName: "photos", deletionPolicy: "Delete", protectData: false }]) {
    it(`changes nothing if Garage rejects versioning, with ${JSON.stringify(args)}`, async () => {
      const versioned = { ...args, settings: { versioning: true } };
      const key = await deploy([driver(minio), ...appBucket("minio", versioned)]);
      const bucket = await minio.view(key.bucket);
      const output = await failingUp([driver(minio), driver(garage), ...appBucket("garage", versioned)], {
        leaveData: { [key.bucket]: "photos" },
      });
      assertCode(output, "UnsupportedFeature", "versioning");
      assert.deepEqual(
        [await currentKey(), await minio.view(key.bucket), await garage.buckets()],
        [key, bucket, []],
      );
      await assertOnlyKeyIn(minio);
    });
  }

  it("keeps the old key until the rollout succeeds, and a revert returns to the objects", async () => {
    const [original, moved] = [withCopy(appBucket("minio")), withCopy(appBucket("garage", adoptsCopy))];
    const key = await deploy(original);
    await failingUp(moved, { ...failingRollout, leaveData: printedMove(await failingUp(moved)) });
    await assertReads(minio, key);
    await up(moved);
    await assertOnlyKeyIn(garage);
    assert.match(await up(original), /returns workloads to the earlier bucket photos-/);
    await assertOnlyKeyIn(minio);
  });

  it("leaves no waiting key in the old store if the copy has the same name", async () => {
    const rotation = { trigger: 2, overlapHours: 24 };
    await deploy(withCopy(appBucket("minio", { bucketName: "photos", rotation: { trigger: 1 } })));
    await up(withCopy(appBucket("minio", { bucketName: "photos", rotation })));
    assert.equal((await minio.accounts()).length, 2);
    await up(withCopy(appBucket("garage", { ...adoptsCopy, rotation })));
    await assertOnlyKeyIn(garage);
  });

  it("keeps the bucket and a working key if both Drivers serve one store", async () => {
    const second = {
      type: "Driver",
      name: "second",
      args: { command: ["cosi-driver-s3"], environment: minio.variables },
    };
    const program = (name: string, args: object) => [driver(minio), second, ...appBucket(name, args)];
    const deleted = {
      bucketName: "photos",
      deletionPolicy: "Delete",
      protectData: false,
      settings: { emptyOnDelete: true },
    };
    await deploy(program("minio", deleted));
    assertCode(await failingUp(program("second", deleted)), "BucketAlreadyExists");
    await assertOnlyKeyIn(minio);
    await up(program("second", { existingBucketId: "photos" }));
    await assertOnlyKeyIn(minio);
  });

  it("hands the Secret to an AppBucketAccess, and back after a failed rollout", async () => {
    const original = withCopy(appBucket("minio"));
    const key = await deploy(original);
    const withoutMinio = [driver(garage), copy, ...accessToCopy];
    await failingUp(withoutMinio, failingRollout);
    await assertReads(garage, await currentKey());
    await up(original);
    assert.deepEqual(await currentKey(), key);
    await up(withoutMinio);
    await assertOnlyKeyIn(garage);
  });

  it("needs the old Driver in the program to hand over the Secret if the state cannot be read", async () => {
    const key = await deploy(withCopy(appBucket("minio")));
    const output = await failingUp([driver(garage), copy, ...accessToCopy], { exportFails: true });
    assert.match(output, /declare it again.*\[ForeignObject\]/s);
    assert.deepEqual(await currentKey(), key);
    await up(withCopy(accessToCopy), { exportFails: true });
    await assertOnlyKeyIn(garage);
  });

  it("rejects the Secret of a stack with the same name in another backend", async () => {
    const key = await deploy([driver(minio), ...appBucket("minio")]);
    stack = await executor.createStack("staging");
    assertCode(await failingUp(withCopy(accessToCopy)), "ForeignObject");
    assert.deepEqual(await currentKey(), key);
  });

  it("moves an AppDatabase to another server, and back to its tables", async () => {
    const drivers: Declaration[] = [];
    for (const name of ["old", "new"]) {
      const { host, port, user, password, stop } = await startLocalPostgres();
      stops.unshift(stop);
      const environment = {
        PGHOST: host,
        PGPORT: String(port),
        PGUSER: user,
        PGPASSWORD: password,
        PGSSLMODE: "disable",
      };
      const args = { contract: "deployment.v1alpha1", command: ["deployment-driver-postgres"], environment };
      drivers.push({ type: "Driver", name, args });
    }
    const program = (name: string, args = {}) => [
      ...drivers,
      { type: "Deployment", name: "copy", args: { driver: { $resource: "new" } } },
      ...app("AppDatabase", { driver: { $resource: name }, ...args }),
    ];
    const moved = program("new", { existingDeploymentId: { $resource: "copy", output: "deploymentId" } });
    const login = async () => (await cluster.secrets()).get("staging/photos") ?? {};
    await up(program("old"));
    const old = await login();
    await failingUp(moved, { ...failingRollout, leaveData: printedMove(await failingUp(moved)) });
    await queryAs(old, "CREATE TABLE photos AS SELECT 'old' AS server");
    await up(moved);
    await assert.rejects(queryAs(old, "SELECT 1"), { code: refusedLogin });
    await queryAs(await login(), "CREATE TABLE photos AS SELECT 'new' AS server");
    await up(program("old"));
    assert.deepEqual(await queryAs(await login(), "TABLE photos"), [{ server: "old" }]);
  });

  // It stops MinIO, so it comes last.
  it("hands out the new key while the old store is down, and finishes as the error advises", async () => {
    const stores = [driver(minio, { retryBudgetSeconds: 0.1 }), driver(garage), copy];
    const old = await deploy([...stores, ...appBucket("minio")]);
    await minio.server.stop();
    const moved = [...stores, ...appBucket("garage", adoptsCopy)];
    const [, gone = ""] =
      /PULUMI_COSI_STORE_GONE=(\w+)/.exec(
        await failingUp(moved, { leaveData: { [old.bucket]: "photos" } }),
      ) ?? [];
    const key = await currentKey();
    await assertReads(garage, key);
    const workload = (await stack.state()).find(({ urn }) => urn.endsWith("::web"));
    assert.ok(JSON.stringify(workload).includes(key.accessKeyId));
    assertCode(await up(moved, { variables: { PULUMI_COSI_STORE_GONE: gone } }), "StoreGone", old.bucket);
    assert.deepEqual(await garage.accounts(), [key.accessKeyId]);
  });
});
