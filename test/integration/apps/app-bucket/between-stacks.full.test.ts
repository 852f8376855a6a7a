import assert from "node:assert/strict";
import { runCommandLine } from "../../../../cli/commands";
import type { Executor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { TestCluster } from "../../../support/sequences/stores/test-cluster";
import { seedObjects, TestStore } from "../../../support/sequences/stores/test-store";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

describe("the tasks of docs/teams.md with two stacks on Garage", function () {
  this.timeout(180_000);
  const servers: { stop(): unknown }[] = [];
  let cluster: TestCluster, store: TestStore, executor: Executor;

  before(async function () {
    store = await skipIfUnavailable(
      this,
      "garage",
      TestStore.start("garage", () => Promise.resolve(cluster.issuer)),
    );
    servers.push(store.server);
    cluster = await TestCluster.start();
    servers.unshift((executor = await simulatedExecutor()), cluster.issuer.plane);
  });
  beforeEach(() => Promise.all([store.clear(), cluster.clear()]));
  after(async () => {
    for (const server of servers) await server.stop();
  });

  /** @returns A function that updates the stack to some AppBuckets. */
  async function stackNamed(namespace: string) {
    const stack = await executor.createStack(namespace);
    const driver = { type: "Driver", name: "store", args: { command: ["cosi-driver-s3"] } };
    return async (buckets: Record<string, object>) => {
      const declared = Object.entries(buckets).map(([name, args]) => ({
        type: "AppBucket",
        name,
        args: { namespace, driver: { $resource: "store" }, ...args },
      }));
      const variables = { ...store.variables, ...cluster.variables };
      const { status, output } = await stack.run({
        command: "up",
        program: [driver, ...declared],
        variables,
      });
      assert.equal(status, "succeeded", output);
    };
  }

  async function keyIn(secret: string) {
    const data = (await cluster.secrets()).get(secret) ?? assert.fail(`no Secret ${secret}`);
    return {
      accessKeyId: data["AWS_ACCESS_KEY_ID"] ?? "",
      secretAccessKey: data["AWS_SECRET_ACCESS_KEY"] ?? "",
    };
  }

  async function ownerInInventory(): Promise<string> {
    let printed = "";
    await runCommandLine(["inventory"], {
      out: (text) => (printed += text),
      err: (text) => (printed += text),
      input: undefined,
      interactive: false,
      environment: store.variables,
      interrupt: new AbortController().signal,
    });
    return /^shop-photos +\S+ +(\w{32})/m.exec(printed)?.[1] ?? assert.fail(printed);
  }

  const bucket = "shop-photos";
  const everyRight = ["read", "write", "delete", "outside"];

  it("lets another team read a bucket, and ends only that team's key", async () => {
    const [owner, reader] = [await stackNamed("production"), await stackNamed("staging")];
    await owner({ photos: { bucketName: bucket } });
    for (const name of await store.buckets()) await store.seed(name);
    await reader({ "shop-photos": { existingBucketId: bucket, accessMode: "ro" } });
    const key = await keyIn("staging/shop-photos");
    assert.deepEqual(await store.rights(key, bucket), ["read", "outside"]);

    await reader({});
    assert.deepEqual(await store.rights(key, bucket), []);
    assert.deepEqual(await store.rights(await keyIn("production/photos"), bucket), everyRight);
  });

  it("moves a bucket into an existing stack, with a working key at every step", async () => {
    const [former, next] = [await stackNamed("production"), await stackNamed("staging")];
    await former({ photos: { bucketName: bucket, deletionPolicy: "Delete" } });
    await next({ logs: {} });
    for (const name of await store.buckets()) await store.seed(name);
    const oldKey = await keyIn("production/photos");

    await former({ photos: { bucketName: bucket, deletionPolicy: "Retain" } });
    const takeOwnershipFrom = await ownerInInventory();
    const photos = {
      namespace: "production",
      existingBucketId: bucket,
      takeOwnershipFrom,
      secretName: "photos-v2",
    };
    await next({ logs: {}, photos });
    const newKey = await keyIn("production/photos-v2");
    for (const key of [oldKey, newKey]) assert.deepEqual(await store.rights(key, bucket), everyRight);

    await former({});
    assert.deepEqual(await store.rights(oldKey, bucket), []);
    assert.deepEqual(await store.rights(newKey, bucket), everyRight);
    assert.deepEqual((await store.view(bucket)).objects, seedObjects);
    assert.notEqual(await ownerInInventory(), takeOwnershipFrom);
  });
});
