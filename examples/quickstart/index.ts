import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

// Reads the administrator's key from STORE_ACCESS_KEY_ID and STORE_SECRET_ACCESS_KEY.
const driver = new cosi.Driver("store", {
  s3: { endpoint: new pulumi.Config().require("endpoint"), credentialsFromEnv: "STORE" },
});

const gold = new cosi.objectstorage.BucketClass("gold", { driver, deletionPolicy: "Delete" });
const keys = new cosi.objectstorage.BucketAccessClass("keys", { driver, authenticationType: "Key" });

const shop = new k8s.core.v1.Namespace("shop", { metadata: { name: "shop" } });

const photos = new cosi.objectstorage.BucketClaim("photos", {
  namespace: shop.metadata.name,
  bucketClass: gold,
  protocols: ["S3"],
});
const access = new cosi.objectstorage.BucketAccess("photos-rw", {
  namespace: shop.metadata.name,
  bucketClaim: photos,
  bucketAccessClass: keys,
  credentialsSecretName: "photos-creds",
});

export const bucket = photos.bucketId;
export const secret = access.secretName;
