import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readPreview } from "../../../cli/review/preview";
import { review } from "../../../cli/review/review";
import { s3Client } from "../../../tools/local/stores/clients";
import type { FaultProxy } from "../../drivers/s3/support/fault-proxy";
import { OwnTemporaryFolder } from "../../support/programs/leftovers";
import { assertCode } from "../../support/errors";
import { linkPlugin } from "../../support/linked-plugin";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver } from "../../support/stores/store-driver";
import { Workflow } from "../../support/models/objectstorage/workflow";

const program = (endpoint: string, namespace: string, days: number) => `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const [endpoint, namespace] = ${JSON.stringify([endpoint, namespace])};
const settings = { lifecycleRules: [{ id: "old", expirationDays: ${days} }] };
const driver = new cosi.Driver("store", { endpoint });
const bucketClass = new cosi.objectstorage.BucketClass("gold", { driver, name: namespace, deletionPolicy: "Delete" });
const storageClass = new cosi.objectbucket.StorageClass("gold", { driver, name: namespace, allowedAdditionalConfig: ["bucketLifecycle"] });
new cosi.Bucket("core", { driver, name: "core", settings });
new cosi.objectstorage.BucketClaim("cosi", { namespace, bucketClass, protocols: ["S3"], settings });
new cosi.objectbucket.ObjectBucketClaim("rook", { namespace, storageClass, bucketName: "rook", settings });

class Plugin extends pulumi.CustomResource { declare reference: pulumi.Output<unknown>; }
const { reference } = new Plugin("cosi:index:Driver", "store", { endpoint, reference: undefined });
new Plugin("cosi:index:Bucket", "plugin", { driver: reference, name: "plugin", settings });
`;

const sharedBucket = (endpoint: string, settings: object) => `
import * as cosi from "pulumi-cosi";

const driver = new cosi.Driver("store", { endpoint: ${JSON.stringify(endpoint)} });
const owner = new cosi.Bucket("owner", { driver, settings: { lifecycleRules: [{ id: "old", expirationDays: 30 }] } });
new cosi.Bucket("guest", { driver, existingBucketId: owner.bucketId, settings: ${JSON.stringify(settings)} });
`;

const adoption = (endpoint: string, suffix: string) => `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const endpoint = ${JSON.stringify(endpoint)};
const settings = { lifecycleRules: [{ id: "all", expirationDays: 1 }], publicRead: true, tags: { team: "shop" } };
const driver = new cosi.Driver("store", { endpoint });
new cosi.Bucket("core", { driver, existingBucketId: "core${suffix}", settings });

class Plugin extends pulumi.CustomResource { declare reference: pulumi.Output<unknown>; }
const { reference } = new Plugin("cosi:index:Driver", "store", { endpoint, reference: undefined });
new Plugin("cosi:index:Bucket", "plugin", { driver: reference, existingBucketId: "plugin${suffix}", settings });
`;

const moves = (endpoint: string, to: "owner" | "guest") => `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const endpoint = ${JSON.stringify(endpoint)};
const settings = { ${to}: { versioning: true, lifecycleRules: [{ id: "old", expirationDays: 30 }] } } as Record<string, {}>;
const driver = new cosi.Driver("store", { endpoint });
const owner = new cosi.Bucket("owner", { driver, name: "core", settings: settings.owner });
new cosi.Bucket("guest", { driver, existingBucketId: owner.bucketId, settings: settings.guest });

class Plugin extends pulumi.CustomResource { declare reference: pulumi.Output<unknown>; declare bucketId: pulumi.Output<string>; }
const { reference } = new Plugin("cosi:index:Driver", "store", { endpoint, reference: undefined });
const { bucketId } = new Plugin("cosi:index:Bucket", "owner", { driver: reference, name: "plugin", settings: settings.owner, bucketId: undefined });
new Plugin("cosi:index:Bucket", "guest", { driver: reference, existingBucketId: bucketId, settings: settings.guest });
`;

describe("bucket settings with the Pulumi CLI", function () {
  this.timeout(300_000);
  const servers: { stop(): Promise<void> }[] = [];
  after(async () => {
    for (const server of servers) await server.stop();
  });

  it("completes a killed update, reverts drift and replaces a missing bucket on request", async function () {
    let actionFor: FaultProxy["actionFor"] = () => "pass";
    const store = await startStoreOrSkip(this, "seaweedfs");
    servers.unshift(store);
    const driver = await startStoreDriver(store, { actionFor: (request) => actionFor(request) });
    servers.unshift(driver);
    const flow = await Workflow.start();
    servers.unshift(flow);
    const s3 = s3Client(store);
    const names = async () => ((await s3.listBuckets()).Buckets ?? []).map(({ Name }) => Name);
    const expiryOf = async (Bucket?: string) =>
      (await s3.getBucketLifecycleConfiguration({ Bucket })).Rules?.[0]?.Expiration?.Days;
    const up = ["up", "--yes", "--skip-preview", "--diff"];

    const stack = await flow.stack(program(driver.endpoint, flow.namespace, 7));
    linkPlugin(stack);
    await stack.succeed(up);
    const buckets = await names();
    assert.deepEqual(await Promise.all(buckets.map(expiryOf)), [7, 7, 7, 7]);

    stack.write(program(driver.endpoint, flow.namespace, 30));
    const preview = await stack.succeed(["preview", "--diff"]);
    assert.equal(preview.match(/expirationDays: 7 => 30/g)?.length, 4, preview);
    assert.doesNotMatch(preview, /replace/);

    // Pulumi's language host and plugins outlive a killed CLI.
    const temporary = await OwnTemporaryFolder.create();
    servers.unshift({
      stop() {
        temporary.killProcesses();
        return temporary.remove();
      },
    });
    const { pulumi, env } = stack.environment;
    const cli = spawn(pulumi, up, {
      cwd: stack.folder,
      env: { ...env, ...stack.variables, ...temporary.variables },
      stdio: "ignore",
    });
    actionFor = ({ method }) => {
      if (method === "PUT") cli.kill("SIGKILL");
      return "pass";
    };
    assert.deepEqual(await once(cli, "exit"), [null, "SIGKILL"]);
    await stack.succeed(["cancel", "--yes"]);
    await stack.succeed(up);
    assert.deepEqual(await Promise.all(buckets.map(expiryOf)), [30, 30, 30, 30]);

    for (const Bucket of buckets) await s3.deleteBucketLifecycle({ Bucket });
    await s3.deleteBucket({ Bucket: "core" });
    assertCode(await stack.succeed(["refresh", "--yes", "--skip-preview"]), "BucketMissing", "core");
    const failed = await stack.fail([...up, "--continue-on-error"]);
    assertCode(failed, "BucketMissing", "core", "pulumi up --replace");
    assert.deepEqual(await Promise.all((await names()).map(expiryOf)), [30, 30, 30]);

    await stack.succeed([
      ...up,
      "--replace",
      "urn:pulumi:test::program::pulumi-nodejs:dynamic/cosi:Bucket::core",
    ]);
    assert.equal(await expiryOf("core"), 30);
  });

  it("reports what an adoption overwrites, and what stays after the id is corrected [DATA-013]", async function () {
    const store = await startStoreOrSkip(this, "minio");
    servers.unshift(store);
    const driver = await startStoreDriver(store);
    servers.unshift(driver);
    const flow = await Workflow.start();
    servers.unshift(flow);
    const s3 = s3Client(store);
    for (const Bucket of ["core", "plugin"]) {
      await s3.createBucket({ Bucket });
      await s3.createBucket({ Bucket: `${Bucket}-tmp` });
      await s3.putBucketTagging({ Bucket, Tagging: { TagSet: [{ Key: "cost", Value: "centre-42" }] } });
    }
    const up = ["up", "--yes", "--skip-preview"];
    const stack = await flow.stack(adoption(driver.endpoint, ""));
    linkPlugin(stack);
    const warnedOf = (output: string, text: string) =>
      ["core", "plugin"].filter((name) => new RegExp(`bucket ${name}: .*${text}`).test(output));
    assert.deepEqual(warnedOf(await stack.succeed(up), "overwrite its tags.*centre-42"), ["core", "plugin"]);
    await stack.succeed([...up, "--refresh", "--expect-no-changes"]);
    assert.doesNotMatch(await stack.succeed(["stack", "export"]), /centre-42/);
    assert.equal((await stack.succeed(["stack", "export", "--show-secrets"])).match(/centre-42/g)?.length, 2);

    stack.write(adoption(driver.endpoint, "-tmp"));
    for (const name of ["core", "plugin"])
      await stack.succeed([
        "config",
        "set",
        "--path",
        `cosi:leaveData["${name}"]`,
        `${name}-tmp`,
        "--plaintext",
      ]);
    const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
    const { findings } = review(readPreview(preview, "the preview"));
    const stays = "keeps settings.tags. ";
    assert.deepEqual(findings.flatMap(({ what, object }) => (what.includes(stays) ? [object] : [])).sort(), [
      "core",
      "plugin",
    ]);
    assert.deepEqual(warnedOf(await stack.succeed(up), stays), ["core", "plugin"]);
    for (const Bucket of ["core", "plugin"]) {
      await assert.rejects(s3.getBucketLifecycleConfiguration({ Bucket }), /does not exist/);
      await assert.rejects(s3.getBucketPolicy({ Bucket }), /does not exist/);
    }
  });

  it("keeps a setting in force when --target names only the resource that gives it away", async function () {
    const store = await startStoreOrSkip(this, "minio");
    servers.unshift(store);
    const driver = await startStoreDriver(store);
    servers.unshift(driver);
    const flow = await Workflow.start();
    servers.unshift(flow);
    const s3 = s3Client(store);
    const stack = await flow.stack(moves(driver.endpoint, "owner"));
    linkPlugin(stack);
    const up = ["up", "--yes", "--skip-preview"];
    await stack.succeed(up);
    stack.write(moves(driver.endpoint, "guest"));
    for (const targets of [["--target", "**Bucket::owner"], []]) {
      const output = await stack.succeed([...up, ...targets]);
      assert.equal(output.includes("without --target"), targets.length > 0, output);
      for (const Bucket of ["core", "plugin"])
        assert.equal((await s3.getBucketVersioning({ Bucket })).Status, "Enabled");
      assert.equal((await s3.getBucketLifecycleConfiguration({ Bucket: "core" })).Rules?.length, 1);
    }
    await stack.succeed(["preview", "--expect-no-changes"]);
  });

  it("rejects a second resource's lifecycle rules before they reach the store [CASE-P30]", async function () {
    const store = await startStoreOrSkip(this, "seaweedfs");
    servers.unshift(store);
    const driver = await startStoreDriver(store);
    servers.unshift(driver);
    const flow = await Workflow.start();
    servers.unshift(flow);
    const stack = await flow.stack(
      sharedBucket(driver.endpoint, { lifecycleRules: [{ id: "old", expirationDays: 1 }] }),
    );

    // The first preview cannot know the bucket's id.
    for (const command of [["up", "--yes"], ["preview"]])
      assertCode(await stack.fail(command), "InvalidArgument", "lifecycleRules", "resource owner");

    stack.write(sharedBucket(driver.endpoint, { versioning: true }));
    await stack.succeed(["up", "--yes", "--skip-preview"]);
    const s3 = s3Client(store);
    const Bucket = (await s3.listBuckets()).Buckets?.[0]?.Name;
    assert.equal((await s3.getBucketLifecycleConfiguration({ Bucket })).Rules?.[0]?.Expiration?.Days, 30);
    assert.equal((await s3.getBucketVersioning({ Bucket })).Status, "Enabled");
  });
});
