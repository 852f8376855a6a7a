import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { secretKind } from "../../../../provider/kubernetes/object";
import { objectBucketKind, storageClassKind } from "../../../../provider/models/objectbucket/kinds";
import { objectBucketNameOf } from "../../../../provider/models/objectbucket/names";
import { readClaim } from "../../../../provider/models/objectbucket/records";
import { assertCode } from "../../../support/errors";
import { assertSucceeded } from "../../../support/program-stack";
import {
  ClaimHarness,
  type ClaimOptions,
  type ClaimProgram,
} from "../../../support/models/objectbucket/claim-harness";

const quick = { connectTimeoutSeconds: 1, callTimeoutSeconds: 1, retryBudgetSeconds: 1 };

describe("failures while deleting a claim (object bucket claims)", function () {
  this.timeout(180_000);
  let harness: ClaimHarness;

  before(async () => {
    harness = await ClaimHarness.start();
  });

  beforeEach(() => {
    harness.driver.forget();
  });

  after(() => harness.stop());

  async function deploy(name: string, options: ClaimOptions = {}): Promise<ClaimProgram> {
    const stack = await harness.stack(name, { driver: quick, ...options });
    assertSucceeded(await stack.up());
    harness.driver.forget();
    return stack;
  }

  const protection = async (name: string): Promise<unknown[]> => {
    const [claim, objectBucket] = [await harness.claim(name), await harness.objectBucket(name)];
    return [claim, objectBucket].map((record) => [
      record?.isProtected,
      record?.deletionTimestamp,
      record?.phase,
    ]);
  };
  const heldReleased = [
    [true, undefined, "Released"],
    [true, undefined, "Released"],
  ];

  describe("when the revoke fails", () => {
    it("keeps the remaining objects, and an up restores the rest without a call [OBC-085]", async () => {
      const { driver } = harness;
      const stack = await deploy("down");
      const before = await harness.objects("down");
      driver.fake.kill();
      const stopped = await stack.destroy();
      assert.equal(stopped.stoppedAt, "access");
      assert.deepEqual(await protection("down"), heldReleased);
      assert.deepEqual(await harness.remainingObjects("down"), ["claim", "objectBucket"]);
      assert.ok(typeof stack.outputs("access")["accessKeyId"] === "string");
      await driver.fake.start();
      assertSucceeded(await stack.up());
      assert.deepEqual(driver.rpcs(), []);
      const after = await harness.objects("down");
      for (const kind of ["secret", "configMap"])
        assert.deepEqual(after[kind]?.["data"], before[kind]?.["data"]);
      assert.deepEqual((await harness.claim("down"))?.phase, "Bound");
      assert.deepEqual((await harness.objectBucket("down"))?.phase, "Bound");
      assertSucceeded(await stack.destroy());
      assert.deepEqual(await harness.remainingObjects("down"), []);
    });

    it("fails on NOT_FOUND, unless the program allows it or there was an earlier attempt [OBC-091]", async () => {
      const { driver } = harness;
      const notFound = { code: status.NOT_FOUND, message: "no such account" };
      const strict = await deploy("strict");
      driver.reject("revoke", notFound);
      const stopped = await strict.destroy();
      assertCode(stopped.message, "RevokeNotFound", "NOT_FOUND", "revokeNotFound");
      assertSucceeded(await strict.destroy());

      const lax = await deploy("lax", { claim: { revokeNotFound: "ignore" } });
      driver.reject("revoke", notFound);
      const ignored = await lax.destroy();
      assertSucceeded(ignored);
      assert.match(ignored.warnings.join(), /NOT_FOUND|gone/);

      const unsure = await deploy("unsure");
      driver.reject("revoke", { code: status.DEADLINE_EXCEEDED, message: "late" }, notFound);
      const ended = await unsure.destroy();
      assertSucceeded(ended);
      assert.match(ended.warnings.join(), /gone|attempt/);
    });
  });

  describe("when the delete fails", () => {
    it("reports FAILED_PRECONDITION with the bucket name, and an up restores everything with one grant [OBC-085] [OBC-089]", async () => {
      const { driver } = harness;
      const stack = await deploy("full");
      const bucket = (await harness.claim("full"))?.bucketName ?? "";
      driver.reject("delete", { code: status.FAILED_PRECONDITION, message: "it is not empty" });
      const stopped = await stack.destroy();
      assert.equal(stopped.stoppedAt, "bucket");
      assertCode(stopped.message, "DriverCallFailed", /it is not empty.*\n\w+: FAILED_PRECONDITION/, bucket);
      assert.deepEqual(await protection("full"), heldReleased);
      assert.ok(driver.buckets.has(bucket));
      const message = (await harness.claimObject("full"))?.metadata.annotations?.["pulumi-cosi/last-error"];
      assert.match(message ?? "", /it is not empty/);
      driver.forget();
      assertSucceeded(await stack.up());
      assert.deepEqual(driver.rpcs(), ["grant"]);
      assert.equal((await harness.claim("full"))?.phase, "Bound");
      assert.ok(await harness.secret("full"));
      assertSucceeded(await stack.destroy());
      assert.deepEqual(await harness.remainingObjects("full"), []);
    });

    it("treats NOT_FOUND as success, with a warning [OBC-090]", async () => {
      const { driver } = harness;
      const stack = await deploy("vanished");
      await harness.cluster.client.patch(
        secretKind,
        { namespace: harness.namespace, name: "vanished" },
        { metadata: { finalizers: [] } },
      );
      await harness.cluster.client.delete(secretKind, {
        namespace: harness.namespace,
        name: "vanished",
      });
      driver.reject("delete", { code: status.NOT_FOUND, message: "no bucket" });
      const ended = await stack.destroy();
      assertSucceeded(ended);
      assert.deepEqual(driver.rpcs(), ["revoke", "delete"]);
      assert.match(ended.warnings.join(), /NOT_FOUND/);
    });
  });

  it("cleans up from the state if the ObjectBucket is missing or lost its policy [OBC-117]", async () => {
    const { client } = harness.cluster;
    const nameOf = (name: string) => ({ name: objectBucketNameOf({ namespace: harness.namespace, name }) });
    const stripped = await deploy("stripped");
    await client.patch(objectBucketKind, nameOf("stripped"), { spec: { reclaimPolicy: null } });
    assertSucceeded(await stripped.destroy());
    const lost = await deploy("lost");
    await client.patch(objectBucketKind, nameOf("lost"), { metadata: { finalizers: [] } });
    await client.delete(objectBucketKind, nameOf("lost"));
    assertSucceeded(await lost.destroy());
    assert.deepEqual(harness.driver.rpcs(), ["revoke", "delete"]);
    for (const name of ["stripped", "lost"]) assert.deepEqual(await harness.remainingObjects(name), []);
  });

  it("cleans up from the state if the class was removed first [OBC-088] [CASE-P02] [DATA-004]", async () => {
    const { client } = harness.cluster;
    const name = `going-${harness.namespace}`;
    await client.create(storageClassKind, {
      metadata: { name },
      provisioner: "cosi.objectbucket.io/fake.example.com",
      reclaimPolicy: "Delete",
      parameters: { tier: "of-the-class" },
    });
    const stack = await deploy("orphan", { claim: { storageClassName: name } });
    await client.delete(storageClassKind, { name });
    assertSucceeded(await stack.refresh());
    assertSucceeded(await stack.up());
    assertSucceeded(await stack.destroy());
    assert.deepEqual(harness.driver.rpcs(), ["revoke", "delete"]);
    const [deleted] = harness.driver.requests().delete;
    assert.deepEqual(deleted?.deleteContext, new Map([["tier", "of-the-class"]]));
  });

  describe("when it is unknown whether the bucket exists", () => {
    const late = { code: status.DEADLINE_EXCEEDED, message: "too slow" };
    /** A claim whose creates take effect but get no response. */
    async function unanswered(name: string, options: ClaimOptions): Promise<ClaimProgram> {
      const { driver } = harness;
      const off = driver.on("done", ({ rpc }) => Promise.resolve(rpc === "create" ? late : undefined));
      const stack = await harness.stack(name, { driver: quick, ...options });
      assert.equal((await stack.up()).stoppedAt, "bucket");
      off();
      driver.forget();
      return stack;
    }
    const named = (bucketName: string): ClaimOptions => ({
      claim: { bucketName },
    });

    it("repeats the create and deletes the bucket under policy Delete [OBC-093] [CASE-P07]", async () => {
      const { driver } = harness;
      for (const [name, options] of [
        ["generated", {}],
        ["explicit", named("exactly")],
      ] as const) {
        const stack = await unanswered(name, options);
        const bucket = (await harness.claim(name))?.bucketName ?? "";
        assert.ok(driver.buckets.has(bucket));
        assertSucceeded(await stack.destroy());
        assert.deepEqual(driver.rpcs(), ["create", "delete"]);
        assert.ok(!driver.buckets.has(bucket));
        assert.deepEqual(await harness.remainingObjects(name), []);
      }
    });

    it("deletes nothing if the repeated create reports that the name is taken [OBC-093]", async () => {
      const { driver } = harness;
      const stack = await unanswered("doubtful", named("perhaps-of-others"));
      driver.reject("create", { code: status.ALREADY_EXISTS, message: "there is one" });
      const stopped = await stack.destroy();
      assertCode(stopped.message, "UnconfirmedCreate", "perhaps-of-others");
      assert.deepEqual(driver.rpcs(), ["create"]);
      assertSucceeded(await stack.destroy());
    });

    it("sends no calls and reports the bucket name under policy Retain [OBC-093]", async () => {
      const stack = await unanswered("keeping", { storageClass: { reclaimPolicy: "Retain" } });
      const { bucketName } = readClaim((await harness.claimObject("keeping")) ?? assert.fail());
      const ended = await stack.destroy();
      assertSucceeded(ended);
      assert.deepEqual(harness.driver.rpcs(), []);
      assert.match(ended.warnings.join(), new RegExp(bucketName));
      assert.deepEqual(await harness.remainingObjects("keeping"), []);
    });

    it("treats ALREADY_EXISTS as its own bucket if the name contains the claim's UID [OBC-067]", async () => {
      const { driver } = harness;
      const stack = await unanswered("mine", {});
      const bucket = (await harness.claim("mine"))?.bucketName ?? "";
      driver.reject("create", { code: status.ALREADY_EXISTS, message: "you have it already" });
      const ended = await stack.up();
      assertSucceeded(ended);
      assert.match(ended.warnings.join(), /already exists/);
      assert.equal(driver.requests().grant[0]?.bucketId, bucket);
      assertSucceeded(await stack.destroy());
    });
  });

  it("leaves no key after a grant fails ten times, and warns about one that may still be valid [OBC-118]", async () => {
    const { driver } = harness;
    let failures = 0;
    const off = driver.on("done", ({ rpc }) => {
      if (rpc !== "grant" || failures >= 10) return Promise.resolve(undefined);
      failures += 1;
      return Promise.resolve({ code: status.UNAVAILABLE, message: "again" });
    });
    const stack = await harness.stack("stubborn", {
      driver: { callTimeoutSeconds: 5, retryBudgetSeconds: 60 },
    });
    const keys = driver.liveKeys().length;
    const ended = await stack.up();
    assertSucceeded(ended);
    assert.match(
      ended.warnings.join("\n"),
      /access obc-\S+-stubb\S+: .*no response: .*may exist .*fake\.example\.com/,
    );
    off();
    assert.equal(failures, 10);
    assert.equal(driver.liveKeys().length, keys + 1);
    assertSucceeded(await stack.destroy());
  });

  it("sends no extra parameters and no owner account on deletion [OBC-004] [OBC-119] [OBC-120]", async () => {
    const { driver } = harness;
    const stack = await harness.stack("owned", {
      storageClass: { allowedAdditionalConfig: ["bucketOwner"] },
      claim: { additionalConfig: { bucketOwner: "alice" } },
    });
    assertSucceeded(await stack.up());
    assertSucceeded(await stack.destroy());
    const { create, grant, revoke, delete: deleted } = driver.requests();
    const sent = new Map([
      ["bucketOwner", "alice"],
      ["tier", "gold"],
    ]);
    assert.deepEqual(create[0]?.parameters, sent);
    assert.deepEqual(grant[0]?.parameters, sent);
    assert.notEqual(revoke[0]?.accountId, "alice");
    assert.equal(deleted.length, 1);
  });

  it("sends empty values as empty and omits unset values [OBC-078]", async () => {
    const stack = await harness.stack("emptied", {
      storageClass: { allowedAdditionalConfig: ["bucketPolicy"] },
      claim: { additionalConfig: { bucketPolicy: "" } },
    });
    assertSucceeded(await stack.up());
    const [create] = harness.driver.requests().create;
    assert.deepEqual(
      create?.parameters,
      new Map([
        ["bucketPolicy", ""],
        ["tier", "gold"],
      ]),
    );
    assertSucceeded(await stack.destroy());
  });
});
