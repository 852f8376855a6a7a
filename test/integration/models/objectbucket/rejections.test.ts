import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import {
  configMapKind,
  namespaceKind,
  secretKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import {
  objectBucketClaimKind,
  objectBucketKind,
  storageClassKind,
} from "../../../../provider/models/objectbucket/kinds";
import { objectBucketNameOf } from "../../../../provider/models/objectbucket/names";
import { answers } from "../../../support/cosi-v1alpha1";
import { assertCode } from "../../../support/errors";
import type { Answer } from "../../../support/fake-driver";
import { assertSucceeded } from "../../../support/program-stack";
import { ClaimHarness, type ClaimOptions } from "../../../support/models/objectbucket/claim-harness";
import { withoutSetupWait } from "../../../support/kubernetes/setup-wait";

describe("rejected claims and their cleanup (object bucket claims)", function () {
  this.timeout(180_000);
  let harness: ClaimHarness;

  before(async () => {
    harness = await ClaimHarness.start();
  });

  beforeEach(() => {
    harness.driver.forget();
  });

  after(() => harness.stop());

  /** Asserts that a new stack fails before any call. @returns the error message. */
  async function refused(name: string, options?: ClaimOptions): Promise<string> {
    const { stoppedAt, message } = await (await harness.stack(name, options)).up();
    assert.notEqual(stoppedAt, undefined, "the claim was not refused");
    assert.deepEqual(harness.driver.rpcs(), []);
    return message;
  }

  const put = (kind: typeof secretKind, object: KubernetesObject): Promise<KubernetesObject> =>
    harness.cluster.client.create(kind, object);

  describe("before any call", () => {
    it("rejects a foreign Secret or ConfigMap, including one whose owner has another UID [OBC-044]", async () => {
      const { namespace } = harness;
      const owners = [
        {
          apiVersion: "objectbucket.io/v1alpha1",
          kind: "ObjectBucketClaim",
          name: "taken",
          uid: "0b1f3f0e-0000-4000-8000-000000000000",
        },
      ];
      for (const kind of [secretKind, configMapKind]) {
        const created = await put(kind, { metadata: { namespace, name: "taken", ownerReferences: owners } });
        const message = await refused("taken");
        assertCode(message, "ForeignObject", `${kind.kind} ${namespace}/taken`);
        const after = await harness.cluster.client.get(kind, { namespace, name: "taken" });
        assert.equal(after?.metadata.resourceVersion, created.metadata.resourceVersion);
        await harness.cluster.client.delete(kind, { namespace, name: "taken" });
      }
      assert.equal(await harness.claim("taken"), undefined);
    });

    it("rejects an ObjectBucket that belongs to another claim or to none [OBC-055] [OBC-074]", async () => {
      const name = objectBucketNameOf({ namespace: harness.namespace, name: "met" });
      await put(objectBucketKind, { metadata: { name }, spec: { storageClassName: "x" } });
      const message = await refused("met");
      assertCode(message, "ForeignObject", `ObjectBucket ${name}`, "no claimRef");
      const claimRef = { namespace: "elsewhere", name: "met", uid: "0b1f3f0e-0000-4000-8000-000000000000" };
      await harness.cluster.client.patch(objectBucketKind, { name }, { spec: { claimRef } });
      assertCode(await refused("met"), "ForeignObject", "ObjectBucketClaim elsewhere/met (UID");
      const stack = await harness.stack("met", { claim: { objectBucketNaming: "hashed" } });
      assertSucceeded(await stack.up());
      assertSucceeded(await stack.destroy());
      await harness.cluster.client.delete(objectBucketKind, { name });
    });

    it("prints no command that deletes the ObjectBucket of another claim [OBC-055]", async () => {
      const first = await harness.stack("x-holder");
      assertSucceeded(await first.up());
      harness.driver.forget();
      const namespace = `${harness.namespace}-x`;
      await put(namespaceKind, { metadata: { name: namespace } });
      const message = await refused("holder", { claim: { namespace } });
      assertCode(message, "ForeignObject", `because ObjectBucketClaim ${harness.namespace}/x-holder uses it`);
      assert.doesNotMatch(message, /kubectl/);
      assertSucceeded(await first.destroy());
    });

    it("gives claims with colliding names separate ObjectBuckets with hashed names [OBC-055]", () => {
      const [one, two] = [
        { namespace: "a-b", name: "c" },
        { namespace: "a", name: "b-c" },
      ];
      assert.equal(objectBucketNameOf(one), objectBucketNameOf(two));
      assert.notEqual(objectBucketNameOf(one, "hashed"), objectBucketNameOf(two, "hashed"));
    });

    it("rejects a bucket that another claim owns [OBC-116]", async () => {
      const claim = { bucketName: "shared-name" };
      const first = await harness.stack("first", { claim });
      assertSucceeded(await first.up());
      harness.driver.forget();
      const second = await harness.stack("second", { claim });
      assertCode((await second.up()).message, "BucketInUse", "Bucket shared-name", /ObjectBucket .*first/);
      assertSucceeded(await second.destroy());
      assert.deepEqual(harness.driver.rpcs(), []);
      assert.equal((await harness.claim("first"))?.phase, "Bound");
      assertSucceeded(await first.destroy());
    });

    it("leaves a foreign claim unchanged, and requires the namespace to exist [OBC-103]", async () => {
      const { namespace } = harness;
      const spec = { storageClassName: "other" };
      const created = await put(objectBucketClaimKind, { metadata: { namespace, name: "byhand" }, spec });
      assertCode(
        await refused("byhand"),
        "ForeignObject",
        /ObjectBucketClaim \S+\/byhand /,
        "not created by",
      );
      const after = await harness.claimObject("byhand");
      assert.equal(after?.metadata.resourceVersion, created.metadata.resourceVersion);
      const nowhere = { claim: { namespace: "not-there" } };
      assertCode(await refused("photos", nowhere), "ObjectMissing", "Namespace not-there");
      for (const claim of [
        { name: "Wrong_Name" },
        { name: "x".repeat(254) },
        { namespace: "n".repeat(64) },
      ]) {
        assertCode(await refused("photos", { claim }), "InvalidArgument", /name(space)? is "/);
      }
    });

    it("waits for a class that the same update creates", async () => {
      const name = `late-${harness.namespace}`;
      const message = refused("late", { claim: { storageClassName: name } });
      await pause(1000);
      await put(storageClassKind, { metadata: { name }, provisioner: "other.example.com/bucket" });
      // Only a claim that has read the class can name its provisioner.
      assert.match(await message, /\[InvalidArgument\].*other\.example\.com/);
    });

    it("names both inputs that a class of an operator needs, and accepts the claim with them [OBC-036]", async () => {
      const [name, provisioner] = [`rook-${harness.namespace}`, "rook-ceph.ceph.rook.io/bucket"];
      await put(storageClassKind, { metadata: { name }, provisioner });
      const message = await refused("rook", { claim: { storageClassName: name } });
      assert.ok(
        message.includes(`provisioner: "${provisioner}" and allowOperatorProvisioner: true`),
        message,
      );
      const stack = await harness.stack("rook", {
        claim: { storageClassName: name, provisioner, allowOperatorProvisioner: true },
      });
      assertSucceeded(await stack.up());
      assertSucceeded(await stack.destroy());
      await harness.cluster.client.delete(storageClassKind, { name });
    });

    it("rejects a class that is missing or belongs to another provisioner or an operator [OBC-036] [OBC-037] [OBC-040]", async () => {
      const lookedUp = (name: string, more = {}): ClaimOptions => ({
        claim: { storageClassName: name, ...more },
      });
      assert.match(
        await withoutSetupWait(() => refused("lost", lookedUp("absent-class"))),
        /\[ClassNotFound\] StorageClass absent-class/,
      );
      const name = `cluster-${harness.namespace}`;
      await put(storageClassKind, {
        metadata: { name },
        provisioner: "other.example.com/bucket",
        parameters: { tier: "of-the-cluster" },
      });
      const message = await refused("other", lookedUp(name));
      assert.match(
        message,
        /provisioner "other.example.com\/bucket".*serves "cosi.objectbucket.io\/fake.example.com"/,
      );
      const operator = { provisioner: "rook-ceph.ceph.rook.io/bucket" };
      assert.match(await refused("rook", lookedUp(name, operator)), /provisioner is .*Rook/);
      const stack = await harness.stack("other", lookedUp(name, { provisioner: "other.example.com/bucket" }));
      const claim = await stack.up();
      assertSucceeded(claim);
      const { create } = harness.driver.requests();
      assert.deepEqual(create[0]?.parameters, new Map([["tier", "of-the-cluster"]]));
      // An external class's policy is used as it is, and the server defaults it to Delete.
      assert.equal((await harness.objectBucket("other"))?.reclaimPolicy, "Delete");
      assertSucceeded(await stack.destroy());
      await harness.cluster.client.delete(storageClassKind, { name });
    });

    for (const [title, claim, expected] of [
      ["neither name [OBC-021]", { generateBucketName: undefined }, /generateBucketName or bucketName/],
      [
        "both names [OBC-022]",
        { bucketName: "exact", generateBucketName: "wrong" },
        /bucketName "exact" .*generateBucketName "wrong"/,
      ],
      ["an invalid name [OBC-053]", { bucketName: "My_Bucket" }, /bucketName is "My_Bucket"/],
      ["no text in additionalConfig [OBC-024]", { additionalConfig: { maxObjects: 10 } }, /"maxObjects"/],
      [
        "a key that overrides the class [OBC-006]",
        { additionalConfig: { tier: "iron" } },
        /additionalConfig .*"tier"/,
      ],
      [
        "a key that the class does not allow [OBC-079]",
        { additionalConfig: { bucketPolicy: "{}" } },
        /"bucketPolicy".*allowedAdditionalConfig/,
      ],
      ["no class [OBC-019]", { storageClassName: "" }, /storageClass and storageClassName/],
      [
        "brownfield without a bucket [OBC-069]",
        { brownfield: true },
        /brownfield .*StorageClass .*no parameter bucketName/,
      ],
    ] as const) {
      it(`rejects ${title}`, async () => {
        assertCode(await refused("wrong", { claim }), "InvalidArgument", expected);
        assert.equal(await harness.claim("wrong"), undefined);
      });
    }

    it("prefers the exact name on request if both names are set [OBC-022]", async () => {
      const stack = await harness.stack("both", {
        claim: { bucketName: "the-exact-one", generateBucketName: "both", bothNames: "preferBucketName" },
      });
      assertSucceeded(await stack.up());
      assert.equal(harness.driver.requests().create[0]?.name, "the-exact-one");
      assertSucceeded(await stack.destroy());
    });

    it("rejects two claims in one program that would share an object or a bucket [OBC-102]", async () => {
      const { namespace } = harness;
      for (const [claim, expected] of [
        [{ name: "same" }, `ObjectBucketClaim ${namespace}/same `],
        [{ secretName: "same" }, `Secret ${namespace}/same `],
        [{ configMapName: "same" }, `ConfigMap ${namespace}/same `],
        [{ bucketName: "same" }, /StorageClass gold-.* same /],
      ] as const) {
        const stack = await harness.stack("first", { claim, second: claim });
        assertCode((await stack.preview()).message, "DuplicateName", expected, /first".*second"/);
      }
    });
  });

  describe("another driver behind the endpoint", () => {
    it("sends no calls on up or destroy [OBC-011]", async () => {
      const stack = await harness.stack("guarded");
      assertSucceeded(await stack.up());
      await harness.driver.restartAs("imposter.example.com");
      harness.driver.forget();
      const up = await stack.edit({ second: {} }).up();
      const destroy = await stack.destroy();
      for (const { message } of [up, destroy])
        assert.match(
          message,
          /fake\.example\.com.*imposter\.example\.com|imposter\.example\.com.*fake\.example\.com/,
        );
      assert.deepEqual(harness.driver.rpcs(), []);
      await harness.driver.restartAs("fake.example.com");
      assertSucceeded(await stack.destroy());
    });
  });

  describe("rejected by the driver", () => {
    const lastError = async (name: string): Promise<string> =>
      (await harness.claimObject(name))?.metadata.annotations?.["pulumi-cosi/last-error"] ?? "";
    const refusals: [string, "create" | "grant", Answer, string][] = [
      [
        "INVALID_ARGUMENT at Create",
        "create",
        { code: status.INVALID_ARGUMENT, message: "no such tier" },
        "DriverCreateBucket",
      ],
      [
        "UNIMPLEMENTED at Create",
        "create",
        { code: status.UNIMPLEMENTED, message: "not here" },
        "DriverCreateBucket",
      ],
      [
        "INVALID_ARGUMENT at Grant",
        "grant",
        { code: status.INVALID_ARGUMENT, message: "no such tier" },
        "DriverGrantBucketAccess",
      ],
      [
        "ALREADY_EXISTS at Grant",
        "grant",
        { code: status.ALREADY_EXISTS, message: "of others" },
        "DriverGrantBucketAccess",
      ],
    ];

    for (const [index, [title, rpc, answer, method]] of refusals.entries()) {
      it(`sets Failed with the reason for ${title}, and is bound by the next up [OBC-098] [OBC-099]`, async () => {
        const name = `final-${index}`;
        const stack = await harness.stack(name);
        harness.driver.reject(rpc, answer);
        const { message } = await stack.up();
        const output = (answer as { message: string }).message;
        for (const text of [message, await lastError(name)]) {
          assert.ok(text.includes(method) && text.includes(output), text);
          assert.ok(text.includes(`${harness.namespace}/${name}`), text);
        }
        assert.equal((await harness.claim(name))?.phase, "Failed");
        assert.deepEqual(await harness.remainingObjects(name), ["claim"]);
        assertSucceeded(await stack.up());
        assert.equal((await harness.claim(name))?.phase, "Bound");
        assert.equal(await lastError(name), "");
        assertSucceeded(await stack.destroy());
      });
    }

    it("remains Pending after a transient driver error [OBC-096]", async () => {
      const quick = { callTimeoutSeconds: 1, retryBudgetSeconds: 1 };
      const stack = await harness.stack("busy", { driver: quick });
      const off = harness.driver.on("received", ({ rpc }) =>
        Promise.resolve(rpc === "create" ? { code: status.UNAVAILABLE, message: "later" } : undefined),
      );
      const { message } = await stack.up();
      assert.match(message, /UNAVAILABLE/);
      assert.equal((await harness.claim("busy"))?.phase, "Pending");
      off();
      assertSucceeded(await stack.up());
      const names = new Set(harness.driver.requests().create.map(({ name }) => name));
      assert.equal(names.size, 1);
      assertSucceeded(await stack.destroy());
    });

    it("fails on ALREADY_EXISTS for a user-specified name and creates nothing [OBC-063]", async () => {
      const stack = await harness.stack("taken2", {
        claim: { bucketName: "of-others" },
      });
      harness.driver.reject("create", { code: status.ALREADY_EXISTS, message: "there is one" });
      const { message } = await stack.up();
      assert.match(message, /of-others/);
      assert.deepEqual(harness.driver.rpcs(), ["create"]);
      assert.equal((await harness.claim("taken2"))?.phase, "Failed");
      assert.deepEqual(await harness.remainingObjects("taken2"), ["claim"]);
      assertSucceeded(await stack.destroy());
      assert.deepEqual(harness.driver.rpcs(), ["create"]);
    });

    it("reports a missing brownfield bucket by name [OBC-072]", async () => {
      const storageClass = { reclaimPolicy: "Retain" as const, parameters: { bucketName: "long-gone" } };
      const stack = await harness.stack("seeker", { storageClass });
      harness.driver.reject("grant", { code: status.NOT_FOUND, message: "no bucket" });
      const { message } = await stack.up();
      assert.match(message, /long-gone/);
      assert.deepEqual(await harness.remainingObjects("seeker"), ["claim"]);
      assertSucceeded(await stack.destroy());
    });
  });

  describe("an unusable OK response", () => {
    const odd: [string, "create" | "grant", Answer, RegExp, number][] = [
      ["no bucket_id", "create", answers.created(""), /bucket_id/, 0],
      ["no account_id", "grant", answers.granted(""), /account_id/, 0],
      ["no keys", "grant", answers.granted("acc-1", {}), /accessKeyID/i, 1],
      [
        "an empty secret key",
        "grant",
        answers.granted("acc-2", { accessKeyID: "AK", accessSecretKey: "" }),
        /accessSecretKey/i,
        1,
      ],
      [
        "credentials of Azure [OBC-008]",
        "grant",
        answers.granted("acc-3", { accessToken: "https://x/?sig=1" }, "azure"),
        /azure/i,
        1,
      ],
    ];
    for (const [index, [title, rpc, answer, expected, revokes]] of odd.entries()) {
      it(`does not bind the claim: ${title} [OBC-065]`, async () => {
        const name = `odd-${index}`;
        const stack = await harness.stack(name);
        harness.driver.reject(rpc, answer);
        const { message } = await stack.up();
        assert.match(message, expected);
        assert.equal((await harness.claim(name))?.phase, "Failed");
        assert.equal(await harness.secret(name), undefined);
        assert.equal(harness.driver.requests().revoke.length, revokes);
        assertSucceeded(await stack.up());
        assertSucceeded(await stack.destroy());
        assert.deepEqual(await harness.remainingObjects(name), []);
      });
    }
  });

  describe("rejected by the API server", () => {
    it("provisions nothing for a claim that it denies [OBC-106]", async () => {
      const { client } = harness.cluster;
      const quota = { apiVersion: "v1", kind: "ResourceQuota", plural: "resourcequotas" };
      const elsewhere = await harness.inNewNamespace();
      const { namespace } = elsewhere;
      const hard = { "count/objectbucketclaims.objectbucket.io": "0" };
      await client.create(quota, { metadata: { namespace, name: "none" }, spec: { hard } });
      await client.patchStatus(
        quota,
        { namespace, name: "none" },
        { hard, used: { "count/objectbucketclaims.objectbucket.io": "0" } },
      );
      const { message, stoppedAt } = await (await elsewhere.stack("photos")).up();
      assert.equal(stoppedAt, "claim");
      assert.match(message, /quota|forbidden/i);
      assert.deepEqual(harness.driver.rpcs(), []);
    });
  });
});
