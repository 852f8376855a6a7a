import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

// Reads the administrator's key from STORE_ACCESS_KEY_ID and STORE_SECRET_ACCESS_KEY.
const store = new cosi.Driver("store", {
  s3: { endpoint: new pulumi.Config().require("endpoint"), credentialsFromEnv: "STORE" },
});

const photos = new cosi.Bucket("photos", { driver: store, deletionPolicy: "Delete" });
const access = new cosi.BucketAccess("photos-rw", { bucket: photos });

export const bucket = photos.bucketId;
export const endpoint = access.endpoint;
export const region = access.region;
export const accessKeyId = access.accessKeyId;
export const secretAccessKey = access.secretAccessKey;
