import type { S3 } from "@aws-sdk/client-s3";
import { s3Client } from "../../tools/local/stores/clients";
import { quickProgram } from "./programs/program";
import { Stack } from "./stack";
import { startStoreOrSkip } from "./stores/start-or-skip";
import { startStoreDriver } from "./stores/store-driver";

// Each adopter names its bucket, so Pulumi knows of no dependency on the owner. Only "web" is protected, and it depends
// on the adopter of "photos". Nothing keeps the other adopters.
const source = (endpoint: string) => `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { endpoint: ${JSON.stringify(endpoint)} });
const [app] = ["photos", "scratch"].map((name) => {
  new cosi.Bucket(name, { driver, name, deletionPolicy: "Delete", settings: { emptyOnDelete: true } });
  return process.env.OWNERS_ONLY ? undefined : new cosi.Bucket(name + "-user", { driver, existingBucketId: name });
});
const lifecycleRules = [{ id: "old", expirationDays: 1 }];
new cosi.Bucket("logs", { driver, existingBucketId: "logs", settings: { lifecycleRules } });
if (app) new pulumi.ComponentResource("test:index:Web", "web", {}, { dependsOn: [app], protect: true });
`;

/** Gives a suite one deployed stack of the Pulumi CLI on MinIO, in which a protected resource needs an adopted bucket. */
export function useProtectedAdopter() {
  const stops: (() => Promise<void>)[] = [];
  let stack: Stack, s3: S3;
  before(async function () {
    const store = await startStoreOrSkip(this, "minio");
    stops.unshift(() => store.stop());
    const driver = await startStoreDriver(store);
    stops.unshift(() => driver.stop());
    stack = await Stack.create({ source: source(driver.endpoint) }, quickProgram);
    stops.unshift(() => stack.remove());
    s3 = s3Client(store);
    await s3.createBucket({ Bucket: "logs" });
    await stack.succeed(["up", "--yes", "--skip-preview"], { OWNERS_ONLY: "1" });
    await stack.succeed(["up", "--yes", "--skip-preview"]);
    await s3.putObject({ Bucket: "photos", Key: "cat", Body: "data" });
  });
  after(async () => {
    for (const stop of stops) await stop();
  });
  return {
    stack: () => stack,
    expiryOfLogs: () => s3.getBucketLifecycleConfiguration({ Bucket: "logs" }),
    buckets: async () => (await s3.listBuckets()).Buckets?.map(({ Name }) => Name),
    photos: async () => (await s3.listObjectsV2({ Bucket: "photos" })).Contents?.map(({ Key }) => Key),
  };
}
