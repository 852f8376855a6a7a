import assert from "node:assert/strict";
import { loadAll } from "js-yaml";
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { pathOf, secretKind, type KubernetesObject } from "../../../provider/kubernetes/object";
import { until } from "../../../tools/load/traffic";
import { s3Client } from "../../../tools/local/stores/clients";
import { garageCall } from "../../../tools/local/stores/garage";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { Page } from "../../support/docs/page";
import { SelfService } from "../../support/examples/self-service";
import { kinds } from "../../support/models/controller-mode/v1alpha2/crds";
import {
  upstreamFolder,
  type Installation,
} from "../../support/models/controller-mode/v1alpha2/installation";
import { text } from "../../support/models/controller-mode/v1alpha2/stand-in-program";
import { ctx } from "../../support/run";
import type { Stack } from "../../support/stack";
import { assertDenied, assertWorks } from "../../support/stores/probes";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

type Key = Awaited<ReturnType<SelfService["keyIn"]>>;
const [team, sidecar, cosi] = ["mail:deployer", "cosi-driver:sidecar", "objectstorage.k8s.io"];
const byPolicy = /ValidatingAdmissionPolicy 'cosi-existing-buckets.*adopt: true/;

// Each test continues the previous one. The sidecar has only the rights that the example gives it.
describe("examples/self-service on Garage and COSI v1alpha2", function () {
  this.timeout(600_000);
  let env: SelfService, installation: Installation, platform: Stack, shop: Stack, asMail: KubernetesClient;
  let stop: (() => Promise<void>) | undefined;
  let kubectl: string, photos: Key, writer: Key, reader: Key;

  before(async function () {
    kubectl = (await skipIfUnavailable(this, "kubectl", provideTool("kubectl"))).path;
    env = await skipIfUnavailable(this, "garage", SelfService.start({ version: "v1alpha2" }));
    stop = () => env.stop();
    const images = { driverImage: "driver", sidecarImage: "sidecar" };
    platform = await env.platform({ ...images, cosiVersion: "v1alpha2", maxClaims: "1" });
    await platform.up();
    installation = await env.startV1alpha2();
    asMail = await ctx.clusters.connect({ kubeconfig: await env.kubeconfigOf("mail") });
  });
  after(() => stop?.());

  const inMail = (name: string) => ({ namespace: "mail", name });
  /** Asks for every right, whatever the class says. */
  async function access(name: string, bucketAccessClassName: string): Promise<Key> {
    const accessModes = { objectData: "ReadWrite", objectMetadata: "ReadWrite", bucketMetadata: "ReadWrite" };
    const bucketClaims = [{ bucketClaimName: "logs", accessSecretName: name, accessModes }];
    const spec = { bucketAccessClassName, protocol: "S3", bucketClaims };
    await asMail.create(kinds.access, { metadata: inMail(name), spec });
    await installation.ready(kinds.access, inMail(name));
    return keyOf(name);
  }
  async function keyOf(name: string): Promise<Key> {
    const data = await env.secret("mail", name);
    return {
      bucket: text(data, "BUCKET_NAME"),
      endpoint: text(data, "AWS_ENDPOINT_URL"),
      region: text(data, "AWS_DEFAULT_REGION"),
      accessKeyId: text(data, "AWS_ACCESS_KEY_ID"),
      secretAccessKey: text(data, "AWS_SECRET_ACCESS_KEY"),
    };
  }
  const read = async (key: Key, Key: string) =>
    (await s3Client(key).getObject({ Bucket: key.bucket, Key })).Body?.transformToString();

  it("gives a key no more rights than its class, whatever the team asks for [OS2-019]", async () => {
    await asMail.create(kinds.claim, { metadata: inMail("logs"), spec: { bucketClassName: "limited" } });
    writer = await access("writer", "read-write");
    reader = await access("reader", "read-only");
    const upload = (key: Key) => s3Client(key).putObject({ Bucket: key.bucket, Key: "log", Body: "line" });
    await upload(writer);
    await assert.rejects(upload(reader), { name: "AccessDenied" });
    assert.equal(await read(reader, "log"), "line");
  });

  it("gives a team's unchanged program a bucket and a new key, without a skipped check", async () => {
    shop = await env.team("shop");
    assert.doesNotMatch(await shop.up(), /warning|forbidden/i);
    const first = await env.keyIn("shop");
    await s3Client(first).putObject({ Bucket: first.bucket, Key: "cat", Body: "meow" });
    await shop.succeed(["config", "set", "trigger", "2"]);
    await shop.up();
    photos = await env.keyIn("shop");
    assert.equal(await read(photos, "cat"), "meow");
    await assertDenied(first);
    const { code, text: printed } = await env.command(shop, "status");
    assert.equal(code, 0, printed);
  });

  it("keeps a team from another team's Bucket, and within its number of claims", async () => {
    const claim = (spec: object) => asMail.create(kinds.claim, { metadata: inMail("other"), spec });
    await assert.rejects(claim({ existingBucketName: photos.bucket }), byPolicy);
    await assert.rejects(claim({ bucketClassName: "standard" }), /exceeded quota: bucket-claims/);
    const accessedBuckets = [{ bucketName: photos.bucket, bucketID: photos.bucket, bucketClaimName: "logs" }];
    await assert.rejects(asMail.patchStatus(kinds.access, inMail("writer"), { accessedBuckets }), /403/);
    await assertDenied({ ...writer, bucket: photos.bucket });
  });

  it("gives a team and the sidecar no rights beyond their task", async () => {
    for (const request of [
      [team, "patch", cosi, "bucketclaims/status", "mail"],
      [team, "update", cosi, "bucketaccesses/status", "mail"],
      [team, "patch", cosi, "buckets", ""],
      [team, "create", cosi, "bucketaccessclasses", ""],
      [sidecar, "create", "", "secrets", "kube-system"],
      [sidecar, "patch", "", "secrets", "kube-system"],
      [sidecar, "create", cosi, "buckets", ""],
      [sidecar, "patch", cosi, "bucketclaims", "mail"],
    ] satisfies Parameters<SelfService["may"]>[])
      assert.equal(await env.may(...request), false, request.join(" "));
  });

  it("replaces an edited class, and keeps its buckets and keys", async () => {
    // A later test needs a second claim.
    await platform.succeed(["config", "set-all", "--plaintext=quota=20Gi", "--plaintext=maxClaims=2"]);
    await platform.succeed(["up", "--yes"]);
    const limited = await env.client.get(kinds.bucketClass, { name: "limited" });
    assert.equal(text(limited, "spec", "parameters", "maxSize"), "20Gi");
    assert.equal(await read(reader, "log"), "line");
  });

  it("replaces a key that was deleted in the store when the sidecar starts, as the guide warns [OS2-045]", async () => {
    await garageCall(env.garage, `DeleteKey?id=${reader.accessKeyId}`);
    await installation.restartSidecar();
    await until("a new key", async () => (await keyOf("reader")).accessKeyId !== reader.accessKeyId);
    reader = await keyOf("reader");
    assert.equal(await read(reader, "log"), "line");
  });

  it("shows each team's buckets and keys, and a retained bucket as unclaimed [OS2-050]", async () => {
    await shop.destroy();
    const { buckets, accounts } = await env.inventory(platform);
    assert.deepEqual(
      new Set(
        buckets.map(({ name, status, claims = [], className }) => [
          name,
          status,
          claims.map(pathOf),
          className,
        ]),
      ),
      new Set([
        [writer.bucket, "claimed", ["mail/logs"], "limited"],
        [photos.bucket, "unclaimed", [], undefined],
      ]),
    );
    assert.deepEqual(
      accounts
        .filter(({ status }) => status !== "foreign")
        .map(({ status, access: object }) => `${status} ${object && pathOf(object)}`)
        .sort(),
      ["claimed mail/reader", "claimed mail/writer"],
    );
  });

  it("gives retained data to another team as the manual says [OS2-057] [OS2-058]", async () => {
    const [manifest = ""] = new Page("docs/teams.md").blocks("yaml");
    const objects = loadAll(
      manifest
        .replace("bucket-…", photos.bucket)
        .replaceAll("v1alpha1", "v1alpha2")
        .replace("bucketClaim:", "bucketClaimRef:")
        .replace(/.*bucketClassName.*\n/, ""),
    );
    const [bucket, claim] = objects as [KubernetesObject, KubernetesObject];
    await env.client.create(kinds.bucket, bucket);
    await assert.rejects(asMail.create(kinds.claim, claim), byPolicy);
    await env.client.create(kinds.claim, claim);

    const mail = await env.team("mail");
    const blocks = new Page("docs/application-teams.md").blocks("ts");
    const program = blocks.find((block) => block.includes("adopt: true")) ?? assert.fail();
    mail.write(`import * as cosi from "pulumi-cosi";\n${program}`);
    await mail.up();
    photos = await env.keyIn("mail", "archive");
    assert.equal(await read(photos, "cat"), "meow");
    await assertWorks(photos);
  });

  it("ends every key of a team that leaves, and keeps its data [OS2-056]", async () => {
    await env.client.patch(kinds.bucket, { name: writer.bucket }, { spec: { deletionPolicy: "Delete" } });
    await s3Client(writer).deleteObject({ Bucket: writer.bucket, Key: "log" });
    await platform.succeed(["config", "set", "teams", '["shop"]']);
    await platform.up();
    if (upstreamFolder === undefined) installation.controller.leavesAnnotation = true;
    const { code, text: printed } = await env.shell(platform, kubectl, ["remove-team.sh", "mail", "1m"]);
    assert.equal(code, 0, printed);
    assert.ok(printed.includes(`Retained bucket ${writer.bucket} of claim mail/logs\n`), printed);
    for (const key of [writer, reader, photos]) await assertDenied(key);
    const secrets = await env.client.list(secretKind, { namespace: "mail" });
    assert.deepEqual(
      secrets.filter(({ metadata }) => metadata.finalizers?.length),
      [],
    );
    assert.deepEqual(
      new Set((await env.inventory(platform)).buckets.map(({ name, status }) => [name, status])),
      new Set([writer, photos].map(({ bucket }) => [bucket, "unclaimed"])),
    );
    await until(
      "the end of the Role",
      async () => (await env.may(sidecar, "patch", "", "secrets", "mail")) === false,
    );
  });
});
