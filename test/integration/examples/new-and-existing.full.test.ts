import assert from "node:assert/strict";
import { assertPicture } from "../../support/docs/picture";
import { ExampleServers } from "../../support/examples/example-servers";
import { ExampleObjects } from "../../support/examples/objects";
import { ExampleWorkload } from "../../support/examples/workload";
import { objectStorageKinds } from "../../support/kubernetes/cluster";
import { diagnostics, tracedRpcs } from "../../support/programs/output";
import type { Stack } from "../../support/stack";

describe("the example of a new and an existing bucket, on a real store and a real API server", function () {
  this.timeout(600_000);
  let servers: ExampleServers;
  let objects: ExampleObjects;
  let stack: Stack;
  let up: string;
  let [created, existing] = ["", ""];
  let photos: ExampleWorkload;
  let archive: ExampleWorkload;

  async function workloadOf(secret: string, bucket: string) {
    const { spec } = JSON.parse((await objects.secret("shop", secret))["BucketInfo"] ?? "") as {
      spec: { bucketID: string; secretS3: Record<string, string> };
    };
    assert.equal(spec.bucketID, bucket);
    const fields = { accessKeyId: "accessKeyID", secretAccessKey: "accessSecretKey" };
    return new ExampleWorkload(servers.store, spec.secretS3, fields);
  }

  before(async () => {
    servers = await ExampleServers.start();
    objects = new ExampleObjects(servers.cluster, objectStorageKinds);
    existing = await servers.existingBucket();
    stack = await servers.stackOf("cosi/new-and-existing", { bucket: existing });
    up = await stack.up();
    created = String((await stack.outputs())["newBucket"]);
    photos = await workloadOf("photos-creds", created);
    archive = await workloadOf("archive-creds", existing);
  });
  after(() => servers.stop());

  it("creates one bucket, and warns only of the local store's address", () => {
    assert.equal(tracedRpcs(up).filter((rpc) => rpc === "DriverCreateBucket").length, 1);
    assert.doesNotMatch(diagnostics(up), /warning(?!.*LoopbackEndpoint)/i);
  });

  it("gives each Secret a key for only its own bucket", async () => {
    await photos.writeListAndDelete(created, "cat");
    assert.equal(await archive.read(existing, "2019"), "old");
    await photos.assertDenied(existing, "2019");
    await archive.assertCannotWrite(created);
  });

  it("has a state that matches the diagram in its documentation", async () => {
    await assertPicture("new-and-existing.svg", (await stack.state()).text, ["--compact"]);
  });

  it("deletes the new bucket in a destroy, keeps the existing one, and revokes both keys", async () => {
    await stack.destroy();
    assert.equal(await servers.admin.bucketsNamed(created), 0);
    assert.equal(await servers.admin.get(existing, "2019"), "old");
    for (const workload of [photos, archive]) await workload.assertKeysRevoked(existing, "2019");
    await servers.assertNothingLeft(stack, objects);
  });
});
