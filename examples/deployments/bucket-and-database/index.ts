import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const { BucketAccess, BucketAccessClass, BucketClaim, BucketClass } = cosi.objectstorage;
const { DeploymentAccess, DeploymentAccessClass, DeploymentClass, DeploymentRequest } = cosi.deployment;
const config = new pulumi.Config();

// Reads the administrator's key from STORE_ACCESS_KEY_ID and STORE_SECRET_ACCESS_KEY.
const store = new cosi.Driver("store", {
  s3: { endpoint: config.require("endpoint"), credentialsFromEnv: "STORE" },
});
// Reads the administrator's login from DB_USER and DB_PASSWORD.
const postgres = new cosi.Driver("postgres", {
  postgres: { ...config.requireObject<cosi.PostgresServerArgs>("postgres"), credentialsFromEnv: "DB" },
});

const buckets = new BucketClass("buckets", { driver: store, deletionPolicy: "Delete" });
const keys = new BucketAccessClass("keys", { driver: store, authenticationType: "Key" });
const databases = new DeploymentClass("databases", { driver: postgres, deletionPolicy: "Delete" });
const logins = new DeploymentAccessClass("logins", { driver: postgres, authenticationType: "Key" });

const shop = new k8s.core.v1.Namespace("shop", { metadata: { name: "shop" } });
const namespace = shop.metadata.name;

const photos = new BucketClaim("photos", { namespace, bucketClass: buckets, protocols: ["S3"] });
const photosAccess = new BucketAccess("photos", {
  namespace,
  bucketClaim: photos,
  bucketAccessClass: keys,
  credentialsSecretName: "photos",
  extraKeys: ["aws-environment"],
});

const orders = new DeploymentRequest("orders", { namespace, deploymentClass: databases });
const ordersAccess = new DeploymentAccess("orders", {
  namespace,
  deploymentRequest: orders,
  deploymentAccessClass: logins,
  credentialsSecretName: "orders",
});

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
            // Provides AWS_*, BUCKET_NAME, PG* and DATABASE_URL.
            envFrom: [
              { secretRef: { name: photosAccess.secretName } },
              { secretRef: { name: ordersAccess.secretName } },
            ],
          },
        ],
      },
    },
  },
});

export const bucket = photos.bucketId;
export const database = orders.deploymentId;
