import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const { ObjectBucketClaim, StorageClass } = cosi.objectbucket;
const config = new pulumi.Config();

// Reads the administrator's key from STORE_ACCESS_KEY_ID and STORE_SECRET_ACCESS_KEY.
const driver = new cosi.Driver("store", {
  s3: { endpoint: config.require("endpoint"), credentialsFromEnv: "STORE" },
});
// Uses an existing bucket, which is never deleted: `pulumi config set bucket <name>`.
const storageClass = new StorageClass("archive", {
  driver,
  parameters: { bucketName: config.require("bucket") },
});

const shop = new k8s.core.v1.Namespace("shop", { metadata: { name: "shop" } });
const namespace = shop.metadata.name;

const photos = new ObjectBucketClaim("photos", { namespace, storageClass, brownfield: true });

const labels = { app: "web" };
new k8s.apps.v1.Deployment("web", {
  // Do not wait for Pods: the cluster may have no nodes.
  metadata: { namespace, annotations: { "pulumi.com/skipAwait": "true" } },
  spec: {
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: {
        containers: [
          {
            name: "web",
            image: "nginx",
            // The ConfigMap has the bucket's address and the Secret has its keys.
            envFrom: [
              { configMapRef: { name: photos.configMapName } },
              { secretRef: { name: photos.secretName } },
            ],
          },
        ],
      },
    },
  },
});

export const bucket = photos.bucketName;
export const secret = photos.secretName;
