import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { secretKind, type KubernetesObject } from "../../../../provider/kubernetes/object";
import { kindsOf } from "../../../../provider/models/cosi-2020-02/kinds";
import { objectKinds202002 } from "../../../support/kubernetes/cluster";
import { diagnostics, tracedRpcs } from "../../../support/programs/output";
import { ExampleServers } from "../../../support/examples/example-servers";
import { ExampleObjects } from "../../../support/examples/objects";
import { ExampleWorkload } from "../../../support/examples/workload";
import type { Stack } from "../../../support/stack";

const root = path.join(__dirname, "..", "..", "..", "..");

/** Returns the user's part of an example. */
function userPart(example: string): string {
  const text = fs.readFileSync(path.join(root, "examples", "cosi-2020-02", example, "index.ts"), "utf8");
  const [, part = ""] = text.split(/^\/\/ The application's part.*$/m);
  assert.ok(part.includes("new february.Bucket("), example);
  return part;
}

describe("the static example of the COSI proposal of 2020-02-27, on a real store and a real API server", function () {
  this.timeout(600_000);
  let servers: ExampleServers;
  let objects: ExampleObjects;
  let stack: Stack;
  let bucket: string;
  let keys: KubernetesObject;
  const keysNow = () => servers.cluster.get(secretKind, "shared-keys", "stores");

  before(async () => {
    servers = await ExampleServers.start();
    const { cluster, store } = servers;
    objects = new ExampleObjects(cluster, objectKinds202002);
    bucket = await servers.existingBucket();
    await cluster.createNamespace("stores");
    const { endpoint, region, accessKeyId, secretAccessKey } = store;
    await cluster.client.create(secretKind, {
      type: "example.com/store-keys",
      metadata: { namespace: "stores", name: "shared-keys" },
      stringData: { endpoint, region, accessKeyId, secretKey: secretAccessKey },
      data: { "store.p12": Buffer.from([0, 255, 1, 254, 10]).toString("base64") },
    });
    keys = await keysNow();
    stack = await servers.stackOf("cosi-2020-02/static", { bucket }, {});
  });
  after(() => servers.stop());

  it("has the same user program as the other classes [K02-004]", () => {
    for (const example of ["brownfield", "static"]) assert.equal(userPart(example), userPart("greenfield"));
  });

  it("binds like the other cases, without a driver [K02-004]", async () => {
    const up = await stack.up();
    assert.deepEqual(tracedRpcs(up), []);
    assert.doesNotMatch(diagnostics(up), /warning/);
    assert.equal((await stack.outputs())["bucket"], bucket);
    assert.deepEqual(await servers.createdUsers(), []);
    const { uid = "" } = (await servers.cluster.get(kindsOf("cosi.io").bucket, "photos", "shop")).metadata;
    assert.deepEqual(await objects.phases(), {
      "Bucket photos": "Bound",
      [`BucketContent shared-${uid}`]: "Bound",
    });
  });

  it("gives its workload the admin's Secret, byte for byte [K02-072]", async () => {
    const copy = await servers.cluster.get(secretKind, "photos-creds", "shop");
    assert.deepEqual([copy["type"], copy["data"]], [keys["type"], keys["data"]]);
    const web = new ExampleWorkload(servers.store, await objects.secret("shop", "photos-creds"), {
      accessKeyId: "accessKeyId",
      secretAccessKey: "secretKey",
    });
    assert.equal(await web.read(bucket, "2019"), "old");
  });

  it("has an empty second preview", async () => {
    await stack.succeed(["preview", "--expect-no-changes"]);
  });

  it("is removed in one destroy, leaving the bucket, data and admin's Secret unchanged [K02-083]", async () => {
    assert.deepEqual(await keysNow(), keys);
    assert.deepEqual(tracedRpcs(await stack.destroy()), []);
    assert.deepEqual(await keysNow(), keys);
    assert.equal(await servers.admin.get(bucket, "2019"), "old");
    await servers.assertNothingLeft(stack, objects, ["Secret shared-keys"]);
  });
});
