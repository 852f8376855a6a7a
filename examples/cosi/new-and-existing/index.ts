import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const { Bucket, BucketAccess, BucketAccessClass, BucketClaim, BucketClass } = cosi.objectstorage;
const config = new pulumi.Config();

// Reads the administrator's key from STORE_ACCESS_KEY_ID and STORE_SECRET_ACCESS_KEY.
const driver = new cosi.Driver("store", {
  s3: { endpoint: config.require("endpoint"), credentialsFromEnv: "STORE" },
});
const gold = new BucketClass("gold", { driver, deletionPolicy: "Delete" });
const keys = new BucketAccessClass("keys", { driver, authenticationType: "Key" });
const namespace = new k8s.core.v1.Namespace("shop", { metadata: { name: "shop" } }).metadata.name;

// A new bucket. `pulumi destroy` deletes it, because its class has the policy Delete.
const photos = new BucketClaim("photos", { namespace, bucketClass: gold, protocols: ["S3"] });
new BucketAccess("photos", {
  namespace,
  bucketClaim: photos,
  bucketAccessClass: keys,
  credentialsSecretName: "photos-creds",
});

// An existing bucket. `pulumi destroy` keeps it, whatever the policy of its class.
const existingBucket = new Bucket("archive", {
  bucketClass: gold,
  existingBucketId: config.require("bucket"),
  protocols: ["S3"],
});
const archive = new BucketClaim("archive", { namespace, existingBucket, protocols: ["S3"] });
new BucketAccess("archive", {
  namespace,
  bucketClaim: archive,
  bucketAccessClass: keys,
  credentialsSecretName: "archive-creds",
  bucketInfoName: "id", // Gives clients the name at the store, not that of the Bucket object.
});

export const newBucket = photos.bucketId;
