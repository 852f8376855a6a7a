import { AcmeAppBucket, type Environment } from "@acme/platform-storage";
import * as pulumi from "@pulumi/pulumi";
import { Driver } from "pulumi-cosi";

const config = new pulumi.Config();
const environment = config.get<Environment>("environment") ?? "development";

// Without this setting, the bucket comes from the cluster's classes, and the stack needs no key of the store.
const endpoint = config.get("storeEndpoint");
const driver =
  endpoint === undefined ? undefined : new Driver("store", { s3: { endpoint, credentialsFromEnv: "STORE" } });

const photos = new AcmeAppBucket("photos", {
  team: "web",
  namespace: "shop",
  environment,
  driver,
  readers: true,
});

export const bucket = photos.bucketName;
export const secret = photos.secretName;
export const readerSecret = photos.readerSecretName;
