import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import type { S3 } from "@aws-sdk/client-s3";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../provider/kubernetes/object";
import { directFetch } from "../../../tools/local/direct-fetch";
import { storeCredentials, withEndpoint } from "../../../tools/local/example-store";
import { startLocalStore } from "../../../tools/local/store";
import { driverEnvironment } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { movingIn } from "../../support/docs/moving-in";
import { Page } from "../../support/docs/page";
import { Cluster } from "../../support/kubernetes/cluster";
import { programWithTsNode } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { allowed, assertWorks } from "../../support/stores/probes";
import { skipIfUnavailable, startStoreOrSkip } from "../../support/stores/start-or-skip";

const cli = path.resolve(__dirname, "../../../dist/cli/main.js");

describe("docs/recipes.md", function () {
  this.timeout(300_000);
  const page = new Page("docs/recipes.md");
  const cleanups: (() => Promise<void>)[] = [];
  let cluster: Cluster;
  let admin: S3;
  let seaweedfsAdmin: S3;
  let env: Record<string, string>;
  let stack: Stack;

  before(async function () {
    const seaweedfs = await startStoreOrSkip(this, "seaweedfs");
    cleanups.unshift(() => seaweedfs.stop());
    seaweedfsAdmin = s3Client(seaweedfs);
    const variables = { MINIO_API_CORS_ALLOW_ORIGIN: "https://shop.example.org" };
    const store = await skipIfUnavailable(
      this,
      "minio",
      startLocalStore("minio", undefined, undefined, variables),
    );
    cleanups.unshift(() => store.stop());
    cluster = await Cluster.start({ controllerManager: false });
    cleanups.unshift(() => cluster.stop());
    await cluster.createNamespace("shop");

    admin = s3Client(store);
    for (const Bucket of ["invoices", "scans"]) await admin.createBucket({ Bucket });
    await admin.putObject({ Bucket: "invoices", Key: "2025.pdf", Body: "paid" });
    await admin.putBucketVersioning({ Bucket: "scans", VersioningConfiguration: { Status: "Enabled" } });

    env = {
      ...driverEnvironment(store),
      ...storeCredentials(store),
      ...cluster.variables,
      ...programWithTsNode,
      SEAWEEDFS_ACCESS_KEY_ID: seaweedfs.accessKeyId,
      SEAWEEDFS_SECRET_ACCESS_KEY: seaweedfs.secretAccessKey,
    };
    const [source = "", ...others] = page.programs();
    assert.deepEqual(others, []);
    const adoption = movingIn.blocks("ts").find((block) => block.includes('existingBucketId: "invoices"'));
    assert.ok(adoption !== undefined);
    stack = await createStack(
      withEndpoint(source + adoption, store).replace("https://seaweedfs.example.com", seaweedfs.endpoint),
    );
    assert.doesNotMatch(await stack.up(), /warning(?!.*LoopbackEndpoint)/i);
  });

  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  async function createStack(source: string): Promise<Stack> {
    const created = await Stack.create({ source }, env);
    cleanups.unshift(() => created.remove());
    return created;
  }

  /** Everything that a workload knows from its Secret. */
  async function workload(secret: string, bucketVariable = "BUCKET_NAME") {
    const variables = decoded(secretFormat, await cluster.get(secretKind, secret, "shop"));
    const read = (name: string) => variables[name] ?? assert.fail(`${secret} has no ${name}`);
    const key = {
      bucket: read(bucketVariable),
      endpoint: read("AWS_ENDPOINT_URL_S3"),
      region: read("AWS_REGION"),
      accessKeyId: read("AWS_ACCESS_KEY_ID"),
      secretAccessKey: read("AWS_SECRET_ACCESS_KEY"),
    };
    return { key, s3: s3Client(key), Bucket: key.bucket };
  }

  async function textOf(s3: S3, object: { Bucket: string; Key: string; VersionId?: string | undefined }) {
    return (await s3.getObject(object)).Body?.transformToString();
  }

  it("keeps a backup that its key overwrites or tries to delete", async () => {
    const { s3, Bucket } = await workload("backups");
    const object = { Bucket, Key: "monday.tar" };
    const { VersionId } = await s3.putObject({ ...object, Body: "data" });
    await s3.putObject({ ...object, Body: "garbage" });
    const attempts = await allowed({
      delete: () => s3.deleteObject(object),
      deleteVersion: () => s3.deleteObject({ ...object, VersionId }),
      suspend: () => s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: "Suspended" } }),
    });
    assert.deepEqual(attempts, []);
    assert.equal(await textOf(s3, { ...object, VersionId }), "data");
    const { Rules } = await admin.getBucketLifecycleConfiguration({ Bucket });
    assert.equal(Rules?.[0]?.NoncurrentVersionExpiration?.NoncurrentDays, 30);
  });

  it("opens the log system's three buckets, and no other, with one key", async () => {
    for (const name of ["chunks", "ruler", "admin"]) {
      const { key } = await workload("loki", `BUCKET_NAME_${name.toUpperCase()}`);
      assert.ok(key.bucket.startsWith(`${name}-`), key.bucket);
      await assertWorks(key);
    }
    const { s3 } = await workload("loki");
    assert.deepEqual(await allowed({ list: () => s3.listObjectsV2({ Bucket: "invoices" }) }), []);
  });

  async function assertLimitsUploads(secret: string, reader: S3): Promise<void> {
    const { s3, key, Bucket } = await workload(secret);
    const presign = async (method: string, Key: string) => {
      const url = new URL(`${key.endpoint}/${Bucket}/${Key}`);
      const { protocol, hostname, host, pathname } = url;
      const headers = { host, "X-Amz-Content-Sha256": "UNSIGNED-PAYLOAD" };
      const signer = (await s3.config.signer()) as unknown as { presign(request: object): Promise<unknown> };
      const request = { method, protocol, hostname, path: pathname, headers };
      const { query } = (await signer.presign(request)) as { query: Record<string, string> };
      url.search = new URLSearchParams(query).toString();
      return url;
    };
    const url = await presign("PUT", "incoming/cat.jpg");
    const allowedOrigin = async (origin: string) => {
      const headers = { origin, "access-control-request-method": "PUT" };
      return (await directFetch(url, { method: "OPTIONS", headers })).headers.get(
        "access-control-allow-origin",
      );
    };
    assert.equal(await allowedOrigin("https://shop.example.org"), "https://shop.example.org");
    assert.equal(await allowedOrigin("https://other.example.org"), null);

    const upload = { method: "PUT", body: "meow" };
    assert.equal((await directFetch(url, upload)).status, 200);
    assert.equal(await textOf(reader, { Bucket, Key: "incoming/cat.jpg" }), "meow");
    assert.equal((await directFetch(await presign("PUT", "cat.jpg"), upload)).status, 403);
    assert.equal((await directFetch(await presign("GET", "incoming/cat.jpg"))).status, 403);
  }

  it("limits a browser's presigned upload to the origin and the prefix on MinIO", () =>
    assertLimitsUploads("uploads", admin));

  it("limits a browser's presigned upload to the origin and the prefix on SeaweedFS", () =>
    assertLimitsUploads("avatars", seaweedfsAdmin));

  it("lets anyone download the assets, but not list or write them", async () => {
    const { s3, key, Bucket } = await workload("assets");
    await s3.putObject({ Bucket, Key: "logo.svg", Body: "<svg/>" });
    const url = `${key.endpoint}/${Bucket}`;
    assert.equal(await (await directFetch(`${url}/logo.svg`)).text(), "<svg/>");
    assert.equal((await directFetch(url)).status, 403);
    assert.equal((await directFetch(`${url}/logo.svg`, { method: "PUT", body: "defaced" })).status, 403);
  });

  it("takes over existing buckets without changing or deleting them", async () => {
    const command = new Page("docs/inventory.md").commands().find((one) => one.includes("--adopt")) ?? "";
    const args = command.replace("node_modules/.bin/pulumi-cosi ", "").split(" ");
    execFileSync(process.execPath, [cli, ...args], { cwd: stack.folder, env });
    const source = fs.readFileSync(path.join(stack.folder, "adopted", "index.ts"), "utf8");
    assert.match(source, /existingBucketId: "scans",\s+settings: \{\s+versioning: true/);
    const adopted = await createStack(source);
    assert.doesNotMatch(await adopted.up(), /warning/i);
    await adopted.destroy();
    assert.equal((await admin.getBucketVersioning({ Bucket: "scans" })).Status, "Enabled");

    const { s3, Bucket } = await workload("invoices");
    assert.equal(await textOf(s3, { Bucket, Key: "2025.pdf" }), "paid");
    assert.deepEqual(await allowed({ put: () => s3.putObject({ Bucket, Key: "forged", Body: "x" }) }), []);
  });

  it("gives a team's bucket the component's name, versioning and tag", async () => {
    const { key, Bucket } = await workload("reports");
    assert.equal(Bucket, "shop-test-reports");
    await assertWorks(key);
    assert.equal((await admin.getBucketVersioning({ Bucket })).Status, "Enabled");
    const { TagSet } = await admin.getBucketTagging({ Bucket });
    assert.equal(TagSet?.find(({ Key }) => Key === "team")?.Value, "shop");
  });
});
