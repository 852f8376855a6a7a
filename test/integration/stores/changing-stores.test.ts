import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { LocalStore } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { Page } from "../../support/docs/page";
import { Stack } from "../../support/stack";
import { assertDenied, assertWorks } from "../../support/stores/probes";
import { skipIfUnavailable, startStoreOrSkip } from "../../support/stores/start-or-skip";
import type { Grant } from "../../support/stores/store-driver";

const [snippet = ""] = new Page("docs/stores.md").blocks("ts").filter((text) => text.includes("rcloneConf"));
const [nextBucket = "", ...copyKeys] = snippet.split("\n");

const header = `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const keyOf = (bucket: cosi.Bucket, { endpoint, region, accessKeyId, accessSecretKey }: cosi.BucketAccess) =>
  ({ bucket: bucket.bucketId, endpoint, region, accessKeyId, secretAccessKey: accessSecretKey });
`;

const onMinio = ({ endpoint }: LocalStore, deletionPolicy: string) => `
const minio = new cosi.Driver("minio", { s3: { endpoint: "${endpoint}", credentialsFromEnv: "MINIO" } });
const photos = new cosi.Bucket("photos", {
  driver: minio, deletionPolicy: "${deletionPolicy}", settings: { versioning: true, emptyOnDelete: true },
});
const app = new cosi.BucketAccess("app", { bucket: photos });
export const workload = keyOf(photos, app);
`;

const onGarage = ({ endpoint, admin }: LocalStore) => `
const garage = new cosi.Driver("garage", {
  s3: { endpoint: "${endpoint}", adminEndpoint: "${admin?.endpoint ?? ""}", credentialsFromEnv: "GARAGE" },
});
${nextBucket}
`;

const switched = `
export const workload = keyOf(next, new cosi.BucketAccess("app", { bucket: next }));
`;

describe("changing stores from MinIO to Garage", function () {
  this.timeout(300_000);
  const cleanup: (() => Promise<void>)[] = [];
  after(async () => {
    for (const step of cleanup) await step();
  });

  it("copies the objects with rclone, switches the workload and retains the old bucket", async function () {
    const rclone = await skipIfUnavailable(this, "rclone", provideTool("rclone"));
    const minio = await startStoreOrSkip(this, "minio");
    cleanup.unshift(minio.stop);
    const garage = await startStoreOrSkip(this, "garage");
    cleanup.unshift(garage.stop);
    const stack = await Stack.create(
      { source: header + onMinio(minio, "Delete") },
      {
        MINIO_ACCESS_KEY_ID: minio.accessKeyId,
        MINIO_SECRET_ACCESS_KEY: minio.secretAccessKey,
        GARAGE_ADMIN_TOKEN: garage.admin?.token ?? "",
        PULUMI_NODEJS_TRANSPILE_ONLY: "true",
      },
    );
    cleanup.unshift(() => stack.remove());
    await stack.up();
    const before = (await stack.outputs())["workload"] as Grant;
    const write = (Key: string, Body: string, more = {}) =>
      s3Client(before).putObject({ Bucket: before.bucket, Key, Body, ...more });
    const headers = { ContentType: "image/png", CacheControl: "max-age=60", Metadata: { camera: "one" } };
    await write("2024/a b.png", "first version");
    await write("2024/a b.png", "second version", { ...headers, Tagging: "keep=yes" });
    await write("empty/", "");
    await write("deleted-later", "data");

    stack.write(header + onMinio(minio, "Retain") + onGarage(garage) + copyKeys.join("\n"));
    await stack.up();
    const config = join(stack.folder, "rclone.conf");
    writeFileSync(config, String((await stack.outputs())["rcloneConf"]), { mode: 0o600 });
    const run = (...args: string[]) =>
      promisify(execFile)(rclone.path, [`--config=${config}`, ...args], {
        env: { HOME: stack.folder, AWS_EC2_METADATA_DISABLED: "true" },
      });
    await run("sync", "--metadata", "old-bucket:", "new-bucket:");
    await write("late", "written during the copy");
    await s3Client(before).deleteObject({ Bucket: before.bucket, Key: "deleted-later" });
    await assert.rejects(run("check", "--download", "old-bucket:", "new-bucket:"), /2 differences found/);
    await run("sync", "--metadata", "old-bucket:", "new-bucket:");
    await run("check", "--download", "old-bucket:", "new-bucket:");
    await run("copyto", "old-bucket:2024/a b.png", "new-bucket:without-metadata");
    await assert.rejects(run("deletefile", "--retries=1", "old-bucket:late"), /AccessDenied/);

    stack.write(header + onGarage(garage) + switched);
    await stack.up();
    const after = (await stack.outputs())["workload"] as Grant;
    assert.equal(after.endpoint, garage.endpoint);
    await assertWorks(after);
    await assertDenied(before);

    // The check passed, although the folder marker, the earlier version and the tags are not in the copy.
    const [copy, Bucket] = [s3Client(after), after.bucket];
    const { Contents = [] } = await copy.listObjectsV2({ Bucket });
    assert.deepEqual(
      Contents.map(({ Key }) => Key),
      ["2024/a b.png", "late", "without-metadata"],
    );
    const photo = await copy.getObject({ Bucket, Key: "2024/a b.png" });
    assert.equal(await photo.Body?.transformToString(), "second version");
    assert.deepEqual(
      [photo.ContentType, photo.CacheControl, photo.Metadata?.["camera"], photo.TagCount],
      ["image/png", "max-age=60", "one", undefined],
    );
    const bare = await copy.headObject({ Bucket, Key: "without-metadata" });
    assert.deepEqual([bare.CacheControl, bare.Metadata?.["camera"]], [undefined, undefined]);

    const retained = s3Client(minio);
    const { Versions = [] } = await retained.listObjectVersions({ Bucket: before.bucket });
    assert.deepEqual(
      Versions.map(({ Key }) => Key),
      ["2024/a b.png", "2024/a b.png", "deleted-later", "empty/", "late"],
    );
    assert.equal((await retained.getObject({ Bucket: before.bucket, Key: "2024/a b.png" })).TagCount, 1);
  });
});
