import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const config = new pulumi.Config();
const namespace = config.require("namespace");

const photos = new cosi.AppBucket("photos", {
  namespace,
  bucketClassName: "standard",
  bucketAccessClassName: "read-write",
  rotation: { everyDays: 90, trigger: config.get("trigger") ?? "1" },
});

const labels = { app: "web" };
new k8s.apps.v1.Deployment("web", {
  metadata: { namespace },
  spec: {
    selector: { matchLabels: labels },
    template: {
      metadata: { labels, annotations: photos.podAnnotations },
      spec: { containers: [{ name: "web", image: config.get("image") ?? "nginx", envFrom: photos.envFrom }] },
    },
  },
});

export const bucket = photos.bucketName;
