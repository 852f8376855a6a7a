import assert from "node:assert/strict";
import { startStore } from "../../../../tools/local/store";
import type { Store } from "../../../../tools/local/store-access";
import { StoreAdmin } from "../../../drivers/s3/support/store-admin";
import { Cluster } from "../../../support/kubernetes/cluster";
import { quickProgram } from "../../../support/programs/program";
import { s3DriverEnvironment } from "../../../support/drivers/s3-driver-environment";
import { Stack } from "../../../support/stack";

/** @param reader Whether to add a second access to the bucket that has no cluster. */
const program = (reader: boolean): string => `
import * as cosi from "pulumi-cosi";
const namespace = "shop";
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const gold = new cosi.objectstorage.BucketClass("gold", { driver, deletionPolicy: "Retain" });
const keys = new cosi.objectstorage.BucketAccessClass("keys", { driver, authenticationType: "Key" });
const photos = new cosi.objectstorage.BucketClaim("photos", { namespace, protocols: ["S3"], bucketClass: gold });
const photosKeys = new cosi.objectstorage.BucketAccess("photos-rw", {
  namespace, bucketClaim: photos, bucketAccessClass: keys, credentialsSecretName: "photos-creds",
});
const logs = new cosi.Bucket("logs", { driver, deletionPolicy: "Delete" });
const logsKeys = new cosi.BucketAccess("logs-rw", { bucket: logs });
${reader ? 'new cosi.BucketAccess("logs-ro", { bucket: logs, parameters: { accessMode: "ro" } });' : ""}

export const buckets = [photos.bucketId, logs.bucketId];
export const users = [photosKeys, logsKeys].map(({ accessKeyId, accessSecretKey }) => (
  { accessKeyId, secretAccessKey: accessSecretKey }
));
`;

interface Outputs {
  readonly buckets: readonly [string, string];
  readonly users: readonly { readonly accessKeyId: string; readonly secretAccessKey: string }[];
}

describe("a bucket deleted directly in the store", function () {
  this.timeout(180_000);
  let store: Store;
  let cluster: Cluster;
  let admin: StoreAdmin;
  let stack: Stack;
  let created: Outputs;

  const outputs = async (): Promise<Outputs> => (await stack.outputs()) as unknown as Outputs;

  before(async () => {
    [store, cluster] = await Promise.all([startStore(), Cluster.start({ controllerManager: false })]);
    await cluster.createNamespace("shop");
    admin = new StoreAdmin(store);
    stack = await Stack.create(
      { source: program(false) },
      { ...s3DriverEnvironment(store), ...cluster.variables, ...quickProgram },
    );
    await stack.up();
    created = await outputs();
    for (const bucket of created.buckets) await admin.removeBucket(bucket);
  });

  after(async () => {
    await stack.remove();
    for (const bucket of created.buckets)
      if ((await admin.bucketsNamed(bucket)) > 0) await admin.removeBucket(bucket);
    await admin.cleanUp();
    await cluster.stop();
    await store.stop();
  });

  it("is detected by the next grant and by a refresh, and the error explains how to recreate it", async () => {
    stack.write(program(true));
    const text = await stack.fail(["up", "--yes", "--skip-preview"]);
    assert.match(text, /NOT_FOUND/);
    assert.match(text, /pulumi up --replace <URN of the bucket>/);
    stack.write(program(false));
    const refreshed = await stack.succeed(["refresh", "--yes", "--skip-preview"]);
    for (const name of ["photos", "logs"])
      assert.match(
        refreshed,
        new RegExp(`BucketMissing.*pulumi up --replace '?urn:\\S+cosi:Bucket::${name}'?( --stack \\S+)?\``),
      );
  });

  it("is recreated by `pulumi up --replace` with the same name and new keys, under either policy", async () => {
    const { resources } = await stack.state();
    const urns = resources
      .filter(({ type }) => type === "pulumi-nodejs:dynamic/cosi:Bucket")
      .map(({ urn }) => urn);
    assert.equal(urns.length, 2);
    await stack.succeed(["up", "--yes", "--skip-preview", ...urns.flatMap((urn) => ["--replace", urn])]);
    const anew = await outputs();
    assert.deepEqual(anew.buckets, created.buckets);
    for (const [index, bucket] of anew.buckets.entries()) {
      assert.notDeepEqual(anew.users[index], created.users[index]);
      const user = new StoreAdmin({ ...store, ...anew.users[index] });
      await user.put(bucket, "after");
      await user.remove(bucket, "after");
    }
    assert.deepEqual(await stack.plannedSteps(), []);
  });

  it("follows its deletion policy on destroy", async () => {
    await stack.destroy();
    assert.deepEqual(await Promise.all(created.buckets.map((bucket) => admin.bucketsNamed(bucket))), [1, 0]);
  });
});
