import * as k8s from "@pulumi/kubernetes";
import * as cosi from "pulumi-cosi";

const february = cosi.cosi20200227;

// Credentials are written to this namespace and then copied to the workload's.
const system = new k8s.core.v1.Namespace("cosi-system", { metadata: { name: "cosi-system" } });

// Starts the driver for each run. To use a running driver, set `endpoint` instead.
const driver = new cosi.Driver("store", {
  command: ["cosi-driver-s3"],
  contract: "cosi-2020-02",
  driverName: "s3.pulumi-cosi.dev",
});
const bucketClass = new february.BucketClass("gold", {
  driver,
  supportedProtocols: ["s3"],
  releasePolicy: "Delete",
  sourceSecretNamespace: system.metadata.name,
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
