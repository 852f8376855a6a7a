import assert from "node:assert/strict";
import { select } from "../../../provider/util/select";
import { directFetch } from "../../../tools/local/direct-fetch";
import { assertCode } from "../../support/errors";
import { expiringObjects, seedObjects } from "../../support/sequences/stores/test-store";
import { useSimulatedStack } from "../../support/simulated-stack";

describe("dropping publicRead beside a rejected setting, on a store without tags [DATA-013]", function () {
  this.timeout(180_000);
  const { driver, store, up, failingUp } = useSimulatedStack("plain");
  const expiry = { lifecycleRules: [{ id: "tmp", prefix: "tmp/", expirationDays: 1 }] };
  const ownKey = () => ({ accountId: "shop", ...select(store().server, ["accessKeyId", "secretAccessKey"]) });
  const [created, adopted] = [{ bucketName: "photos" }, { existingBucketId: "photos" }];
  const app = (args: object, settings: object) => [
    {
      type: "AppBucket",
      name: "app",
      args: { driver, namespace: "staging", existingAccount: ownKey(), ...args, settings },
    },
  ];
  const anonymousRead = async () =>
    (await directFetch(`${store().server.endpoint}/photos/${seedObjects[0]}`, { method: "HEAD" })).status;
  const expiring = async () => expiringObjects(await store().view("photos"));

  async function publish(program: Parameters<typeof up>[0]): Promise<void> {
    await up(program);
    await store().seed("photos");
    assert.equal(await anonymousRead(), 200);
  }

  it("makes the bucket private at once, and gives steps that all succeed", async () => {
    const deleted = { ...created, deletionPolicy: "Delete" };
    await publish(app(deleted, { publicRead: true }));
    const error = await failingUp(app(deleted, expiry));
    assert.equal(await anonymousRead(), 403);
    assertCode(
      error,
      "SettingRejected",
      '(1) Undo only the change to lifecycleRules, and set deletionPolicy to "Retain".',
      "(2) Replace bucketName with existingBucketId.",
      "(3) Change lifecycleRules again.",
    );
    await up(app({ ...created, deletionPolicy: "Retain" }, {}));
    await up(app(adopted, {}));
    await up(app(adopted, expiry));
    assert.deepEqual([await anonymousRead(), await expiring()], [403, ["tmp/seed"]]);
  });

  const deny = {
    Effect: "Deny",
    Principal: "*",
    Action: "s3:GetObject",
    Resource: "arn:aws:s3:::photos/locked/*",
  };
  const policy = JSON.stringify({ Version: "2012-10-17", Statement: [deny] });

  it("keeps the rest of the policy, and needs one step under Retain", async () => {
    await publish(app(created, { publicRead: true, policy }));
    const error = await failingUp(app(created, { policy, ...expiry }));
    assert.equal(await anonymousRead(), 403);
    assert.match((await store().view("photos")).documents.policy ?? "", /Deny/);
    assertCode(error, "SettingRejected", "Replace bucketName with existingBucketId, and run pulumi up.");
    await up(app(adopted, { policy, ...expiry }));
    assert.deepEqual([await anonymousRead(), await expiring()], [403, ["tmp/seed"]]);
  });

  it("does not wait for a rejected change of the policy itself", async () => {
    await publish(app(created, { publicRead: true, policy }));
    assertCode(await failingUp(app(created, {})), "SettingRejected", "(1) Undo only the change to policy.");
    assert.equal(await anonymousRead(), 403);
    await up(app(created, { policy }));
    await up(app(adopted, { policy }));
    await up(app(adopted, {}));
    assert.equal((await store().view("photos")).documents.policy, undefined);
  });

  it("gives a claim steps that succeed", async () => {
    const args = { ...created, namespace: "staging", bucketClass: { $resource: "class" }, protocols: ["S3"] };
    const claim = (settings: object) => [
      { type: "objectstorage.BucketClass", name: "class", args: { driver } },
      { type: "objectstorage.BucketClaim", name: "claim", args: { ...args, settings } },
    ];
    await publish(claim({ publicRead: true }));
    assertCode(
      await failingUp(claim(expiry)),
      "SettingRejected",
      "move its setting lifecycleRules to a cosi.Bucket",
    );
    assert.equal(await anonymousRead(), 403);
    await up([
      ...claim({}),
      { type: "Bucket", name: "rules", args: { driver, ...adopted, settings: expiry } },
    ]);
    assert.deepEqual(await expiring(), ["tmp/seed"]);
  });
});
