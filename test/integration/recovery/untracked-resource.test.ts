import assert from "node:assert/strict";
import {
  bucketAccessKind,
  bucketKind,
  finalizers,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { assertCode } from "../../support/errors";
import { ObjectStorageFixture, type ClaimStack } from "../../support/models/objectstorage/fixture";
import { emulateKubectl, kubectlCommands } from "../../support/faults/kubectl";
import { assertSucceeded } from "../../support/program-stack";

/**
 * After `retainOnDelete` on a child, `pulumi state delete` or a killed run, nothing in the state would delete
 * it.
 */
describe("deleting the object of a backend resource that is missing from the state (objectstorage.k8s.io/v1alpha1)", function () {
  this.timeout(120_000);
  const kinds = [bucketAccessKind, bucketKind];
  let fixture: ObjectStorageFixture;
  let claim: ClaimStack;

  before(async () => {
    fixture = await ObjectStorageFixture.start();
  });

  after(() => fixture.stop());

  beforeEach(async () => {
    fixture.reset();
    claim = await fixture.stack();
    assertSucceeded(await claim.stack.up());
    fixture.driver.forget();
  });

  async function followTold(message: string): Promise<void> {
    const commands = kubectlCommands(message);
    assert.ok(commands.length > 0, message);
    for (const command of commands) await emulateKubectl(fixture.cluster.client, kinds, command);
  }

  describe("a bucket", () => {
    let name: string;

    /** Runs a destroy that reaches the claim whose bucket is no longer in the state. */
    async function refused(): Promise<string> {
      claim.stack.forget("bucket");
      name = String(claim.stack.outputs("binding")["bucketName"]);
      const began = Date.now();
      const { stoppedAt, message } = await claim.stack.destroy();
      assert.equal(stoppedAt, "binding", message);
      assert.ok(Date.now() - began < 20_000, "it waited");
      return message;
    }

    it("blocks the deletion with an explanation, and is deleted by up followed by destroy", async () => {
      const message = await refused();
      assertCode(
        message,
        "UntrackedResource",
        /\] Bucket bucket-.*its bucket "[^"]+"/,
        "/bucket-protection",
        "`pulumi up`",
        /kubectl patch buckets\.objectstorage\.k8s\.io bucket-\S+ --type=merge/,
      );
      const bucket = await fixture.cluster.client.get(bucketKind, { name });
      assert.equal(bucket?.metadata.deletionTimestamp, undefined);
      assert.deepEqual(bucket?.metadata.finalizers, [finalizers.bucket]);
      assert.deepEqual(fixture.driver.rpcs(), ["revoke"]);
      assertSucceeded(await claim.stack.up());
      await fixture.assertBound(claim);
      assertSucceeded(await claim.stack.destroy());
      await fixture.assertNothingLeft(claim);
    });

    it("blocks the deletion even if its create annotation was removed", async () => {
      const annotations = { "pulumi-cosi/create-sent": null };
      const { bucketName } = claim.stack.outputs("binding");
      await fixture.cluster.client.patch(
        bucketKind,
        { name: String(bucketName) },
        { metadata: { annotations } },
      );
      assert.match(await refused(), /^\[UntrackedResource\] Bucket bucket-.*its bucket/);
    });

    it("is retained without its object by the suggested command, which keeps foreign finalizers", async () => {
      const { bucketName } = claim.stack.outputs("binding");
      const reference = { name: String(bucketName) };
      const { finalizers: present = [] } =
        (await fixture.cluster.client.get(bucketKind, reference))?.metadata ?? {};
      await fixture.cluster.client.patch(bucketKind, reference, {
        metadata: { finalizers: [...present, "example.com/theirs"] },
      });
      await followTold(await refused());
      const left = await fixture.cluster.client.get(bucketKind, { name });
      assert.deepEqual(left?.metadata.finalizers, ["example.com/theirs"]);
      await fixture.cluster.client.patch(bucketKind, { name }, { metadata: { finalizers: [] } });
      assertSucceeded(await claim.stack.destroy());
      assert.deepEqual([...claim.stack.state().keys()], []);
      assert.equal(await fixture.cluster.client.get(bucketKind, { name }), undefined);
      assert.deepEqual(fixture.driver.rpcs(), ["revoke"]);
      assert.equal(fixture.counts().buckets, 1);
    });
  });

  describe("an account", () => {
    /** Runs a destroy that reaches the bucket after the access and its children have left the state. */
    async function refused(): Promise<string> {
      for (const name of ["Secret", "access", "BucketAccess"]) claim.stack.forget(name);
      const { stoppedAt, message } = await claim.stack.destroy();
      assert.equal(stoppedAt, "bucket", message);
      assert.deepEqual(fixture.driver.rpcs(), []);
      assert.deepEqual(fixture.counts(), { buckets: 1, keys: 1 });
      return message;
    }

    it("is reported and blocks its bucket's deletion; up followed by destroy deletes both", async () => {
      const message = await refused();
      assertCode(message, "UntrackedResource", `BucketAccess ${claim.namespace}/rw`, "not revoked");
      assert.match(message, /\[UntrackedResource\].*`pulumi up`/);
      assertSucceeded(await claim.stack.up());
      await fixture.assertBound(claim);
      assertSucceeded(await claim.stack.destroy());
      await fixture.assertNothingLeft(claim);
    });

    it("is retained in the backend without its bucket by the suggested commands", async () => {
      await followTold(await refused());
      assertSucceeded(await claim.stack.destroy());
      assert.deepEqual(fixture.driver.rpcs(), ["delete"]);
      assert.deepEqual(fixture.counts(), { buckets: 0, keys: 1 });
    });
  });
});
