import assert from "node:assert/strict";
import { STORE_NAMES } from "../../../tools/local/store";
import { driverEnvironment } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { s3Client } from "../../../tools/local/stores/clients";
import { Stack } from "../../support/stack";
import { assertDenied, inventory, objectPermissions } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import type { Grant } from "../../support/stores/store-driver";

const program = (trigger: string) => `
import * as cosi from "pulumi-cosi";

const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const photos = new cosi.Bucket("photos", { driver, deletionPolicy: "Delete", parameters: { emptyOnDelete: "true" } });
const access = new cosi.BucketAccess("app", { bucket: photos, rotation: { trigger: "${trigger}" } });

const { accountId, endpoint, region, accessKeyId, accessSecretKey: secretAccessKey } = access;
export const grant = { bucket: photos.bucketId, accountId, endpoint, region, accessKeyId, secretAccessKey };
`;

describe("a Pulumi program", function () {
  this.timeout(300_000);

  for (const name of STORE_NAMES) {
    it(`on ${name}: creates a bucket, rotates its key and destroys both`, async function () {
      const store = await startStoreOrSkip(this, name);
      let stack: Stack | undefined;
      try {
        const admin = administratorOf(store);
        const before = await inventory(admin);
        stack = await Stack.create(
          { source: program("first") },
          {
            ...driverEnvironment(store),
            AWS_EC2_METADATA_DISABLED: "true",
            PULUMI_NODEJS_TRANSPILE_ONLY: "true",
          },
        );
        stack.registerSecret("the administrator's secret", store.admin?.token ?? store.secretAccessKey);
        await stack.up();
        const first = (await stack.outputs())["grant"] as Grant;
        await s3Client(first).putObject({ Bucket: first.bucket, Key: "seed", Body: "seed" });

        stack.write(program("second"));
        await stack.up();
        const second = (await stack.outputs())["grant"] as Grant;
        assert.deepEqual(await objectPermissions(second), ["list", "get", "put", "delete"]);
        await assertDenied(first);

        await stack.destroy();
        assert.deepEqual(await inventory(admin), before);
      } finally {
        await stack?.remove();
        await store.stop();
      }
    });
  }
});
