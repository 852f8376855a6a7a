import assert from "node:assert/strict";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { deploymentKind, secretKind, serviceAccountKind } from "../../../../provider/kubernetes/object";
import * as v1alpha1 from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import {
  apiVersion,
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
} from "../../../../provider/models/objectstorage-v1alpha2/kinds";
import { s3Client } from "../../../../tools/local/stores/clients";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { accessesIn, runStatus } from "../../../support/cli/status";
import { withEnvironment } from "../../../support/environment";
import { FakeDeployment } from "../../../support/kubernetes/fake-deployment";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import { PlatformMove } from "../../../support/models/controller-mode/platform-move";
import { minioServer, type Server } from "../../../support/recovery/advice/servers";
import type { Executor, Invocation, StackExecutor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { keyInSecret } from "../../../support/stores/probes";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

type Key = Awaited<ReturnType<ControllerEnvironment["key"]>>;

const app = (name: string, more = "") =>
  `new cosi.AppBucket("${name}", { namespace, bucketClassName: "gold", bucketAccessClassName: "keys", ${more} });`;
const claim = (accesses: Record<string, string>) => `
  const { BucketClaim, BucketAccess } = cosi.objectstorage;
  const bucketClaim = new BucketClaim("photos", { namespace, mode: "controller", bucketClassName: "gold", protocols: ["S3"] });
  ${Object.entries(accesses)
    .map(
      ([name, more]) =>
        `new BucketAccess("${name}", { namespace, bucketClaim, bucketAccessClassName: "keys", credentialsSecretName: "${name}", ${more} });`,
    )
    .join("\n")}`;
const accesses = {
  own: 'secretName: "own-app"',
  plain: "",
  adopted: 'adopt: true, secretName: "adopted-app"',
};
const withRemoved = { ...accesses, removed: "" };
const overlapping = (trigger: number, hours: number) =>
  app("photos", `rotation: { trigger: ${trigger}, overlapHours: ${hours} }`);
const needsRefresh = /\[(UnusableCrd|ObjectMissing)\].*pulumi up --refresh/;
const versionGone = { PULUMI_COSI_VERSION_GONE: v1alpha1.apiVersion };

describe("a cluster's move to COSI v1alpha2 by the manual's steps, with stand-ins for COSI, a simulated engine and MinIO", function () {
  const stops: (() => Promise<void>)[] = [];
  let env: ControllerEnvironment, executor: Executor, store: Server, move: PlatformMove, web: FakeDeployment;
  let shop: Team, claims: Team, waiting: Team, partial: Team;
  let buckets: string[];
  /** By `<namespace>/<the controller's Secret>`. */
  const oldKeys = new Map<string, Key>();
  const oldKey = (path: string) => oldKeys.get(path) ?? assert.fail(path);

  /** A stack in a namespace of its name. */
  class Team {
    private constructor(
      readonly namespace: string,
      readonly engine: StackExecutor,
      readonly variables: Record<string, string>,
      public source: string,
    ) {}

    static async deploy(namespace: string, source: string, isAdministrator = false): Promise<Team> {
      await env.cluster.createNamespace(namespace);
      const user = isAdministrator ? {} : { KUBECONFIG: await env.teamUser(namespace, [namespace]) };
      const variables = { ...env.cluster.variables, ...user };
      const team = new Team(namespace, await executor.createStack(namespace), variables, source);
      await team.run("succeeded");
      return team;
    }

    async run(expected: "succeeded" | "failed", options: Partial<Invocation> = {}, program = this.source) {
      const source = `const cosi = require("pulumi-cosi"); const namespace = "${this.namespace}"; ${program}`;
      const { status, output } = await this.engine.run({
        command: "up",
        skipPreview: true,
        program: [{ type: "Script", name: "program", args: { source } }],
        ...options,
        variables: { ...this.variables, ...options.variables },
      });
      assert.equal(status, expected, output);
      return output;
    }

    /** The operations of a preview, as `<operation> <type>::<name>`. */
    async preview(refresh = false): Promise<string[]> {
      let steps: { op: string; urn: string }[] = [];
      const onPreview = (json: string) => ({ steps } = JSON.parse(json) as { steps: typeof steps });
      await this.run("succeeded", { skipPreview: false, previewOnly: true, refresh, onPreview });
      return steps
        .filter(({ op }) => op !== "same" && op !== "refresh")
        .map(({ op, urn }) => `${op} ${/\w+::[\w-]+$/.exec(urn)?.[0] ?? urn}`);
    }

    async secrets(): Promise<string[]> {
      const all = await env.client.list(secretKind, { namespace: this.namespace });
      return all.map(({ metadata }) => metadata.name.replace(/-\w{6}$/, ""));
    }
  }

  /** True if the key reads the object that was written before the move, and false if the store lacks the key. */
  function readsData(key: Key): Promise<boolean> {
    return s3Client(key)
      .listObjectsV2({ Bucket: key.bucket })
      .then(
        ({ Contents }) => (assert.equal(Contents?.[0]?.Key, "orders"), true),
        (error: unknown) => (assert.match(String(error), /InvalidAccessKeyId/), false),
      );
  }

  before(async function () {
    const kubectl = await skipIfUnavailable(this, "kubectl", provideTool("kubectl"));
    env = await skipIfUnavailable(this, "minio", startControllerEnvironment({ storeName: "minio" }));
    stops.unshift(() => env.stop());
    store = minioServer(env.store);
    executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
    move = new PlatformMove(env, kubectl.path);

    shop = await Team.deploy("shop", app("photos"), true);
    await env.client.create(serviceAccountKind, { metadata: { namespace: "shop", name: "default" } });
    web = await FakeDeployment.start(env.client, { namespace: "shop", name: "web", secret: "photos" });
    stops.unshift(() => web.remove());
    claims = await Team.deploy("claims", claim({}));
    await env.client.create(v1alpha1.bucketAccessKind, {
      metadata: { namespace: "claims", name: "adopted" },
      spec: {
        bucketClaimName: "photos",
        bucketAccessClassName: "keys",
        credentialsSecretName: "adopted",
        protocol: "S3",
      },
    });
    claims.source = claim(withRemoved);
    await claims.run("succeeded");
    waiting = await Team.deploy("waiting", overlapping(1, 24));
    waiting.source = overlapping(2, 24);
    await waiting.run("succeeded");
    partial = await Team.deploy("partial", app("photos") + app("logs"));

    for (const { metadata, spec } of await env.client.list(v1alpha1.bucketAccessKind)) {
      const [namespace = "", secret] = [metadata.namespace, String(fieldAt(spec, "credentialsSecretName"))];
      const key = await env.key(namespace, secret);
      oldKeys.set(`${namespace}/${secret.replace(/-\w{6}$/, "")}`, key);
      await s3Client(key).putObject({ Bucket: key.bucket, Key: "orders", Body: "1" });
    }
    buckets = await store.ids();
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  it("writes nothing while a Bucket has Delete, and deletes nothing that has changed since [OS2-060]", async () => {
    assert.match((await move.run("import-claims")).text, /lack the policy Retain/);
    await move.prepare();
    const bucket = { name: oldKey("shop/photos-cosi").bucket };
    await env.client.patch(v1alpha1.bucketKind, bucket, { spec: { deletionPolicy: "Delete" } });
    const { code, text } = await move.run("remove-v1alpha1.sh");
    assert.match(text, /have changed since\. Nothing was changed/);
    assert.equal(code, 1);
    await env.client.patch(v1alpha1.bucketKind, bucket, { spec: { deletionPolicy: "Retain" } });
  });

  it("deletes nothing while COSI's controller has a Pod", async () => {
    const metadata = { namespace: "default", name: v1alpha1.controllerDeployment };
    const { spec } = await env.cluster.get(deploymentKind, "web", "shop");
    await env.client.create(deploymentKind, { metadata, spec });
    await env.client.patchStatus(deploymentKind, metadata, { replicas: 1 });
    assert.match((await move.run("remove-v1alpha1.sh")).text, /still running\. Nothing was changed/);
    await env.client.patchStatus(deploymentKind, metadata, { replicas: 0 });
  });

  it("gives each claim its old bucket [OS2-057]", async () => {
    await move.replaceDefinitions();
    // As if they had been left out.
    await env.client.delete(bucketAccessKind, { namespace: "partial", name: "photos" });
    await env.client.delete(bucketAccessKind, { namespace: "partial", name: "logs" });
    await env.client.delete(bucketClaimKind, { namespace: "partial", name: "logs" });
    await env.v1alpha2.start();
    for (const { metadata } of await env.client.list(bucketClaimKind))
      await env.v1alpha2.ready(bucketClaimKind, metadata);
  });

  it("stops every update that needs the cluster until the stack is refreshed", async () => {
    assert.deepEqual(await shop.preview(), []);
    const before = await env.client.list(bucketAccessKind);
    for (const [team, program] of [
      [shop, app("photos", "rotation: { trigger: 1 }")],
      [shop, app("photos", "protectData: false")],
      [claims, claim(accesses)],
      [claims, claim({ ...withRemoved, own: `${accesses.own}, secretLabels: { team: "a" }` })],
    ] as const)
      assert.match(await team.run("failed", { variables: versionGone }, program), needsRefresh);
    assert.equal((await env.client.list(bucketAccessKind)).length, before.length);
    for (const key of oldKeys.values()) assert.ok(await readsData(key));
  });

  it("gives an AppBucket its new key first, restarts its workload, and then ends the old account [OS2-031] [OS2-058] [DATA-015]", async () => {
    const planned = await shop.preview(true);
    assert.deepEqual(planned.slice(0, 2), [
      "create-replacement BucketAccess::photos",
      "replace BucketAccess::photos",
    ]);
    await shop.run("succeeded", { refresh: true });
    const [old, key] = [oldKey("shop/photos-cosi"), keyInSecret(web.variables)];
    assert.deepEqual([key.bucket, await readsData(key), await readsData(old)], [old.bucket, true, false]);
    assert.deepEqual(await shop.secrets(), ["photos", "photos-cosi-r1"]);
    assert.deepEqual([await shop.preview(), await shop.preview(true)], [[], []]);
  });

  it("keeps the key of an access that is adopted or has no second Secret, and gives our Secrets the new owner", async () => {
    const secretOf = (name: string) => env.cluster.get(secretKind, name, "claims");
    const before = await Promise.all(["own-app", "adopted-app"].map(secretOf));
    claims.source = claim(accesses);
    await claims.run("succeeded", { refresh: true });
    const { uid } = (await env.cluster.get(bucketClaimKind, "photos", "claims")).metadata;
    for (const { metadata } of before) {
      const { ownerReferences = [], uid: own } = (await secretOf(metadata.name)).metadata;
      assert.deepEqual(
        [own, ...ownerReferences.map((owner) => [owner.apiVersion, owner.uid])],
        [metadata.uid, [apiVersion, uid]],
      );
    }
    const keys = [
      await env.key("claims", "own-app"),
      ...Object.keys(withRemoved).map((name) => oldKey(`claims/${name}`)),
    ];
    assert.deepEqual(await Promise.all(keys.map(readsData)), [true, false, true, true, false]);
    assert.deepEqual(await claims.secrets(), ["adopted", "adopted-app", "own-app", "own-r1", "plain"]);
    assert.deepEqual([await claims.preview(), await claims.preview(true)], [[], []]);
  });

  it("replaces such a key by the advice of status", async () => {
    const status = await withEnvironment(claims.variables, async () =>
      runStatus(await claims.engine.state(), "--json"),
    );
    const notes = accessesIn(status).flatMap(({ notes }) =>
      notes.filter((note) => note.includes("v1alpha2")),
    );
    assert.deepEqual([status.code, notes.length], [0, 2], status.out);
    assert.match(notes.join(), /without adopt/);
    assert.match(notes.join(), /set secretName/);
    await claims.run("succeeded", {}, claim({ ...accesses, plain: 'secretName: "plain-app"' }));
    assert.ok(await readsData(await env.key("claims", "plain-app")));
    assert.equal(await readsData(oldKey("claims/plain")), false);
  });

  it("keeps a waiting key until its overlap ends, and then deletes its Secret", async () => {
    const old = [oldKey("waiting/photos-cosi"), oldKey("waiting/photos-cosi-r1")];
    await waiting.run("succeeded", { refresh: true });
    assert.deepEqual(await Promise.all(old.map(readsData)), [true, true]);
    await waiting.run("succeeded", {}, overlapping(2, 0));
    assert.deepEqual(await Promise.all(old.map(readsData)), [false, false]);
    assert.deepEqual(await waiting.secrets(), ["photos", "photos-cosi-r2"]);
  });

  it("keeps what was not moved, and only then offers the way through for an unserved version", async () => {
    // An empty `rotation` is the advice for an access whose option deleteBeforeReplace cannot be removed.
    const photos = app("photos", "rotation: {}");
    const output = await partial.run("failed", { refresh: true }, photos + app("logs"));
    assert.match(output, /BucketClaim partial\/logs: \[UnusableCrd\].*not refreshed/);
    assert.match(output, /BucketAccess partial\/photos: \[UnusableCrd\] It was not moved/);
    assert.match(output, /PULUMI_COSI_VERSION_GONE=/);
    assert.match(await partial.run("succeeded", { variables: versionGone }, photos), /stay valid/);
    const keys = [oldKey("partial/photos-cosi"), oldKey("partial/logs-cosi")];
    assert.deepEqual(await Promise.all(keys.map(readsData)), [true, true]);
  });

  it("has created no bucket, and retains the data when a moved claim is deleted [OS2-050]", async () => {
    assert.deepEqual(await move.oldKeys(), ["claims/adopted"]);
    await waiting.run("succeeded", { replace: "controller:BucketClaim::photos" }, overlapping(2, 0));
    await waiting.run("succeeded", { command: "destroy" });
    assert.deepEqual([await store.ids(), await waiting.secrets()], [buckets, []]);
    assert.equal((await env.client.list(bucketKind)).length, buckets.length);
  });
});
