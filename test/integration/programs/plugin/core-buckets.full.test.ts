import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../../provider/kubernetes/object";
import { driverEnvironment, type LocalStore } from "../../../../tools/local/store-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { Cluster } from "../../../support/kubernetes/cluster";
import { languageVariables } from "../../../support/programs/languages/project";
import { linkPlugin } from "../../../support/linked-plugin";
import { Stack } from "../../../support/stack";
import { folderRights } from "../../../support/stores/key-rights";
import { inventory } from "../../../support/stores/probes";
import { startStoreOrSkip } from "../../../support/stores/start-or-skip";

const command = [process.execPath, path.join(__dirname, "../../../../dist/drivers/s3/main.js")];

const bucket = {
  type: "cosi:Bucket",
  properties: {
    driver: "${store.reference}",
    deletionPolicy: "Delete",
    parameters: { emptyOnDelete: "true" },
  },
};
const resources = {
  store: { type: "cosi:Driver", properties: { command } },
  chunks: bucket,
  ruler: bucket,
  admin: bucket,
  loki: {
    type: "cosi:AppBucketAccess",
    properties: {
      namespace: "logs",
      bucket: "${chunks.reference}",
      additionalBuckets: [
        { bucket: "${ruler.reference}" },
        { bucket: "${admin.reference}", accessMode: "ro" },
      ],
      prefix: "a/",
      allowDelete: false,
      deletePrefixes: ["locks/"],
    },
  },
};

describe("an AppBucketAccess for core Buckets in YAML", function () {
  this.timeout(300_000);
  const cleanup: (() => unknown)[] = [];
  let store: LocalStore;
  let cluster: Cluster;
  let stack: Stack;

  before(async function () {
    store = await startStoreOrSkip(this, "seaweedfs");
    cleanup.unshift(store.stop);
    cluster = await Cluster.start({ controllerManager: false });
    cleanup.unshift(() => cluster.stop());
    await cluster.createNamespace("logs");
    const variables = {
      ...cluster.variables,
      ...driverEnvironment(store),
      ...(await languageVariables("yaml")),
    };
    stack = await Stack.create({ source: "" }, variables);
    cleanup.unshift(() => stack.remove());
    linkPlugin(stack);
    const plugins = { providers: [{ name: "cosi", path: "plugins" }] };
    const project = { name: "program", runtime: "yaml", plugins, resources };
    fs.writeFileSync(path.join(stack.folder, "Pulumi.yaml"), JSON.stringify(project));
  });
  after(async () => {
    for (const stop of cleanup) await stop();
  });

  it("issues one narrow key for three buckets, previews empty and leaves nothing", async () => {
    const contents = () => inventory(administratorOf(store));
    const empty = await contents();
    await stack.succeed(["up", "--yes"]);
    assert.equal((await contents()).users.length, empty.users.length + 1);

    const data = decoded(secretFormat, await cluster.get(secretKind, "loki", "logs"));
    const read = (name: string) => data[name] ?? assert.fail(`the Secret has no ${name}`);
    const key = {
      endpoint: read("S3_ENDPOINT_URL"),
      region: read("AWS_REGION"),
      accessKeyId: read("AWS_ACCESS_KEY_ID"),
      secretAccessKey: read("AWS_SECRET_ACCESS_KEY"),
    };
    const changes = async (name: string, folder: string) => {
      const rights = await folderRights(
        key,
        store,
        read(`BUCKET_NAME_${name}`),
        read("BUCKET_PREFIX") + folder,
      );
      return rights.filter((right) => ["get", "put", "delete"].includes(right));
    };
    assert.deepEqual(await changes("CHUNKS", ""), ["get", "put"]);
    assert.deepEqual(await changes("RULER", "locks/"), ["get", "put", "delete"]);
    assert.deepEqual(await changes("ADMIN", "locks/"), ["get"]);

    assert.deepEqual(await stack.plannedSteps(), []);
    await stack.destroy();
    assert.deepEqual(await contents(), empty);
  });
});
