import { inPlaceInputs } from "./inputs";

/** `<component>.<input>` for each input that the program derives from the ConfigMap. */
export const derivedInputs = new Set<string>();

/** Starts each text that the program marks as secret. */
export const secretMark = "hush-hush";

/** The forms of a component's inputs, which the declarations take in turn. */
const forms = ["plain", "secret", "unknownSecret"] as const;
let declarations = 0;

/** @param without The inputs that cannot be combined with `args`. Another declaration must have them. */
function declare(type: string, name: string, args: string, without = ""): string {
  const inputs = inPlaceInputs(type).filter(([input]) => !without.split(" ").includes(input));
  for (const [input] of inputs) derivedInputs.add(`${type}.${input}`);
  const all = `{ ${[...inputs.map(([input, value]) => `${input}: ${value}`), args].join(", ")} }`;
  if (type.endsWith(".install")) return `cosi.${type}(${all}, { providers })`;
  const form = forms[declarations++ % forms.length] ?? "plain";
  const isDatabase = /Database|Deployment/.test(type);
  return `${form}("${type}-${name}", ({ from, text, uid }, isDatabase = ${isDatabase}) => new cosi.${type}("${name}", ${all}, opts))`;
}

/**
 * Derives every input that changes in place from a named ConfigMap.
 *
 * - `GIVEN` has the settings of the two clusters. The buckets `archive` and `adopted` must exist.
 * - `VALUES=2` gives every input its second value.
 * - `REVISION=2` makes Pulumi delete the ConfigMap to replace it, so that a preview knows none of the inputs. It also adds
 *   claims, and a provider for the dynamic resources, so that the default providers can be disabled.
 */
export const inPlaceProgram = `
const k8s = require("@pulumi/kubernetes");
const pulumi = require("@pulumi/pulumi");
const cosi = require("pulumi-cosi");

const given = JSON.parse(process.env.GIVEN);
const { VALUES, REVISION } = process.env;
const isRevised = REVISION === "2";
const namespace = "default";
const protocols = ["S3"];

const provider = new k8s.Provider("direct", { kubeconfig: given.direct.kubeconfig });
// The cluster has no garbage collector.
const annotations = { "pulumi.com/deletionPropagationPolicy": "background" };
const configMap = (name, data) => new k8s.core.v1.ConfigMap(name, { metadata: { namespace, name, annotations }, data }, { provider });
const source = configMap("source", { revision: REVISION });

// Both depend on the ConfigMap. A preview that creates or replaces it knows only the first.
const known = (value) => source.urn.apply(() => value);
const unknown = (value) => pulumi.all([source.id, value]).apply(([, own]) => own);
const sourceUid = unknown(source.metadata.uid);
const form = (mark, convert) => (name, create) => create({
  from: (first, second = first) => convert(VALUES === "2" ? second : first),
  text: [mark, VALUES, name.toLowerCase().replace(".", "-")].join("-").slice(0, 60),
  uid: isRevised ? convert(sourceUid) : convert("none"),
});
const derived = isRevised ? unknown : known;
const plain = form("open", derived);
const secret = form("${secretMark}", (value) => pulumi.secret(derived(value)));
// Like a key's output. A saved plan of any resource is violated if a value is not marked as secret until it is known.
const unknownSecret = form("${secretMark}", (value) => pulumi.secret(unknown(value)));

const onObjects = (edit) => ({ type, props, opts }) =>
  type.startsWith("kubernetes:") ? { props: { ...props, metadata: edit(props.metadata) }, opts } : undefined;
const labelled = onObjects((own) => ({ ...own, labels: { ...own.labels, stage: "test" } }));
const providers = isRevised ? [new pulumi.ProviderResource("pulumi-nodejs", "dynamic")] : [];
const opts = { parent: new pulumi.ComponentResource("shop:index:Team", "team", {}, { providers, transformations: [labelled] }) };

// With an unknown connection, a preview would compare little else.
const clusterOf = ({ kubeconfig, context, uid }) => ({ kubeconfig: known(kubeconfig), context: known(context), uid: known(uid) });
const driverOf = (name, args) => new cosi.Driver(name, { command: known(["cosi-driver-s3"]), ...args }, opts);
const cluster = clusterOf(given.direct);
const place = { namespace, kubeconfig: cluster.kubeconfig, context: cluster.context };
const empty = { labels: {}, annotations: {} };
const driver = driverOf("store");
{
  const adopted = ${declare("AppBucket", "adopted", 'namespace, driver, existingBucketId: "adopted"', "timeoutSeconds deletionPolicy")};
  const bucket = ${declare("AppBucket", "app", "namespace, driver", "timeoutSeconds takeOwnershipFrom")};
  ${declare("AppBucketAccess", "app-reader", "bucket", "timeoutSeconds")};
}
// The core resources take maps in which only some values are unknown.
unknownSecret("core", ({ from, text }) => {
  if (!isRevised) return;
  const parameters = { emptyOnDelete: "true", versioning: from("true") };
  const bucket = new cosi.Bucket("core", { driver, parameters, settings: { tags: { fixed: "yes", team: from(text) } } }, opts);
  new cosi.BucketAccess("core", { bucket, parameters: { accessMode: "ro", prefix: from(text + "/") } }, opts);
});
{
  ${declare("objectstorage.install", "", "")};
  const bucketClass = ${declare("objectstorage.BucketClass", "gold", "driver")};
  const bucketAccessClass = ${declare("objectstorage.BucketAccessClass", "keys", "driver")};
  const bucketClaim = ${declare("objectstorage.BucketClaim", "photos", "namespace, bucketClass, protocols", "timeoutSeconds")};
  const claim = (name, args, options) =>
    new cosi.objectstorage.BucketClaim(name, { ...place, bucketClass, protocols, protectData: false, ...args }, { ...opts, ...options });
  const annotated = onObjects((own) => ({ ...own, annotations: { source: sourceUid } }));
  const otherClaim = claim("transformed", {}, { transformations: [annotated] });
  const hot = onObjects((own) => pulumi.output(own).apply((all) => ({ ...all, labels: { ...all.labels, tier: "hot" } })));
  claim("empty", empty, { transforms: [hot] });
  const [claimName, resolve] = pulumi.deferredOutput();
  resolve(claim("deferred", { settings: { tags: { claim: claimName } } }).claimName);
  const ownerOf = (uid) => [{ apiVersion: "v1", kind: "ConfigMap", name: "source", uid }];
  const owned = onObjects((own) => pulumi.all([own, sourceUid]).apply(([all, uid]) => ({ ...all, ownerReferences: ownerOf(uid) })));
  // In the revision, the preview knows the names of these claims, but not the rest of their metadata.
  for (const age of isRevised ? ["old", "new"] : ["old"]) {
    claim(age + "-owned", {}, { transformations: [owned] });
    const name = age + "-annotated";
    const bucketClaim = unknownSecret(age, ({ from, text }) => claim(name, { annotations: { checksum: from(text) } }));
    new cosi.objectstorage.BucketAccess(name, { ...place, bucketClaim, bucketAccessClass, credentialsSecretName: name }, opts);
  }
  ${declare("objectstorage.BucketAccess", "photos", 'namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "photos"', "timeoutSeconds")};
  ${declare("objectstorage.Bucket", "archive", 'bucketClass, existingBucketId: "archive"')};
  new cosi.Bucket("mirrored", ${declare("objectstorage.BucketMirror", "mirrored", "driver")}.greenfield, opts);
}
{
  ${declare("objectbucket.install", "", "")};
  const storageClass = ${declare("objectbucket.StorageClass", "rook", 'driver, allowedAdditionalConfig: ["maxSize", "versioning", "tags"]')};
  const otherClaim = new cosi.objectbucket.ObjectBucketClaim("other", { ...place, storageClass, generateBucketName: "other", ...empty, additionalConfig: {} }, opts);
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
  const existingDeploymentId = new cosi.Deployment("legacy", { driver }, opts).deploymentId;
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
  const secretClass = new cosi.cosi20200227.BucketClass("secret", { kubeconfig: cluster.kubeconfig, context: cluster.context, driver, supportedProtocols: ["s3"], accessMode: pulumi.secret("rw") }, opts);
  new cosi.cosi20200227.Bucket("of-secret-class", { ...place, bucketClass: secretClass, requestProtocol: "s3" }, opts);
  ${declare("cosi20200227.BucketClass", "static", 'bucketIdentifier: { bucketName: "archive" }, supportedProtocols: known(["s3"])', "releasePolicy supportedProtocols")};
}
{
  // These inherit their provider, and have the empty values that the API server drops.
  const both = { providers: [provider, ...providers] };
  const inherited = { parent: new pulumi.ComponentResource("shop:index:Team", "web", {}, both) };
  for (const model of ["objectstorage", "objectbucket", "cosi20200708"]) cosi[model].install({ resourceName: model + "-web" }, both);
  const noParameters = { ...empty, parameters: {} };
  const bucketClass = new cosi.objectstorage.BucketClass("bare", { ...noParameters, driver }, inherited);
  new cosi.objectstorage.BucketClaim("bare", { ...empty, namespace, bucketClass, protocols }, inherited);
  new cosi.objectbucket.StorageClass("bare", { ...noParameters, driver, viewers: [] }, inherited);
  new cosi.objectbucket.ClaimUserRole("bare", { ...empty, namespace, subjects: [{ kind: "Group", name: "web" }] }, inherited);
  new cosi.AppBucket("bare", { namespace, driver, parameters: {}, secretLabels: {}, secretAnnotations: {} }, inherited);
  const ofJuly = { ...noParameters, provisioner: "stores/s3.example.com" };
  new cosi.cosi20200708.BucketClass("bare", { ...ofJuly, protocol: "s3", additionalPermittedNamespaces: [] }, inherited);
  new cosi.cosi20200708.Bucket("bare", { ...ofJuly, protocol: { s3: { bucketName: "bare" } }, permittedNamespaces: [] }, inherited);
}
{
  const cluster = clusterOf(given.controlled);
  const mode = "controller";
  const bucket = ${declare("AppBucket", "by-class", 'namespace, bucketClassName: "gold", bucketAccessClassName: "keys"', "clusterUid deletionPolicy settings takeOwnershipFrom")};
  ${declare("AppBucketAccess", "cosi-reader", "bucket", "clusterUid additionalBuckets")};
  const bucketClaim = ${declare("objectstorage.BucketClaim", "cosi", 'namespace, mode, bucketClassName: "gold", protocols', "deletionPolicy settings bucketNamePrefix")};
  ${declare("objectstorage.BucketAccess", "cosi", 'namespace, bucketClaim, bucketAccessClassName: "keys", credentialsSecretName: "cosi"', "additionalBucketClaims revokeNotFound")};
  ${declare("objectbucket.ObjectBucketClaim", "rook", 'namespace, mode, storageClassName: "gold", generateBucketName: "rook"', "additionalBucketClaims revokeNotFound reclaimPolicy settings endpoint restartWorkloads")};
}
`;
