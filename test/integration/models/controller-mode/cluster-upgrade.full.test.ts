import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../../provider/kubernetes/object";
import { apiVersion, bucketClaimKind } from "../../../../provider/models/objectstorage-v1alpha2/kinds";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { reviewOf } from "../../../support/cli/review";
import { FakeDeployment } from "../../../support/kubernetes/fake-deployment";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import { PlatformMove } from "../../../support/models/controller-mode/platform-move";
import { languageVariables } from "../../../support/programs/languages/project";
import { quickProgram } from "../../../support/programs/program";
import { minioServer } from "../../../support/recovery/advice/servers";
import { s3Request } from "../../../support/sequences/stores/s3-request";
import { Stack } from "../../../support/stack";
import { keyInSecret } from "../../../support/stores/probes";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const namespace = "shop";
const source = `
const pulumi = require("@pulumi/pulumi");
const cosi = require("pulumi-cosi");
const namespace = "${namespace}";
const classes = { bucketClassName: "gold", bucketAccessClassName: "keys" };
const trigger = process.env.TRIGGER;
const photos = new cosi.AppBucket("photos", { namespace, ...classes, ...(trigger && { rotation: { trigger } }) });
const parent = new pulumi.ComponentResource("shop:index:Reports", "reports", {}, { protect: true });
new cosi.AppBucketAccess("reports", { bucket: photos }, { parent });

const { BucketClass, BucketAccessClass, BucketClaim, BucketAccess } = cosi.objectstorage;
const ofClass = { mode: "controller", driverName: "s3.pulumi-cosi.dev", /* version */ };
const bucketClass = new BucketClass("declared", { ...ofClass, deletionPolicy: "Delete" });
const bucketAccessClass = new BucketAccessClass("declared", { ...ofClass, authenticationType: "Key" });
const bucketClaim = new BucketClaim("logs", { namespace, bucketClass, protocols: ["S3"] });
const common = { namespace, bucketClaim, bucketAccessClass };
new BucketAccess("writer", { ...common, credentialsSecretName: "writer", secretName: "writer-app", rotation: { everyDays: 90 } });
new BucketAccess("plain", { ...common, credentialsSecretName: "plain" });`;

const inYaml = `name: program
runtime: yaml
plugins: { providers: [{ name: cosi, path: node_modules/.bin }] }
resources:
  photos:
    type: cosi:AppBucket
    properties: { namespace: default, bucketClassName: gold, bucketAccessClassName: keys }
`;

type Key = Awaited<ReturnType<ControllerEnvironment["key"]>>;

describe("a cluster's move to COSI v1alpha2 by the manual's steps, with the Pulumi CLI and a garbage collector, under load", function () {
  this.timeout(1_200_000);
  const stops: (() => Promise<unknown>)[] = [];
  after(async () => {
    for (const stop of stops) await stop();
  });

  const send = async (key: Key, method: string) =>
    (await s3Request(key, method, `/${key.bucket}/orders`, "", {})).status;

  it("loses no bucket, fails no request, and ends the old accounts [OS2-031] [OS2-045] [OS2-058] [OS2-060]", async function () {
    const kubectl = await skipIfUnavailable(this, "kubectl", provideTool("kubectl"));
    const started = startControllerEnvironment({ storeName: "minio", controllerManager: true });
    const env = await skipIfUnavailable(this, "minio", started);
    stops.unshift(() => env.stop());
    const store = minioServer(env.store);
    await env.cluster.createNamespace(namespace);
    const stack = await Stack.create({ source }, { ...env.cluster.variables, ...quickProgram });
    stops.unshift(() => stack.remove());
    await stack.up();

    const web = await FakeDeployment.start(env.client, { namespace, name: "web", secret: "photos" });
    stops.unshift(() => web.remove());
    const replaced = await Promise.all(
      ["photos-cosi", "reports-cosi", "writer"].map((name) => env.key(namespace, name)),
    );
    const plain = await env.key(namespace, "plain");
    for (const key of replaced) assert.equal(await send(key, "PUT"), 200);
    const [buckets, accounts] = [await store.ids(), await store.accounts()];
    const secret = () => env.cluster.get(secretKind, "writer-app", namespace);
    const { uid } = (await secret()).metadata;

    const failures: string[] = [];
    let sent = 0;
    const load = new AbortController();
    const requests = (async () => {
      while (!load.signal.aborted) {
        await pause(100);
        // A reader of the claim's Secret would also notice if that Secret were deleted for a moment.
        const keys = [plain, await env.key(namespace, "writer-app"), ...web.variablesOfPods.map(keyInSecret)];
        for (const [reader, status] of (await Promise.all(keys.map((key) => send(key, "GET")))).entries())
          if (status !== 200) failures.push(`reader ${reader}: ${status}`);
        sent += keys.length;
      }
    })();
    stops.unshift(() => (load.abort(), requests));

    const move = new PlatformMove(env, kubectl.path);
    await move.prepare();
    await move.replaceDefinitions();
    await env.v1alpha2.start();
    await env.v1alpha2.ready(bucketClaimKind, { namespace, name: "photos" });
    stack.write(source.replace("/* version */", `apiVersion: "${apiVersion}"`));
    await stack.succeed(["up", "--yes"]);
    await env.v1alpha2.restartSidecar();

    assert.match(
      await stack.fail(["up", "--yes", "--skip-preview"], { TRIGGER: "1" }),
      /pulumi up --refresh/,
    );
    const preview = await stack.succeed([
      "preview",
      "--refresh",
      "--json",
      "--show-replacement-steps",
      "--show-sames",
    ]);
    const review = await reviewOf(["-"], preview);
    assert.match(review.out, /passed:\*\* only rotated credentials/);

    await stack.succeed(["up", "--refresh", "--yes"]);
    await env.v1alpha2.restartSidecar();
    await stack.succeed(["preview", "--expect-no-changes"]);
    await env.v1alpha2.restartSidecar();
    await stack.succeed(["preview", "--refresh", "--expect-no-changes"]);
    load.abort();
    await requests;

    assert.deepEqual([failures, sent > 100, await web.restarts()], [[], true, 1]);
    assert.deepEqual(await Promise.all(replaced.map((key) => send(key, "GET"))), [403, 403, 403]);
    assert.deepEqual([await store.ids(), (await store.accounts()).length], [buckets, accounts.length]);
    assert.deepEqual(await move.oldKeys(), [`${namespace}/plain`]);
    const { metadata } = await secret();
    const claim = await env.cluster.get(bucketClaimKind, "logs", namespace);
    assert.deepEqual([metadata.uid, metadata.ownerReferences?.[0]?.uid], [uid, claim.metadata.uid]);
    const secrets = await env.client.list(secretKind, { namespace });
    assert.deepEqual(
      secrets.map((one) => one.metadata.name.replace(/-\w{6}$/, "")),
      ["photos", "photos-cosi-r1", "plain", "reports", "reports-cosi-r1", "writer-app", "writer-r1"],
    );
  });

  it("rotates the key of a YAML program too", async function () {
    const kubectl = await skipIfUnavailable(this, "kubectl", provideTool("kubectl"));
    const variables = await skipIfUnavailable(this, "pulumi-language-yaml", languageVariables("yaml"));
    const env = await skipIfUnavailable(this, "minio", startControllerEnvironment({ storeName: "minio" }));
    stops.unshift(() => env.stop());
    const stack = await Stack.create({ source: "" }, { ...env.cluster.variables, ...variables });
    stops.unshift(() => stack.remove());
    fs.writeFileSync(path.join(stack.folder, "Pulumi.yaml"), inYaml);
    await stack.up();
    const old = await env.key("default", "photos-cosi");
    assert.equal(await send(old, "PUT"), 200);

    const move = new PlatformMove(env, kubectl.path);
    await move.prepare();
    await move.replaceDefinitions();
    await env.v1alpha2.start();
    await stack.succeed(["up", "--refresh", "--yes"]);
    const key = keyInSecret(decoded(secretFormat, await env.cluster.get(secretKind, "photos", "default")));
    assert.deepEqual([await send(key, "GET"), await send(old, "GET")], [200, 403]);
    await stack.succeed(["preview", "--expect-no-changes"]);
  });
});
