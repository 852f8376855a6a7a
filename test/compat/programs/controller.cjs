// Controller mode. The classes exist, and a stand-in controller provisions.
// Recorded in two updates: the second rotates a key that has an overlap.
const { env } = require("node:process");
const cosi = require("pulumi-cosi");

const { Bucket, BucketAccess, BucketClaim, BucketClass } = cosi.objectstorage;
const { ObjectBucketClaim } = cosi.objectbucket;
const common = { mode: "controller", namespace: "shop" };
const protocols = ["S3"];

const photos = new BucketClaim("photos", { ...common, bucketClassName: "gold", protocols });
const access = { namespace: "shop", bucketClaim: photos, bucketAccessClassName: "keys" };
new BucketAccess("plain", { ...access, credentialsSecretName: "plain" });
new BucketAccess("rotated", {
  ...access,
  credentialsSecretName: "rotated",
  extraKeys: ["aws-environment"],
  rotation: { trigger: "first" },
});
const bucketClass = new BucketClass("silver", { mode: "controller", driverName: "s3.pulumi-cosi.dev" });
new BucketClaim("invoices", { ...common, bucketClass, protocols });
new Bucket("static", { mode: "controller", bucketClassName: "gold", existingBucketId: "static", protocols });

new ObjectBucketClaim("logs", {
  ...common,
  storageClassName: "gold",
  generateBucketName: "logs",
  secretLayouts: ["rclone"],
});
new ObjectBucketClaim("archive", { ...common, storageClassName: "safe", bucketName: "archive" });

const media = new cosi.AppBucket("media", {
  namespace: "shop",
  bucketClassName: "gold",
  bucketAccessClassName: "keys",
});
new cosi.AppBucketAccess("encoder", { bucket: media, rotation: { trigger: "first" } });
new cosi.AppBucketAccess("archiver", {
  bucket: media,
  rotation: { trigger: env.UPDATE === "1" ? "first" : "second", overlapHours: 24 },
});
new cosi.AppBucket("reports", { namespace: "shop", storageClassName: "gold" });
