// Resources whose state or record depends on earlier updates, existing databases, and drivers of cosi.v1alpha2.
// Recorded in three updates. Before the second, an administrator deletes a bucket and disables an account.
const { env } = require("node:process");
const k8s = require("@pulumi/kubernetes");
const cosi = require("pulumi-cosi");

const { objectstorage, objectbucket } = cosi;
const update = Number(env.UPDATE ?? 3);
const namespace = "shop";
const protocols = ["S3"];
const deletionPolicy = "Delete";
const trigger = update === 1 ? "first" : "second";
const driver = new cosi.Driver("s3", { command: ["cosi-driver-s3"] });
const postgres = new cosi.Driver("postgres", {
  command: ["deployment-driver-postgres"],
  contract: "deployment.v1alpha1",
});

// Update 2 removes the first two claims, and update 3 resumes their data. The third gets another existing bucket.
function claims() {
  const bucketClass = new objectstorage.BucketClass("safe", { driver, deletionPolicy: "Retain" });
  const storageClass = new objectbucket.StorageClass("safe", { driver, reclaimPolicy: "Retain" });
  if (update !== 2) {
    new objectstorage.BucketClaim("resumed", { namespace, bucketClass, protocols });
    new objectbucket.ObjectBucketClaim("resumed-uploads", {
      namespace,
      storageClass,
      generateBucketName: "uploads",
      restartWorkloads: false,
    });
  }
  const existingBucketId = update === 3 ? "second" : "first";
  const existingBucket = new objectstorage.Bucket(existingBucketId, {
    bucketClass,
    existingBucketId,
    protocols,
  });
  new objectstorage.BucketClaim("switched", { namespace, existingBucket, protocols });
}

function buckets() {
  new cosi.AppBucket("recreated", { namespace, driver, bucketName: "recreated" });
  const parameters = update === 1 ? {} : { emptyOnDelete: "true" };
  new cosi.Bucket("discarding", { driver, deletionPolicy, protectData: false, parameters });
  new cosi.Bucket("expiring", {
    driver,
    existingBucketId: "expiring",
    protectData: false,
    settings: { lifecycleRules: [{ id: "old", prefix: "tmp/", expirationDays: 30 }] },
  });
  if (update === 1) new cosi.Bucket("released", { driver, name: "released" });
}

function keys() {
  const app = { namespace, driver, deletionPolicy };
  // Its rotation is due in update 2, while its account is disabled.
  new cosi.AppBucket("skipped", { ...app, rotation: { everyDays: update === 2 ? 0.00001 : 36_500 } });
  new cosi.AppBucket("restarted", { ...app, rotation: { trigger } });
}

// No controller runs, so a deleted namespace would never end.
function declaredNamespace() {
  const { metadata } = new k8s.core.v1.Namespace(
    "team",
    { metadata: { name: "team" } },
    { retainOnDelete: true },
  );
  new cosi.AppBucket("team", { namespace: metadata.name, driver, deletionPolicy });
}

function databases() {
  const app = { namespace, driver: postgres };
  const existingDatabase = { name: "wiki", role: update === 1 ? "former" : "wiki" };
  // Only an adopted Secret remembers its former roles.
  const wiki = new cosi.AppDatabase("wiki", { ...app, existingDatabase, adoptSecret: true });
  new cosi.AppDatabaseAccess("wiki-reader", { database: wiki, role: "reader" });
  const takeOwnershipFrom = "a".repeat(32);
  new cosi.AppDatabase("taken", { ...app, deletionPolicy, existingDeploymentId: "taken", takeOwnershipFrom });
  if (update === 1) new cosi.Deployment("released", { driver: postgres, name: "released" });
}

function v1alpha2() {
  const bundled = new cosi.Driver("bundled", { command: ["cosi-driver-s3"], contract: "cosi.v1alpha2" });
  const rotation = { trigger, overlapHours: 24 };
  new cosi.AppBucket("newer", { namespace, driver: bundled, deletionPolicy, rotation });

  // Its account keeps the ID of the contract that granted it.
  const vendor = new cosi.Driver("vendor", { contract: update === 3 ? "cosi.v1alpha1" : "cosi.v1alpha2" });
  new cosi.AppBucket("vendor", { namespace, driver: vendor, bucketName: "vendor" });
}

claims();
buckets();
keys();
declaredNamespace();
databases();
v1alpha2();
