import assert from "node:assert/strict";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { podKind } from "../../../../provider/kubernetes/object";
import { appBucket, program, upFails, useDeploymentStacks } from "../../../support/apps/deployment-stacks";
import type { Stack } from "../../../support/stack";
import { assertDenied, assertWorks } from "../../../support/stores/probes";

describe("edits under a Deployment [DATA-015]", function () {
  this.timeout(600_000);
  const { createStack, createSimulatedStack, observe, contents, cluster } = useDeploymentStacks();
  type Observed = Awaited<ReturnType<typeof observe>>;
  const deleting = 'deletionPolicy: "Delete", protectData: false';
  const original = `${deleting}, bucketName: "first"`;

  /** @returns The Deployment and its new key. */
  async function assertRolledOut(before: Observed): Promise<Observed> {
    const now = await observe();
    assert.equal(now.uid, before.uid);
    assert.notDeepEqual(now.template, before.template);
    await assertWorks(now.key);
    await assertDenied({ ...before.key, bucket: now.key.bucket });
    return now;
  }

  describe("of an AppBucket, with the Pulumi CLI", () => {
    let stack: Stack;
    let running: Observed;

    before(async () => {
      stack = await createStack();
      stack.write(program(appBucket(original)));
      await stack.up();
      running = await observe();
    });

    it("moves to a new bucket, and deletes the old one only after the rollout", async () => {
      const others = (await contents()).buckets.filter((name) => name !== "first");
      const renamed = appBucket(`${deleting}, bucketName: "second"`);
      stack.write(program(renamed, -1));
      await upFails(stack);
      await assertWorks(running.key);
      stack.write(program(renamed));
      await stack.up();
      running = await assertRolledOut(running);
      assert.deepEqual((await contents()).buckets, [...others, "second"].sort());
    });

    it("keeps the key and the Pods when the bucket is pinned", async () => {
      stack.write(program(appBucket('existingBucketId: "second"')));
      await stack.up();
      assert.deepEqual(await observe(), running);
      await assertWorks(running.key);
    });

    it("applies the saved plan of a rotation, and keeps the old key for overlapHours, with an empty preview, until destroy revokes both", async () => {
      stack.write(
        program(appBucket('existingBucketId: "second", rotation: { trigger: 1, overlapHours: 24 }')) +
          'export const address = require("@pulumi/pulumi").concat(region, " at ", endpoint);',
      );
      const preview = await stack.succeed(["preview", "--diff", "--save-plan", "plan.json"]);
      assert.match(
        await stack.succeed(["up", "--yes", "--skip-preview", "--plan", "plan.json"]),
        /OldKeyValid/,
      );
      const rotated = await observe();
      assert.notDeepEqual(rotated.template, running.template);
      // A chart renders nothing in a preview unless these are known.
      const checksum = fieldAt(rotated.template, "metadata", "annotations", "checksum.pulumi-cosi/photos");
      for (const value of [String(checksum), `${rotated.key.region} at ${rotated.key.endpoint}`])
        assert.ok(preview.includes(value), preview);
      const keys = [running.key, rotated.key];
      for (const key of keys) await assertWorks(key);
      assert.match(await stack.succeed(["preview", "--refresh", "--expect-no-changes"]), /stays valid until/);
      await stack.succeed(["refresh", "--yes", "--skip-preview"]);
      assert.match(await stack.succeed(["stack", "export"]), /"retiredAccounts": \[/);
      await stack.destroy();
      for (const key of keys) await assertDenied(key);
    });
  });

  it("fails one update for podAnnotations that another stack deploys, and then keeps a waiting key, with the Pulumi CLI", async () => {
    const stack = await createStack();
    const declare = (accessMode: string) => {
      stack.write(`import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
new cosi.AppBucket("ledger", { namespace: "shop", driver, accessMode: "${accessMode}", rotation: { waitSeconds: 0 } });`);
    };
    declare("ro");
    await stack.up();
    const { users } = await contents();
    const app = { name: "app", image: "app" };
    const { metadata } = await cluster().client.create(podKind, {
      metadata: {
        namespace: "shop",
        name: "ledger",
        annotations: { "checksum.pulumi-cosi/ledger": "copied" },
        ownerReferences: [{ apiVersion: "example.com/v1", kind: "Rollout", name: "ledger", uid: "1" }],
      },
      spec: { containers: [{ ...app, envFrom: [{ secretRef: { name: "ledger" } }] }] },
    });
    const state = { running: { startedAt: fieldAt(metadata, "creationTimestamp") } };
    const containerStatuses = [{ ...app, imageID: "", ready: true, restartCount: 0, state }];
    await cluster().client.patchStatus(podKind, metadata, { phase: "Running", containerStatuses });
    const addedUsers = async () => (await contents()).users.length - users.length;

    declare("rw");
    const up = ["up", "--yes", "--skip-preview"];
    assert.match(await stack.fail(up), /OldKeyHeld.*Rollout shop\/ledger/);
    assert.match(await stack.succeed([...up, "--refresh"]), /OldKeyValid.*Rollout shop\/ledger/);
    assert.equal(await addedUsers(), 1);
    await cluster().client.delete(podKind, metadata);
    await stack.succeed(["preview", "--save-plan", "plan.json"]);
    assert.match(
      await stack.succeed([...up, "--plan", "plan.json"]),
      /old account \S+ of access ledger is revoked/,
    );
    assert.equal(await addedUsers(), 0);
    await stack.succeed(["preview", "--refresh", "--expect-no-changes"]);
  });

  it("keeps the running key through a failed rollout of new rights and a failed revert", async () => {
    const stack = await createSimulatedStack();
    await stack.up(program(appBucket(original)));
    const [running, { users }] = [await observe(), await contents()];
    for (const args of [`${original}, prefix: "a/", allowDelete: false`, original]) {
      assert.match(await stack.failingUp(program(appBucket(args), -1)), /replicas/);
      await assertWorks(running.key);
    }
    await stack.up(program(appBucket(original)));
    await assertRolledOut(running);
    assert.equal((await contents()).users.length, users.length);
    await stack.destroy();
  });

  it("changes the class of a rotating access, announces the gap, and revokes a waiting key too", async () => {
    const claimed = (className: string, trigger: number) =>
      program(`
const { BucketClass, BucketAccessClass, BucketClaim, BucketAccess } = cosi.objectstorage;
const bucketClass = new BucketClass("standard", { driver, deletionPolicy: "Delete" });
const [a, b] = ["a", "b"].map((name) => new BucketAccessClass(name, { driver, authenticationType: "Key" }));
const { secretName, checksum } = new BucketAccess("photos", {
  namespace,
  bucketClaim: new BucketClaim("photos", { namespace, bucketClass, protocols: ["S3"] }),
  bucketAccessClass: ${className},
  credentialsSecretName: "photos",
  extraKeys: ["aws-environment"],
  rotation: { trigger: ${trigger}, overlapHours: 1 },
});
const [envFrom, annotations] = [[{ secretRef: { name: secretName } }], { checksum: checksum.apply(String) }];`);
    const stack = await createSimulatedStack();
    const keys = [];
    for (const trigger of [1, 2]) {
      await stack.up(claimed("a", trigger));
      keys.push((await observe()).key);
    }
    for (const key of keys) await assertWorks(key);
    // The preview announces the gap, and the update repeats that.
    const output = await stack.up(claimed("b", 2));
    assert.equal(output.match(/\[AccessInterrupted]/g)?.length, 2, output);
    await assertWorks((await observe()).key);
    for (const key of keys) await assertDenied(key);
    await stack.destroy();
  });
});
