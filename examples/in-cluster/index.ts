import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
import { deployMinio } from "./minio";
import { deployPostgres } from "./postgres";

const config = new pulumi.Config();
// Without clusterIdentifier, a kubeconfig with a new address would delete the namespaces and their volume claims.
const provider = new k8s.Provider("cluster", {
  kubeconfig: config.require("kubeconfig"),
  clusterIdentifier: "in-cluster",
});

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

const rotation = { trigger: config.get("rotation") ?? "1" };

const photos = new cosi.AppBucket("photos", { namespace, driver, rotation }, { provider });

new k8s.helm.v4.Chart(
  "web",
  { namespace, chart: "./chart", values: { existingSecret: photos.secretName } },
  { provider },
);

const postgresImage = config.get("postgresImage") ?? "postgres:18";
const postgres = deployPostgres(postgresImage, config.requireSecret("postgresPassword"), provider);

const postgresDriver = new cosi.Driver(
  "postgres",
  {
    postgres: {
      service: { namespace: postgres.namespace, name: postgres.serviceName, port: 5432 },
      credentialsFromSecret: {
        namespace: postgres.namespace,
        name: postgres.secretName,
        userKey: "POSTGRES_USER",
        passwordKey: "POSTGRES_PASSWORD",
      },
      sslMode: "disable",
    },
  },
  { provider, dependsOn: postgres.server },
);

const orders = new cosi.AppDatabase("orders", { namespace, driver: postgresDriver, rotation }, { provider });

const migration =
  "CREATE TABLE IF NOT EXISTS orders (id bigint); ALTER TABLE orders ADD IF NOT EXISTS photo text";
const migrate = {
  name: "migrate",
  image: postgresImage,
  command: ["psql", "-c", migration],
  envFrom: orders.envFrom,
};
new k8s.batch.v1.Job(
  "migrate",
  {
    metadata: { namespace },
    spec: {
      template: {
        metadata: { annotations: orders.podAnnotations },
        spec: { restartPolicy: "Never", containers: [migrate] },
      },
    },
  },
  { provider },
);

export const bucket = photos.bucketName;
export const database = orders.deploymentId;
