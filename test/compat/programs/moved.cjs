// Controller mode on a cluster that has moved to COSI v1alpha2. Update 1 runs on v1alpha1, and update 2 gives the
// classes their new version. The last update has a refresh: it rotates the keys that it can, and adds a bucket.
const { env } = require("node:process");
const cosi = require("pulumi-cosi");

const { BucketAccess, BucketAccessClass, BucketClaim, BucketClass } = cosi.objectstorage;
const namespace = "shop";
const classes = { bucketClassName: "gold", bucketAccessClassName: "keys" };

const photos = new cosi.AppBucket("photos", { namespace, ...classes });
// Its key from before the move waits.
new cosi.AppBucketAccess("archiver", { bucket: photos, rotation: { overlapHours: 24 } });

const ofClass = {
  mode: "controller",
  driverName: "s3.pulumi-cosi.dev",
  ...(env.UPDATE !== "1" && { apiVersion: "objectstorage.k8s.io/v1alpha2" }),
};
const bucketClass = new BucketClass("declared", { ...ofClass, deletionPolicy: "Delete" });
const bucketAccessClass = new BucketAccessClass("declared", { ...ofClass, authenticationType: "Key" });
const bucketClaim = new BucketClaim("logs", { namespace, bucketClass, protocols: ["S3"] });
const access = { namespace, bucketClaim, bucketAccessClass };
new BucketAccess("writer", {
  ...access,
  credentialsSecretName: "writer",
  secretName: "writer-app",
  restartWorkloads: false,
});
// It has no second Secret, so it keeps its key from before the move.
new BucketAccess("plain", { ...access, credentialsSecretName: "plain" });

if (env.UPDATE === undefined) new cosi.AppBucket("videos", { namespace, ...classes });
