import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { readPreview } from "../../../../cli/review/preview";
import { review } from "../../../../cli/review/review";
import { stringAt } from "../../../../provider/kubernetes/fields";
import { configMapKind, secretKind, type KubernetesObject } from "../../../../provider/kubernetes/object";
import { objectBucketKind } from "../../../../provider/models/objectbucket/kinds";
import { bucketAccessKind, bucketKind } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { driverEnvironment } from "../../../../tools/local/store-access";
import { s3Client } from "../../../../tools/local/stores/clients";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import { OwnTemporaryFolder } from "../../../support/programs/leftovers";
import { assertCode } from "../../../support/errors";
import { runPrintedCommand } from "../../../support/leave-data";
import { KillableCommand } from "../../../support/recovery/kills/killable-command";
import { Stack } from "../../../support/stack";
import { assertDenied, assertWorks } from "../../../support/stores/probes";

const header = `
import * as k8s from "@pulumi/kubernetes";
import * as cosi from "pulumi-cosi";
const { Bucket, BucketAccess, BucketClaim, BucketClass } = cosi.objectstorage;
const protocols = ["S3"];
const newDriver = () => new cosi.Driver("store", { command: ["cosi-driver-s3"] });
`;

const controllerProgram = (trigger: number) => `${header}
const namespace = "shop";
const mode = (kind: string) => process.env.DIRECT === kind ? { driver: newDriver() } : { mode: "controller" };
const photos = new BucketClaim("photos", { ...mode("cosi"), namespace, bucketClassName: "gold", protocols });
const access = new BucketAccess("rw", {
  namespace, bucketClaim: photos, bucketAccessClassName: "keys", credentialsSecretName: "creds",
  extraKeys: ["aws-environment"], rotation: { trigger: ${trigger} },
});
new k8s.core.v1.ConfigMap("workload", { metadata: {
  namespace, name: "workload",
  annotations: { checksum: access.checksum, secret: access.secretName, "pulumi.com/deletionPropagationPolicy": "background" },
} });
const logs = new cosi.objectbucket.ObjectBucketClaim("logs", {
  ...mode("obc"), namespace, storageClassName: "gold", generateBucketName: "logs", secretLayouts: ["rclone"],
});
export const keys = [access.accessSecretKey, logs.secretAccessKey];
`;

const adminProgram = `${header}
const bucketClass = new BucketClass("admins", { driver: newDriver(), deletionPolicy: "Delete" });
new Bucket("archive", { bucketClass, existingBucketId: "archive-2019", protocols });
`;

const teamProgram = `${header}
const namespace = "team";
const mode = process.env.CONTROLLER ? { mode: "controller" } : { driver: newDriver() };
for (const [name, source] of Object.entries({ fresh: { bucketClassName: "admins" }, old: { existingBucketName: "archive" } })) {
  const bucketClaim = new BucketClaim(name, { ...mode, ...source, namespace, protocols });
  new BucketAccess(name, { namespace, bucketClaim, bucketAccessClassName: "keys", credentialsSecretName: name });
}
`;

describe("controller mode and classes by name with the Pulumi CLI", function () {
  this.timeout(600_000);
  let env: ControllerEnvironment;
  let temporary: OwnTemporaryFolder;
  const stacks: Stack[] = [];

  before(async () => {
    env = await startControllerEnvironment();
    temporary = await OwnTemporaryFolder.create();
  });
  after(async () => {
    for (const stack of stacks) await stack.remove();
    await temporary.remove();
    await env.stop();
  });

  async function createStack(source: string): Promise<Stack> {
    const variables = {
      ...env.cluster.variables,
      ...driverEnvironment(env.store),
      TMPDIR: temporary.path,
      PULUMI_NODEJS_TRANSPILE_ONLY: "true",
    };
    const stack = await Stack.create({ source }, variables);
    stacks.push(stack);
    return stack;
  }

  /** Kills a command while it waits for the controller. */
  async function kill(
    stack: Stack,
    verb: string,
    isWaiting: (access: KubernetesObject) => boolean,
  ): Promise<void> {
    await env.controller.setBehavior("stuck");
    const command = new KillableCommand(stack, [verb, "--yes", "--skip-preview"], temporary);
    while (!(await env.client.list(bucketAccessKind)).some(isWaiting)) {
      assert.equal(await Promise.race([command.ended, pause(100)]), undefined);
    }
    command.killAll();
    await command.ended;
    await stack.succeed(["cancel", "--yes"]);
    await env.controller.setBehavior("normal");
  }

  it("stops the preview of a move that keeps existingBucketName, and destroys that claim", async () => {
    const program = (namespace: string) => `${header}
new BucketClaim("static", { namespace: "${namespace}", mode: "controller", existingBucketName: "static", protocols });
`;
    await env.cluster.createNamespace("static");
    await env.createStaticBucket("static", "static");
    const stack = await createStack(program("static"));
    await stack.succeed(["up", "--yes", "--skip-preview"]);
    stack.write(program("default"));
    assertCode(await stack.fail(["preview"]), "ObjectConflict", "Revert the change to namespace,");
    await stack.succeed(["destroy", "--yes", "--run-program"]);
  });

  it("keeps claims, keys and Secrets when a rename with an alias is reverted [DATA-016]", async () => {
    await env.cluster.createNamespace("reverts");
    const program = (suffix: string, former?: string) => `${header}
const shared = { namespace: "reverts", mode: "controller" };
const outputs = {};
const declare = (Type, name, args) =>
  outputs[name] = new Type(name + "${suffix}", args, { aliases: [${former === undefined ? "" : `{ name: name + "${former}" }`}] });
const bucketClaim = declare(BucketClaim, "photos", { ...shared, bucketClassName: "gold", protocols });
declare(BucketAccess, "rw", {
  namespace: "reverts", bucketClaim, bucketAccessClassName: "keys", credentialsSecretName: "creds", extraKeys: ["aws-environment"],
});
declare(cosi.objectbucket.ObjectBucketClaim, "logs", {
  ...shared, storageClassName: "gold", generateBucketName: "logs", secretLayouts: ["rclone"], configMapName: "settings",
});
declare(cosi.AppBucket, "web", { namespace: "reverts", bucketClassName: "gold", bucketAccessClassName: "keys" });
`;
    const secrets = async () =>
      [...(await env.client.list(secretKind)), ...(await env.client.list(configMapKind))]
        .filter(({ metadata }) => metadata.namespace === "reverts")
        .map(({ metadata, data }) => [metadata.name, metadata.uid, data]);
    const stack = await createStack(program(""));
    await stack.up();
    const before = await secrets();
    stack.write(program("-2", ""));
    await stack.up();
    // The first attempt creates the new entries, and only its retry deletes the renamed ones.
    stack.write(
      `${program("")}require("@pulumi/pulumi").all([outputs.rw.secretName, outputs.logs.configMapName, outputs.web.secretName]).apply(() => { throw new Error("the rollout failed"); });`,
    );
    assert.match(await stack.fail(["up", "--yes", "--skip-preview"]), /the rollout failed/);
    stack.write(program(""));
    await stack.up();
    assert.deepEqual(await secrets(), before);
    await assertWorks(await env.key("reverts", "creds-app"));
    await stack.succeed(["destroy", "--yes", "--skip-preview"]);
  });

  it("creates, rotates and destroys across kills, and rejects a change of mode [OS1-005] [OS1-086] [OBC-111]", async () => {
    const { cluster, controller } = env;
    await cluster.createNamespace("shop");
    const stack = await createStack(controllerProgram(1));
    await stack.succeed(["up", "--yes"]);
    const secret = (name: string) => cluster.get(secretKind, name, "shop");
    const checksum = async () =>
      stringAt(await cluster.get(configMapKind, "workload", "shop"), "metadata", "annotations", "checksum");
    const before = {
      key: await env.key("shop", "creds-app"),
      secret: await secret("creds-app"),
      checksum: await checksum(),
    };
    assert.deepEqual(Object.keys((await secret("creds"))["data"] ?? {}), ["BucketInfo"]);
    assert.ok(stringAt(before.secret, "data", "AWS_ACCESS_KEY_ID"));
    assert.ok(stringAt(await secret("logs-app"), "data", "rclone.conf"));
    await stack.succeed(["preview", "--refresh", "--expect-no-changes"]);
    for (const DIRECT of ["cosi", "obc"])
      assertCode(await stack.fail(["preview"], { DIRECT }), "ModeChanged", "mode");

    stack.write(controllerProgram(2));
    await kill(stack, "up", ({ metadata }) => metadata.name !== "rw");
    await assertWorks(before.key);
    assert.match(await stack.up(), /ConfigMap workload updated.*BucketAccess rw deleting original/s);
    await assertDenied(before.key);
    await assertWorks(await env.key("shop", "creds-app"));
    assert.equal((await secret("creds-app")).metadata.uid, before.secret.metadata.uid);
    assert.notEqual(await checksum(), before.checksum);

    await kill(stack, "destroy", ({ metadata }) => metadata.deletionTimestamp !== undefined);
    await stack.destroy();
    const verbs = controller.calls
      .filter((call) => call.includes(" shop/") && !call.endsWith("logs"))
      .map((call) => call.split(" ")[0]);
    assert.deepEqual(verbs, ["create", "grant", "grant", "revoke", "revoke", "delete"]);
    assert.deepEqual(await env.client.list(secretKind, { namespace: "shop" }), []);
    assert.deepEqual((await s3Client(env.store).listBuckets({})).Buckets ?? [], []);
  });

  it("keeps the bucket and key of a renamed claim under --replace", async () => {
    await env.cluster.createNamespace("renamed");
    const stack = await createStack(`${header}
const namespace = "renamed";
const { RENAMED, OBJECT_NAME: name } = process.env;
const args = { mode: "controller", namespace, name, bucketClassName: "gold", protocols };
const bucketClaim = new BucketClaim(RENAMED ?? "photos", args, { aliases: RENAMED ? [{ name: "photos" }] : [] });
new BucketAccess("rw", { namespace, bucketClaim, bucketAccessClassName: "keys", credentialsSecretName: "creds", secretName: "app" });
`);
    await stack.up();
    const key = await env.key("renamed", "app");
    const replace = ["--replace", "**controller:BucketClaim::pictures"];
    assertCode(
      await stack.fail(["preview", ...replace], { RENAMED: "pictures" }),
      "DataProtected",
      'name: "photos"',
    );
    await stack.succeed(["up", "--yes", "--skip-preview", ...replace], {
      RENAMED: "pictures",
      OBJECT_NAME: "photos",
    });
    assert.deepEqual(await env.key("renamed", "app"), key);
    await assertWorks(key);
    await stack.destroy();
    assert.deepEqual(
      [await env.client.list(bucketKind), (await s3Client(env.store).listBuckets({})).Buckets ?? []],
      [[], []],
    );
  });

  it("uses another stack's class and static Bucket in direct mode [OS1-005]", async () => {
    await env.controller.setBehavior("stuck");
    await env.cluster.createNamespace("team");
    const s3 = s3Client(env.store);
    await s3.createBucket({ Bucket: "archive-2019" });
    await (await createStack(adminProgram)).up();
    const team = await createStack(teamProgram);
    await team.succeed(["up", "--yes"]);
    const [fresh, old] = [await env.key("team", "fresh"), await env.key("team", "old")];
    assert.equal(old.bucket, "archive-2019");
    await assertWorks(fresh);
    await assertWorks(old);
    await team.succeed(["preview", "--expect-no-changes"], await env.cluster.unreachable(team.folder));
    assertCode(await team.fail(["preview"], { CONTROLLER: "1" }), "ModeChanged");
    await team.destroy();
    await assertDenied(old);
    assert.deepEqual(
      (await s3.listBuckets({})).Buckets?.map(({ Name }) => Name),
      ["archive-2019"],
    );
    const [archive, ...others] = await env.client.list(bucketKind);
    assert.deepEqual(
      [archive?.metadata.finalizers, others],
      [["cosi.objectstorage.k8s.io/bucket-protection"], []],
    );
  });

  it("warns about Rook's takeover, its empty region and a class that changes to Retain", async () => {
    await env.controller.setBehavior("normal");
    await env.cluster.createNamespace("rook");
    const stack = await createStack(`${header}
const storageClass = new cosi.objectbucket.StorageClass("rook", { mode: "controller", reclaimPolicy: process.env.POLICY ?? "Delete" });
new cosi.objectbucket.ObjectBucketClaim("named", { namespace: "rook", storageClass, bucketName: "named", secretLayouts: ["rclone"] });
`);
    const takeover = /bucket "named" already exists, Rook takes it over and will delete it/;
    const steps = readPreview(await stack.succeed(["preview", "--json"]), "the preview");
    assert.match(
      review(steps)
        .findings.map(({ what }) => what)
        .join(),
      takeover,
    );
    const created = await stack.succeed(["up", "--yes"]);
    for (const output of created.split(/^Updating/m)) assert.match(output, takeover);
    assert.match(created, /publishes no region/);

    const retain = { POLICY: "Retain" };
    const changed = await stack.succeed(["up", "--yes", "--skip-preview", "--refresh"], retain);
    assert.match(changed, /StorageClass rook: existing claims keep the policy Delete/);
    assert.match(changed, /kubectl patch objectbucket obc-rook-named/);
    await env.client.patch(
      objectBucketKind,
      { name: "obc-rook-named" },
      { spec: { reclaimPolicy: "Retain" } },
    );
    const settled = await stack.succeed(["up", "--yes", "--skip-preview", "--refresh"], retain);
    assert.doesNotMatch(settled, /keep the policy Delete|kubectl patch|takes it over/);
    await stack.destroy();
    await s3Client(env.store).headBucket({ Bucket: "named" });
  });

  // This test leaves two buckets, and the earlier ones expect an empty store.
  it("moves an AppBucket to an access class that the same update creates", async () => {
    const program = (namespace: string) => `${header}
const keys = new cosi.objectstorage.BucketAccessClass("${namespace}", {
  name: "${namespace}", mode: "controller", driverName: "${env.driverName}", authenticationType: "Key",
});
new cosi.AppBucket("web", { namespace: "${namespace}", bucketClassName: "safe", bucketAccessClassName: keys.className });
`;
    for (const namespace of ["before", "after"]) await env.cluster.createNamespace(namespace);
    const stack = await createStack(program("before"));
    await stack.succeed(["up", "--yes", "--skip-preview"]);
    stack.write(program("after"));
    await runPrintedCommand(stack, await stack.fail(["preview"]));
    await stack.succeed(["up", "--yes", "--skip-preview"]);
    await assertWorks(await env.key("after", "web-cosi"));
  });
});
