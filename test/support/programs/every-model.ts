import type { Declaration } from "../sequences/executors/executor";
import { FakeDatabaseDriver } from "../sequences/memory/fake-database-driver";

const ref = ($resource: string) => ({ $resource });
const namespace = "staging";
const [driver, databases] = [ref("driver"), ref("databases")];
const controlled = { mode: "controller", namespace };

/** One resource of each kind that is not frozen, by name. A resource follows those that it refers to. */
const resources = {
  databases: ["Driver", { command: [FakeDatabaseDriver.command], contract: "deployment.v1alpha1" }],
  aws: ["Driver", { s3: { backend: "iam" } }],
  bucket: ["Bucket", { driver }],
  logs: ["Bucket", { driver }],
  key: ["BucketAccess", { bucket: ref("bucket") }],
  database: ["Deployment", { driver: databases }],
  login: ["DeploymentAccess", { deployment: ref("database") }],
  app: ["AppBucket", { driver, namespace }],
  "app-key": ["AppBucketAccess", { bucket: ref("bucket"), namespace }],
  "app-database": ["AppDatabase", { driver: databases, namespace }],
  "app-login": ["AppDatabaseAccess", { database: ref("app-database") }],
  "bucket-class": ["objectstorage.BucketClass", { driver }],
  "key-class": ["objectstorage.BucketAccessClass", { driver, authenticationType: "Key" }],
  claim: ["objectstorage.BucketClaim", { namespace, bucketClass: ref("bucket-class"), protocols: ["S3"] }],
  "claim-key": [
    "objectstorage.BucketAccess",
    {
      namespace,
      bucketClaim: ref("claim"),
      bucketAccessClass: ref("key-class"),
      credentialsSecretName: "claim-key",
    },
  ],
  static: [
    "objectstorage.Bucket",
    {
      bucketClass: ref("bucket-class"),
      existingBucketId: { ...ref("logs"), output: "bucketId" },
      protocols: ["S3"],
    },
  ],
  "storage-class": ["objectbucket.StorageClass", { driver, allowedAdditionalConfig: ["bucketLifecycle"] }],
  obc: [
    "objectbucket.ObjectBucketClaim",
    { namespace, storageClass: ref("storage-class"), generateBucketName: "obc" },
  ],
  "database-class": ["deployment.DeploymentClass", { driver: databases }],
  "login-class": ["deployment.DeploymentAccessClass", { driver: databases, authenticationType: "Key" }],
  request: ["deployment.DeploymentRequest", { namespace, deploymentClass: ref("database-class") }],
  "request-login": [
    "deployment.DeploymentAccess",
    {
      namespace,
      deploymentRequest: ref("request"),
      deploymentAccessClass: ref("login-class"),
      credentialsSecretName: "request-login",
    },
  ],
  "static-database": [
    "deployment.Deployment",
    {
      deploymentClass: ref("database-class"),
      existingDeploymentId: { ...ref("database"), output: "deploymentId" },
    },
  ],
  // The fake API server has no controller, so these can only be previewed.
  "controlled-app": ["AppBucket", { namespace, storageClassName: "rook" }],
  "controlled-class": ["objectstorage.BucketClass", { mode: "controller", driverName: "s3.example.com" }],
  "controlled-claim": [
    "objectstorage.BucketClaim",
    { ...controlled, bucketClassName: "gold", protocols: ["S3"] },
  ],
  "controlled-obc": [
    "objectbucket.ObjectBucketClaim",
    { ...controlled, storageClassName: "rook", generateBucketName: "obc" },
  ],
} satisfies Record<string, [type: string, args: object]>;

export type ResourceName = keyof typeof resources;

/** A program for `useMemoryStack`, with one resource and those that it needs. */
export function programWith(name: ResourceName, changes: object = {}, options: object = {}): Declaration[] {
  const [type, base] = resources[name];
  const args = { ...base, ...changes };
  const needed = [...JSON.stringify(args).matchAll(/"\$resource":"([^"]+)"/g)].flatMap(([, other = ""]) =>
    other in resources ? programWith(other as ResourceName) : [],
  );
  const unique = new Map(needed.map((declaration) => [declaration.name, declaration]));
  return [...unique.values(), { type, name, args, options }];
}
