import assert from "node:assert/strict";
import { ExampleServers } from "../../../support/examples/example-servers";
import { ExampleWorkload } from "../../../support/examples/workload";
import { ExampleObjects202007 } from "../../../support/models/cosi-2020-07/example-objects";
import { kinds } from "../../../support/models/cosi-2020-07/crds";

describe("the sharing example of the COSI proposal of 2020-07-08, on a real store and a real API server", function () {
  this.timeout(600_000);
  let servers: ExampleServers;

  before(async () => {
    servers = await ExampleServers.start();
  });
  after(() => servers.stop());

  it("lets a guest read the owner's bucket, also after the owner is destroyed, and retains the data [K07-088]", async () => {
    const { store, admin, cluster } = servers;
    const objects = new ExampleObjects202007(cluster);
    const name = "bucket-catalogue-shop";
    const keys = { accessKeyId: "accessKeyID", secretAccessKey: "accessSecretKey" };
    const workload = async (namespace: string) =>
      new ExampleWorkload(store, await objects.secret(namespace, "catalogue-creds"), keys);
    for (const namespace of ["stores", "shop", "guests"]) await cluster.createNamespace(namespace);
    const owner = await servers.stackOf("cosi-2020-07/sharing/owner");
    const guest = await servers.stackOf("cosi-2020-07/sharing/guest", { bucketInstance: name });
    for (const stack of [owner, guest]) await stack.up();

    const { protocol } = (await objects.spec(kinds.bucket, name)) as {
      protocol: { s3: { bucketName: string } };
    };
    const bucket = protocol.s3.bucketName;
    const [editor, reader] = [await workload("shop"), await workload("guests")];
    await editor.write(bucket, "page", "one");
    await reader.assertCannotWrite(bucket);
    await owner.destroy();
    await editor.assertKeysRevoked(bucket, "page");
    assert.equal(await reader.read(bucket, "page"), "one");

    await guest.destroy();
    await reader.assertKeysRevoked(bucket, "page");
    assert.deepEqual(await objects.bucket(name), {
      phase: "Released",
      bindings: [],
      finalizers: [],
      isDeleted: false,
    });
    assert.equal(await admin.get(bucket, "page"), "one");
  });
});
