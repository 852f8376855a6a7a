import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
import { deployMinio } from "./minio";

const config = new pulumi.Config();
const provider = new k8s.Provider("cluster", { kubeconfig: config.require("kubeconfig") });

const minio = deployMinio(config.require("minioImage"), config.requireSecret("rootPassword"), provider);

const driver = new cosi.Driver(
  "store",
  {
    s3: {
      service: { namespace: minio.namespace, name: minio.serviceName, port: "s3" },
      credentialsFromSecret: {
        namespace: minio.namespace,
        name: minio.secretName,
        accessKeyIdKey: "MINIO_ROOT_USER",
        secretAccessKeyKey: "MINIO_ROOT_PASSWORD",
      },
    },
  },
  // With dependsOn, a destroy revokes the key before it stops the server.
  { provider, dependsOn: minio.server },
);

const namespace = new k8s.core.v1.Namespace("shop", { metadata: { name: "shop" } }, { provider }).metadata
  .name;

const photos = new cosi.AppBucket(
  "photos",
  { namespace, driver, restartWorkloads: true, rotation: { trigger: config.get("rotation") ?? "1" } },
  { provider },
);

new k8s.helm.v4.Chart(
  "web",
  { namespace, chart: "./chart", values: { existingSecret: photos.secretName } },
  { provider },
);

export const bucket = photos.bucketName;
