import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { storeCredentials, withEndpoint } from "../../../tools/local/example-store";
import { Page } from "../../support/docs/page";
import { linkPlugin } from "../../support/linked-plugin";
import { runInline } from "../../support/programs/inline";
import { TestCluster } from "../../support/sequences/stores/test-cluster";
import { TestStore } from "../../support/sequences/stores/test-store";
import { Stack } from "../../support/stack";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const [hook = "", recipe = ""] = new Page("docs/resource-options.md").blocks("ts");

/** The recipe's other uses, and the hook on a component, which loses the data. */
const others = `
const args = { namespace: "staging", driver, deletionPolicy: "Delete", settings: { emptyOnDelete: true } };
const hooks = { beforeDelete: [backUp] };
const guard = (name, dependsOn, bucketName = name) =>
  new pulumi.ComponentResource("shop:index:Backup", name, { bucketName }, { dependsOn, hooks });

const bucketClass = new cosi.objectstorage.BucketClass("gold", { driver, deletionPolicy: "Delete" });
guard("claim", new cosi.objectstorage.BucketClaim("claim", {
  namespace: "staging", bucketClass, protocols: ["S3"], bucketName: "claim", settings: args.settings,
}));

const parent = new pulumi.ComponentResource("shop:index:App", "parent");
new cosi.AppBucket("child", { ...args, bucketName: "child" }, { parent });
guard("child", parent);

class PluginDriver extends pulumi.CustomResource {}
const { reference } = new PluginDriver("cosi:index:Driver", "plugin", {
  s3: { endpoint: "https://s3.example.com", credentialsFromEnv: "STORE" }, reference: undefined,
});
const remote = { ...args, driver: reference, bucketName: "plugin" };
const ofPlugin = new pulumi.ComponentResource("cosi:index:AppBucket", "plugin", remote, {}, true);
guard("plugin", ofPlugin, ofPlugin.bucketName);

new cosi.AppBucket("late", { ...args, bucketName: "late" }, { hooks });
`;

describe("the recipe for a hook that runs before a deletion", function () {
  this.timeout(600_000);
  let cluster: TestCluster;
  let store: TestStore;
  let stack: Stack;
  let photos: string;
  const stops: (() => Promise<unknown>)[] = [];

  before(async function () {
    cluster = await TestCluster.start();
    stops.unshift(() => cluster.issuer.plane.stop());
    const issuer = () => Promise.resolve(cluster.issuer);
    store = await skipIfUnavailable(this, "MinIO", TestStore.start("minio", issuer));
    stops.unshift(() => store.server.stop());
    stack = await Stack.create({ source: "" }, { ...cluster.variables, ...storeCredentials(store.server) });
    stops.unshift(() => stack.remove());
    linkPlugin(stack);
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  const inFolder = (file: string) => path.join(stack.folder, file);

  /** The backup script records its argument, and exits with `backupStatus`. */
  function run(command: Parameters<typeof runInline>[1], source: string, backupStatus = 0) {
    stack.write(withEndpoint(source, store.server).replace('namespace: "default"', 'namespace: "staging"'));
    const script = `#!/bin/sh\necho "$1" >> backups.txt\nexit ${backupStatus}\n`;
    fs.writeFileSync(inFolder("back-up.sh"), script, { mode: 0o755 });
    fs.writeFileSync(inFolder("backups.txt"), "");
    return runInline(stack, command, inFolder("index.ts"));
  }

  const backups = () => fs.readFileSync(inFolder("backups.txt"), "utf8").split("\n").sort();

  it("is named by the preview of an unchanged component that has the hook itself", async () => {
    const created = await run("up", hook + recipe + others);
    assert.ok(created.succeeded, created.errors);
    for (const bucket of await store.buckets()) await store.seed(bucket);
    photos = (await cluster.secrets()).get("staging/photos")?.["BUCKET_NAME"] ?? "";

    const { text, warnings, events } = await run("preview", hook + recipe + others);
    assert.deepEqual(
      Object.keys(events.find((event) => event.summaryEvent)?.summaryEvent?.resourceChanges ?? {}),
      ["same"],
      text,
    );
    assert.deepEqual(warnings.match(/\[HookTooLate\] \w+ \w+/g), ["[HookTooLate] AppBucket late"]);
    assert.match(warnings, /data is already deleted.*resource-options\.md#run-a-hook-before-a-deletion/);
  });

  it("keeps the data, the key and the Secret if the backup fails", async () => {
    const { succeeded, errors } = await run("up --continue-on-error", hook, 1);
    assert.equal(succeeded, false, errors);
    const kept = ["child", "claim", photos, "plugin"];
    assert.deepEqual((await store.buckets()).sort(), kept, errors);
    for (const bucket of kept) assert.notDeepEqual((await store.view(bucket)).objects, [], bucket);
    const secret = (await cluster.secrets()).get("staging/photos") ?? {};
    const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: secretAccessKey = "" } = secret;
    assert.ok((await store.rights({ accessKeyId, secretAccessKey }, photos)).includes("read"));
  });

  it("deletes them once the backup has succeeded", async () => {
    const { succeeded, errors } = await run("destroy", hook);
    assert.ok(succeeded, errors);
    for (const bucket of ["child", "claim", photos, "plugin"]) assert.ok(backups().includes(bucket), bucket);
    assert.deepEqual([await store.buckets(), await store.accounts()], [[], []]);
  });
});
