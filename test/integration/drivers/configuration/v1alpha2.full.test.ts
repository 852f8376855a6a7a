import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { s3Client } from "../../../../tools/local/stores/clients";
import { directions, testV1alpha2 } from "../../../support/drivers/changing-contract";
import { assertCode } from "../../../support/errors";
import { languageVariables } from "../../../support/programs/languages/project";
import { quickProgram } from "../../../support/programs/program";
import { Stack } from "../../../support/stack";
import { assertDenied, assertWorks, inventory, keyOf, allowed } from "../../../support/stores/probes";
import { startStoreOrSkip } from "../../../support/stores/start-or-skip";
import { startStoreDriver } from "../../../support/stores/store-driver";

const contract = "cosi.v1alpha2";
const declared = { type: "Driver", name: "driver", args: { command: ["cosi-driver-s3"], contract } };

describe("the bundled driver with contract cosi.v1alpha2, on Garage", () => {
  testV1alpha2("garage", Object.values(directions));
});

describe("the extension with contract cosi.v1alpha2, on MinIO", () => {
  const {
    up,
    failingUp,
    killedUp,
    app,
    keyOf: keyIn,
    driver,
    store,
    secrets,
  } = testV1alpha2("minio", [directions.forward]);

  it("limits a key to a prefix, and replaces it after its account was deleted", async () => {
    const program = [app("photos", { prefix: "data/", allowDelete: false })];
    await up(contract, program);
    await store().seed("photos");
    const key = await keyIn("photos");
    assert.deepEqual(
      (await store().rights(key, "photos")).filter((right) => right !== "list"),
      ["read", "write"],
    );
    await store().deleteAccount(key.accessKeyId);
    await up(contract, program, { refresh: true });
    assert.ok((await store().rights(await keyIn("photos"), "photos")).includes("write"));
  });

  it("grants a role to a ServiceAccount", async () => {
    await up(contract, [app("photos", { serviceAccountName: "web", settings: { emptyOnDelete: true } })]);
    await store().seed("photos");
    const { AWS_ROLE_ARN = "" } = (await secrets()).get("staging/photos") ?? {};
    const session = await store().openSession(AWS_ROLE_ARN, "staging/web");
    assert.ok((await store().rights(session ?? assert.fail("no session"), "photos")).includes("write"));
    await up(contract, []);
    assert.deepEqual(await store().roles(), []);
  });

  it("stops a mistyped existingBucketId", async () => {
    const adopter = { type: "Bucket", name: "old", args: { driver, existingBucketId: "fotos" } };
    assertCode(await failingUp([], { program: [declared, adopter] }), "BucketNotFound", "fotos");
  });

  it("finishes after a kill at each change of the store", async () => {
    for (const killAfter of [1, 2]) {
      const program = [app(`photos-${killAfter}`)];
      await killedUp([], { program: [declared, ...program], killAfter });
      await up(contract, program);
      assert.equal((await store().accounts()).length, 1);
      await up(contract, []);
      assert.deepEqual([await store().buckets(), await store().accounts()], [[], []]);
    }
  });

  it("serves the claims of direct mode, whose objects stay v1alpha1", async () => {
    const namespace = "staging";
    const [bucketClass, bucketAccessClass] = [{ $resource: "gold" }, { $resource: "readers" }];
    await up(contract, [
      { type: "objectstorage.BucketClass", name: "gold", args: { driver, deletionPolicy: "Delete" } },
      {
        type: "objectstorage.BucketAccessClass",
        name: "readers",
        args: { driver, authenticationType: "Key", parameters: { accessMode: "ro" } },
      },
      {
        type: "objectstorage.BucketClaim",
        name: "photos",
        args: { namespace, bucketClass, protocols: ["S3"] },
      },
      {
        type: "objectstorage.BucketAccess",
        name: "reader",
        args: {
          namespace,
          bucketClaim: { $resource: "photos" },
          bucketAccessClass,
          credentialsSecretName: "reader",
          extraKeys: ["aws-environment"],
        },
      },
    ]);
    const key = await keyIn("reader");
    await store().seed(key.bucket);
    const rights = await store().rights(key, key.bucket);
    assert.deepEqual([rights.includes("read"), rights.includes("write")], [true, false]);
    await store().emptyBucket(key.bucket);
    await up(contract, [], { command: "destroy" });
    assert.deepEqual([await store().buckets(), await store().accounts()], [[], []]);
  });
});

describe("contract cosi.v1alpha2 with the Pulumi CLI", function () {
  this.timeout(400_000);
  const running: (() => Promise<unknown>)[] = [];
  afterEach(async () => {
    for (const stop of running.splice(0)) await stop();
  });

  async function start(context: Mocha.Context, name: "seaweedfs" | "garage") {
    const store = await startStoreOrSkip(context, name);
    running.unshift(() => store.stop());
    const driver = await startStoreDriver(store);
    running.unshift(() => driver.stop());
    const contents = () => inventory(administratorOf(store));
    return { endpoint: driver.endpoint, contents };
  }

  it("moves a TypeScript program to it on SeaweedFS, rotates its key, and destroys it", async function () {
    const { endpoint, contents } = await start(this, "seaweedfs");
    const empty = await contents();
    const source = (version: string, trigger: number) => `
import * as cosi from "pulumi-cosi/core";
const driver = new cosi.Driver("store", { endpoint: ${JSON.stringify(endpoint)}, contract: "${version}" });
const photos = new cosi.Bucket("photos", { driver, deletionPolicy: "Delete", settings: { emptyOnDelete: true } });
export const { endpoint, region, bucketId, accessKeyId, accessSecretKey } =
  new cosi.BucketAccess("photos-rw", { bucket: photos, rotation: { trigger: ${trigger} } });`;
    const stack = await Stack.create({ source: source("cosi.v1alpha1", 1) }, quickProgram);
    running.unshift(() => stack.remove());
    await stack.up();
    const old = keyOf(await stack.outputs());

    stack.write(source(contract, 1));
    await stack.up();
    assert.deepEqual(keyOf(await stack.outputs()), old);
    await stack.succeed(["preview", "--expect-no-changes"]);

    stack.write(source(contract, 2));
    await stack.up();
    await assertDenied(old);
    await assertWorks(keyOf(await stack.outputs()));
    await stack.destroy();
    assert.deepEqual(await contents(), empty);
  });

  it("runs a YAML program through the plugin on Garage", async function () {
    const { endpoint, contents } = await start(this, "garage");
    const stack = await Stack.create({ source: "" }, await languageVariables("yaml"));
    running.unshift(() => stack.remove());
    const outputs = ["endpoint", "region", "bucketId", "accessKeyId", "accessSecretKey"];
    const program = {
      name: "shop",
      runtime: "yaml",
      plugins: { providers: [{ name: "cosi", path: "bin" }] },
      resources: {
        store: { type: "cosi:Driver", properties: { endpoint, contract } },
        photos: {
          type: "cosi:Bucket",
          properties: { driver: "${store.reference}", deletionPolicy: "Delete" },
        },
        reader: {
          type: "cosi:BucketAccess",
          properties: { bucket: "${photos.reference}", parameters: { accessMode: "ro" } },
        },
      },
      outputs: Object.fromEntries(
        outputs.map((name) => [name, `\${${name === "bucketId" ? "photos" : "reader"}.${name}}`]),
      ),
    };
    fs.mkdirSync(path.join(stack.folder, "bin"));
    const plugin = path.join(__dirname, "..", "..", "..", "..", "dist", "components", "plugin", "main.js");
    fs.symlinkSync(plugin, path.join(stack.folder, "bin", "pulumi-resource-cosi"));
    fs.writeFileSync(path.join(stack.folder, "Pulumi.yaml"), JSON.stringify(program));
    await stack.succeed(["stack", "init", "test"]);

    await stack.up();
    const key = keyOf(await stack.outputs());
    const [s3, Bucket] = [s3Client(key), key.bucket];
    const requests = {
      list: () => s3.listObjectsV2({ Bucket }),
      put: () => s3.putObject({ Bucket, Key: "a", Body: "a" }),
    };
    assert.deepEqual(await allowed(requests), ["list"]);
    await stack.destroy();
    await assertDenied(key);
    assert.deepEqual((await contents()).buckets, []);
  });
});
