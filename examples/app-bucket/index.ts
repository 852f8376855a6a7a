import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

// Reads the administrator's key from STORE_ACCESS_KEY_ID and STORE_SECRET_ACCESS_KEY.
const driver = new cosi.Driver("store", {
  s3: { endpoint: new pulumi.Config().require("endpoint"), credentialsFromEnv: "STORE" },
});
export const namespace = new k8s.core.v1.Namespace("shop").metadata.name;

const photos = new cosi.AppBucket("photos", { namespace, driver, deletionPolicy: "Delete" });

const labels = { app: "web" };
new k8s.apps.v1.Deployment("web", {
  metadata: { namespace },
  spec: {
    selector: { matchLabels: labels },
    template: {
      metadata: { labels, annotations: photos.podAnnotations },
      spec: { containers: [{ name: "web", image: "nginx", envFrom: photos.envFrom }] },
    },
  },
});

export const bucket = photos.bucketName;
