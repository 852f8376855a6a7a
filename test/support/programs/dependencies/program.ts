import { inPlaceInputs } from "./inputs";

/** `<component>.<input>` for each input that the program derives from the ConfigMap. */
export const derivedInputs = new Set<string>();

/** @param without The inputs that cannot be combined with `args`. Another declaration must have them. */
function declare(type: string, name: string, args: string, without = ""): string {
  const inputs = inPlaceInputs(type).filter(([input]) => !without.split(" ").includes(input));
  for (const [input] of inputs) derivedInputs.add(`${type}.${input}`);
  const all = `{ ${[...inputs.map(([input, value]) => `${input}: ${value}`), args].join(", ")} }`;
  return type.endsWith(".install") ? `cosi.${type}(${all})` : `new cosi.${type}("${name}", ${all})`;
}

/**
 * Derives every input that changes in place from a named ConfigMap, which Pulumi deletes first if `REVISION` changes.
 * `GIVEN` has the settings of the two clusters. The buckets `archive` and `adopted` must exist.
 */
export const inPlaceProgram = `
const k8s = require("@pulumi/kubernetes");
const pulumi = require("@pulumi/pulumi");
const cosi = require("pulumi-cosi");

const given = JSON.parse(process.env.GIVEN);
const namespace = "default";
const protocols = ["S3"];
// The cluster has no garbage collector.
const annotations = { "pulumi.com/deletionPropagationPolicy": "background" };
const source = new k8s.core.v1.ConfigMap("source", { metadata: { namespace, name: "source", annotations }, data: { revision: process.env.REVISION } });
// The preview of the replacement does not know these values.
const from = (value) => pulumi.all([source.id, value]).apply(([, own]) => own);
const uid = from(source.metadata.uid);
// With an unknown connection, a preview would compare little else.
const known = (value) => source.urn.apply(() => value);
const clusterOf = ({ kubeconfig, context, uid }) => ({ kubeconfig: known(kubeconfig), context: known(context), uid: known(uid) });
const driverOf = (name, args) => new cosi.Driver(name, { command: known(["cosi-driver-s3"]), ...args });
const cluster = clusterOf(given.direct);
const place = { namespace, kubeconfig: cluster.kubeconfig, context: cluster.context };
const driver = driverOf("store");
{
  const adopted = ${declare("AppBucket", "adopted", 'namespace, driver, existingBucketId: "adopted"', "timeoutSeconds deletionPolicy")};
  const bucket = ${declare("AppBucket", "app", "namespace, driver", "timeoutSeconds takeOwnershipFrom")};
  ${declare("AppBucketAccess", "app-reader", "bucket", "timeoutSeconds")};
}
{
  ${declare("objectstorage.install", "", "")};
  const bucketClass = ${declare("objectstorage.BucketClass", "gold", "driver")};
  const bucketAccessClass = ${declare("objectstorage.BucketAccessClass", "keys", "driver")};
  const bucketClaim = ${declare("objectstorage.BucketClaim", "photos", "namespace, bucketClass, protocols", "timeoutSeconds")};
  const annotate = ({ type, props, opts }) => type.startsWith("kubernetes:")
    ? { props: { ...props, metadata: { ...props.metadata, annotations: { source: uid } } }, opts }
    : undefined;
  const otherClaim = new cosi.objectstorage.BucketClaim("transformed", { ...place, bucketClass, protocols, protectData: false }, { transformations: [annotate] });
  ${declare("objectstorage.BucketAccess", "photos", 'namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "photos"', "timeoutSeconds")};
  ${declare("objectstorage.Bucket", "archive", 'bucketClass, existingBucketId: "archive"')};
  new cosi.Bucket("mirrored", ${declare("objectstorage.BucketMirror", "mirrored", "driver")}.greenfield);
}
{
  ${declare("objectbucket.install", "", "")};
  const storageClass = ${declare("objectbucket.StorageClass", "rook", 'driver, allowedAdditionalConfig: ["maxSize", "versioning"]')};
  const otherClaim = new cosi.objectbucket.ObjectBucketClaim("other", { ...place, storageClass, generateBucketName: "other" });
  ${declare("objectbucket.ObjectBucketClaim", "films", 'namespace, storageClass, generateBucketName: "films", configChange: "resend"', "timeoutSeconds")};
  ${declare("objectbucket.ClaimUserRole", "users", "namespace")};
}
{
  const driver = driverOf("postgres", { command: known(["deployment-driver-postgres"]), contract: "deployment.v1alpha1" });
  const database = ${declare("AppDatabase", "database", "namespace, driver")};
  ${declare("AppDatabaseAccess", "database-reader", "database")};
  ${declare("deployment.install", "", "")};
  const deploymentClass = ${declare("deployment.DeploymentClass", "databases", "driver")};
  const deploymentAccessClass = ${declare("deployment.DeploymentAccessClass", "logins", "driver")};
  const deploymentRequest = ${declare("deployment.DeploymentRequest", "orders", "namespace, deploymentClass")};
  ${declare("deployment.DeploymentAccess", "orders", 'namespace, deploymentRequest, deploymentAccessClass, credentialsSecretName: "orders"')};
  const existingDeploymentId = new cosi.Deployment("legacy", { driver }).deploymentId;
  ${declare("deployment.Deployment", "archive", "deploymentClass, existingDeploymentId")};
}
{
  const driver = driverOf("july", { contract: "cosi-2020-07", driverName: "stores/s3.pulumi-cosi.dev" });
  const protocol = "s3";
  ${declare("cosi20200708.install", "", "")};
  const bucketClass = ${declare("cosi20200708.BucketClass", "july", "driver, protocol")};
  const bucketAccessClass = ${declare("cosi20200708.BucketAccessClass", "july", "driver, protocol")};
  const bucketRequest = ${declare("cosi20200708.BucketRequest", "july", "namespace, bucketClass, protocol")};
  ${declare("cosi20200708.BucketAccessRequest", "july", 'namespace, bucketRequest, bucketAccessClass, accessSecretName: "july"')};
  ${declare("cosi20200708.Bucket", "july", 'driver, protocol: { s3: { bucketName: "archive" } }')};
}
{
  const driver = driverOf("february", { contract: "cosi-2020-02", driverName: "s3.pulumi-cosi.dev" });
  ${declare("cosi20200227.install", "", 'group: "february.cosi.io", sourceSecretNamespace: "stores"')};
  const bucketClass = ${declare("cosi20200227.BucketClass", "february", "driver", "secretRef")};
  ${declare("cosi20200227.Bucket", "february", 'namespace, bucketClass, requestProtocol: "s3"')};
  ${declare("cosi20200227.BucketClass", "static", 'bucketIdentifier: { bucketName: "archive" }, supportedProtocols: known(["s3"])', "releasePolicy supportedProtocols")};
}
{
  const cluster = clusterOf(given.controlled);
  const mode = "controller";
  const bucket = ${declare("AppBucket", "by-class", 'namespace, bucketClassName: "gold", bucketAccessClassName: "keys"', "clusterUid deletionPolicy settings takeOwnershipFrom")};
  ${declare("AppBucketAccess", "cosi-reader", "bucket", "clusterUid additionalBuckets")};
  const bucketClaim = ${declare("objectstorage.BucketClaim", "cosi", 'namespace, mode, bucketClassName: "gold", protocols', "deletionPolicy settings bucketNamePrefix")};
  ${declare("objectstorage.BucketAccess", "cosi", 'namespace, bucketClaim, bucketAccessClassName: "keys", credentialsSecretName: "cosi"', "additionalBucketClaims revokeNotFound")};
  ${declare("objectbucket.ObjectBucketClaim", "rook", 'namespace, mode, storageClassName: "gold", generateBucketName: "rook"', "additionalBucketClaims revokeNotFound reclaimPolicy settings endpoint region")};
}
`;
