import assert from "node:assert/strict";
import { configMapKind, secretKind, type KubernetesKind } from "../../../../provider/kubernetes/object";
import { objectBucketClaimKind, objectBucketKind } from "../../../../provider/models/objectbucket/kinds";
import { objectBucketNameOf } from "../../../../provider/models/objectbucket/names";
import type { Properties } from "../../../support/lifecycle";
import { answers } from "../../../support/cosi-v1alpha1";
import { assertCode } from "../../../support/errors";
import { assertSucceeded } from "../../../support/program-stack";
import {
  ClaimHarness,
  type ClaimOptions,
  type ClaimProgram,
} from "../../../support/models/objectbucket/claim-harness";

describe("external changes and program edits to a claim (object bucket claims)", function () {
  this.timeout(180_000);
  let harness: ClaimHarness;
  let stack: ClaimProgram;
  const name = "photos";

  before(async () => {
    harness = await ClaimHarness.start();
  });

  beforeEach(async () => {
    harness = await harness.inNewNamespace();
    stack = await harness.stack(name);
    assertSucceeded(await stack.up());
    harness.driver.forget();
  });

  after(() => harness.stop());

  const patch = (kind: KubernetesKind, change: object) =>
    harness.cluster.client.patch(kind, { namespace: harness.namespace, name }, change);
  const objectBucketReference = () => ({ name: objectBucketNameOf({ namespace: harness.namespace, name }) });
  const patchObjectBucket = (change: object) =>
    harness.cluster.client.patch(objectBucketKind, objectBucketReference(), change);
  const without = (names: readonly string[]): string[] =>
    ["claim", "objectBucket", "secret", "configMap"].filter((kind) => !names.includes(kind));
  /** Runs `up` after a refresh, expecting no driver calls. */
  const repaired = async (): Promise<void> => {
    assertSucceeded(await stack.refresh());
    assertSucceeded(await stack.up());
    assert.deepEqual(harness.driver.rpcs(), []);
  };

  it("repeats no calls in an up, with or without a refresh [OBC-062]", async () => {
    assertSucceeded(await stack.up());
    await repaired();
  });

  it("reports edited objects on refresh and restores them from the state alone [OBC-081]", async () => {
    const before = await harness.objects(name);
    await patch(configMapKind, { data: { BUCKET_PORT: "1" } });
    await patch(secretKind, {
      data: { AWS_ACCESS_KEY_ID: "b3RoZXI=" },
      metadata: { labels: { "bucket-provisioner": "x" } },
    });
    await patch(objectBucketClaimKind, {
      spec: { bucketName: "edited" },
      metadata: { labels: { team: null } },
    });
    await patchObjectBucket({
      spec: { endpoint: { bucketHost: "elsewhere" } },
      metadata: { finalizers: [] },
    });
    await harness.cluster.client.patchStatus(
      objectBucketClaimKind,
      { namespace: harness.namespace, name },
      { phase: "Failed" },
    );
    assertSucceeded(await stack.refresh());
    const drift = ["claim", "secret", "configMap", "binding"].map((of) =>
      (stack.outputs(of)["drift"] as string[]).join("; "),
    );
    for (const [index, expected] of [
      /spec.bucketName.*|label team/,
      /AWS_ACCESS_KEY_ID/,
      /BUCKET_PORT/,
      /spec.endpoint.*|phase/,
    ].entries())
      assert.match(drift[index] ?? "", expected);
    assert.doesNotMatch(drift.join(), /b3RoZXI=|other/);
    await repaired();
    const after = await harness.objects(name);
    for (const kind of without([])) {
      for (const part of ["data", "spec", "status"])
        assert.deepEqual(after[kind]?.[part], before[kind]?.[part], kind);
      assert.deepEqual(after[kind]?.metadata.labels, before[kind]?.metadata.labels, kind);
      assert.deepEqual(after[kind]?.metadata.finalizers, before[kind]?.metadata.finalizers, kind);
      assert.equal(after[kind]?.metadata.uid, before[kind]?.metadata.uid, kind);
    }
  });

  it("restores a force-deleted ObjectBucket, Secret and ConfigMap [OBC-081]", async () => {
    const { client } = harness.cluster;
    const before = await harness.objects(name);
    for (const kind of [secretKind, configMapKind]) {
      await patch(kind, { metadata: { finalizers: [] } });
      await client.delete(kind, { namespace: harness.namespace, name });
    }
    await patchObjectBucket({ metadata: { finalizers: [] } });
    await client.delete(objectBucketKind, objectBucketReference());
    assert.deepEqual(await harness.remainingObjects(name), ["claim"]);
    await repaired();
    const after = await harness.objects(name);
    for (const [kind, part] of [
      ["secret", "data"],
      ["configMap", "data"],
      ["objectBucket", "spec"],
    ] as const)
      assert.deepEqual(after[kind]?.[part], before[kind]?.[part]);
    assert.equal((await harness.objectBucket(name))?.phase, "Bound");
    assert.equal((await harness.claim(name))?.phase, "Bound");
  });

  it("keeps a terminating Secret and ConfigMap readable, and recreates them with the same content [OBC-045]", async () => {
    const before = await harness.objects(name);
    for (const kind of [secretKind, configMapKind]) {
      await harness.cluster.client.delete(kind, { namespace: harness.namespace, name });
    }
    for (const kind of ["secret", "configMap"]) {
      const held = (await harness.objects(name))[kind];
      assert.notEqual(held?.metadata.deletionTimestamp, undefined);
      assert.deepEqual(held?.["data"], before[kind]?.["data"]);
    }
    await repaired();
    for (const kind of ["secret", "configMap"]) {
      const clean = (await harness.objects(name))[kind];
      assert.equal(clean?.metadata.deletionTimestamp, undefined);
      assert.deepEqual(clean?.["data"], before[kind]?.["data"]);
    }
  });

  it("recreates a deleted claim for the same bucket and keys [OBC-081]", async () => {
    const before = await harness.claim(name);
    const { secret } = await harness.objects(name);
    await patch(objectBucketClaimKind, { metadata: { finalizers: [] } });
    await harness.cluster.client.delete(objectBucketClaimKind, {
      namespace: harness.namespace,
      name,
    });
    assertSucceeded(await stack.refresh());
    assert.match(String(stack.outputs("bucket")["lostClaim"]), new RegExp(`${harness.namespace}/${name}`));
    assertSucceeded(await stack.up());
    const after = await harness.claim(name);
    assert.deepEqual(after, { ...before, uid: after?.uid });
    const { secret: kept } = await harness.objects(name);
    assert.deepEqual(kept?.["data"], secret?.["data"]);
    assert.deepEqual(
      kept?.metadata.ownerReferences?.map(({ uid }) => uid),
      [after.uid],
    );
    assert.deepEqual(harness.driver.rpcs(), []);
  });

  it("never deletes the bucket of a manually deleted claim, and explains how to proceed [OBC-092]", async () => {
    const { driver } = harness;
    await harness.cluster.client.delete(objectBucketClaimKind, {
      namespace: harness.namespace,
      name,
    });
    assert.notEqual((await harness.claim(name))?.deletionTimestamp, undefined);
    assertSucceeded(await stack.up());
    const refresh = await stack.refresh();
    assert.match(refresh.warnings.join("\n"), /ObjectBucketClaim .*photos: has been terminating/);
    const { message } = await stack.up();
    assertCode(message, "ObjectTerminating", "To keep it", "Remove it", "--replace");
    assert.deepEqual(driver.rpcs(), []);
    assert.equal(driver.buckets.size > 0, true);
    assertSucceeded(await stack.destroy());
    assert.deepEqual(driver.rpcs(), ["revoke", "delete"]);
    assert.deepEqual(await harness.remainingObjects(name), []);
  });

  describe("an edit of additionalConfig", () => {
    const config = (maxObjects: string, more: Properties = {}): ClaimOptions => ({
      claim: { additionalConfig: { maxObjects }, ...more },
    });

    it("is rejected unless the program specifies how to apply it, and replaces the claim on request [OBC-076]", async () => {
      const { driver } = harness;
      const { message, stoppedAt } = await stack.edit(config("10")).up();
      assert.equal(stoppedAt, "claim");
      assertCode(message, "ClaimImmutable", "additionalConfig", '"resend"', '"replace"');
      assert.deepEqual(driver.rpcs(), []);
      const { uid } = (await harness.claim(name)) ?? assert.fail();
      assertSucceeded(await stack.edit({ claim: { protectData: false } }).up());
      assertSucceeded(await stack.edit(config("10", { configChange: "replace", protectData: false })).up());
      assert.deepEqual(driver.rpcs(), ["revoke", "delete", "create", "grant"]);
      assert.notEqual((await harness.claim(name))?.uid, uid);
    });

    it("is sent by repeating the create on request, keeping the account and keys [OBC-076]", async () => {
      const { driver } = harness;
      const bucket = (await harness.claim(name))?.bucketName ?? "";
      const secret = await harness.secret(name);
      driver.reject("create", answers.created(bucket));
      stack.edit(config("10", { configChange: "resend" }));
      assertSucceeded(await stack.up());
      assert.deepEqual(driver.rpcs(), ["create"]);
      const [create] = driver.requests().create;
      assert.equal(create?.name, bucket);
      assert.deepEqual(
        create.parameters,
        new Map([
          ["maxObjects", "10"],
          ["tier", "gold"],
        ]),
      );
      assert.deepEqual((await harness.secret(name))?.["data"], secret?.["data"]);
      assert.equal((await harness.secret(name))?.metadata.resourceVersion, secret?.metadata.resourceVersion);
      assert.deepEqual((await harness.claim(name))?.additionalConfig, { maxObjects: "10" });
      assertSucceeded(await stack.up());
      assert.deepEqual(driver.rpcs(), ["create"]);
    });

    it("is resent by the next up if the driver did not accept it [OBC-076]", async () => {
      const { driver } = harness;
      stack.edit(config("10", { configChange: "resend" }));
      const { stoppedAt, message } = await stack.up();
      assert.equal(stoppedAt, "bucket");
      assertCode(message, "BucketAlreadyExists", "ALREADY_EXISTS", "send them again");
      driver.reject("create", answers.created((await harness.claim(name))?.bucketName ?? ""));
      assertSucceeded(await stack.up());
      assert.deepEqual(driver.rpcs(), ["create", "create"]);
    });
  });

  it("replaces the claim if its class, bucket name or namespace changes, but not its prefix [OBC-077]", async () => {
    const replaced = async (options: ClaimOptions, by: string): Promise<void> => {
      const { message } = await stack.edit(options).preview();
      assertCode(message, "DataProtected", `because of ${by}`);
    };
    await replaced({ claim: { bucketName: "another-name" } }, "bucketName");
    await replaced({ claim: { namespace: "elsewhere" } }, "namespace");
    await replaced({ storageClass: { name: `other-${harness.namespace}` } }, "storageClassName");
    const before = await harness.objects(name);
    stack.edit({ claim: { generateBucketName: "another" } });
    assertSucceeded(await stack.up());
    assert.deepEqual(await harness.objects(name), before);
    assert.deepEqual(harness.driver.rpcs(), []);
  });

  it("keeps the class parameters from when the claim was created [OBC-039] [OBC-088]", async () => {
    stack.edit({
      storageClass: { parameters: { tier: "iron" } },
    });
    assertSucceeded(await stack.up());
    assert.deepEqual(harness.driver.rpcs(), []);
    assertSucceeded(await stack.destroy());
    assert.deepEqual(harness.driver.rpcs(), ["revoke", "delete"]);
    const [deleted] = harness.driver.requests().delete;
    assert.deepEqual(deleted?.deleteContext, new Map([["tier", "gold"]]));
  });

  it("updates labels and annotations in place [OBC-058]", async () => {
    stack.edit({
      claim: { labels: { cost: "low" }, annotations: { note: "new" } },
    });
    assertSucceeded(await stack.up());
    const { labels = {}, annotations = {} } = (await harness.claimObject(name))?.metadata ?? {};
    assert.equal(labels["cost"], "low");
    assert.equal(labels["team"], undefined);
    assert.equal(annotations["note"], "new");
    assert.deepEqual((await harness.objectBucketObject(name))?.metadata.labels?.["cost"], "low");
    assert.deepEqual(harness.driver.rpcs(), []);
  });
});
