import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const february = cosi.cosi20200227;
const config = new pulumi.Config();

// No driver: the bucket and Secret already exist. Users cannot read the `stores` namespace.
const bucketClass = new february.BucketClass("shared", {
  supportedProtocols: ["s3"],
  bucketIdentifier: { bucketName: config.require("bucket") },
  secretRef: { namespace: "stores", name: "shared-keys" },
});

// The application's part is the same for every kind of class.
const shop = new k8s.core.v1.Namespace("shop", { metadata: { name: "shop" } });
const namespace = shop.metadata.name;

const photos = new february.Bucket("photos", {
  namespace,
  requestProtocol: "s3",
  bucketClass,
  bucketPrefix: "photos-",
  secretName: "photos-creds",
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
          { name: "web", image: "nginx", volumeMounts: [{ name: "bucket", mountPath: "/var/run/bucket" }] },
        ],
        volumes: [{ name: "bucket", secret: { secretName: photos.secretName } }],
      },
    },
  },
});

export const bucket = photos.bucketId;
export const secret = photos.secretName;
