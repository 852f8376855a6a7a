// Records the fixtures of a release. See README.md.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { decoded, secretFormat } from "../../provider/kubernetes/data-object-format";
import { configMapKind, namespaceKind, secretKind } from "../../provider/kubernetes/object";
import type * as crds from "../../provider/resources/kubernetes/custom-resource-definitions";
import * as objectbucket from "../../provider/models/objectbucket/kinds";
import * as objectstorage from "../../provider/models/objectstorage-v1alpha1/kinds";
import type { StoreName } from "../../tools/local/store";
import { startFaultProxy } from "../drivers/s3/support/fault-proxy";
import { leaveDataCommand, runPrintedCommand } from "../support/leave-data";
import { configMapOf, obcOf, obOf, rookClaim, secretOf } from "../support/models/objectbucket/rook-claim";
import { query } from "../support/drivers/postgres-query";
import { describeApi } from "./api/describe-api";
import { writeReleasedApi } from "./api/released";
import { formatReport } from "./api/report";
import { recordExistingLogins, recordSidecar } from "./recording/drivers";
import { deployHistories } from "./recording/histories";
import { deployAndMove } from "./recording/moved";
import { startPod } from "./recording/workloads";
import { Checkout } from "./support/checkout";
import { DatabaseServer } from "./support/database-server";
import { provisionBuckets, provisionDatabases, startPostgresDriver, startS3Driver } from "./support/drivers";
import { Fixtures, type StackFixture } from "./support/fixtures";
import { ObjectStore } from "./support/object-store";
import { Sandbox } from "./support/sandbox";

const parts: Readonly<Record<string, (release: Checkout, fixtures: Fixtures) => Promise<void>>> = {
  async complete(release, fixtures) {
    const sandbox = await startSandbox(release, "complete");
    await createClasses(release, sandbox, { platform: "Delete" }, "platform");
    await createExistingResources(sandbox);
    await sandbox.stack.up({ UPDATE: "1" });
    await upLeavingData(sandbox);
    fixtures.write("complete", await recordStack(release, sandbox));
  },

  async controller(release, fixtures) {
    const sandbox = await startSandbox(release, "controller");
    await createClasses(release, sandbox, { gold: "Delete", safe: "Retain" }, "keys");
    await sandbox.startController();
    await sandbox.stack.up({ UPDATE: "1" });
    await sandbox.stack.up();
    fixtures.write("controller", await recordStack(release, sandbox));
  },

  async apps(release, fixtures) {
    const sandbox = await startSandbox(release, "apps", "minio");
    await moveBuckets(sandbox);
    // A stable role outlives its last login only if something refers to it.
    const { resources } = (await sandbox.exportState()).deployment;
    const role = resources.find(({ urn }) => urn.endsWith(":AppDatabaseAccess::restored"))?.outputs?.[
      "roleName"
    ];
    await query(sandbox.databases.server, `CREATE ROLE staff ROLE "${String(role)}"`);
    await query(sandbox.databases.server, "CREATE ROLE certified LOGIN SUPERUSER");
    const otherStack = await startS3Driver(release, sandbox.store.environment);
    await otherStack.create("taken");
    await otherStack.stop();
    for (const Bucket of ["unowned", "adopted", "next"]) await sandbox.store.s3.createBucket({ Bucket });
    // A bucket that has data when it is taken gets the policy `Inherited`. Fixtures hold no objects.
    const object = { Bucket: "unowned", Key: "data" };
    await sandbox.store.s3.putObject({ ...object, Body: "data" });
    const client = await sandbox.cluster.client();
    await client.create(secretKind, {
      metadata: { namespace: "shop", name: "legacy" },
      stringData: { AWS_ACCESS_KEY_ID: "TESTLEGACYKEY", THUMBNAIL_SIZE: "256" },
    });
    // The first key of the hosted store is made up.
    await sandbox.stack.up({ UPDATE: "1", PULUMI_COSI_VERIFY_CREDENTIALS: "false" });
    await sandbox.store.s3.deleteObject(object);
    await createObjectsOfLogins(sandbox);
    await sandbox.store.s3.deleteBucketTagging({ Bucket: "confirmed" });
    await fillTags(sandbox, "tagged");
    await upLeavingData(sandbox, { PULUMI_COSI_ACCEPT_BUCKET: "confirmed" });
    fixtures.write("apps", await recordStack(release, sandbox));
  },

  async histories(release, fixtures) {
    const sandbox = await startSandbox(release, "histories", "minio");
    await deployHistories(release, sandbox);
    fixtures.write("histories", await recordStack(release, sandbox));
  },

  async moved(release, fixtures) {
    const sandbox = await startSandbox(release, "moved", "minio");
    await createClasses(release, sandbox, { gold: "Delete" }, "keys");
    await deployAndMove(release, sandbox);
    fixtures.write("moved", await recordStack(release, sandbox));
  },

  minio: (release, fixtures) => recordProgram(release, fixtures, "minio"),
  garage: (release, fixtures) => recordProgram(release, fixtures, "garage"),
  ceph: (release, fixtures) => recordProgram(release, fixtures, "ceph"),
  plugin: (release, fixtures) => recordProgram(release, fixtures, "plugin"),

  async interrupted(release, fixtures) {
    const sandbox = await startSandbox(release, "interrupted");
    const proxy = await startFaultProxy(sandbox.store.server.endpoint);
    const up = ["up", "--yes", "--skip-preview", "--continue-on-error"];
    const update = (UPDATE: string) => ({ UPDATE, S3_DRIVER_S3_ENDPOINT: proxy.endpoint });
    await sandbox.stack.succeed(up, update("1"));
    const removePod = await startPod(sandbox, "not-revoked");
    proxy.actionFor = (request) => (isRevoke(request) ? "refuse" : "pass");
    await sandbox.stack.fail(up, update("2"));
    proxy.actionFor = (request) =>
      isRevoke(request) || isTagging(request) || isLifecycleWrite(request)
        ? "refuse"
        : request.action === "CreateAccessKey"
          ? "lose reply"
          : "pass";
    await sandbox.stack.fail(up, update("3"));
    await removePod();
    proxy.actionFor = () => "pass";
    await sandbox.store.s3.putBucketLifecycleConfiguration({
      Bucket: "drifted",
      LifecycleConfiguration: {
        Rules: [{ ID: "old", Status: "Enabled", Filter: { Prefix: "tmp/" }, Expiration: { Days: 60 } }],
      },
    });
    await sandbox.stack.succeed(
      ["refresh", "--yes", "--skip-preview", "--target", "**::drifted"],
      update("3"),
    );
    await proxy.stop();
    fixtures.write("interrupted", await recordStack(release, sandbox));
  },

  async drivers(release, fixtures) {
    const [store, databases] = await Promise.all([ObjectStore.start(), DatabaseServer.start()]);
    const proxy = await startFaultProxy(store.server.endpoint);
    const s3 = await startS3Driver(release, { ...store.environment, S3_DRIVER_S3_ENDPOINT: proxy.endpoint });
    await store.iam.createUser({ UserName: "alice" });
    await provisionBuckets(s3);
    proxy.actionFor = (request) => (isTagging(request) ? "refuse" : "pass");
    await assert.rejects(s3.create("unfinished"));

    const postgres = await startPostgresDriver(release, databases.environment);
    await provisionDatabases(postgres);
    // Revoking an account that owns a table leaves a role with a record of its own.
    await postgres.grant("sessions", "former");
    await query(
      databases.server,
      "CREATE TABLE carts (id int); ALTER TABLE carts OWNER TO former",
      "sessions",
    );
    await postgres.revoke("sessions", "former");

    fixtures.write("drivers", {
      store: await store.capture(),
      databases: await databases.capture(),
      sidecar: await recordSidecar(release),
      existing: await recordExistingLogins(release),
    });
    for (const running of [s3, postgres, proxy, store, databases]) await running.stop();
  },

  async api(release, fixtures) {
    writeReleasedApi(
      fixtures.version,
      formatReport(await describeApi(release, fixtures.providers(), { compact: true })),
    );
  },
};

/** Runs an update in which resources switch to other data, which needs each move in the configuration. */
async function upLeavingData({ stack }: Sandbox, variables?: Record<string, string>): Promise<void> {
  const commands = new Set<string>();
  for (;;) {
    const { text } = await stack.run(["preview"], variables);
    const printed = new Set(text.match(new RegExp(leaveDataCommand, "g"))).difference(commands);
    if (printed.size === 0) break;
    for (const command of printed) {
      commands.add(command);
      await runPrintedCommand(stack, command);
    }
  }
  await stack.up(variables);
  if (commands.size > 0) await stack.succeed(["config", "rm", "cosi:leaveData"]);
}

/** Gives a bucket as many tags as MinIO allows. */
async function fillTags({ store }: Sandbox, Bucket: string): Promise<void> {
  const { TagSet: present = [] } = await store.s3.getBucketTagging({ Bucket });
  const TagSet = present.filter(({ Key }) => Key !== "cosi-origin");
  while (TagSet.length < 50) TagSet.push({ Key: `tag-${TagSet.length}`, Value: "set" });
  await store.s3.putBucketTagging({ Bucket, Tagging: { TagSet } });
}

/** Gives objects to the logins that the next update of the `apps` program rotates, so that they leave heirs. */
async function createObjectsOfLogins({ cluster, databases }: Sandbox): Promise<void> {
  const client = await cluster.client();
  const entry = async (name: string, key: string) => {
    const secret = (await client.get(secretKind, { namespace: "shop", name })) ?? assert.fail(name);
    return decoded(secretFormat, secret)[key] ?? assert.fail(`${name} has no ${key}`);
  };
  const run = (sql: string) => query(databases.server, sql, "invoices");
  for (const name of ["tenant", "guest"])
    await run(`CREATE TABLE ${name} (id int); ALTER TABLE ${name} OWNER TO "${await entry(name, "PGUSER")}"`);

  const [{ admin }] = (await run(
    `SELECT roleid::regrole::text AS admin FROM pg_auth_members
      WHERE member = '"${await entry("invoices", "PGUSER")}"'::regrole AND roleid::regrole::text LIKE '"deployment-admin-%'`,
  )) as [{ admin: string }];
  await run(
    `CREATE TABLE ledger (id int); ALTER TABLE ledger OWNER TO ${admin};
      ALTER TABLE ledger ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
      CREATE POLICY few ON ledger AS RESTRICTIVE TO "${await entry("restricted", "DATABASE_ROLE")}" USING (id < 3);
      CREATE VIEW report AS TABLE ledger; ALTER VIEW report OWNER TO "${await entry("restricted", "PGUSER")}"`,
  );
}

function isTagging({ method, url }: { method: string; url: string }): boolean {
  return method === "PUT" && url.includes("tagging");
}

function isLifecycleWrite({ method, url }: { method: string; url: string }): boolean {
  return method === "PUT" && url.includes("lifecycle");
}

function isRevoke({ action }: { action: string | undefined }): boolean {
  return action === "DeleteAccessKey" || action === "DeleteUserPolicy";
}

async function recordProgram(
  release: Checkout,
  fixtures: Fixtures,
  name: "minio" | "garage" | "ceph" | "plugin",
): Promise<void> {
  const sandbox = await (name === "plugin"
    ? startSandbox(release, name, "minio")
    : startSandbox(release, "store", name));
  await sandbox.stack.up();
  fixtures.write(name, await recordStack(release, sandbox));
}

async function startSandbox(release: Checkout, program: string, store?: StoreName): Promise<Sandbox> {
  const source = fs.readFileSync(path.join(__dirname, "programs", `${program}.cjs`), "utf8");
  const sandbox = await Sandbox.start(release, source, store);
  const client = await sandbox.cluster.client();
  for (const name of ["shop", "stores"]) await client.create(namespaceKind, { metadata: { name } });
  return sandbox;
}

/** Installs the CRDs and the classes that a program refers to by name. */
async function createClasses(
  release: Checkout,
  { cluster }: Sandbox,
  policies: Readonly<Record<string, string>>,
  accessClass: string,
): Promise<void> {
  const module = release.resolve("pulumi-cosi/provider/kubernetes/custom-resource-definitions");
  const { provider } = (await import(module)) as typeof crds;
  const { kubeconfig } = cluster.plane;
  for (const model of [objectbucket.modelName, objectstorage.modelName]) {
    await provider.create({ kubernetes: { kubeconfig }, model, owner: "organization/base/test" });
  }
  const client = await cluster.client();
  const driverName = "s3.pulumi-cosi.dev";
  const provisioner = "rook-ceph.ceph.rook.io/bucket";
  for (const [name, policy] of Object.entries(policies)) {
    const metadata = { name };
    await client.create(objectstorage.bucketClassKind, { metadata, driverName, deletionPolicy: policy });
    await client.create(objectbucket.storageClassKind, { metadata, provisioner, reclaimPolicy: policy });
  }
  const metadata = { name: accessClass };
  await client.create(objectstorage.bucketAccessClassKind, {
    metadata,
    driverName,
    authenticationType: "Key",
  });
}

/** Creates two buckets in another store, and accepts copies without ownership records in the sandbox's. */
async function moveBuckets({ stack, store }: Sandbox): Promise<void> {
  const update = { UPDATE: "0" };
  const former = await ObjectStore.start("minio");
  await stack.up({ ...update, ...former.environment, ...former.programEnvironment });
  await former.stop();
  for (const Bucket of ["moved", "followed"]) await store.s3.createBucket({ Bucket });
  const output = await stack.fail(["up", "--yes", "--skip-preview"], update);
  const [, accepted = assert.fail(output)] = /PULUMI_COSI_ACCEPT_STORE=([\w,]+)/.exec(output) ?? [];
  await stack.up({ ...update, PULUMI_COSI_ACCEPT_STORE: accepted });
}

/** Creates what the program adopts: two buckets, a database, a Secret, and a claim as Rook writes it. */
async function createExistingResources({ cluster, store, databases }: Sandbox): Promise<void> {
  const { objectBucketClaimKind, objectBucketKind } = objectbucket;
  for (const Bucket of ["archive", "from-rook"]) await store.s3.createBucket({ Bucket });
  await query(databases.server, "CREATE DATABASE legacy");
  const client = await cluster.client();
  await client.create(secretKind, {
    metadata: { namespace: "stores", name: "archive" },
    stringData: { AWS_ACCESS_KEY_ID: "TESTARCHIVEKEY", AWS_SECRET_ACCESS_KEY: "test-archive-secret" },
  });
  const unbound = { ...rookClaim, bucketName: "from-rook", uid: "" };
  const { metadata } = await client.create(objectBucketClaimKind, obcOf(unbound));
  const claim = { ...unbound, uid: metadata.uid ?? "" };
  const bucket = await client.create(objectBucketKind, obOf(claim));
  await client.patchStatus(objectBucketClaimKind, metadata, { phase: "Bound" });
  await client.patchStatus(objectBucketKind, bucket.metadata, { phase: "Bound" });
  await client.create(secretKind, secretOf(claim));
  await client.create(configMapKind, configMapOf(claim));
}

/** Saves a stack and the results of the release's own commands on it, then stops the sandbox. */
async function recordStack(release: Checkout, sandbox: Sandbox): Promise<StackFixture> {
  const snapshot = await sandbox.capture();
  let afterUp = await sandbox.inventory();
  const preview = await sandbox.preview();
  await sandbox.refresh();
  const previewAfterRefresh = await sandbox.preview();
  await sandbox.importState(snapshot.state);
  await sandbox.stack.destroy();
  const afterDestroy = await sandbox.inventory();
  await sandbox.stop();
  if (preview.length > 0) {
    const copy = await Sandbox.restore(release, snapshot);
    await copy.stack.up();
    afterUp = await copy.inventory();
    await copy.stop();
  }
  return { ...snapshot, expected: { preview, previewAfterRefresh, afterUp, afterDestroy } };
}

async function main([folder, version = "", ...selected]: readonly string[]): Promise<void> {
  if (folder === undefined || !/^\d+\.\d+\.\d+$/.test(version) || selected.some((name) => !(name in parts))) {
    throw new Error(
      `Usage: npm run generate:fixtures -- <built checkout> <version> [${Object.keys(parts).join("|")} ...]`,
    );
  }
  const release = new Checkout(folder);
  const git = (...args: string[]): string =>
    execFileSync("git", ["--no-optional-locks", ...args], { cwd: release.root, encoding: "utf8" });
  if (git("status", "--porcelain") !== "")
    throw new Error(`${folder} has uncommitted changes. Use a clean checkout.`);
  const fixtures = new Fixtures(version);
  const [commitFile, commit] = [path.join(fixtures.folder, "commit"), git("rev-parse", "HEAD")];
  if (fs.existsSync(commitFile) && fs.readFileSync(commitFile, "utf8") !== commit) {
    throw new Error(
      `Version ${fixtures.version} was recorded from another commit. Check out the one in ${commitFile}.`,
    );
  }
  fs.mkdirSync(fixtures.folder, { recursive: true });
  fs.writeFileSync(commitFile, commit);
  for (const [name, record] of Object.entries(parts)) {
    if (selected.length > 0 && !selected.includes(name)) continue;
    await record(release, fixtures);
    console.log(`Recorded ${name} for ${fixtures.version}`);
  }
}

main(process.argv.slice(2)).catch((error: unknown) => {
  console.error(error);
  // Exiting also stops the servers.
  process.exit(1);
});
