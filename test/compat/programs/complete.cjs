// Every resource type and every component, in all API models.
// Recorded in two updates: the second replaces a claim.
const { env } = require("node:process");
const pulumi = require("@pulumi/pulumi");
const cosi = require("pulumi-cosi");

const namespace = "shop";
const protocols = ["S3"];
const deletionPolicy = "Delete";
const rotation = { trigger: "first" };
const s3Args = { command: ["cosi-driver-s3"] };
const postgresArgs = { command: ["deployment-driver-postgres"], contract: "deployment.v1alpha1" };
const s3 = new cosi.Driver("s3", s3Args);
const postgres = new cosi.Driver("postgres", postgresArgs);

function core() {
  const parameters = { emptyOnDelete: pulumi.secret("true") };
  const bucket = new cosi.Bucket("core", { driver: s3, deletionPolicy, parameters });
  new cosi.BucketAccess("core", {
    bucket,
    rotation: { everyDays: 36500 },
    region: pulumi.secret("us-east-1"),
  });
  new cosi.Bucket("retained", { driver: s3, name: "retained" });
}

function role() {
  const driver = new cosi.Driver("roles", {
    ...s3Args,
    environment: { S3_DRIVER_OIDC_ISSUER: env.TOKEN_ISSUER, S3_DRIVER_OIDC_AUDIENCE: "cosi-sts" },
  });
  new cosi.AppBucket("keyless", {
    namespace,
    driver,
    deletionPolicy,
    serviceAccountName: "web",
    prefix: "web/",
  });
}

function plugin() {
  const create = (type, args) =>
    new pulumi.CustomResource(`cosi:index:${type}`, args.contract ?? "plugin", {
      ...args,
      reference: undefined,
    }).reference;
  const settings = { versioning: true };
  const bucket = create("Bucket", { driver: create("Driver", s3Args), deletionPolicy, settings });
  create("BucketAccess", { bucket, rotation });
  const deployment = create("Deployment", { driver: create("Driver", postgresArgs), deletionPolicy });
  create("DeploymentAccess", { deployment });
}

function addLabel({ type, props, opts }) {
  if (!type.startsWith("kubernetes:")) return undefined;
  return { props: { ...props, metadata: { ...props.metadata, labels: { tier: "hot" } } }, opts };
}

function objectstorage(model, driver) {
  const bucketClass = new model.BucketClass(
    "gold",
    { driver, deletionPolicy },
    { transformations: [addLabel] },
  );
  const bucketAccessClass = new model.BucketAccessClass("keys", { driver, authenticationType: "Key" });
  const bucketClaim = new model.BucketClaim("images", {
    namespace,
    bucketClass,
    protocols,
    labels: { team: "web" },
  });
  new model.BucketAccess("images-rw", {
    namespace,
    bucketClaim,
    bucketAccessClass,
    credentialsSecretName: "images",
    extraKeys: ["aws-environment"],
    rotation,
  });
  new model.BucketClaim("invoices", {
    namespace,
    bucketClass,
    protocols,
    deletionPolicy: "Retain",
    bucketName: "invoices",
  });
  const existingBucket = new model.Bucket("archive", { bucketClass, existingBucketId: "archive", protocols });
  new model.BucketClaim("archived", { namespace, existingBucket, protocols });
  const byName = new model.BucketClaim("by-name", {
    namespace,
    driver,
    bucketClassName: "platform",
    protocols,
    settings: { versioning: true, lifecycleRules: [{ id: "old", prefix: "tmp/", expirationDays: 30 }] },
  });
  new model.BucketAccess("by-name", {
    namespace,
    bucketClaim: byName,
    bucketAccessClassName: "platform",
    credentialsSecretName: "by-name",
    additionalBucketClaims: [{ bucketClaim, accessMode: "ro" }],
    secretLayouts: ["rclone"],
  });
  const mirror = new model.BucketMirror("logs", { driver, name: "logs" });
  new cosi.Bucket("logs", { ...mirror.greenfield, deletionPolicy });
}

function objectbucket(model, driver) {
  const storageClass = new model.StorageClass("buckets", { driver, reclaimPolicy: deletionPolicy });
  new model.ClaimUserRole("web", { namespace, subjects: [{ kind: "Group", name: "web" }] });
  const uploads = new model.ObjectBucketClaim("uploads", {
    namespace,
    storageClass,
    generateBucketName: "uploads",
    rotation,
  });
  new cosi.AppBucketAccess("uploads-reader", { bucket: uploads, accessMode: "ro" });
  new model.ObjectBucketClaim("replaced", {
    namespace,
    name: env.UPDATE === "1" ? "drafts" : "articles",
    storageClass: new model.StorageClass("retained", { driver, reclaimPolicy: "Retain" }),
    generateBucketName: "replaced",
  });
  new model.ObjectBucketClaim("photos", {
    namespace,
    driver,
    storageClassName: "rook-ceph-bucket",
    bucketName: "from-rook",
    keySets: ["rook"],
    adopt: true,
  });
}

function deployment(model, driver) {
  const deploymentClass = new model.DeploymentClass("databases", { driver, deletionPolicy });
  const deploymentAccessClass = new model.DeploymentAccessClass("logins", {
    driver,
    authenticationType: "Key",
  });
  const deploymentRequest = new model.DeploymentRequest("orders", { namespace, deploymentClass });
  new model.DeploymentAccess("orders-rw", {
    namespace,
    deploymentRequest,
    deploymentAccessClass,
    credentialsSecretName: "orders",
    rotation,
  });
  new model.Deployment("legacy", { deploymentClass, existingDeploymentId: "legacy" });
}

function july(model) {
  const driver = new cosi.Driver("july", {
    ...s3Args,
    contract: "cosi-2020-07",
    driverName: "stores/s3.pulumi-cosi.dev",
  });
  const protocol = "s3";
  const bucketClass = new model.BucketClass("july", {
    driver,
    protocol,
    releasePolicy: deletionPolicy,
    isDefaultBucketClass: true,
  });
  const bucketAccessClass = new model.BucketAccessClass("july", { driver, protocol });
  const bucketRequest = new model.BucketRequest("july", { namespace, bucketClass, protocol });
  new model.BucketAccessRequest("july", {
    namespace,
    bucketRequest,
    bucketAccessClass,
    accessSecretName: "july",
  });
  new model.Bucket("july-archive", {
    driver,
    protocol: { s3: { bucketName: "archive" } },
    permittedNamespaces: [{ name: namespace }],
  });
}

function february(model) {
  model.install({ group: "february.cosi.io", sourceSecretNamespace: "stores" });
  const driver = new cosi.Driver("february", {
    ...s3Args,
    contract: "cosi-2020-02",
    driverName: "s3.pulumi-cosi.dev",
  });
  const classes = {
    february: { driver, releasePolicy: deletionPolicy },
    static: {
      bucketIdentifier: { bucketName: "archive" },
      secretRef: { namespace: "stores", name: "archive" },
    },
  };
  for (const [name, args] of Object.entries(classes)) {
    const bucketClass = new model.BucketClass(name, { ...args, supportedProtocols: ["s3"] });
    new model.Bucket(name, { namespace, requestProtocol: "s3", bucketClass, secretName: name });
  }
}

core();
role();
plugin();
objectstorage(cosi.objectstorage, s3);
objectbucket(cosi.objectbucket, s3);
deployment(cosi.deployment, postgres);
july(cosi.cosi20200708);
february(cosi.cosi20200227);
