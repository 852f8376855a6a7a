// Recorded in three updates: the first succeeds, the second cannot revoke, and the third cannot create, grant, record
// a policy or apply a parameter. A refresh then finds an edited lifecycle rule. A Pod holds the key that is not revoked.
const { env } = require("node:process");
const cosi = require("pulumi-cosi");

const { objectstorage, objectbucket, cosi20200708: july, cosi20200227: february } = cosi;
const update = Number(env.UPDATE ?? 3);
const rotatedIn = (number) => ({ trigger: update >= number ? "second" : "first", waitSeconds: 0 });
const namespace = "shop";
const protocols = ["S3"];
const driverArgs = { command: ["cosi-driver-s3"], retryBudgetSeconds: 2 };

const driver = new cosi.Driver("s3", driverArgs);
const bucketClass = new objectstorage.BucketClass("gold", { driver, deletionPolicy: "Delete" });
const bucketAccessClass = new objectstorage.BucketAccessClass("keys", { driver, authenticationType: "Key" });
const bucketClaim = new objectstorage.BucketClaim("images", { namespace, bucketClass, protocols });
for (const [name, rotation] of Object.entries({ "not-revoked": rotatedIn(2), "not-granted": rotatedIn(3) })) {
  new objectstorage.BucketAccess(name, {
    namespace,
    bucketClaim,
    bucketAccessClass,
    credentialsSecretName: name,
    rotation,
  });
}

new cosi.Bucket("unrecorded", { driver, deletionPolicy: update === 3 ? "Retain" : "Delete" });
new cosi.Bucket("drifted", {
  driver,
  name: "drifted",
  deletionPolicy: "Delete",
  settings: { lifecycleRules: [{ id: "old", prefix: "tmp/", expirationDays: 30 }] },
});
const expiry = { Rules: [{ Status: "Enabled", Filter: { Prefix: "tmp/" }, Expiration: { Days: 30 } }] };
new objectbucket.ObjectBucketClaim("unsettled", {
  namespace,
  generateBucketName: "unsettled",
  storageClass: new objectbucket.StorageClass("configurable", {
    driver,
    reclaimPolicy: "Delete",
    allowedAdditionalConfig: ["bucketLifecycle"],
  }),
  additionalConfig: update === 3 ? { bucketLifecycle: JSON.stringify(expiry) } : {},
});

if (update === 3) {
  new cosi.Bucket("failed", { driver, deletionPolicy: "Delete" });
  new objectstorage.BucketClaim("failed", { namespace, bucketClass, protocols });
  new objectbucket.ObjectBucketClaim("uploads", {
    namespace,
    generateBucketName: "uploads",
    storageClass: new objectbucket.StorageClass("buckets", { driver, reclaimPolicy: "Delete" }),
  });
  new july.BucketRequest("july", {
    namespace,
    protocol: "s3",
    bucketClass: new july.BucketClass("july", {
      driver: new cosi.Driver("july", {
        ...driverArgs,
        contract: "cosi-2020-07",
        driverName: "stores/s3.pulumi-cosi.dev",
      }),
      protocol: "s3",
      releasePolicy: "Delete",
    }),
  });
  february.install({ group: "february.cosi.io", sourceSecretNamespace: "stores" });
  new february.Bucket("february", {
    namespace,
    requestProtocol: "s3",
    secretName: "february",
    bucketClass: new february.BucketClass("february", {
      driver: new cosi.Driver("february", {
        ...driverArgs,
        contract: "cosi-2020-02",
        driverName: "s3.pulumi-cosi.dev",
      }),
      supportedProtocols: ["s3"],
      releasePolicy: "Delete",
    }),
  });
}
