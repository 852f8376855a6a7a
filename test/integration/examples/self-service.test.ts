import assert from "node:assert/strict";
import { loadAll } from "js-yaml";
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { requireCreatable } from "../../../provider/kubernetes/dry-run";
import { fieldAt, listAt, stringAt } from "../../../provider/kubernetes/fields";
import {
  podKind,
  pathOf,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../provider/kubernetes/object";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { until } from "../../../tools/load/traffic";
import { driverEnvironment } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { garageCall } from "../../../tools/local/stores/garage";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { Page } from "../../support/docs/page";
import { SelfService } from "../../support/examples/self-service";
import type { StandInController } from "../../support/models/controller-mode/stand-in-controller";
import { ctx } from "../../support/run";
import type { Stack } from "../../support/stack";
import { runInventory } from "../../support/stores/inventory";
import { assertDenied, assertWorks } from "../../support/stores/probes";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const text = (object: unknown, ...path: string[]) => stringAt(object, ...path) ?? assert.fail(path.join("."));
type Key = Awaited<ReturnType<SelfService["claim"]>>;
const [team, sidecar, cosi] = ["mail:deployer", "cosi-driver:sidecar", "objectstorage.k8s.io"];
const byPolicy = /ValidatingAdmissionPolicy 'cosi-existing-buckets.*adopt: true/;

// Each test continues the previous one.
describe("examples/self-service on Garage, with stand-ins for COSI's controller and sidecar", function () {
  this.timeout(600_000);
  const page = new Page("docs/teams.md");
  let env: SelfService, controller: StandInController, platform: Stack, shop: Stack, asMail: KubernetesClient;
  let stop: (() => Promise<void>) | undefined;
  /** The name of the shop's bucket, at the store and in the cluster. */
  let bucket: string;
  let clientEndpoint: string;
  /** The keys of the claim mail/logs. */
  let writer: Key, reader: Key;

  async function assertReadsPhoto(namespace: string, name?: string): Promise<void> {
    const key = await env.keyIn(namespace, name);
    const { Body } = await s3Client(key).getObject({ Bucket: key.bucket, Key: "cat" });
    assert.equal(await Body?.transformToString(), "meow");
  }
  const bucketsAtStore = async () =>
    (await garageCall<{ globalAliases: string[] }[]>(env.garage, "ListBuckets")).flatMap(
      (each) => each.globalAliases,
    );
  /** The IDs of the bucket's keys, without the driver's own. */
  async function keysAtStore(name = bucket): Promise<string[]> {
    const keys = listAt(await garageCall(env.garage, `GetBucketInfo?globalAlias=${name}`), "keys");
    return keys
      .filter((key) => !text(key, "name").startsWith("cosi-bucket:"))
      .map((key) => text(key, "accessKeyId"));
  }
  const untilGranted = (reference: KubernetesObject["metadata"]) =>
    until(
      "a grant",
      async () =>
        fieldAt(await env.client.get(bucketAccessKind, reference), "status", "accessGranted") === true,
    );

  before(async function () {
    env = await skipIfUnavailable(this, "garage", SelfService.start());
    stop = () => env.stop();
    clientEndpoint = env.store.endpoint.replace("127.0.0.1", "localhost");
    const images = { driverImage: "driver", sidecarImage: "sidecar" };
    platform = await env.platform({ ...images, quota: "4Ki", maxClaims: "3", clientEndpoint });
    await platform.up();
    controller = await env.startController();
    shop = await env.team("shop");
    asMail = await ctx.clusters.connect({ kubeconfig: await env.kubeconfigOf("mail") });
  });
  after(() => stop?.());

  it("gives a team a bucket without a skipped check, and lets it repair a stranded claim", async () => {
    await controller.setBehavior("racing");
    const output = await shop.up();
    await controller.setBehavior("normal");
    const key = await env.keyIn("shop");
    bucket = key.bucket;
    await s3Client(key).putObject({ Bucket: bucket, Key: "cat", Body: "meow" });
    assert.doesNotMatch(output, /warning|forbidden/i);
  });

  it("keeps the key valid when the sidecar repeats its grant", async () => {
    const access = { namespace: "shop", name: "photos" };
    await env.client.patchStatus(bucketAccessKind, access, { accessGranted: false });
    await untilGranted(access);
    await assertReadsPhoto("shop");
  });

  it("lets the team find a dead key, and replace it with a new trigger", async () => {
    const status = () => env.command(shop, "status");
    await garageCall(env.garage, `DeleteKey?id=${(await env.keyIn("shop")).accessKeyId}`);
    const dead = await status();
    await shop.succeed(["config", "set", "trigger", "2"]);
    assert.doesNotMatch(await shop.up(), /deletes the controller's Secret/);
    await assertReadsPhoto("shop");
    const replaced = await status();
    assert.deepEqual([dead.code, replaced.code], [1, 0], dead.text + replaced.text);
    assert.ok(dead.text.includes(new URL(clientEndpoint).host), dead.text);
  });

  it("rejects a new claim that names another team's Bucket, even with the UID of its claim", async () => {
    const spec = { existingBucketName: bucket, protocols: ["S3"] };
    for (const more of [{}, { uid: bucket.replace("bucket-", "") }]) {
      const metadata = { namespace: "mail", name: "other", ...more };
      await assert.rejects(asMail.create(bucketClaimKind, { metadata, spec }), byPolicy);
    }
  });

  it("rejects the same as an edit, and deletes only the team's own bucket with its claim", async () => {
    const driverName = text(await env.client.get(bucketClassKind, { name: "standard" }), "driverName");
    await env.client.create(bucketClassKind, {
      metadata: { name: "scratch" },
      driverName,
      deletionPolicy: "Delete",
    });
    const metadata = { namespace: "mail", name: "drafts" };
    await controller.setBehavior("stuck");
    await asMail.create(bucketClaimKind, {
      metadata,
      spec: { bucketClassName: "scratch", protocols: ["S3"] },
    });
    // A repair may name the claim's own Bucket as either controller does, but no class makes another Bucket its own.
    const edit = (spec: object) => asMail.patch(bucketClaimKind, metadata, { spec }, { dryRun: true });
    const uid = text(await asMail.get(bucketClaimKind, metadata), "metadata", "uid");
    for (const prefix of ["bucket-", "scratch"]) await edit({ existingBucketName: prefix + uid });
    for (const spec of [
      { existingBucketName: `standard${uid}` },
      { existingBucketName: bucket.replace("bucket-", "scratch") },
      { existingBucketName: bucket, bucketClassName: bucket },
    ])
      await assert.rejects(edit(spec), byPolicy);
    await assert.rejects(
      asMail.patch(bucketClaimKind, metadata, { spec: { existingBucketName: bucket } }),
      byPolicy,
    );
    await controller.setBehavior("normal");
    const [own = assert.fail()] = (await bucketsAtStore()).filter((name) => name !== bucket);
    await assertDenied({ ...(await env.keyIn("shop")), bucket: own });

    await asMail.delete(bucketClaimKind, metadata);
    await until("the deletion", async () => (await asMail.get(bucketClaimKind, metadata)) === undefined);
    assert.deepEqual(await bucketsAtStore(), [bucket]);
    assert.equal(
      text(await env.client.get(bucketKind, { name: bucket }), "spec", "bucketClaim", "namespace"),
      "shop",
    );
    await assertReadsPhoto("shop");
  });

  it("gives a team and the sidecar no rights beyond their task", async () => {
    const rows = [
      [true, team, "patch", cosi, "bucketclaims", "mail"],
      [false, team, "patch", cosi, "bucketclaims/status", "mail"],
      [false, team, "update", cosi, "bucketclaims/status", "mail"],
      [false, team, "patch", cosi, "bucketaccesses/status", "mail"],
      [false, team, "create", "objectbucket.io", "objectbucketclaims", "mail"],
      [false, team, "get", "objectbucket.io", "objectbuckets", ""],
      [false, team, "patch", cosi, "buckets", ""],
      [false, team, "create", cosi, "bucketaccesses", "shop"],
      [false, team, "patch", "", "namespaces", "mail"],
      [false, team, "patch", "", "resourcequotas", "mail"],
      [false, team, "delete", "", "resourcequotas", "mail"],
      [false, team, "get", "", "secrets", "shop"],
      [false, team, "get", "", "secrets", "cosi-driver"],
      [false, team, "create", "", "pods/exec", "cosi-driver"],
      [true, sidecar, "get", "", "secrets", "mail"],
      [false, sidecar, "get", "", "secrets", "kube-system"],
      [false, sidecar, "create", cosi, "buckets", ""],
    ] as const;
    for (const [expected, account, verb, group, path, namespace] of rows)
      assert.equal(
        await env.may(account, verb, group, path, namespace),
        expected,
        `${account} ${verb} ${path} ${namespace}`,
      );
  });

  it("rejects a team's Pod that shares the node's processes", async () => {
    const spec = { hostPID: true, containers: [{ name: "web", image: "nginx" }] };
    await assert.rejects(
      env.client.create(podKind, { metadata: { namespace: "mail", name: "web" }, spec }),
      /PodSecurity "baseline/,
    );
  });

  it("retains the data on destroy, and only a key whose finalizer the team removed", async () => {
    const asShop = await ctx.clusters.connect({ kubeconfig: await env.kubeconfigOf("shop") });
    const metadata = { namespace: "shop", name: "kept" };
    const spec = {
      bucketClaimName: "photos",
      bucketAccessClassName: "read-write",
      credentialsSecretName: "kept",
    };
    await asShop.create(bucketAccessKind, { metadata, spec });
    await untilGranted(metadata);
    await asShop.patch(bucketAccessKind, metadata, { metadata: { finalizers: [] } });
    await asShop.delete(bucketAccessKind, metadata);
    const info: unknown = JSON.parse(text(await env.secret("shop", "kept"), "BucketInfo"));

    await shop.destroy();
    assert.deepEqual(await keysAtStore(), [text(info, "spec", "secretS3", "accessKeyID")]);
  });

  it("gives retained data to another team as the manual says, and retains it again", async () => {
    for (const id of await keysAtStore()) await garageCall(env.garage, `DeleteKey?id=${id}`);
    const [manifest = ""] = page.blocks("yaml");
    const [retained, claim] = loadAll(manifest.replace("bucket-…", bucket)) as [
      KubernetesObject,
      KubernetesObject,
    ];
    await env.client.create(bucketKind, retained);
    await assert.rejects(asMail.create(bucketClaimKind, claim), byPolicy);
    await env.client.create(bucketClaimKind, claim);

    const mail = await env.team("mail");
    const blocks = new Page("docs/application-teams.md").blocks("ts");
    const program = blocks.find((block) => block.includes("adopt: true")) ?? assert.fail();
    mail.write(`import * as cosi from "pulumi-cosi";\n${program}`);
    await mail.up();
    await assertReadsPhoto("mail", "archive");
    await assertWorks(await env.keyIn("mail", "archive"));
    await assert.rejects(
      asMail.patch(bucketClaimKind, claim.metadata, { spec: { existingBucketName: "other" } }),
      byPolicy,
    );

    await mail.destroy();
    await asMail.delete(bucketClaimKind, claim.metadata);
    await until(
      "the deletion",
      async () => (await asMail.get(bucketClaimKind, claim.metadata)) === undefined,
    );
    assert.deepEqual([await bucketsAtStore(), await keysAtStore()], [[bucket], []]);
  });

  it("shows the platform each team's buckets, and lets it raise the quota of a full one", async () => {
    writer = await env.claim("mail", "logs", "limited");
    reader = await env.access("mail", "logs-reader", "logs", "read-only");
    const upload = (key: Key, Key: string) =>
      s3Client(key).putObject({ Bucket: key.bucket, Key, Body: "x".repeat(3072) });
    await upload(writer, "first");
    await assert.rejects(upload(writer, "second"), /quota is reached/);

    const { buckets, accounts, cluster } = await env.inventory(platform);
    const rows = buckets.map(({ name, status, claims = [], bytes }) => [
      name,
      status,
      claims.map(pathOf),
      bytes,
    ]);
    assert.deepEqual(
      new Set(rows),
      new Set([
        [writer.bucket, "claimed", ["mail/logs"], 3072],
        [bucket, "unclaimed", [], "meow".length],
      ]),
    );
    assert.deepEqual(
      accounts
        .filter(({ status }) => status !== "foreign")
        .map(({ status, access }) => `${status} ${access && pathOf(access)}`)
        .sort(),
      ["claimed mail/logs", "claimed mail/logs-reader"],
    );
    assert.equal(cluster?.uid, env.client.clusterUid);
    const asTeam = await runInventory(["--claims", "--kubeconfig", await env.kubeconfigOf("mail")], {
      environment: driverEnvironment(env.store),
    });
    assert.deepEqual([asTeam.code, asTeam.out], [3, ""]);
    assert.match(asTeam.err, /list BucketClaim.*403/);

    const operations = new Page("examples/self-service/README.md").blocks("ts");
    const list = operations.find((block) => block.startsWith("const buckets")) ?? assert.fail();
    // The same update issues the key of the next test.
    const shared = page.blocks("ts").find((block) => block.includes('accessMode: "ro"')) ?? assert.fail();
    env.setBucketList(
      platform,
      list.replace(/bucket-[\w-]+/, writer.bucket) +
        shared.replace('"mail"', '"shop"').replace('Id: "shop-photos"', `Id: "${bucket}"`),
    );
    await platform.up();
    await upload(writer, "second");
    await assert.rejects(upload(reader, "third"), { name: "AccessDenied" });
    assert.equal((await s3Client(reader).listObjectsV2({ Bucket: reader.bucket })).KeyCount, 2);
  });

  it("gives a key that the platform issues the teams' address of the store", async () => {
    assert.equal((await env.keyIn("shop", "shop-photos")).endpoint, clientEndpoint);
    await assertReadsPhoto("shop", "shop-photos");
  });

  describe("a team that leaves without destroying its stacks", () => {
    let kubectl: string, scratch: Key, orphan: Key;
    const shell = (...args: string[]) => env.shell(platform, kubectl, args);
    const removeTeam = (...args: string[]) => shell("remove-team.sh", ...args);
    const inMail = (kind: KubernetesKind) => env.client.list(kind, { namespace: "mail" });
    async function setTeams(...teams: string[]): Promise<void> {
      await platform.succeed(["config", "set", "teams", JSON.stringify(teams)]);
      await platform.up();
    }

    before(async function () {
      kubectl = (await skipIfUnavailable(this, "kubectl", provideTool("kubectl"))).path;
      // The bucket is empty and has the policy Delete, so deleting its claim would delete it.
      scratch = await env.claim("mail", "scratch", "scratch");
      // The team has deleted this claim without its finalizer, so the sidecar cannot revoke the key.
      orphan = await env.claim("mail", "orphan", "scratch");
      const claim = { namespace: "mail", name: "orphan" };
      await controller.setBehavior("stuck");
      await asMail.patch(bucketClaimKind, claim, { metadata: { finalizers: [] } });
      await asMail.delete(bucketClaimKind, claim);
      await controller.setBehavior("normal");
    });

    it("cannot have more claims than maxClaims, which does not limit another team", async () => {
      const spec = { bucketClassName: "standard", protocols: ["S3"] };
      const claimIn = (namespace: string, name: string) => ({ metadata: { namespace, name }, spec });
      await controller.setBehavior("stuck");
      // The claims logs and scratch exist, and the controller may still count the deleted one.
      await until("a third claim", () =>
        asMail.create(bucketClaimKind, claimIn("mail", "third")).then(
          () => true,
          () => false,
        ),
      );
      await assert.rejects(
        asMail.create(bucketClaimKind, claimIn("mail", "fourth")),
        /exceeded quota: bucket-claims.*raise the quota/s,
      );
      await requireCreatable(env.client, bucketClaimKind, claimIn("shop", "fourth"));
      await asMail.delete(bucketClaimKind, claimIn("mail", "third").metadata);
      await controller.setBehavior("normal");
    });

    it("is not touched by the script while it is in teams, or if its name is wrong", async () => {
      for (const [name, cause] of [
        ["mail", /can still deploy.*Remove it from the setting teams/s],
        ["mial", /"mial" not found/],
        ["--all", /^Usage/],
      ] as const) {
        const { code, text: printed } = await removeTeam(name);
        assert.equal(code, 1, printed);
        assert.match(printed, cause);
      }
      await assertWorks(scratch);
    });

    it("loses its own rights, while the sidecar keeps its Role in that namespace only", async () => {
      await setTeams("shop");
      assert.deepEqual(
        [
          await env.may(team, "create", cosi, "bucketaccesses", "mail"),
          await env.may(team, "get", "", "secrets", "mail"),
          await env.may(sidecar, "update", cosi, "bucketaccesses", "mail"),
          await env.may(sidecar, "delete", "", "secrets", "mail"),
          await env.may(sidecar, "get", "", "secrets", "kube-system"),
        ],
        [false, false, true, true, false],
      );
    });

    it("keeps its claims as long as the sidecar has not revoked its keys", async () => {
      controller.stopBefore("revoke");
      const { code, text: printed } = await removeTeam("mail", "1s");
      assert.equal(code, 1, printed);
      assert.match(printed, /may still be valid, so no claim was deleted/);
      assert.deepEqual(
        (await inMail(bucketClaimKind)).map(({ metadata }) => metadata.deletionTimestamp),
        [undefined, undefined],
      );
    });

    it("loses an access without a claim by the steps of the example's guide", async () => {
      await controller.restart();
      await until("the other revokes", async () => (await inMail(bucketAccessKind)).length === 1);
      await garageCall(env.garage, `DeleteKey?id=${orphan.accessKeyId}`);
      const commands = new Page("examples/self-service/README.md").commands();
      const command = commands.find((each) => each.includes("finalizers")) ?? assert.fail();
      const { code, text: printed } = await shell("-c", command.replace(/<\w+>/g, "orphan"));
      assert.deepEqual([code, await inMail(bucketAccessKind)], [0, []], printed);
    });

    it("loses every key and no bucket when the script runs again, and leaves no finalizer behind", async () => {
      const other = await env.claim("shop", "other", "scratch");
      const { code, text: printed } = await removeTeam("mail");
      assert.equal(code, 0, printed);
      assert.ok(printed.includes(`Retained bucket ${scratch.bucket} of claim mail/scratch`), printed);
      assert.deepEqual([await keysAtStore(writer.bucket), await keysAtStore(scratch.bucket)], [[], []]);
      assert.equal(
        fieldAt(await garageCall(env.garage, `GetBucketInfo?globalAlias=${writer.bucket}`), "objects"),
        2,
      );
      for (const kind of [bucketAccessKind, bucketClaimKind, secretKind])
        assert.deepEqual(
          (await inMail(kind)).filter(({ metadata }) => metadata.finalizers?.length),
          [],
        );
      assert.deepEqual(await inMail(bucketClaimKind), []);
      assert.equal(await env.may(sidecar, "get", "", "secrets", "mail"), false);

      await assertWorks(other);
      assert.deepEqual(
        Object.fromEntries(
          (await env.client.list(bucketKind)).map((each) => [
            each.metadata.name,
            text(each, "spec", "deletionPolicy"),
          ]),
        ),
        { [other.bucket]: "Delete", [orphan.bucket]: "Retain" },
      );
      assert.match((await removeTeam("mail")).text, /Nothing was changed/);
    });

    it("keeps a claim where the sidecar has no Role, and can be added again as the script advises", async () => {
      // The stand-in needs no Role. This is what removing a team left before the example retained that Role.
      await env.claim("mail", "late", "standard");
      const { code, text: printed } = await removeTeam("mail");
      assert.equal(code, 1, printed);
      assert.match(
        printed,
        /sidecar has no Role.*Add the team to the settings teams and existingNamespaces/s,
      );
      assert.equal((await inMail(bucketAccessKind)).length, 1);

      await platform.succeed(["config", "set", "existingNamespaces", '["mail"]']);
      await setTeams("shop", "mail");
      for (const account of [team, sidecar])
        assert.equal(await env.may(account, "get", "", "secrets", "mail"), true);
    });
  });
});
