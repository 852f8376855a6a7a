import assert from "node:assert/strict";
import type { LocalStore } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { AccessStack } from "../../support/access-stack";
import { closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { keyOf, objectPermissions } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

describe("an access class that is edited to read-only, on MinIO", function () {
  this.timeout(120_000);
  let store: LocalStore | undefined, server: StoreDriver | undefined;
  after(async () => {
    await closeConnections();
    await server?.stop();
    await store?.stop();
  });

  it("is reported in every update, until a rotation applies it [DATA-014]", async function () {
    store = await startStoreOrSkip(this, "minio");
    server = await startStoreDriver(store);
    await s3Client(store).createBucket({ Bucket: "photos" });
    await s3Client(store).putObject({ Bucket: "photos", Key: "seed", Body: "seed" });
    const stack = new AccessStack({
      driver: driverReference(server.endpoint, { driverName: "s3.pulumi-cosi.dev", callTimeoutSeconds: 60 }),
      logicalName: "app",
      bucketName: "photos",
      bucketId: "photos",
      bucketAccessClassName: "keys",
      rotation: { trigger: 1, everyDays: 90 },
    });
    await stack.up();
    const due = new Date(Date.parse(String(stack.outputs["rotationSince"])) + 90 * 86_400_000);

    for (const changes of [{ parameters: { accessMode: "ro" } }, {}]) {
      await stack.up(changes);
      assert.match(String(stack.warnings), /class keys in parameters.*next rotation \(due on /);
      assert.ok(String(stack.warnings).includes(due.toISOString().slice(0, 10)));
    }
    assert.deepEqual(await objectPermissions(keyOf(stack.outputs)), ["list", "get", "put", "delete"]);

    await stack.up({ rotation: { trigger: 2, everyDays: 90 } });
    assert.match(String(stack.warnings), /applies with the rotation in this update/);
    assert.deepEqual(await objectPermissions(keyOf(stack.outputs)), ["list", "get"]);
    await stack.up();
    assert.deepEqual(stack.warnings, []);
  });
});
