import { PutObjectCommand, S3Client } from "@aws-sdk/client-s3";
import assert from "node:assert/strict";
import type { LocalStore, StoreAccess } from "../../../../tools/local/store-access";
import { quickProgram } from "../../../support/programs/program";
import { Stack } from "../../../support/stack";
import { startStoreOrSkip } from "../../../support/stores/start-or-skip";

const program = (stores: object): string => `
import * as cosi from "pulumi-cosi";

const stores: Record<string, cosi.S3StoreArgs> = ${JSON.stringify(stores)};
export const keys = Object.entries(stores).map(([name, s3]) => {
  const driver = new cosi.Driver(name, { s3 });
  const parameters = { emptyOnDelete: "true" };
  const bucket = new cosi.Bucket(name, { driver, name: "photos", deletionPolicy: "Delete", parameters });
  const { endpoint, region, accessKeyId, accessSecretKey } = new cosi.BucketAccess(name, { bucket });
  return { endpoint, region, accessKeyId, secretAccessKey: accessSecretKey };
});
`;

function upload({ endpoint, region, ...credentials }: StoreAccess): Promise<unknown> {
  const client = new S3Client({ endpoint, region, credentials, forcePathStyle: true });
  return client.send(new PutObjectCommand({ Bucket: "photos", Key: "cat", Body: "cat" }));
}

describe("a program with two typed stores", function () {
  this.timeout(300_000);
  let minio: LocalStore | undefined, garage: LocalStore | undefined, stack: Stack | undefined;
  after(() => Promise.all([minio?.stop(), garage?.stop(), stack?.remove()]));

  it("creates, refreshes and destroys in both, ignoring ambient settings and exposing no credential", async function () {
    minio = await startStoreOrSkip(this, "minio");
    garage = await startStoreOrSkip(this, "garage");
    const { endpoint, accessKeyId, secretAccessKey } = minio;
    const admin = garage.admin ?? assert.fail("Garage has an admin API");
    const stores = {
      minio: { endpoint, accessKeyId, secretAccessKey },
      garage: { endpoint: garage.endpoint, adminEndpoint: admin.endpoint, credentialsFromEnv: "GARAGE" },
    };
    stack = await Stack.create(
      { source: program(stores) },
      {
        ...quickProgram,
        GARAGE_ADMIN_TOKEN: admin.token,
        AWS_EC2_METADATA_DISABLED: "true",
        AWS_SESSION_TOKEN: "of-another-store",
        S3_DRIVER_BACKEND: "ceph",
      },
    );
    stack.registerSecret("MinIO's secret key", secretAccessKey);
    stack.registerSecret("Garage's admin token", admin.token);

    await stack.succeed(["up", "--yes", "--diff"]);
    const keys = (await stack.outputs())["keys"] as StoreAccess[];
    assert.deepEqual(
      keys.map((key) => key.endpoint),
      [endpoint, garage.endpoint],
    );
    await Promise.all(keys.map(upload));

    await stack.succeed(["refresh", "--yes", "--skip-preview", "--expect-no-changes"]);
    await stack.succeed(["preview", "--expect-no-changes"]);

    await stack.destroy();
    for (const key of keys) await assert.rejects(upload(key), { name: /InvalidAccessKeyId|AccessDenied/ });
  });
});
