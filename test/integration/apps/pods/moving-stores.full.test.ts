import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { NODE_ADDRESS } from "../../../../tools/local/node/configuration";
import type { LocalStore } from "../../../../tools/local/store-access";
import { s3Client } from "../../../../tools/local/stores/clients";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { Page } from "../../../support/docs/page";
import { printedMove } from "../../../support/leave-data";
import { usePodCluster } from "../../../support/apps/pods/pod-cluster";
import { RunningApp } from "../../../support/apps/pods/running-app";
import { skipIfUnavailable, startStoreOrSkip } from "../../../support/stores/start-or-skip";

const page = new Page("docs/moving-stores.md");
const [first = "", newBucket = "", copyKeys = "", switched = ""] = page.blocks("ts");
const [copy = "", copyAndCompare = "", applySwitch = ""] = page.blocks("sh");
const [oldDriver = ""] = first.split("const photos");

describe("following docs/moving-stores.md from MinIO to Garage", function () {
  this.timeout(900_000);
  const cleanups: (() => Promise<void>)[] = [];
  let garage: LocalStore;
  before(async function () {
    garage = await startStoreOrSkip(this, "garage");
    cleanups.unshift(garage.stop);
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });
  const cluster = usePodCluster(() => [garage]);

  /** Adds a reader and perhaps a writer to the page's blocks, and fills in the addresses. */
  function program(blocks: readonly string[], { writes }: { writes: boolean }): string {
    const { store: minio } = cluster();
    const addresses = ({ endpoint }: LocalStore) =>
      `"${endpoint}", clientEndpoint: "http://${NODE_ADDRESS}:${new URL(endpoint).port}"`;
    const writer = writes ? `deployment("uploader", photos)` : "[]";
    const workloads = `deployment("web", photos, { env: { READ_ONLY: 1 }, resource: { dependsOn: ${writer} } });`;
    return [...blocks, workloads]
      .join("")
      .replace('import * as cosi from "pulumi-cosi";', "")
      .replace('namespace: "shop"', "namespace")
      .replace('"https://minio.example.com"', addresses(minio))
      .replace('"https://garage.example.com"', addresses(garage))
      .replace("https://garage.example.com:3903", garage.admin?.endpoint ?? "")
      .replace(
        "{ bucket,",
        `$& endpointOverride: name === "old" ? "${minio.endpoint}" : "${garage.endpoint}",`,
      );
  }

  it("fails no request, also when the switch is reverted, and retains the old bucket", async function () {
    const rclone = await skipIfUnavailable(this, "rclone", provideTool("rclone"));
    const { store: minio } = cluster();
    const app = await RunningApp.create(cluster(), "shop", {
      MINIO_ACCESS_KEY_ID: minio.accessKeyId,
      MINIO_SECRET_ACCESS_KEY: minio.secretAccessKey,
      GARAGE_ADMIN_TOKEN: garage.admin?.token ?? "",
      AWS_EC2_METADATA_DISABLED: "true",
      PULUMI_SKIP_CONFIRMATIONS: "true",
    });
    cleanups.unshift(() => app.remove());
    async function shell(commands: string): Promise<string> {
      const env = { ...app.stack.environment.env, ...app.stack.variables };
      const options = {
        cwd: app.stack.folder,
        env: { ...env, PATH: `${env["PATH"] ?? ""}:${dirname(rclone.path)}` },
      };
      const { stdout, stderr } = await promisify(execFile)("sh", ["-ec", `exec >&2\n${commands}`], options);
      return stdout + stderr;
    }
    const runRclone = (args: string) => shell(`rclone --config rclone.conf ${args}`);
    const bucketsInUse = () => [...new Set(app.running().map(({ bucket }) => bucket))];

    await app.deploy(program([first], { writes: true }));
    const [old, oldBucket] = [s3Client(minio), { Bucket: (await app.secret())["BUCKET_NAME"] }];
    const write = (Key: string, Body: string, more = {}) =>
      old.putObject({ ...oldBucket, Key, Body, ...more });
    const Key = "2024/a b.png";
    const headers = { ContentType: "image/png", CacheControl: "max-age=60", Metadata: { camera: "one" } };
    await write(Key, "first version");
    await write(Key, "second version", { ...headers, Tagging: "keep=yes" });
    await write("2024/empty/", "");
    await write("2024/deleted-later", "data");

    app.write(program([first, newBucket, copyKeys], { writes: true }));
    await shell(copy);
    await write("2024/late", "written during the copy");
    await old.deleteObject({ ...oldBucket, Key: "2024/deleted-later" });

    await app.up(program([first, newBucket, copyKeys], { writes: false }));
    await app.untilRunning("the writers to exit", () => app.running("uploader").length === 0);
    await app.watch(["web"]);
    await assert.rejects(shell(copyAndCompare.replace(/.* sync .*/, "")), /[1-9] differences found/);
    assert.match(await shell(copyAndCompare), / 0 differences found/);
    await runRclone(`copyto "old-bucket:${Key}" new-bucket:without-metadata`);
    await assert.rejects(runRclone("deletefile --retries=1 old-bucket:2024/late"), /AccessDenied/);

    const moved = program([oldDriver, newBucket, switched], { writes: false });
    app.write(moved);
    const [oldId = "", newId = ""] = Object.entries(printedMove(await app.stack.fail(["preview"]))).flat();
    const output = await shell(applySwitch.replace("<old ID>", oldId).replace("<new ID>", newId));
    await app.assertUndisturbed(output);
    assert.doesNotMatch(output, /AccessInterrupted|OldKeyInUse|empty bucket/);
    assert.match(bucketsInUse().join(), /^photos-garage-\w+$/);
    assert.deepEqual(await app.accounts(), []);

    await app.assertUndisturbed(await app.up(program([first, newBucket], { writes: false })));
    assert.deepEqual(bucketsInUse(), [oldBucket.Bucket]);
    await app.up(moved);
    await app.up(program([newBucket, switched], { writes: true }));
    await app.watch(["web", "uploader"]);

    // The check passed, although the folder marker, the earlier version and the tags are not in the copy.
    const secret = await app.secret();
    const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: secretAccessKey = "" } = secret;
    const [current, Bucket] = [s3Client({ ...garage, accessKeyId, secretAccessKey }), secret["BUCKET_NAME"]];
    const { Contents = [] } = await current.listObjectsV2({ Bucket, Prefix: "2024/" });
    assert.deepEqual(
      Contents.map((object) => object.Key),
      [Key, "2024/late"],
    );
    const photo = await current.getObject({ Bucket, Key });
    assert.equal(await photo.Body?.transformToString(), "second version");
    assert.deepEqual(
      [photo.ContentType, photo.CacheControl, photo.Metadata?.["camera"], photo.TagCount],
      ["image/png", "max-age=60", "one", undefined],
    );
    const bare = await current.headObject({ Bucket, Key: "without-metadata" });
    assert.deepEqual([bare.CacheControl, bare.Metadata?.["camera"]], [undefined, undefined]);

    const { Versions = [] } = await old.listObjectVersions({ ...oldBucket, Prefix: "2024/" });
    assert.deepEqual(
      Versions.map((version) => version.Key),
      [Key, Key, "2024/deleted-later", "2024/empty/", "2024/late"],
    );
    assert.equal((await old.getObject({ ...oldBucket, Key })).TagCount, 1);
  });
});
