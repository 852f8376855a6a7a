// The typed driver, settings and additional buckets. Recorded on each kind of store.
const { env } = require("node:process");
const pulumi = require("@pulumi/pulumi");
const cosi = require("pulumi-cosi");

const isGarage = env.S3_DRIVER_ADMIN_TOKEN !== undefined;
const driver = new cosi.Driver("store", {
  s3: {
    endpoint: env.S3_DRIVER_S3_ENDPOINT,
    clientEndpoint: env.S3_DRIVER_CLIENT_ENDPOINT,
    ...(isGarage
      ? { adminEndpoint: env.S3_DRIVER_ADMIN_ENDPOINT, adminToken: pulumi.secret(env.S3_DRIVER_ADMIN_TOKEN) }
      : { accessKeyId: env.AWS_ACCESS_KEY_ID, secretAccessKey: pulumi.secret(env.AWS_SECRET_ACCESS_KEY) }),
  },
});

const logs = new cosi.Bucket("logs", {
  driver,
  name: "logs",
  deletionPolicy: "Delete",
  settings: {
    lifecycleRules: [{ id: "old", prefix: "tmp/", expirationDays: 30 }],
    quota: { maxSize: "1Gi" },
    emptyOnDelete: true,
    ...(isGarage ? {} : { versioning: true, tags: { team: "web" } }),
  },
});
const retained = new cosi.Bucket("retained", { driver, name: "retained" });
new cosi.Bucket("generated", { driver, deletionPolicy: "Delete", parameters: { emptyOnDelete: "true" } });
const adopted = new cosi.Bucket("adopted", {
  driver,
  existingBucketId: retained.bucketId,
  settings: { lifecycleRules: [{ id: "uploads", prefix: "uploads/", expirationDays: 7 }] },
});
new cosi.BucketAccess("logs", { bucket: logs, additionalBuckets: [{ bucket: retained, accessMode: "ro" }] });
new cosi.BucketAccess("adopted", {
  bucket: adopted,
  parameters: { accessMode: "ro" },
  rotation: { trigger: "first" },
});
