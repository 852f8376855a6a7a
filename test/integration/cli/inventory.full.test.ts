import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { driverEnvironment } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { s3Client } from "../../../tools/local/stores/clients";
import { assertCode } from "../../support/errors";
import { linkPlugin } from "../../support/linked-plugin";
import { Stack } from "../../support/stack";
import type { InventoryReport } from "../../support/stores/inventory";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

const cli = path.resolve(__dirname, "../../../dist/cli/main.js");

const photos = `
const settings = { versioning: true, tags: { team: "web" }, lifecycleRules: [{ id: "old", prefix: "tmp/", expirationDays: 7 }] };
new cosi.Bucket("photos", { driver, name: "shop-photos", settings });
`;

const program = (declarations: string) => `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const args = { command: ["cosi-driver-s3"] };
const driver = new cosi.Driver("store", args);
new cosi.BucketAccess("reader", { bucket: new cosi.Bucket("logs", { driver, name: "shop-logs" }) });

class Plugin extends pulumi.CustomResource { declare reference: pulumi.Output<unknown>; }
const { reference } = new Plugin("cosi:index:Driver", "store", { ...args, reference: undefined });
new Plugin("cosi:index:Bucket", "plugin", { driver: reference, name: "shop-plugin" });
${declarations}`;

describe("docs/inventory.md", function () {
  this.timeout(600_000);
  const cleanups: (() => Promise<void>)[] = [];
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  it("finds a retained bucket, adopts it without a change, takes ownership and deletes it", async function () {
    const store = await startStoreOrSkip(this, "minio");
    cleanups.unshift(() => store.stop());
    const [s3, Bucket] = [s3Client(store), "shop-photos"];
    const env = {
      ...driverEnvironment(store),
      AWS_EC2_METADATA_DISABLED: "true",
      PULUMI_NODEJS_TRANSPILE_ONLY: "true",
    };
    const shop = await Stack.create({ source: program(photos) }, env);
    cleanups.unshift(() => shop.remove());
    const run = (args: string[], input?: string) =>
      execFileSync(process.execPath, [cli, ...args], { cwd: shop.folder, env, input, encoding: "utf8" });
    const configuration = async () => [
      (await s3.getBucketTagging({ Bucket })).TagSet?.map(({ Key, Value }) => `${Key}=${Value}`).sort(),
      (await s3.getBucketLifecycleConfiguration({ Bucket })).Rules,
      (await s3.getBucketVersioning({ Bucket })).Status,
    ];

    linkPlugin(shop);
    await shop.up();
    shop.write(program(""));
    await shop.up();
    assert.deepEqual(await shop.plannedSteps(), []);
    fs.writeFileSync(path.join(shop.folder, "prod.json"), (await shop.state()).text);
    const table = run(["inventory", "--state", "prod.json"]);
    const owner =
      /^shop-photos +orphaned +(\w{32}) +created as photos in program\/test; released at \S+$/m.exec(
        table,
      )?.[1];
    assert.ok(owner, table);
    const { buckets, accounts } = JSON.parse(
      run(["inventory", "--state", "prod.json", "--json"]),
    ) as InventoryReport;
    assert.deepEqual(
      [...buckets, ...accounts].map(
        ({ status, origin }) => `${status} ${origin?.project}/${origin?.stack}/${origin?.name}`,
      ),
      [
        "managed program/test/logs",
        "orphaned program/test/photos",
        "managed program/test/plugin",
        "managed program/test/reader",
      ],
    );

    const before = await configuration();
    run(["inventory", "--adopt", Bucket, "--out", "adopted"]);
    const source = fs.readFileSync(path.join(shop.folder, "adopted", "index.ts"), "utf8");
    // With type checking, as a user runs it.
    const adopted = await Stack.create({ source }, { ...env, PULUMI_NODEJS_TRANSPILE_ONLY: "false" });
    cleanups.unshift(() => adopted.remove());
    fs.copyFileSync(
      path.join(shop.folder, "adopted", "tsconfig.json"),
      path.join(adopted.folder, "tsconfig.json"),
    );
    adopted.registerSecret("the administrator's secret", store.secretAccessKey);
    assert.doesNotMatch(await adopted.up(), /warning/);
    assert.deepEqual(await configuration(), before);

    const quick = { PULUMI_NODEJS_TRANSPILE_ONLY: "true" };
    const takeFrom = (name: string) => {
      adopted.write(
        source.replace("  driver,\n", `$&  takeOwnershipFrom: "${name}", deletionPolicy: "Delete",\n`),
      );
    };
    takeFrom("none");
    assertCode(await adopted.fail(["up", "--yes", "--skip-preview"], quick), "OwnershipNotTaken", owner);
    assert.deepEqual(await configuration(), before);
    takeFrom(owner);
    const review = run(
      ["review", "--fail-on", "data-loss", "-"],
      await adopted.succeed(["preview", "--json"], quick),
    );
    assert.match(review, /takes ownership of bucket/);
    await adopted.up(quick);
    await adopted.destroy();
    assert.deepEqual(await administratorOf(store).buckets(), ["shop-logs", "shop-plugin"]);
  });
});
