import * as k8s from "@pulumi/kubernetes";
import * as cosi from "pulumi-cosi";

const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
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
