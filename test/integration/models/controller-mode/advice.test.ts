import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { secretKind } from "../../../../provider/kubernetes/object";
import { objectBucketClaimKind } from "../../../../provider/models/objectbucket/kinds";
import { bucketClaimKind, bucketKind } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { reviewOf } from "../../../support/cli/review";
import { printedMove, withoutConfiguration } from "../../../support/leave-data";
import { AppStack } from "../../../support/recovery/advice/app-stack";
import { ScriptStack } from "../../../support/recovery/advice/script-stack";
import { bucket, minioServer, request } from "../../../support/recovery/advice/servers";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import type { Executor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

describe("a platform's classes and the advice of their errors, with a simulated engine and stand-in controllers", function () {
  this.timeout(120_000);
  const stops: (() => Promise<void>)[] = [];
  let env: ControllerEnvironment, executor: Executor, app: AppStack, namespace: string;
  let count = 0;

  before(async function () {
    env = await skipIfUnavailable(this, "minio", startControllerEnvironment({ storeName: "minio" }));
    stops.unshift(() => env.stop());
    executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
  });
  beforeEach(async () => {
    namespace = `team-${++count}`;
    await env.cluster.createNamespace(namespace);
    const server = minioServer(env.store);
    for (const account of await server.accounts()) await server.deleteAccount(account);
    const secrets = async () =>
      new Map([
        [`${namespace}/shop`, decoded(secretFormat, await env.cluster.get(secretKind, "shop", namespace))],
      ]);
    app = new AppStack(bucket, await executor.createStack(namespace), namespace, server, {
      variables: env.cluster.variables,
      secrets,
    });
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  for (const [input, more] of Object.entries({
    bucketClassName: { bucketAccessClassName: "keys" },
    storageClassName: {},
  })) {
    it(`DataProtected: changes ${input} with protectData: false`, async () => {
      const [before, after] = [{ driver: undefined, ...more, [input]: "gold" }, { [input]: "safe" }];
      const id = await app.deploy(before);
      await app.fails({ ...before, ...after }, "DataProtected", /protectData: false in a separate update/);
      await app.up({ ...before, protectData: false });
      await app.assertApplication("has its data");
      // The driver of these classes deletes only empty buckets.
      await request(await app.secret(), "DELETE", "/orders");
      await app.up({ ...before, ...after, protectData: false });
      await app.assertApplication("is empty");
      assert.ok(!(await app.server.ids()).includes(id));
    });
  }

  for (const source of [
    { storageClassName: "safe" },
    { bucketClassName: "safe", bucketAccessClassName: "keys" },
  ]) {
    const inputs = Object.keys(source).join(" and ");
    const args = { driver: undefined, secretName: "shop", ...source };
    const [renamed, aliased] = [{ name: "renamed" }, { name: "renamed", aliases: ["shop"] }];
    const adoption = /(?:bucketName: "|a claim for bucket )([\w.-]+)/;

    it(`DataLeftBehind: stops a replacement until the move is configured, with ${inputs} [DATA-019]`, async () => {
      const id = await app.deploy(args);
      const moved = {
        ...args,
        ["storageClassName" in source ? "storageClassName" : "bucketClassName"]: "gold",
      };
      for (const skipPreview of [false, true])
        assert.equal(await app.fails(moved, "DataLeftBehind", adoption, { skipPreview }), id);
      await app.assertApplication("has its data");
      let preview = "";
      await app.leaveData(moved, { onPreview: (json) => (preview = json) });
      await app.assertApplication("is empty");
      assert.ok((await app.server.ids()).includes(id));
      const review = (json: string) => reviewOf(["-", "--fail-on", "orphaned-data"], json);
      const { code, out } = await review(preview);
      assert.match(out, new RegExp(`move from bucket ${id} .* may then be empty`));
      assert.deepEqual([code, (await review(withoutConfiguration(preview))).code], [0, 1]);
    });

    it(`DataLeftBehind: stops a rename until it has an alias or is configured, with ${inputs} [DATA-019]`, async () => {
      const id = await app.deploy(args);
      const ids = await app.server.ids();
      for (const skipPreview of [false, true])
        await app.fails(args, "DataLeftBehind", /add aliases: \[\{ name: "shop" \}\]/, {
          ...renamed,
          skipPreview,
        });
      assert.deepEqual(await app.server.ids(), ids);
      await app.up(args, aliased);
      await app.assertApplication("has its data");
      await app.leaveData(args, { name: "other" });
      await app.assertApplication("is empty");
      assert.ok((await app.server.ids()).includes(id));
    });

    it(`DataLeftBehind: names the bucket that a late alias does not keep, with ${inputs} [DATA-019]`, async () => {
      const id = await app.deploy(args);
      const stop = await app.fails(args, "DataLeftBehind", /(pulumi config set .*)/, renamed);
      const failing = { leaveData: printedMove(stop), stepFault: { at: 1, on: "delete" }, skipPreview: true };
      await assert.rejects(app.up(args, { ...renamed, ...failing }), /injected fault/);
      let preview = "";
      const advice = new RegExp(`Pulumi ignores it.* ${adoption.source}`);
      const onPreview = (json: string) => (preview = json);
      assert.equal(await app.fails(args, "DataLeftBehind", advice, { ...aliased, onPreview }), id);
      assert.match((await reviewOf(["-"], preview)).out, new RegExp(`has no effect.* instead of ${id}`));
      // team-mistakes.test.ts follows the steps of the platform team.
      if ("storageClassName" in source) {
        await app.up(null);
        await app.up({ ...args, bucketName: id }, aliased);
      } else await app.up(args);
      await app.assertApplication("has its data");
    });
  }

  it("DataLeftBehind: gives the bucket to a renamed claim once the old claim is removed [DATA-019]", async () => {
    const args = { driver: undefined, secretName: "shop", storageClassName: "safe" };
    await app.deploy(args);
    const advice =
      /remove the claim from the program and run pulumi up\. Then declare it again,.* bucketName: "(.+?)"/;
    const bucketName = await app.fails(args, "DataLeftBehind", advice, { name: "renamed" });
    await app.up(null);
    await app.up({ ...args, bucketName }, { name: "renamed" });
    await app.assertApplication("has its data");
  });

  it("a misspelt class: creates no claim until the platform has corrected it", async () => {
    const stack = async (name: string) =>
      new ScriptStack(await executor.createStack(name), bucket.driver, {
        ...app.server.variables,
        ...env.cluster.variables,
      });
    const [platform, team] = [await stack("platform"), await stack(namespace)];
    const bucketClass = (key: string) =>
      `new cosi.objectstorage.BucketClass("typo", { mode: "controller", driverName: "${env.driverName}", parameters: { ${key}: "true" } })`;
    const shop = (args: string) => `new cosi.AppBucket("shop", { namespace: "${namespace}", ${args} })`;
    const ofClass = shop('bucketClassName: "typo", bucketAccessClassName: "keys"');
    const invalid = /Class typo has invalid parameters.*did you mean "versioning"/;
    assert.match(await platform.up(bucketClass("versionning")), invalid);
    assert.match(await team.fails(ofClass), new RegExp(`${invalid.source}.*pulumi up --refresh`));
    assert.deepEqual(await env.client.list(bucketClaimKind, { namespace }), []);
    await platform.up(bucketClass("versioning"));
    await team.up(ofClass, { refresh: true });
    await bucket.write(await app.secret());
    assert.match(await team.fails(shop("driver")), /SourceChanged.*copy the data, and/);
  });

  it("gives a static Bucket the driver of the class that it names", async () => {
    const args = { mode: "controller", bucketClassName: "safe", existingBucketId: "old", protocols: ["S3"] };
    const { status, output } = await app.engine.run({
      command: "up",
      program: [{ type: "objectstorage.Bucket", name: "static", args }],
      variables: env.cluster.variables,
    });
    assert.equal(status, "succeeded", output);
    assert.equal(fieldAt(await env.cluster.get(bucketKind, "static"), "spec", "driverName"), env.driverName);
  });

  it("ObjectMissing: starts empty after the claim was deleted, and leaves its retained bucket", async () => {
    const args = { driver: undefined, storageClassName: "safe" };
    await app.deploy(args);
    const before = await app.secret();
    const claim = { namespace, name: "shop-obc" };
    await env.client.delete(objectBucketClaimKind, claim);
    while (await env.client.get(objectBucketClaimKind, claim)) await sleep(100);
    await app.fails(args, "ObjectMissing", /set protectData: false to create a new, empty bucket/, {
      refresh: true,
    });
    await app.up({ ...args, protectData: false });
    await app.assertApplication("is empty");
    assert.ok(await bucket.hasData({ ...before, ...app.server.variables }));
  });
});
