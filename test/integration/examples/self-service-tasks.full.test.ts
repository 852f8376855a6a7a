import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { fieldAt } from "../../../provider/kubernetes/fields";
import { namespaceKind, serviceAccountKind } from "../../../provider/kubernetes/object";
import { bucketAccessKind, bucketClaimKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { until } from "../../../tools/load/traffic";
import { s3Client } from "../../../tools/local/stores/clients";
import { garageCall } from "../../../tools/local/stores/garage";
import { assertCode } from "../../support/errors";
import { SelfService } from "../../support/examples/self-service";
import type { Stack } from "../../support/stack";
import { declarationsOf } from "../../support/stores/inventory";
import { assertWorks } from "../../support/stores/probes";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

// Each test continues the previous one.
describe("the platform's later tasks in docs/teams.md, with stand-ins for COSI's controller and sidecar", function () {
  this.timeout(900_000);
  let env: SelfService, platform: Stack, logs: Awaited<ReturnType<SelfService["claim"]>>;
  let stop: (() => Promise<void>) | undefined;
  let firstToken: { id: string; secretToken: string };
  /** The leak check allows a token in the environment of Pulumi's processes only as the value of a variable. */
  const tokens: Record<string, string> = {};

  const up = () => platform.up(tokens);
  const setList = (buckets: object) => {
    env.setBucketList(platform, `const buckets = {\n...${JSON.stringify(buckets)}\n};\n`);
  };
  const infoOf = (bucket: string) => garageCall<object>(env.garage, `GetBucketInfo?globalAlias=${bucket}`);
  const quota = async () => fieldAt(await infoOf(logs.bucket), "quotas", "maxSize");
  async function useNewToken(name: string) {
    const token = await garageCall<typeof firstToken>(env.garage, "CreateAdminToken", { name, scope: ["*"] });
    tokens[name] = token.secretToken;
    env.setToken(platform, token.secretToken);
    return token;
  }
  async function deleteClaim(name: string): Promise<void> {
    const metadata = { namespace: "mail", name };
    for (const kind of [bucketAccessKind, bucketClaimKind]) {
      await env.client.delete(kind, metadata);
      await until("the deletion", async () => (await env.client.get(kind, metadata)) === undefined);
    }
  }

  before(async function () {
    env = await skipIfUnavailable(this, "garage", SelfService.start());
    stop = () => env.stop();
    const config = { driverImage: "driver", sidecarImage: "sidecar", quota: "4Ki", deletionPolicy: "Delete" };
    platform = await env.platform({ ...config, teams: '["mail"]' });
    firstToken = await useNewToken("FIRST_TOKEN");
    await up();
    await env.startController();
    logs = await env.claim("mail", "logs", "limited");
  });
  after(() => stop?.());

  it("reviews and applies a quota and a website, and still shows the bucket's claim", async () => {
    setList({ [logs.bucket]: { quota: { maxSize: "1Mi" }, website: { indexDocument: "index.html" } } });
    const review = await env.command(platform, "review", "--fail-on", "data-loss");
    assert.equal(review.code, 0, review.text);
    assert.match(review.text, /website/);
    await up();
    assert.deepEqual([await quota(), fieldAt(await infoOf(logs.bucket), "websiteAccess")], [2 ** 20, true]);
    const { buckets } = await env.inventory(platform);
    assert.deepEqual(
      buckets.map(({ status, owner, claims }) => [status, owner, claims?.[0]?.name]),
      [["managed", undefined, "logs"]],
    );
  });

  it("rotates the administrator's token, and then restores a changed quota after a refresh", async () => {
    await useNewToken("SECOND_TOKEN");
    await up();
    await garageCall(env.garage, `DeleteAdminToken?id=${firstToken.id}`);
    await env.startController();
    await assertWorks(logs);

    const id = String(fieldAt(await infoOf(logs.bucket), "id"));
    await garageCall(env.garage, `UpdateBucket?id=${id}`, { quotas: { maxSize: 1024, maxObjects: null } });
    assert.match(
      await platform.succeed(["refresh", "--yes"], tokens),
      /warning.*maxSize changed in the store/,
    );
    await up();
    assert.equal(await quota(), 2 ** 20);
  });

  it("finds a rule that a team has left, and turns it off together with the other settings", async () => {
    const Rules = [{ ID: "short", Status: "Enabled" as const, Filter: {}, Expiration: { Days: 1 } }];
    const s3 = s3Client(logs);
    await s3.putBucketLifecycleConfiguration({ Bucket: logs.bucket, LifecycleConfiguration: { Rules } });
    const found = await env.command(platform, "inventory", "--adopt", logs.bucket, "--out", "current");
    assert.equal(found.code, 0, found.text);
    const source = fs.readFileSync(join(platform.folder, "current", "index.ts"), "utf8");
    const settings = declarationsOf(source).buckets[logs.bucket]?.["settings"];
    assert.equal(fieldAt(settings, "website", "indexDocument"), "index.html");
    assert.match(JSON.stringify(settings), /"expirationDays":1/);

    setList({ [logs.bucket]: settings });
    await up();
    setList({ [logs.bucket]: {} });
    await up();
    assert.deepEqual([await quota(), fieldAt(await infoOf(logs.bucket), "websiteAccess")], [null, false]);
    await assert.rejects(s3.getBucketLifecycleConfiguration({ Bucket: logs.bucket }), { name: "NotFound" });
  });

  it("does not keep the sidecar from deleting a listed bucket, and keeps the data and quota of a removed entry, but not its website", async () => {
    const scratch = await env.claim("mail", "scratch", "standard");
    const settings = { quota: { maxSize: "1Mi" }, website: { indexDocument: "index.html" } };
    setList({ [logs.bucket]: settings, [scratch.bucket]: settings });
    await up();
    await deleteClaim("scratch");
    await assert.rejects(infoOf(scratch.bucket), /404/);
    assert.match(
      await platform.succeed(["refresh", "--yes"], tokens),
      new RegExp(`warning.*${scratch.bucket}`),
    );
    assertCode(await platform.fail(["up", "--yes", "--skip-preview"], tokens), "BucketMissing", "remove it");

    setList({});
    const keepsOnlyQuota = new RegExp(`${logs.bucket}.* keeps settings\\.quota\\.maxSize\\. `);
    assert.match((await env.command(platform, "review")).text, keepsOnlyQuota);
    assert.equal(fieldAt(await infoOf(logs.bucket), "websiteAccess"), true);
    assert.match(await up(), new RegExp(`warning.*${keepsOnlyQuota.source}`));
    assert.deepEqual([await quota(), fieldAt(await infoOf(logs.bucket), "websiteAccess")], [2 ** 20, false]);
    await assertWorks(logs);
    await deleteClaim("logs");
    await assert.rejects(infoOf(logs.bucket), /404/);
  });

  it("serves a namespace that exists only once it enforces Pod Security", async () => {
    const metadata = { name: "billing" };
    const deployer = () => env.client.get(serviceAccountKind, { namespace: "billing", name: "deployer" });
    await env.client.create(namespaceKind, { metadata });
    const values = ['teams=["mail", "billing"]', 'existingNamespaces=["billing"]'];
    await platform.succeed(["config", "set-all", ...values.flatMap((value) => ["--plaintext", value])]);
    const output = await platform.fail(["up", "--yes"], tokens);
    const [, key = "", value] = /Give it the label (\S+)=(\w+)\./.exec(output) ?? assert.fail(output);
    assert.equal(await deployer(), undefined);

    await env.client.patch(namespaceKind, metadata, { metadata: { labels: { [key]: value } } });
    await up();
    assert.notEqual(await deployer(), undefined);
    assert.equal((await env.client.get(namespaceKind, metadata))?.metadata.annotations, undefined);
  });
});
