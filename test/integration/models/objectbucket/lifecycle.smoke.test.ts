import assert from "node:assert/strict";
import { isRecord } from "../../../../provider/util/values";
import type { KubernetesObject } from "../../../../provider/kubernetes/object";
import { objectBucketKind } from "../../../../provider/models/objectbucket/kinds";
import { objectBucketNameOf } from "../../../../provider/models/objectbucket/names";
import { readClaim, readObjectBucket } from "../../../../provider/models/objectbucket/records";
import { assertSucceeded } from "../../../support/program-stack";
import {
  ClaimHarness,
  decodedData,
  specOf,
  type ClaimProgram,
} from "../../../support/models/objectbucket/claim-harness";
import { ClaimWorkflow } from "../../../support/models/objectbucket/workflow";
import { assertInOrder } from "../../../support/models/in-order";

const finalizer = "objectbucket.io/finalizer";
const label = "cosi.objectbucket.io-fake.example.com";

describe("the lifecycle of each kind of claim (object bucket claims)", function () {
  this.timeout(180_000);
  let workflow: ClaimWorkflow;
  let harness: ClaimHarness;

  before(async () => {
    workflow = await ClaimWorkflow.start();
    harness = await ClaimHarness.start(workflow);
  });

  after(() => harness.stop());

  describe("greenfield, policy Delete", () => {
    const name = "photos";
    let objects: Record<string, KubernetesObject | undefined>;
    let created: string[];
    let ended: string[];
    let bucket: string;
    let uid: string;
    const during: Record<string, string> = {};
    const released: string[] = [];

    before(async () => {
      const off = harness.driver.on("received", async ({ rpc }) => {
        const claim = await harness.claim(name);
        during[rpc] = `${claim?.phase ?? "none"} ${claim?.bucketName ?? ""}`;
        if (rpc === "create" || rpc === "grant") return undefined;
        const objectBucket = await harness.objectBucket(name);
        const secret = await harness.secret(name);
        released.push(
          `${rpc} ${objectBucket?.phase ?? "none"} ${objectBucket?.isProtected} ${claim?.isProtected} ${secret?.metadata.name}`,
        );
        return undefined;
      });
      const stack = await harness.stack(name, {
        storageClass: { name: `gold-${harness.namespace}` },
        claim: { additionalConfig: { maxObjects: "10" } },
      });
      assertSucceeded(await stack.up());
      objects = await harness.objects(name);
      ({ uid, bucketName: bucket } = readClaim(objects["claim"] ?? assert.fail("no claim")));
      created = await workflow.timeline.texts();
      assertSucceeded(await stack.destroy());
      ended = (await workflow.timeline.texts()).slice(created.length);
      off();
    });

    it("sends Create, then Grant, with the parameters of the class and of the claim, then Revoke, then Delete [OBC-061] [OBC-083] [OBC-086]", () => {
      assert.deepEqual(harness.driver.rpcs().slice(0, 4), ["create", "grant", "revoke", "delete"]);
      const { create, grant, revoke, delete: deleted } = harness.driver.requests();
      const parameters = new Map([
        ["maxObjects", "10"],
        ["tier", "gold"],
      ]);
      assert.equal(create[0]?.name, bucket);
      assert.deepEqual(create[0].parameters, parameters);
      assert.equal(grant[0]?.bucketId, bucket);
      assert.equal(grant[0].name, `obc-${harness.namespace}-photos-${uid}`);
      assert.equal(grant[0].authenticationType, 1);
      assert.deepEqual(grant[0].parameters, parameters);
      assert.equal(revoke[0]?.accountId, grant[0].name);
      assert.equal(deleted[0]?.bucketId, bucket);
      assert.deepEqual(deleted[0].deleteContext, parameters);
    });

    it("names the bucket from the prefix and UID, and records the name on the claim before Create [OBC-020] [OBC-052]", () => {
      assert.equal(bucket, `photos-${uid}`);
      assert.equal(during["create"], `Pending ${bucket}`);
      assert.equal(during["grant"], `Pending ${bucket}`);
    });

    it("becomes Bound only after the Secret, ConfigMap and ObjectBucket exist [OBC-061] [OBC-096] [OBC-097]", () => {
      // The Secret and the ConfigMap do not depend on each other.
      for (const kind of ["Secret", "ConfigMap"])
        assertInOrder(
          created,
          'ObjectBucketClaim photos status {"phase":"Pending"}',
          "DriverCreateBucket received",
          "DriverGrantBucketAccess done",
          `${kind} photos added`,
          `ObjectBucket obc-${harness.namespace}-photos added`,
          `ObjectBucket obc-${harness.namespace}-photos status {"phase":"Bound"}`,
          'ObjectBucketClaim photos status {"phase":"Bound"}',
        );
      assert.equal(created.at(-1), 'ObjectBucketClaim photos status {"phase":"Bound"}');
      const claim = readClaim(objects["claim"] ?? assert.fail());
      const objectBucket = readObjectBucket(objects["objectBucket"] ?? assert.fail());
      assert.equal(claim.objectBucketName, `obc-${harness.namespace}-photos`);
      assert.equal(objectBucket.claimRef?.uid, uid);
      assert.deepEqual([claim.phaseText, objectBucket.phaseText], ["Bound", "Bound"]);
    });

    it("omits unset fields from the claim [OBC-024] [OBC-026]", () => {
      assert.deepEqual(Object.keys(specOf(objects["claim"])).sort(), [
        "additionalConfig",
        "bucketName",
        "generateBucketName",
        "objectBucketName",
        "storageClassName",
      ]);
      assert.deepEqual(objects["claim"]?.["status"], { phase: "Bound" });
    });

    it("records the bucket's endpoint, owner and ids in the ObjectBucket [OBC-027] [OBC-029] [OBC-030] [OBC-031] [OBC-105]", () => {
      const account = `obc-${harness.namespace}-photos-${uid}`;
      assert.deepEqual(specOf(objects["objectBucket"]), {
        storageClassName: `gold-${harness.namespace}`,
        reclaimPolicy: "Delete",
        claimRef: {
          apiVersion: "objectbucket.io/v1alpha1",
          kind: "ObjectBucketClaim",
          namespace: harness.namespace,
          name: "photos",
          uid,
        },
        endpoint: {
          bucketHost: "127.0.0.1",
          bucketPort: 9,
          bucketName: bucket,
          region: "eu-1",
          subRegion: "",
          additionalConfig: { maxObjects: "10" },
        },
        additionalState: {
          cephUser: account,
          "cosi.driver": "fake.example.com",
          "cosi.bucketID": bucket,
          "cosi.accountID": account,
        },
      });
    });

    it("writes credentials and connection details under both naming conventions [OBC-041] [OBC-042] [OBC-047] [OBC-048]", () => {
      const secret = objects["secret"];
      assert.deepEqual([secret?.["type"], secret?.metadata.name], ["Opaque", "photos"]);
      const key = "AKEXAMPLE1";
      assert.deepEqual(decodedData(objects["secret"]), {
        ACCESS_KEY_ID: key,
        AWS_ACCESS_KEY_ID: key,
        SECRET_ACCESS_KEY: `s3cr3t/of+${key}`,
        AWS_SECRET_ACCESS_KEY: `s3cr3t/of+${key}`,
      });
      assert.deepEqual(objects["configMap"]?.["data"], {
        BUCKET_HOST: "127.0.0.1",
        BUCKET_PORT: "9",
        BUCKET_NAME: bucket,
        BUCKET_REGION: "eu-1",
        BUCKET_SUBREGION: "",
        S3_BUCKET_HOST: "127.0.0.1",
        S3_BUCKET_PORT: "9",
        S3_BUCKET_NAME: bucket,
        S3_BUCKET_SSL: "no",
        S3_BUCKET_REGION: "eu-1",
      });
    });

    it("adds the label, finalizer and user metadata to all four objects [OBC-058] [OBC-059]", () => {
      for (const [kind, object] of Object.entries(objects)) {
        const { labels, annotations, finalizers } = object?.metadata ?? assert.fail(`no ${kind}`);
        assert.deepEqual(labels, { team: "shop", "bucket-provisioner": label }, kind);
        assert.equal(annotations?.["note"], "of the user", kind);
        assert.deepEqual(finalizers, [finalizer], kind);
      }
    });

    it("makes the claim the owner of the Secret and ConfigMap, but not the ObjectBucket [OBC-060]", () => {
      const reference = {
        apiVersion: "objectbucket.io/v1alpha1",
        kind: "ObjectBucketClaim",
        name: "photos",
        uid,
        controller: true,
        blockOwnerDeletion: true,
      };
      for (const kind of ["secret", "configMap"])
        assert.deepEqual(objects[kind]?.metadata.ownerReferences, [reference], kind);
      assert.equal(objects["objectBucket"]?.metadata.ownerReferences, undefined);
    });

    it("keeps keys out of claim, ObjectBucket and ConfigMap [OBC-104]", () => {
      const text = JSON.stringify([objects["claim"], objects["objectBucket"], objects["configMap"]]);
      assert.doesNotMatch(text, /s3cr3t|AKEXAMPLE/);
    });

    it("sets Released when deletion starts, and deletes the ObjectBucket and claim after the calls [OBC-083] [OBC-084] [OBC-096]", async () => {
      assert.deepEqual(released, [
        "revoke Released true true undefined",
        "delete Released true true undefined",
      ]);
      assertInOrder(
        ended,
        `ObjectBucket obc-${harness.namespace}-photos status {"phase":"Released"}`,
        'ObjectBucketClaim photos status {"phase":"Released"}',
        "ConfigMap photos deleted",
        "DriverRevokeBucketAccess received",
        "DriverDeleteBucket done",
        `ObjectBucket obc-${harness.namespace}-photos deleted`,
        "ObjectBucketClaim photos deleted",
      );
      const terminating = ended.filter((text) => text.includes("deletionTimestamp"));
      assert.deepEqual(terminating, []);
      assert.deepEqual(await harness.remainingObjects(name), []);
    });
  });

  describe("greenfield, policy Retain", () => {
    it("revokes the account and keeps the bucket, which a later class names [OBC-086] [OBC-087]", async () => {
      const { driver } = harness;
      const stack = await harness.stack("kept", { storageClass: { reclaimPolicy: "Retain" } });
      assertSucceeded(await stack.up());
      const bucket = (await harness.claim("kept"))?.bucketName ?? "";
      driver.forget();
      assertSucceeded(await stack.destroy());
      assert.deepEqual(driver.rpcs(), ["revoke"]);
      assert.ok(driver.buckets.has(bucket));
      assert.deepEqual(await harness.remainingObjects("kept"), []);
      const later = await harness.stack("later", {
        storageClass: { reclaimPolicy: "Retain", parameters: { bucketName: bucket } },
      });
      assertSucceeded(await later.up());
      const data = (await harness.configMap("later"))?.["data"];
      assert.equal(isRecord(data) ? data["BUCKET_NAME"] : undefined, bucket);
      assertSucceeded(await later.destroy());
    });
  });

  describe("brownfield", () => {
    const archive = {
      reclaimPolicy: "Retain" as const,
      parameters: { bucketName: "archive", bucketID: "id/of:archive=1", tier: "cold" },
    };
    let one: ClaimProgram;
    let two: ClaimProgram;

    before(async () => {
      harness.driver.forget();
      const elsewhere = await harness.inNewNamespace();
      one = await harness.stack("reader", { storageClass: archive, claim: { brownfield: true } });
      two = await elsewhere.stack("reader", { storageClass: archive });
      assertSucceeded(await one.up());
      assertSucceeded(await two.up());
    });

    it("grants an account to each claim and creates no bucket [OBC-069] [OBC-070] [OBC-073]", async () => {
      const { driver } = harness;
      assert.deepEqual(driver.rpcs(), ["grant", "grant"]);
      const { grant } = driver.requests();
      assert.deepEqual(
        grant.map(({ bucketId }) => bucketId),
        ["id/of:archive=1", "id/of:archive=1"],
      );
      assert.deepEqual(grant[0]?.parameters, new Map(Object.entries(archive.parameters)));
      assert.notEqual(grant[0].name, grant[1]?.name);
      const claim = await harness.claim("reader");
      assert.equal(claim?.phase, "Bound");
      assert.equal(claim.bucketName, "archive");
      const objectBucket = await harness.objectBucket("reader");
      assert.equal(objectBucket?.endpoint.bucketName, "archive");
      assert.equal(objectBucket.additionalState["cosi.bucketID"], "id/of:archive=1");
      assert.equal(objectBucket.reclaimPolicy, "Retain");
    });

    it("revokes the deleted claim's account, and keeps the other account and the bucket [OBC-073] [OBC-086]", async () => {
      const { driver } = harness;
      driver.forget();
      const accounts = driver.accounts.size;
      assertSucceeded(await one.destroy());
      assert.deepEqual(driver.rpcs(), ["revoke"]);
      assert.equal(driver.accounts.size, accounts - 1);
      assert.equal(driver.requests().revoke[0]?.bucketId, "id/of:archive=1");
      assertSucceeded(await two.destroy());
    });
  });

  describe("names", () => {
    it("supports an explicit name and one derived from the namespace and name [OBC-020] [OBC-054]", async () => {
      const named = await harness.stack("named", {
        claim: { bucketName: "exactly-this" },
      });
      assertSucceeded(await named.up());
      assert.equal((await harness.claim("named"))?.bucketName, "exactly-this");
      assertSucceeded(await named.destroy());
      const stack = await harness.stack("stable", {
        claim: { naming: "namespaceAndName", generateBucketName: undefined },
      });
      assertSucceeded(await stack.up());
      assert.match((await harness.claim("stable"))?.bucketName ?? "", /^test-[\w-]+-stable-[0-9a-f]{8}$/);
      assertSucceeded(await stack.destroy());
    });

    it("binds a claim with a name of 240 characters [OBC-056]", async () => {
      const name = "a".repeat(240);
      const stack = await harness.stack(name, { claim: { generateBucketName: "long" } });
      assertSucceeded(await stack.up());
      const objectBucket = objectBucketNameOf({ namespace: harness.namespace, name });
      assert.ok(objectBucket.length <= 253);
      assert.ok(await harness.cluster.client.get(objectBucketKind, { name: objectBucket }));
      assert.equal((await harness.claim(name))?.phase, "Bound");
      assertSucceeded(await stack.destroy());
    });

    it("writes the additional fields and lower-case phases of the design document on request [OBC-028] [OBC-095]", async () => {
      const stack = await harness.stack("seed", { claim: { dialect: "seed" } });
      assertSucceeded(await stack.up());
      const object = await harness.objectBucketObject("seed");
      const { endpoint, additionalState, connection } = specOf(object) as Record<
        string,
        Record<string, unknown>
      >;
      assert.deepEqual(connection, { endpoint: { ...endpoint, ssl: false }, additionalState });
      assert.equal((await harness.claim("seed"))?.phaseText, "bound");
      assert.equal((await harness.objectBucket("seed"))?.phaseText, "bound");
      harness.driver.reject("revoke", { code: 7, message: "not now" });
      const stopped = await stack.destroy();
      assert.equal(stopped.stoppedAt, "access");
      assert.equal((await harness.claim("seed"))?.phaseText, "released");
      assertSucceeded(await stack.destroy());
    });
  });
});
