import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import * as fs from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import * as path from "node:path";
import { text } from "node:stream/consumers";
import type { S3 } from "@aws-sdk/client-s3";
import type { Settings } from "../../../provider/contracts/extension/settings";
import { directFetch } from "../../../tools/local/direct-fetch";
import { STORE_NAMES, startLocalStore } from "../../../tools/local/store";
import { driverEnvironment, type LocalStore } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { assertCode } from "../../support/errors";
import { failedResource, Lifecycle, printed, type Properties } from "../../support/lifecycle";
import { bucketProvider } from "../../support/providers";
import { beginRun, closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { declarationsOf, runInventory } from "../../support/stores/inventory";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

const bucket = new Lifecycle(bucketProvider);
const targetNames = ["first", "second"] as const;

/** Records each event as `target bucket/key`. */
class Webhook extends EventEmitter {
  readonly received: string[] = [];
  readonly server = createServer((request, response) => {
    void text(request).then((body) => {
      const { Records = [] } = JSON.parse(body || "{}") as {
        Records?: { s3: { bucket: { name: string }; object: { key: string } } }[];
      };
      for (const { s3 } of Records)
        this.received.push(`${request.url?.slice(1)} ${s3.bucket.name}/${decodeURIComponent(s3.object.key)}`);
      response.end();
      this.emit("event");
    });
  });

  url(target: string): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}/${target}`;
  }

  async waitFor(event: string): Promise<void> {
    while (!this.received.includes(event)) await once(this, "event");
  }
}

/** Sends a request that the S3 client has no command for. */
async function send(
  store: LocalStore,
  method: string,
  path: string,
  query: Record<string, string>,
  body: string,
) {
  const { protocol, hostname, host } = new URL(store.endpoint);
  const type = `application/${method === "POST" ? "x-www-form-urlencoded" : "xml"}`;
  const request = { method, protocol, hostname, path, query, headers: { host, "content-type": type }, body };
  const { headers } = await (await s3Client(store).config.signer()).sign(request);
  const response = await directFetch(`${store.endpoint}${path}?${new URLSearchParams(query).toString()}`, {
    method,
    headers,
    body,
  });
  const reply = await response.text();
  assert.ok(response.ok, reply);
  return reply;
}

for (const storeName of STORE_NAMES.filter((name) => /^(minio|ceph)/.test(name))) {
  describe(`bucket notifications on ${storeName}`, function () {
    this.timeout(120_000);
    const webhook = new Webhook();
    const servers: { stop(): Promise<void> }[] = [];
    const arns = { first: "arn:minio:sqs::first:webhook", second: "arn:minio:sqs::second:webhook" };
    let store: LocalStore, server: StoreDriver, s3: S3, Bucket: string;
    let count = 0;

    const driver = () =>
      driverReference(server.endpoint, { driverName: "s3.pulumi-cosi.dev", callTimeoutSeconds: 60 });
    const program = (settings?: Settings) => ({
      driver: driver(),
      logicalName: Bucket,
      name: Bucket,
      settings,
    });
    const notify = (target: string, filter = {}) => ({ target, events: ["s3:ObjectCreated:*"], ...filter });
    const create = async (...notifications: ReturnType<typeof notify>[]) =>
      (await bucket.create(program({ notifications }))).outputs;
    const upload = (Key: string) => s3.putObject({ Bucket, Key, Body: "data" });

    async function storedTargets() {
      const all = await s3.getBucketNotificationConfiguration({ Bucket });
      return [
        ...(all.QueueConfigurations ?? []).map(({ QueueArn }) => QueueArn),
        ...(all.TopicConfigurations ?? []).map(({ TopicArn }) => TopicArn),
      ];
    }

    async function adopt() {
      const out = path.join(store.folder, Bucket);
      const { code, err } = await runInventory(["--adopt", Bucket, "--out", out], {
        environment: driverEnvironment(store),
      });
      assert.equal(code, 0, err);
      return { source: fs.readFileSync(path.join(out, "index.ts"), "utf8"), err };
    }

    before(async function () {
      await once(webhook.server.listen(0, "127.0.0.1"), "listening");
      const variables = Object.fromEntries(
        targetNames.flatMap((name): [string, string][] => [
          [`MINIO_NOTIFY_WEBHOOK_ENABLE_${name}`, "on"],
          [`MINIO_NOTIFY_WEBHOOK_ENDPOINT_${name}`, webhook.url(name)],
        ]),
      );
      store = await skipIfUnavailable(
        this,
        storeName,
        startLocalStore(storeName, undefined, undefined, variables),
      );
      servers.unshift(store);
      servers.unshift((server = await startStoreDriver(store)));
      s3 = s3Client(store);
      for (const Name of store.backend === "ceph" ? targetNames : []) {
        const form = new URLSearchParams({
          Action: "CreateTopic",
          Name,
          "Attributes.entry.1.key": "push-endpoint",
          "Attributes.entry.1.value": webhook.url(Name),
        });
        arns[Name] = /<TopicArn>(.*?)</.exec(await send(store, "POST", "/", {}, form.toString()))?.[1] ?? "";
      }
    });
    beforeEach(() => {
      beginRun();
      Bucket = `bucket-${++count}`;
    });
    after(async () => {
      await closeConnections();
      for (const running of servers) await running.stop();
      webhook.server.close();
    });

    it("deliver the events that match, follow a change in place, and end when removed", async () => {
      const state = await create(notify(arns.first, { prefix: "in/", suffix: ".png" }));
      for (const key of ["out/a.png", "in/a.txt", "in/a.png"]) await upload(key);
      await webhook.waitFor(`first ${Bucket}/in/a.png`);

      const changed = await bucket.update(state, program({ notifications: [notify(arns.second)] }));
      await upload("in/b.png");
      await webhook.waitFor(`second ${Bucket}/in/b.png`);
      assert.deepEqual(await storedTargets(), [arns.second]);
      assert.deepEqual(webhook.received, [`first ${Bucket}/in/a.png`, `second ${Bucket}/in/b.png`]);

      await bucket.update(changed, program());
      assert.deepEqual(await storedTargets(), []);
    });

    it("show drift, which the next update reverts", async () => {
      const notifications = [
        notify(arns.first, { prefix: "a/" }),
        { target: arns.second, events: ["s3:ObjectRemoved:*", "s3:ObjectCreated:Put"], suffix: ".png" },
      ];
      const state = await create(...notifications);
      assert.deepEqual((await bucket.read(state)).outputs, state);
      await bucket.update(state, program({ notifications: [notify(arns.second)] }));
      beginRun();
      let drifted: Properties = state;
      const warnings = await printed(async () => (drifted = (await bucket.read(state)).outputs));
      assert.match(warnings.join(), /notifications changed in the store/);
      assert.deepEqual(drifted["settings"], { notifications: [notify(arns.second)] });
      await bucket.update(drifted, program({ notifications }));
      assert.deepEqual((await storedTargets()).sort(), [arns.first, arns.second]);
    });

    it("keep the earlier value if the store does not know a target [DATA-012]", async () => {
      const state = await create(notify(arns.first));
      const notifications = [notify(arns.second), notify(arns.first.replace("first", "missing"))];
      assertCode(
        await failedResource(bucket.update(state, program({ notifications }))),
        "SettingRejected",
        "notifications",
      );
      assert.deepEqual(await storedTargets(), [arns.first]);
    });

    it("are named when they are overwritten, and when their bucket is released [DATA-013]", async () => {
      await create(notify(arns.first));
      beginRun();
      const adopter = { driver: driver(), logicalName: "adopter", existingBucketId: Bucket };
      let state: Properties = {};
      const settings = { notifications: [notify(arns.second)] };
      const warnings = await printed(
        async () => (state = (await bucket.create({ ...adopter, settings })).outputs),
      );
      assert.match(warnings.join(), /overwrite its notifications.*first/);
      beginRun();
      assert.match(
        (await printed(() => bucket.delete(state))).join(),
        /keep sending object names.*notifications: \[\]/,
      );
    });

    it("need protectData: false for a new target on another stack's bucket [DATA-011]", async () => {
      await create(notify(arns.first));
      beginRun();
      const failed = await failedResource(
        bucket.create({
          driver: { ...driver(), seed: "f".repeat(32) },
          logicalName: "adopter",
          existingBucketId: Bucket,
          settings: { notifications: [notify(arns.first), notify(arns.second)] },
        }),
      );
      assertCode(failed, "DataProtected", "its owner is", "object names");
      assert.deepEqual(await storedTargets(), [arns.first]);
    });

    it("are declared by inventory --adopt", async () => {
      const notification = notify(arns.first, { prefix: "in/" });
      await create(notification);
      const { source, err } = await adopt();
      assert.deepEqual(declarationsOf(source).buckets[Bucket]?.["settings"], {
        notifications: [notification],
      });
      assert.doesNotMatch(err, /notifications/);
    });

    if (storeName === "minio") return;

    it("are neither adopted nor replaced if one has a tag filter [DATA-012]", async () => {
      const state = (await bucket.create(program())).outputs;
      const filter =
        "<Filter><S3Tags><FilterRule><Name>a</Name><Value>b</Value></FilterRule></S3Tags></Filter>";
      const topic = `<Id>tagged</Id><Topic>${arns.first}</Topic><Event>s3:ObjectCreated:*</Event>${filter}`;
      const xml = `<NotificationConfiguration><TopicConfiguration>${topic}</TopicConfiguration></NotificationConfiguration>`;
      await send(store, "PUT", `/${Bucket}`, { notification: "" }, xml);
      const { source, err } = await adopt();
      assert.match(source + err, /notifications: one has a filter/);
      const failed = await failedResource(
        bucket.update(state, program({ notifications: [notify(arns.second)] })),
      );
      assertCode(failed, "SettingRejected", "cannot express");
      assert.deepEqual(await storedTargets(), [arns.first]);
    });
  });
}
