// The App components with a driver, and the Deployments that use them.
// Update 0 moves two buckets from another store, and update 1 creates the rest. The last update replaces keys and a
// bucket, renames a Secret, restores a login, removes a retained bucket, and confirms a bucket that has lost its record.
const { env } = require("node:process");
const k8s = require("@pulumi/kubernetes");
const cosi = require("pulumi-cosi");

const isFirstUpdate = env.UPDATE === "1";
const namespace = "shop";
const address = { endpoint: env.S3_DRIVER_S3_ENDPOINT, clientEndpoint: env.S3_DRIVER_CLIENT_ENDPOINT };
const oidc = { issuer: env.TOKEN_ISSUER, audience: "cosi-sts" };
const driver = new cosi.Driver("store", { s3: { ...address, credentialsFromEnv: "STORE", oidc } });
const postgres = new cosi.Driver("postgres", {
  command: ["deployment-driver-postgres"],
  contract: "deployment.v1alpha1",
});
const app = { namespace, driver, deletionPolicy: "Delete" };

// No controller runs, so nothing becomes ready and nothing collects garbage.
const annotations = { "pulumi.com/skipAwait": "true", "pulumi.com/deletionPropagationPolicy": "background" };

function deploy(name, { envFrom, podAnnotations, volumes, volumeMounts }, serviceAccountName) {
  const labels = { app: name };
  new k8s.apps.v1.Deployment(name, {
    metadata: { namespace, name, annotations },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels, annotations: podAnnotations },
        spec: { serviceAccountName, volumes, containers: [{ name, image: name, envFrom, volumeMounts }] },
      },
    },
  });
}

function keys() {
  const photos = new cosi.AppBucket("photos", {
    ...app,
    settings: { versioning: true, lifecycleRules: [{ id: "old", prefix: "tmp/", expirationDays: 30 }] },
  });
  deploy("photos", photos);
  const backups = new cosi.AppBucket("backups", {
    namespace,
    driver,
    bucketName: "backups",
    settings: { objectLock: {} },
    allowDelete: false,
    allowRetention: true,
    secretName: "backup-key",
    secretLabels: { team: "web" },
    secretLayouts: ["velero"],
  });
  const thumbnailer = new cosi.AppBucketAccess("thumbnailer", {
    bucket: photos,
    prefix: "thumbnails/",
    additionalBuckets: [{ bucket: backups, accessMode: "ro", variable: "ORIGINALS" }],
    rotation: { trigger: "first" },
  });
  deploy("thumbnailer", thumbnailer);
  new cosi.AppBucketAccess("viewer", {
    bucket: photos,
    namespace: "stores",
    accessMode: "ro",
    // The Secret's annotation goes on listing an entry that the program no longer defines.
    secretKeys: { S3_ENDPOINT_URL: "endpointUrl", ...(isFirstUpdate ? { BUCKET_PREFIX: "bucketName" } : {}) },
  });
}

function role() {
  const { metadata } = new k8s.core.v1.ServiceAccount("web", {
    metadata: { namespace, name: "web", annotations },
  });
  const serviceAccountName = metadata.name;
  deploy("uploads", new cosi.AppBucket("uploads", { ...app, serviceAccountName }), serviceAccountName);
}

function existingBuckets() {
  new cosi.AppBucket("taken", { ...app, existingBucketId: "taken", takeOwnershipFrom: "a".repeat(32) });
  new cosi.Bucket("unowned", {
    driver,
    existingBucketId: "unowned",
    takeOwnershipFrom: "none",
    deletionPolicy: "Delete",
  });
  new cosi.AppBucket("adopted", { namespace, driver, existingBucketId: "adopted" });
}

function plainS3() {
  const hosted = new cosi.AppBucket("hosted", {
    ...app,
    driver: new cosi.Driver("hosted", {
      s3: { ...address, backend: "s3", credentialsFromEnv: "PLAIN", caBundle },
    }),
    settings: { lifecycleRules: [{ id: "old", prefix: "tmp/", expirationDays: 7 }] },
    existingAccount: {
      accountId: "plain",
      accessKeyId: isFirstUpdate ? "TESTFORMERKEY" : env.PLAIN_ACCESS_KEY_ID,
      accessSecretKey: isFirstUpdate ? "test-former-secret" : env.PLAIN_SECRET_ACCESS_KEY,
      waitForPods: true,
    },
    rotation: { waitSeconds: 60 },
  });
  deploy("hosted", hosted);
}

function waitingKeys() {
  const rotation = { trigger: isFirstUpdate ? "first" : "second", overlapHours: 24 };
  const reports = new cosi.AppBucket("reports", { ...app, rotation });
  deploy("reports", reports);
  new cosi.AppBucketAccess("narrowed", {
    bucket: reports,
    prefix: "daily/",
    allowBucketListing: true,
    ...(isFirstUpdate ? { secretName: "wide" } : { allowDelete: false, deletePrefixes: ["locks/"] }),
    rotation: { overlapHours: 24 },
  });
  deploy("orders", new cosi.AppDatabase("orders", { ...app, driver: postgres, rotation }));
}

function recordedPolicies() {
  new cosi.AppDatabase("ledger", { namespace, driver: postgres, secretKeys: { DB_PASSWORD: "PGPASSWORD" } });
  if (isFirstUpdate) new cosi.Bucket("released", { driver, name: "released" });
}

// Any valid certificate. Its key was discarded.
const caBundle = `-----BEGIN CERTIFICATE-----
MIIBNDCB56ADAgECAhR5phIlHx/Mf79d0N+u1SLE+gNVWDAFBgMrZXAwDzENMAsG
A1UEAwwEdGVzdDAgFw0yNjEyMzAwODEwMThaGA8yMTI2MTIwNjA4MTAxOFowDzEN
MAsGA1UEAwwEdGVzdDAqMAUGAytlcAMhAKyhj7AUg8J6CafC8nWD9R0c3AqbRj4T
jF8+bOjHfyb/o1MwUTAdBgNVHQ4EFgQUSY3dCDnMmcHGN/YcklL6TKHxuaMwHwYD
VR0jBBgwFoAUSY3dCDnMmcHGN/YcklL6TKHxuaMwDwYDVR0TAQH/BAUwAwEB/zAF
BgMrZXADQQBFh6RV6xKdUdPRJahAOBnASIqlOHNHnbsRXKcfR70sByBZOhQeq7Zb
EvZonRjexOtcUoNKWJ8ajCU473+3E6wE
-----END CERTIFICATE-----
`;

function typedPostgres() {
  const server = new cosi.Driver("server", {
    postgres: {
      host: env.PGHOST,
      port: Number(env.PGPORT),
      sslMode: "disable",
      credentialsFromEnv: "DB",
      clientHost: "pooler.example.com",
      clientPort: 6432,
      clientSslMode: "verify-full",
    },
  });
  const invoices = new cosi.AppDatabase("invoices", {
    ...app,
    driver: server,
    databaseName: "invoices",
    extensions: ["pgcrypto"],
    connectionLimit: isFirstUpdate ? 20 : 30,
    dropOnDelete: true,
    caBundle,
  });
  deploy("invoices", invoices);
  const rotation = { trigger: isFirstUpdate ? "first" : "second" };
  new cosi.AppDatabaseAccess("analyst", { database: invoices, accessMode: "ro" });
  new cosi.AppDatabaseAccess("auditor", { database: invoices, accessMode: "connect" });
  new cosi.AppDatabaseAccess("importer", { database: invoices, namespace: "stores", rotation });
  // The first login of each owns a table. The rotation leaves an heir of one, and a waiting login of the other.
  new cosi.AppDatabaseAccess("tenant", { database: invoices, accessMode: "connect", rotation });
  new cosi.AppDatabaseAccess("guest", {
    database: invoices,
    accessMode: "connect",
    rotation: { ...rotation, overlapHours: 24 },
  });
  // Its first login owns a view and has a row policy, so the rotation leaves a restricted heir.
  new cosi.AppDatabaseAccess("restricted", { database: invoices, accessMode: "ro", rotation });
}

// Self-signed for the role "certified". Only the sandbox's server trusts it.
const clientCertificate = `-----BEGIN CERTIFICATE-----
MIIBPjCB8aADAgECAhR3+MOKjdUVdrHID6qrG9XvoFdlkDAFBgMrZXAwFDESMBAG
A1UEAwwJY2VydGlmaWVkMCAXDTI3MDEwMjAyNDcwN1oYDzIxMjYxMjA5MDI0NzA3
WjAUMRIwEAYDVQQDDAljZXJ0aWZpZWQwKjAFBgMrZXADIQDB0AC/6o0miFwDzR4B
bQuL4IWz7LLgGULqK5fsjdZxPqNTMFEwHQYDVR0OBBYEFFnwEH7U6STbXS88gcBY
2/sDcB9sMB8GA1UdIwQYMBaAFFnwEH7U6STbXS88gcBY2/sDcB9sMA8GA1UdEwEB
/wQFMAMBAf8wBQYDK2VwA0EA7aMtneuJqibl5VEPZB+o10g6K2TerSSnQHZljG4l
u4bWl309bLjFCl11AzeyBsr07zoqhZtB/nFJHvCEfBNIBw==
-----END CERTIFICATE-----
`;
const clientKey = `-----BEGIN PRIVATE KEY-----
MC4CAQAwBQYDK2VwBCIEIDzWQm4aCs+eFaeR6eJ9k7TPoykRjgTZ2Nh1s4BEXfAS
-----END PRIVATE KEY-----
`;

function certifiedAdministrator() {
  const login = { user: "certified", clientCertificate, clientKey };
  const client = { clientHost: "db.example.com", clientPort: 5432 };
  const server = new cosi.Driver("certified", {
    postgres: { host: env.PGHOST, port: Number(env.PGPORT), sslMode: "require", ...login, ...client },
  });
  new cosi.AppDatabase("payments", { ...app, driver: server });
}

function services() {
  const [minio, database] = ["minio", "postgres"].map((name) => ({ namespace: "kube-public", name }));
  const store = new cosi.Driver("cluster-store", {
    s3: {
      service: { ...minio, port: "api" },
      credentialsFromSecret: { ...minio, accessKeyIdKey: "username", secretAccessKeyKey: "password" },
      caFromSecret: minio,
    },
  });
  const server = new cosi.Driver("cluster-server", {
    postgres: { service: { ...database, port: 5432 }, credentialsFromSecret: database, sslMode: "disable" },
  });
  const media = new cosi.AppBucket("media", { ...app, driver: store });
  const catalog = new cosi.AppDatabase("catalog", { ...app, driver: server });
  deploy("catalog", cosi.podInputs([media, { component: catalog, prefix: "CATALOG_" }]));
}

function adoptedSecret() {
  const rotation = { everyDays: 36_500, whenInUse: "keep", waitSeconds: 60 };
  new cosi.AppBucket("legacy", { ...app, adoptSecret: true, restartWorkloads: true, rotation });
}

function notifications() {
  const notification = { target: env.NOTIFICATION_TARGET, events: ["s3:ObjectCreated:*"], suffix: ".png" };
  new cosi.Bucket("events", {
    driver,
    name: "events",
    deletionPolicy: "Delete",
    settings: { notifications: [notification] },
  });
}

function replacedBucket() {
  new cosi.Bucket("replaced", { driver, parameters: isFirstUpdate ? {} : { emptyOnDelete: "true" } });
}

function unusedAlias() {
  new cosi.Bucket("aliased", { driver }, { aliases: [{ name: "never-deployed" }] });
}

function ownedDatabase() {
  new cosi.AppDatabase("gallery", { ...app, driver: postgres, ownsDatabase: true });
}

// The last update removes the owner and moves its adopter, which retains the bucket.
function formerAdoption() {
  const owner = isFirstUpdate && new cosi.Bucket("owner", { driver, name: "left", deletionPolicy: "Delete" });
  new cosi.Bucket("adopter", { driver, existingBucketId: owner ? owner.bucketId : "next" });
}

function lateBucket() {
  driver.driverName.apply(() => new cosi.Bucket("late", { driver, deletionPolicy: "Delete" }));
}

// Another tool fills the bucket's tags before the last update, which leaves no tag for the recorded policy.
function fullTags() {
  new cosi.Bucket("tagged", { driver, name: "tagged", deletionPolicy: isFirstUpdate ? "Delete" : "Retain" });
}

function confirmedBucket() {
  const bucket = new cosi.Bucket("confirmed", { driver, name: "confirmed" });
  if (!isFirstUpdate) new cosi.BucketAccess("confirmed", { bucket });
}

// The login returns with another mode, and so with another lineage, which takes the first one's role.
function restoredLogin() {
  const database = new cosi.AppDatabase("stock", { ...app, driver: postgres });
  const accessMode = env.UPDATE === "0" ? "connect" : "ro";
  if (!isFirstUpdate) new cosi.AppDatabaseAccess("restored", { database, accessMode });
}

restoredLogin();
new cosi.BucketAccess("followed", { bucket: new cosi.Bucket("followed", { driver, name: "followed" }) });
const moved = new cosi.Bucket("moved", { driver, name: "moved" });
if (env.UPDATE !== "0") {
  // The access has not moved, so only the bucket's state tells `status` why the ownership record is missing.
  new cosi.BucketAccess("moved", { bucket: moved });
  new cosi.AppBucket("elsewhere", { ...app, kubeconfig: "kubeconfig.json" });
  keys();
  role();
  existingBuckets();
  plainS3();
  waitingKeys();
  recordedPolicies();
  typedPostgres();
  certifiedAdministrator();
  services();
  adoptedSecret();
  notifications();
  replacedBucket();
  unusedAlias();
  confirmedBucket();
  ownedDatabase();
  formerAdoption();
  lateBucket();
  fullTags();
}
