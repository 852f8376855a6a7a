import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { S3 } from "@aws-sdk/client-s3";
import ts from "typescript";
import { fieldAt } from "../../../provider/kubernetes/fields";
import type { LocalStore } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { edited } from "../../support/docs/moving-in";
import { Page } from "../../support/docs/page";
import { useSimulatedStack } from "../../support/simulated-stack";
import { skipIfUnavailable, startStoreOrSkip } from "../../support/stores/start-or-skip";

interface Container {
  readonly command: readonly string[];
  readonly envFrom: readonly { readonly prefix: string; readonly secretRef: { readonly name: string } }[];
}

const [backupProgram = "", restoreBlock = ""] = new Page("docs/backups.md").blocks("ts");

describe("docs/backups.md, from MinIO to Garage", function () {
  this.timeout(180_000);
  const stack = useSimulatedStack("minio");
  const [shop, backups] = ["staging", "production"];
  let garage: LocalStore;
  let stopGarage: (() => Promise<void>) | undefined;
  let rcloneFolder: string;

  before(async function () {
    rcloneFolder = dirname((await skipIfUnavailable(this, "rclone", provideTool("rclone"))).path);
    garage = await startStoreOrSkip(this, "garage");
    stopGarage = garage.stop;
  });
  after(() => stopGarage?.());

  function up(program: string): Promise<string> {
    const { endpoint, accessKeyId, secretAccessKey } = stack.store().server;
    const local = program
      .replace('"shop"', `"${shop}"`)
      .replace('"backups"', `"${backups}"`)
      .replace("https://s3.example.com", endpoint)
      .replace("https://garage.example.org:3903", garage.admin?.endpoint ?? "")
      .replace("https://garage.example.org", garage.endpoint);
    const source = ts.transpile(local, { module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ES2025 });
    return stack.up([], {
      program: [{ type: "Script", name: "page", args: { source } }],
      variables: {
        ...stack.cluster().variables,
        STORE_ACCESS_KEY_ID: accessKeyId,
        STORE_SECRET_ACCESS_KEY: secretAccessKey,
        OFFSITE_ADMIN_TOKEN: garage.admin?.token ?? "",
      },
    });
  }

  const secret = async (namespace: string, name: string) =>
    (await stack.secrets()).get(`${namespace}/${name}`) ?? assert.fail(`no Secret ${name}`);

  async function bucketOf(namespace: string, name: string): Promise<{ s3: S3; Bucket: string }> {
    const data = await secret(namespace, name);
    const read = (variable: string) => data[variable] ?? assert.fail(`${name} has no ${variable}`);
    const s3 = s3Client({
      endpoint: read("AWS_ENDPOINT_URL_S3"),
      region: read("AWS_REGION"),
      accessKeyId: read("AWS_ACCESS_KEY_ID"),
      secretAccessKey: read("AWS_SECRET_ACCESS_KEY"),
    });
    return { s3, Bucket: read("BUCKET_NAME") };
  }

  async function contents({ s3, Bucket }: { s3: S3; Bucket: string }): Promise<Record<string, string>> {
    const { Contents = [] } = await s3.listObjectsV2({ Bucket });
    const read = async (Key: string) => (await s3.getObject({ Bucket, Key })).Body?.transformToString();
    return Object.fromEntries(
      await Promise.all(Contents.map(async ({ Key = "" }) => [Key, (await read(Key)) ?? ""] as const)),
    );
  }

  /** Runs the command of the workload's container on this machine, with only the variables of its Secrets. */
  async function runContainer(kind: "CronJob" | "Job"): Promise<void> {
    const { outputs } = (await stack.state()).find(({ urn }) => urn.includes(`:${kind}::`)) ?? assert.fail();
    const job = kind === "Job" ? outputs : fieldAt(outputs, "spec", "jobTemplate");
    const [{ command, envFrom }] = fieldAt(job, "spec", "template", "spec", "containers") as [Container];
    const env: Record<string, string> = { PATH: `${rcloneFolder}:/usr/bin:/bin`, RCLONE_CONFIG: "/dev/null" };
    for (const { prefix, secretRef } of envFrom) {
      const variables = await secret(backups, secretRef.name);
      assert.match(variables["ENDPOINT"] ?? "", /^http:\/\/127\.0\.0\.1:/);
      for (const [name, value] of Object.entries(variables)) env[prefix + name] = value;
    }
    const [program = "", ...args] = command;
    await promisify(execFile)(program, args, { env });
  }

  it("copies the objects, keeps those that were overwritten or deleted, and restores them", async () => {
    await up(backupProgram);
    const [app, backup] = [await bucketOf(shop, "photos"), await bucketOf(backups, "photos-backup")];
    const { s3, Bucket } = app;
    const cat = { Bucket, Key: "2026/a cat.png" };
    await s3.putObject({ ...cat, Body: "cat", ContentType: "image/png", Metadata: { camera: "one" } });
    for (const Key of ["dog", "fox"]) await s3.putObject({ Bucket, Key, Body: Key });
    await runContainer("CronJob");
    assert.deepEqual(await contents(backup), {
      "current/2026/a cat.png": "cat",
      "current/dog": "dog",
      "current/fox": "fox",
    });
    const reader = await bucketOf(backups, "photos-reader");
    await assert.rejects(reader.s3.deleteObject(cat), { name: "AccessDenied" });

    // The new object has the same size, so only its time, in whole seconds, shows the change.
    await sleep(1100);
    await s3.putObject({ Bucket, Key: "dog", Body: "bad" });
    await s3.deleteObject({ Bucket, Key: "fox" });
    await runContainer("CronJob");
    const copies = await contents(backup);
    const changed = /changed\/[^/]+/.exec(Object.keys(copies).join())?.[0] ?? assert.fail();
    assert.deepEqual(copies, {
      "current/2026/a cat.png": "cat",
      "current/dog": "bad",
      [`${changed}/dog`]: "dog",
      [`${changed}/fox`]: "fox",
    });

    await s3.deleteObject(cat);
    await s3.putObject({ Bucket, Key: "dog", Body: "newer" });
    const suspended = edited(backupProgram, "suspend: false", "suspend: true");
    await up(suspended + restoreBlock);
    await runContainer("Job");
    assert.deepEqual(await contents(app), { [cat.Key]: "cat", dog: "newer" });
    const { ContentType, Metadata } = await s3.headObject(cat);
    assert.deepEqual([ContentType, Metadata?.["camera"]], ["image/png", "one"]);

    await up(suspended);
    await up(suspended + edited(restoreBlock, "--ignore-existing $backup/current", `$backup/${changed}`));
    await runContainer("Job");
    assert.deepEqual(await contents(app), { [cat.Key]: "cat", dog: "dog", fox: "fox" });

    const writer = await bucketOf(backups, "photos-restore");
    await up(backupProgram);
    await assert.rejects(writer.s3.deleteObject(cat), { name: "InvalidAccessKeyId" });
  });
});
