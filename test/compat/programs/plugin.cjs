// The plugin's resources and components, with the version that a generated SDK requests.
const k8s = require("@pulumi/kubernetes");
const pulumi = require("@pulumi/pulumi");
const { version } = require("pulumi-cosi/package.json");

const create = (type, args, name = "plugin") =>
  new pulumi.CustomResource(`cosi:index:${type}`, name, { ...args, reference: undefined }, { version })
    .reference;
const construct = (type, name, args) =>
  new pulumi.ComponentResource(`cosi:${type}`, name, args, { version }, true);

const namespace = "shop";
const deletionPolicy = "Delete";
const driver = create("Driver", { command: ["cosi-driver-s3"] });
create("BucketAccess", { bucket: create("Bucket", { driver, deletionPolicy }) });

const outputs = { envFrom: undefined, podAnnotations: undefined };
const photos = construct("index:AppBucket", "photos", { namespace, driver, deletionPolicy, ...outputs });
construct("index:AppBucketAccess", "viewer", { bucket: photos, accessMode: "ro" });
const orders = construct("index:AppDatabase", "orders", {
  namespace,
  driver: create(
    "Driver",
    { command: ["deployment-driver-postgres"], contract: "deployment.v1alpha1" },
    "postgres",
  ),
  deletionPolicy,
  connectionLimit: 20,
});
construct("index:AppDatabaseAccess", "reports", { database: orders, accessMode: "ro" });

// No controller runs, so nothing becomes ready and nothing collects garbage.
const annotations = { "pulumi.com/skipAwait": "true", "pulumi.com/deletionPropagationPolicy": "background" };
const labels = { app: "photos" };
new k8s.apps.v1.Deployment("photos", {
  metadata: { namespace, name: "photos", annotations },
  spec: {
    selector: { matchLabels: labels },
    template: {
      metadata: { labels, annotations: photos.podAnnotations },
      spec: { containers: [{ name: "photos", image: "photos", envFrom: photos.envFrom }] },
    },
  },
});

const bucketClass = construct("objectstorage:BucketClass", "gold", { driver, deletionPolicy });
construct("objectstorage:BucketAccess", "images-rw", {
  namespace,
  bucketClaim: construct("objectstorage:BucketClaim", "images", {
    namespace,
    bucketClass,
    protocols: ["S3"],
  }),
  bucketAccessClass: construct("objectstorage:BucketAccessClass", "keys", {
    driver,
    authenticationType: "Key",
  }),
  credentialsSecretName: "images",
});
