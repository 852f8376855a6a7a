import assert from "node:assert/strict";
import { configMapKind, secretKind, type KubernetesKind } from "../../../../provider/kubernetes/object";
import { objectBucketClaimKind, objectBucketKind } from "../../../../provider/models/objectbucket/kinds";
import { objectBucketNameOf } from "../../../../provider/models/objectbucket/names";
import { answers } from "../../../support/cosi-v1alpha1";
import { assertCode } from "../../../support/errors";
import { assertSucceeded, type SmallStack } from "../../../support/faults/small-stack";
import { ClaimHarness } from "../../../support/models/objectbucket/claim-harness";
import type { ClaimOptions } from "../../../support/models/objectbucket/claim-program";
import { closeConnections } from "../../../support/run";

describe("external changes and program edits to a claim (object bucket claims)", function () {
  this.timeout(180_000);
  let harness: ClaimHarness;
  let stack: SmallStack;
  const name = "photos";

  before(async () => {
    harness = await ClaimHarness.start();
  });

  beforeEach(async () => {
    harness = await harness.inNewNamespace();
    stack = harness.stack(name);
    assertSucceeded(await stack.up());
    harness.workflow.driver.forget();
  });

  after(async () => {
    await closeConnections();
    await harness.workflow.stop();
  });

  const patch = (kind: KubernetesKind, change: object) =>
    harness.workflow.cluster.client.patch(kind, { namespace: harness.namespace, name }, change);
  const objectBucketReference = () => ({ name: objectBucketNameOf({ namespace: harness.namespace, name }) });
  const patchObjectBucket = (change: object) =>
    harness.workflow.cluster.client.patch(objectBucketKind, objectBucketReference(), change);
  const without = (names: readonly string[]): string[] =>
    ["claim", "objectBucket", "secret", "configMap"].filter((kind) => !names.includes(kind));
  /** Runs `up` after a refresh, expecting no driver calls. */
  const repaired = async (): Promise<void> => {
    assertSucceeded(await stack.refresh());
    assertSucceeded(await stack.up());
    assert.deepEqual(harness.workflow.driver.rpcs(), []);
  };

  it("repeats no calls, regardless of the command or where the state is read [OBC-062]", async () => {
    assertSucceeded(await stack.up());
    await repaired();
    assertSucceeded(await harness.edited(stack, name, {}).up());
    assert.deepEqual(harness.workflow.driver.rpcs(), []);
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
    await harness.workflow.cluster.client.patchStatus(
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
    const { client } = harness.workflow.cluster;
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
      await harness.workflow.cluster.client.delete(kind, { namespace: harness.namespace, name });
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
    await harness.workflow.cluster.client.delete(objectBucketClaimKind, {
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
    assert.deepEqual(harness.workflow.driver.rpcs(), []);
  });

  it("never deletes the bucket of a manually deleted claim, and explains how to proceed [OBC-092]", async () => {
    const { driver } = harness.workflow;
    await harness.workflow.cluster.client.delete(objectBucketClaimKind, {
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

  it("shows no diff for another spelling of the same settings [OBC-080]", async () => {
    const allowed = { allowedAdditionalConfig: ["bucketPolicy", "maxSize"] };
    const policy = {
      Version: "2012-10-17",
      Statement: [{ Effect: "Allow", Principal: "*", Action: ["s3:GetObject"], Resource: "*" }],
    };
    const reordered = `{ "Statement": [ {"Resource": "*", "Action": "s3:GetObject", "Principal": "*", "Effect": "Allow"} ],\n "Version": "2012-10-17" }`;
    const other = harness.stack("spelled", {
      inputs: {
        ...allowed,
        additionalConfig: { bucketPolicy: JSON.stringify(policy), maxSize: "2000000000" },
      },
    });
    assertSucceeded(await other.up());
    harness.workflow.driver.forget();
    const before = JSON.stringify([...other.state()]);
    const edited = harness.edited(other, "spelled", {
      inputs: { ...allowed, additionalConfig: { maxSize: "2G", bucketPolicy: reordered } },
    });
    assertSucceeded(await edited.up());
    assert.equal(JSON.stringify([...edited.state()]), before);
    assert.deepEqual(harness.workflow.driver.rpcs(), []);
  });

  describe("an edit of additionalConfig", () => {
    const config = (maxObjects: string, more: ClaimOptions = {}): ClaimOptions => ({
      ...more,
      inputs: { additionalConfig: { maxObjects }, ...more.inputs },
    });

    it("is rejected unless the program specifies how to apply it [OBC-076]", async () => {
      const edited = harness.edited(stack, name, config("10"));
      const { message, stoppedAt } = await edited.up();
      assert.equal(stoppedAt, "claim");
      assertCode(message, "ClaimImmutable", "additionalConfig", '"resend"', '"replace"');
      assert.deepEqual(harness.workflow.driver.rpcs(), []);
    });

    it("replaces the claim on request [OBC-076]", async () => {
      const { message } = await harness
        .edited(stack, name, config("10", { inputs: { configChange: "replace" } }))
        .up();
      assert.match(message, /claim would be replaced because of additionalConfig/);
    });

    it("is sent by repeating the create on request, keeping the account and keys [OBC-076]", async () => {
      const { driver } = harness.workflow;
      const bucket = (await harness.claim(name))?.bucketName ?? "";
      const secret = await harness.secret(name);
      driver.reject("create", answers.created(bucket));
      const resend = { inputs: { configChange: "resend" }, bucket: { parametersChange: "resend" } };
      const edited = harness.edited(stack, name, config("10", resend));
      assertSucceeded(await edited.up());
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
      assertSucceeded(await edited.up());
      assert.deepEqual(driver.rpcs(), ["create"]);
    });

    it("is resent by the next up if the driver did not accept it [OBC-076]", async () => {
      const { driver } = harness.workflow;
      const resend = { inputs: { configChange: "resend" }, bucket: { parametersChange: "resend" } };
      const edited = harness.edited(stack, name, config("10", resend));
      const { stoppedAt, message } = await edited.up();
      assert.equal(stoppedAt, "bucket");
      assertCode(message, "BucketAlreadyExists", "ALREADY_EXISTS", "send them again");
      driver.reject("create", answers.created((await harness.claim(name))?.bucketName ?? ""));
      assertSucceeded(await edited.up());
      assert.deepEqual(driver.rpcs(), ["create", "create"]);
    });
  });

  it("sends no calls when bucketName is set to the current name or unset again [OBC-077]", async () => {
    const bucketName = (await harness.claim(name))?.bucketName ?? "";
    const given = harness.edited(stack, name, { inputs: { bucketName, labels: { team: "two" } } });
    assertSucceeded(await given.up());
    const back = harness.edited(given, name, { inputs: { labels: { team: "three" } } });
    assertSucceeded(await back.up());
    assert.deepEqual(harness.workflow.driver.rpcs(), []);
  });

  it("sends no settings to an adopted bucket [OBC-064]", async () => {
    const bucketName = `taken-${harness.namespace}`;
    const taken = { takesBucket: true, bucketName, generateBucketName: null };
    const adopting = harness.stack("taker", { inputs: taken });
    assertSucceeded(await adopting.up());
    harness.workflow.driver.forget();
    const inputs = { ...taken, additionalConfig: { maxObjects: "10" }, configChange: "resend" };
    const { message } = await harness.edited(adopting, "taker", { inputs }).up();
    assert.match(message, /\[ClaimImmutable\].*additionalConfig.*existing/);
    assert.deepEqual(harness.workflow.driver.rpcs(), []);
    assertSucceeded(await adopting.destroy());
  });

  it("replaces the claim if its class, bucket name or namespace changes, but not its prefix [OBC-077]", async () => {
    const replaced = async (options: ClaimOptions, by: string): Promise<void> => {
      const { message } = await harness.edited(stack, name, options).up();
      assert.match(message, new RegExp(`claim would be replaced because of ${by}`));
    };
    await replaced({ storageClass: { name: "other" } }, "storageClassName");
    await replaced({ inputs: { bucketName: "another-name", generateBucketName: null } }, "bucketName");
    await replaced({ inputs: { namespace: "elsewhere" } }, "namespace");
    const before = JSON.stringify([...stack.state()]);
    const prefixed = harness.edited(stack, name, { inputs: { generateBucketName: "another" } });
    assertSucceeded(await prefixed.up());
    assert.equal(JSON.stringify([...prefixed.state()]), before);
    assert.deepEqual(harness.workflow.driver.rpcs(), []);
  });

  it("keeps the class parameters from when the claim was created [OBC-039] [OBC-088]", async () => {
    const edited = harness.edited(stack, name, {
      storageClass: { parameters: { tier: "iron" } },
    });
    assertSucceeded(await edited.up());
    assert.deepEqual(harness.workflow.driver.rpcs(), []);
    assertSucceeded(await edited.destroy());
    assert.deepEqual(harness.workflow.driver.rpcs(), ["revoke", "delete"]);
    const [deleted] = harness.workflow.driver.requests().delete;
    assert.deepEqual(deleted?.deleteContext, new Map([["tier", "gold"]]));
  });

  it("updates labels and annotations in place [OBC-058]", async () => {
    const edited = harness.edited(stack, name, {
      inputs: { labels: { cost: "low" }, annotations: { note: "new" } },
    });
    assertSucceeded(await edited.up());
    const { labels = {}, annotations = {} } = (await harness.claimObject(name))?.metadata ?? {};
    assert.equal(labels["cost"], "low");
    assert.equal(labels["team"], undefined);
    assert.equal(annotations["note"], "new");
    assert.deepEqual((await harness.objectBucketObject(name))?.metadata.labels?.["cost"], "low");
    assert.deepEqual(harness.workflow.driver.rpcs(), []);
  });
});
