import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../../provider/kubernetes/object";
import { objectBucketClaimKind } from "../../../../provider/models/objectbucket/kinds";
import { AppStack } from "../../../support/recovery/advice/app-stack";
import { bucket, minioServer, request } from "../../../support/recovery/advice/servers";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import type { Executor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

describe("following an error's advice for an AppBucket of a class, with a simulated engine and stand-in controllers", function () {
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
