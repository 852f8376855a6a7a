import assert from "node:assert/strict";
import type { StoreAccess } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { assertCode } from "../../support/errors";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { s3OnlyKey } from "../../support/stores/s3-only-key";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

const ownKey = `existingAccount: {
  accountId: "shop", accessKeyId: process.env.STORE_ACCESS_KEY_ID!, accessSecretKey: process.env.STORE_SECRET_ACCESS_KEY!,
}`;

const program = (endpoint: string, origin: string, days: number, key = ownKey) => `
import * as cosi from "pulumi-cosi";

const driver = new cosi.Driver("store", {
  s3: { backend: "s3", endpoint: "${endpoint}", region: "garage", credentialsFromEnv: "STORE" },
});
new cosi.Bucket("scratch", { driver, deletionPolicy: "Delete" });
const photos = new cosi.Bucket("photos", {
  driver, ${origin}: "photos", settings: { lifecycleRules: [{ id: "tmp", prefix: "tmp/", expirationDays: ${days} }] },
});
const access = new cosi.BucketAccess("app", { bucket: photos, secretLayouts: ["rclone"], ${key} });

const { endpoint, region, accessKeyId, accessSecretKey: secretAccessKey } = access;
export const grant = { endpoint, region, accessKeyId, secretAccessKey };
export const secretData = access.secretData;
`;

describe("a Pulumi program with the s3 backend", function () {
  this.timeout(300_000);

  it("manages buckets without tags, passes on its own key, and expires sooner only after an adoption [DATA-011]", async function () {
    const store = await startStoreOrSkip(this, "garage");
    let stack: Stack | undefined;
    try {
      const key = await s3OnlyKey(store);
      const { endpoint } = key;
      const s3 = s3Client(key);
      const expiry = async () =>
        (await s3.getBucketLifecycleConfiguration({ Bucket: "photos" })).Rules?.[0]?.Expiration?.Days;
      stack = await Stack.create(
        { source: program(endpoint, "name", 7, "") },
        {
          STORE_ACCESS_KEY_ID: key.accessKeyId,
          STORE_SECRET_ACCESS_KEY: key.secretAccessKey,
          AWS_EC2_METADATA_DISABLED: "true",
          ...quickProgram,
        },
      );
      assertCode(await stack.fail(["preview"]), "UnsupportedFeature", "pass it as existingAccount");

      stack.write(program(endpoint, "name", 7));
      await stack.up();
      const { grant, secretData } = await stack.outputs();
      await s3Client(grant as StoreAccess).putObject({ Bucket: "photos", Key: "wedding.jpg", Body: "data" });
      assert.ok(JSON.stringify(secretData).includes(`endpoint = ${endpoint}\\nregion = garage`));

      stack.write(program(endpoint, "name", 1));
      const rejection = await stack.fail(["up", "--yes", "--skip-preview"]);
      assertCode(rejection, "SettingRejected", 'adopt it with existingBucketId "photos"');
      assert.equal(await expiry(), 7);

      stack.write(program(endpoint, "existingBucketId", 1));
      await stack.up();
      assert.equal(await expiry(), 1);

      await stack.destroy();
      assert.deepEqual(
        (await s3.listBuckets()).Buckets?.map(({ Name }) => Name),
        ["photos"],
      );
      assert.equal((await s3.listObjectsV2({ Bucket: "photos" })).KeyCount, 1);
    } finally {
      await stack?.remove();
      await store.stop();
    }
  });
});
