// Classifies every input of every component. An input that is in no list fails the tests.
import * as fs from "node:fs";
import * as path from "node:path";
import type { DescribedArguments } from "../../../../provider/pulumi/inputs/described";

const folder = path.join(__dirname, "../../../../components");

/** The inputs that are not resources, by the exported name of their component, such as `objectstorage.BucketClaim`. */
export const inputsOf: ReadonlyMap<string, readonly string[]> = new Map(
  fs.readdirSync(folder).flatMap((module) => {
    const file = path.join(folder, module, "argument-types.json");
    const types = fs.existsSync(file)
      ? (JSON.parse(fs.readFileSync(file, "utf8")) as DescribedArguments)
      : {};
    return Object.entries(types).map(([name, { properties }]) => {
      const inputs = Object.keys(properties).filter((input) => properties[input]?.resource === undefined);
      return [module === "app" ? name : `${module}.${name}`, inputs] as const;
    });
  }),
);

const words = (text: string) => text.trim().split(/\s+/);

/** These cannot be outputs. */
const plain = words(`
  adopt allowController allowOperatorProvisioner allowedAdditionalConfig bothNames brownfield bucketInfoName
  bucketMirror bucketNameFormat configChange connectionKeys dialect emptyOnDelete extraKeys group keySets mode naming
  objectBucketNaming onExistingBucket repairStatus resourceName
`);

/** A change replaces or rotates something: names, namespaces, protocols, rights and parameters. */
const replacing = words(`
  name namespace operatorNamespace sourceSecretNamespace secretName accessSecretName credentialsSecretName configMapName
  bucketName bucketPrefix generateBucketName databaseName bucketIdentifier bucketInstance bucketInstanceName
  existingBucketId existingBucketName existingDeploymentId existingDeploymentName provisioner provisionerSecret
  bucketClassName bucketAccessClassName storageClassName deploymentClassName deploymentAccessClassName
  protocol protocols requestProtocol parameters accessParameters rotation existingAccount serviceAccountName
  accessMode prefix allowDelete deletePrefixes allowBucketListing allowRetention
  objectbucket.StorageClass.reclaimPolicy
`);

const subjects = '[{ kind: "Group", name: from("web") }]';

/** The inputs that change in place, each with an expression for `program.ts`. A qualified name takes precedence. */
const inPlace: Readonly<Record<string, string>> = {
  kubeconfig: "cluster.kubeconfig",
  context: "cluster.context",
  clusterUid: "cluster.uid",
  stackId: 'known("0a0a0a0a-0000-4000-8000-000000000001")',
  removeCrds: "known(false)",
  labels: 'from({ team: "shop" })',
  annotations: "{ source: uid }",
  secretLabels: 'from({ team: "shop" })',
  secretAnnotations: "{ source: uid }",
  secretKeys: "from({})",
  secretTemplates: 'from({ NOTE: "text" })',
  secretLayouts: 'from(["rclone"])',
  secretMountPath: 'from("/etc/store")',
  caBundle: "from(given.caBundle)",
  endpoint: 'from("https://s3.example.com")',
  endpointOverride: 'from("https://s3.example.com")',
  region: 'from("us-east-1")',
  pathStyle: "from(true)",
  storeBucketName: 'from("photos")',
  adoptSecret: "from(false)",
  restartWorkloads: "from(false)",
  revokeNotFound: 'from("fail")',
  deletionPolicy: 'from("Delete")',
  reclaimPolicy: 'from("Delete")',
  releasePolicy: 'from("Delete")',
  protectData: "from(false)",
  takeOwnershipFrom: 'from("none")',
  bucketNamePrefix: 'from("shop")',
  settings: "from({ versioning: true })",
  additionalConfig: 'from({ maxSize: "1G" })',
  additionalBuckets: '[{ bucket: adopted, accessMode: from("ro") }]',
  additionalBucketClaims: '[{ bucketClaim: otherClaim, accessMode: from("ro") }]',
  timeoutSeconds: "from(120)",
  deleteTimeoutSeconds: "from(120)",
  readyTimeoutSeconds: "from(120)",
  secretTimeout: "from(120)",
  waitUntilReady: "from(true)",
  extensions: "from([])",
  connectionLimit: "from(10)",
  dropOnDelete: "from(true)",
  subjects,
  viewers: subjects,
  driverName: "from(driver.driverName)",
  authenticationType: 'from("Key")',
  policyActions: "from({})",
  isDefaultBucketClass: "from(false)",
  anonymousAccessMode: 'from("private")',
  permittedNamespaces: "from([{ name: namespace }])",
  additionalPermittedNamespaces: "from([{ name: namespace }])",
  supportedProtocols: 'from(["s3"])',
  secretRef: '{ namespace, name: from("archive") }',
  "objectstorage.BucketClass.parameters": 'from({ emptyOnDelete: "true" })',
  "objectstorage.BucketAccessClass.parameters": "from({})",
  "objectstorage.BucketMirror.bucketClassName": 'from("gold")',
  "objectstorage.BucketMirror.protocols": 'from(["S3"])',
  "objectstorage.Bucket.protocols": 'from(["S3"])',
  "objectstorage.Bucket.bucketClaim": '{ namespace, name: from("archive") }',
  "objectstorage.Bucket.deletionPolicy": 'from("Retain")',
  "deployment.DeploymentClass.parameters": "from({})",
  "deployment.DeploymentAccessClass.parameters": "from({})",
  "deployment.Deployment.deploymentRequest": '{ namespace, name: from("archive") }',
  "deployment.Deployment.deletionPolicy": 'from("Retain")',
  "cosi20200708.BucketAccessClass.parameters": "from({})",
  "cosi20200708.Bucket.parameters": "from({})",
  "cosi20200708.Bucket.releasePolicy": 'from("Retain")',
  "cosi20200227.BucketClass.accessMode": 'from("rw")',
};

/** The expression for each input of a component that changes in place. */
export function inPlaceInputs(type: string): (readonly [input: string, expression: string])[] {
  return (inputsOf.get(type) ?? []).flatMap((input) => {
    for (const key of [`${type}.${input}`, input]) {
      if (plain.includes(key) || replacing.includes(key)) return [];
      if (inPlace[key] !== undefined) return [[input, inPlace[key]] as const];
    }
    throw new Error(`Classify ${type}.${input} in ${__filename}`);
  });
}
