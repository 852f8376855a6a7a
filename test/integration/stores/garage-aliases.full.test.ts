import assert from "node:assert/strict";
import type { LocalStore } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { GarageAdmin } from "../../support/stores/garage-stack";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

const draft = `new cosi.Bucket("draft", { driver, name: "draft", deletionPolicy: "Delete", settings: { emptyOnDelete: true } });`;
const final = `new cosi.Bucket("final", { driver, existingBucketId: "final" });`;

describe("a program whose Garage bucket gets a second alias", function () {
  this.timeout(300_000);
  let store: LocalStore | undefined, stack: Stack | undefined;
  after(() => Promise.all([store?.stop(), stack?.remove()]));

  it("keeps the data when it adopts that alias and then removes the first resource", async function () {
    store = await startStoreOrSkip(this, "garage");
    const access = store.admin ?? assert.fail();
    const s3 = { endpoint: store.endpoint, adminEndpoint: access.endpoint, credentialsFromEnv: "GARAGE" };
    const program = (...resources: string[]) =>
      [
        `import * as cosi from "pulumi-cosi";`,
        `const driver = new cosi.Driver("garage", { s3: ${JSON.stringify(s3)} });`,
        ...resources,
      ].join("\n");
    stack = await Stack.create(
      { source: program(draft) },
      { ...quickProgram, GARAGE_ADMIN_TOKEN: access.token },
    );
    await stack.succeed(["up", "--yes", "--skip-preview"]);

    const admin = new GarageAdmin(access);
    const { id: bucketId } = await admin.bucket("draft");
    const permissions = { read: true, write: true };
    await admin.call("AllowBucketKey", { bucketId, accessKeyId: store.accessKeyId, permissions });
    await s3Client(store).putObject({ Bucket: "draft", Key: "a", Body: "data" });
    await admin.addAlias(bucketId, "final");

    for (const source of [program(draft, final), program(final)]) {
      stack.write(source);
      await stack.succeed(["up", "--yes", "--skip-preview"]);
    }
    await stack.destroy();
    assert.equal((await s3Client(store).listObjectsV2({ Bucket: "final" })).KeyCount, 1);
  });
});
