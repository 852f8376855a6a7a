import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const july = cosi.cosi20200708;
const config = new pulumi.Config();
const namespace = "guests";

// The driver name must match the owner's classes.
const driver = new cosi.Driver("store", {
  command: ["cosi-driver-s3"],
  contract: "cosi-2020-07",
  driverName: "stores/s3.pulumi-cosi.dev",
});

// An output of the owner's stack: `pulumi config set bucketInstance bucket-catalogue-shop`.
const catalogue = new july.BucketRequest("catalogue", {
  namespace,
  protocol: "s3",
  bucketInstanceName: config.require("bucketInstance"),
});
const access = new july.BucketAccessRequest("reader", {
  namespace,
  bucketRequest: catalogue,
  bucketAccessClassName: "readers",
  accessSecretName: "catalogue-creds",
  connectionKeys: true,
  driver,
});

const labels = { app: "reader" };
new k8s.apps.v1.Deployment("reader", {
  // Do not wait for Pods: the cluster may have no nodes.
  metadata: { namespace, annotations: { "pulumi.com/skipAwait": "true" } },
  spec: {
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: {
        containers: [
          { name: "reader", image: "nginx", envFrom: [{ secretRef: { name: access.secretName } }] },
        ],
      },
    },
  },
});

export const secret = access.secretName;
