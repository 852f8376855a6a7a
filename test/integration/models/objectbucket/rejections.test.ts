import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import { configMapKind, secretKind, type KubernetesObject } from "../../../../provider/kubernetes/object";
import {
  objectBucketClaimKind,
  objectBucketKind,
  storageClassKind,
} from "../../../../provider/models/objectbucket/kinds";
import { objectBucketNameOf } from "../../../../provider/models/objectbucket/names";
import { answers } from "../../../support/cosi-v1alpha1";
import { assertCode } from "../../../support/errors";
import type { Answer } from "../../../support/fake-driver";
import { assertSucceeded, type ProgramResource, type SmallStack } from "../../../support/faults/small-stack";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { ClaimHarness } from "../../../support/models/objectbucket/claim-harness";
import { claimProgram, type ClaimOptions } from "../../../support/models/objectbucket/claim-program";
import { claimProvider } from "../../../support/providers";
import { withoutSetupWait } from "../../../support/kubernetes/setup-wait";
import { beginRun, closeConnections } from "../../../support/run";

describe("rejected claims and their cleanup (object bucket claims)", function () {
  this.timeout(180_000);
  let harness: ClaimHarness;

  before(async () => {
    harness = await ClaimHarness.start();
  });

  beforeEach(() => {
    harness.workflow.driver.forget();
  });

  after(async () => {
    await closeConnections();
    await harness.workflow.stop();
  });

  /** Asserts that a claim fails before any call. @returns the error message. */
  async function refused(stack: SmallStack): Promise<string> {
    const { stoppedAt, message } = await stack.up();
    assert.notEqual(stoppedAt, undefined, "the claim was not refused");
    assert.deepEqual(harness.workflow.driver.rpcs(), []);
    return message;
  }

  const put = (kind: typeof secretKind, object: KubernetesObject): Promise<KubernetesObject> =>
    harness.workflow.cluster.client.create(kind, object);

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
        const message = await refused(harness.stack("taken"));
        assertCode(message, "ForeignObject", `${kind.kind} ${namespace}/taken`);
        const after = await harness.workflow.cluster.client.get(kind, { namespace, name: "taken" });
        assert.equal(after?.metadata.resourceVersion, created.metadata.resourceVersion);
        await harness.workflow.cluster.client.delete(kind, { namespace, name: "taken" });
      }
      assert.equal(await harness.claim("taken"), undefined);
    });

    it("rejects an ObjectBucket that belongs to another claim or to none [OBC-055] [OBC-074]", async () => {
      const name = objectBucketNameOf({ namespace: harness.namespace, name: "met" });
      await put(objectBucketKind, { metadata: { name }, spec: { storageClassName: "x" } });
      const message = await refused(harness.stack("met"));
      assertCode(message, "ForeignObject", `ObjectBucket ${name}`, "no claimRef");
      const claimRef = { namespace: "elsewhere", name: "met", uid: "0b1f3f0e-0000-4000-8000-000000000000" };
      await harness.workflow.cluster.client.patch(objectBucketKind, { name }, { spec: { claimRef } });
      assertCode(
        await refused(harness.stack("met")),
        "ForeignObject",
        "ObjectBucketClaim elsewhere/met (UID",
      );
      const hashed = objectBucketNameOf({ namespace: harness.namespace, name: "met" }, "hashed");
      const stack = harness.stack("met", { inputs: { objectBucketName: hashed } });
      assertSucceeded(await stack.up());
      assertSucceeded(await stack.destroy());
      await harness.workflow.cluster.client.delete(objectBucketKind, { name });
    });

    it("prints no command that deletes the ObjectBucket of another claim [OBC-055]", async () => {
      const first = harness.stack("holder");
      assertSucceeded(await first.up());
      const objectBucketName = objectBucketNameOf({ namespace: harness.namespace, name: "holder" });
      const { message } = await harness.stack("rival", { inputs: { objectBucketName } }).up();
      assertCode(message, "ForeignObject", `because ObjectBucketClaim ${harness.namespace}/holder uses it`);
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
      const inputs = { bucketName: "shared-name", generateBucketName: null };
      const first = harness.stack("first", { inputs });
      assertSucceeded(await first.up());
      harness.workflow.driver.forget();
      const second = harness.stack("second", { inputs });
      assertCode(await refused(second), "BucketInUse", "Bucket shared-name", /ObjectBucket .*first/);
      assertSucceeded(await second.destroy());
      assert.deepEqual(harness.workflow.driver.rpcs(), []);
      assert.equal((await harness.claim("first"))?.phase, "Bound");
      assertSucceeded(await first.destroy());
    });

    it("leaves a foreign claim unchanged, and requires the namespace to exist [OBC-103]", async () => {
      const { namespace } = harness;
      const spec = { storageClassName: "other" };
      const created = await put(objectBucketClaimKind, { metadata: { namespace, name: "byhand" }, spec });
      assertCode(
        await refused(harness.stack("byhand")),
        "ForeignObject",
        /ObjectBucketClaim \S+\/byhand /,
        "not created by",
      );
      const after = await harness.claimObject("byhand");
      assert.equal(after?.metadata.resourceVersion, created.metadata.resourceVersion);
      const nowhere = new ClaimHarness(harness.workflow, "not-there");
      assert.match(await refused(nowhere.stack("photos")), /\[ObjectMissing\] Namespace not-there/);
      for (const [name, namespaceOf] of [
        ["Wrong_Name", namespace],
        ["x".repeat(254), namespace],
        ["photos", "n".repeat(64)],
      ] as const) {
        const message = await refused(
          new ClaimHarness(harness.workflow, namespaceOf).stack(name, {
            inputs: { generateBucketName: "p" },
          }),
        );
        assert.match(message, /^\[InvalidArgument\] name(space)? is "/);
      }
    });

    it("waits for a class that the same update creates", async () => {
      const name = `late-${harness.namespace}`;
      const stack = harness.stack("late", { inputs: { storageClass: null, storageClassName: name } });
      const message = refused(stack);
      await pause(1000);
      await put(storageClassKind, { metadata: { name }, provisioner: "other.example.com/bucket" });
      // Only a claim that has read the class can name its provisioner.
      assert.match(await message, /\[InvalidArgument\].*other\.example\.com/);
    });

    it("names both inputs that a class of an operator needs, and accepts the claim with them [OBC-036]", async () => {
      const [name, provisioner] = [`rook-${harness.namespace}`, "rook-ceph.ceph.rook.io/bucket"];
      await put(storageClassKind, { metadata: { name }, provisioner });
      const claimWith = (inputs = {}) =>
        harness.stack("rook", { inputs: { storageClass: null, storageClassName: name, ...inputs } });
      const message = await refused(claimWith());
      assert.ok(
        message.includes(`provisioner: "${provisioner}" and allowOperatorProvisioner: true`),
        message,
      );
      const stack = claimWith({ provisioner, allowOperatorProvisioner: true });
      assertSucceeded(await stack.up());
      assertSucceeded(await stack.destroy());
      await harness.workflow.cluster.client.delete(storageClassKind, { name });
    });

    it("rejects a class that is missing or belongs to another provisioner or an operator [OBC-036] [OBC-037] [OBC-040]", async () => {
      const lookedUp = (name: string, inputs = {}): ClaimOptions => ({
        inputs: { storageClass: null, storageClassName: name, ...inputs },
      });
      assert.match(
        await withoutSetupWait(() => refused(harness.stack("lost", lookedUp("absent-class")))),
        /\[ClassNotFound\] StorageClass absent-class/,
      );
      const name = `cluster-${harness.namespace}`;
      await put(storageClassKind, {
        metadata: { name },
        provisioner: "other.example.com/bucket",
        parameters: { tier: "of-the-cluster" },
      });
      const message = await refused(harness.stack("other", lookedUp(name)));
      assert.match(
        message,
        /provisioner "other.example.com\/bucket".*serves "cosi.objectbucket.io\/fake.example.com"/,
      );
      const operator = { provisioner: "rook-ceph.ceph.rook.io/bucket" };
      assert.match(await refused(harness.stack("rook", lookedUp(name, operator))), /provisioner is .*Rook/);
      const stack = harness.stack("other", lookedUp(name, { provisioner: "other.example.com/bucket" }));
      const claim = await stack.up();
      assertSucceeded(claim);
      const { create } = harness.workflow.driver.requests();
      assert.deepEqual(create[0]?.parameters, new Map([["tier", "of-the-cluster"]]));
      // An external class's policy is used as it is, and the server defaults it to Delete.
      assert.equal((await harness.objectBucket("other"))?.reclaimPolicy, "Delete");
      assertSucceeded(await stack.destroy());
      await harness.workflow.cluster.client.delete(storageClassKind, { name });
    });

    for (const [title, inputs, expected] of [
      ["neither name [OBC-021]", { generateBucketName: null }, /generateBucketName or bucketName/],
      ["both names [OBC-022]", { bucketName: "exact" }, /bucketName "exact" .*generateBucketName "wrong"/],
      [
        "an invalid name [OBC-053]",
        { bucketName: "My_Bucket", generateBucketName: null },
        /bucketName is "My_Bucket"/,
      ],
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
      ["no class [OBC-019]", { storageClass: null, storageClassName: "" }, /storageClassName is ""/],
      [
        "brownfield without a bucket [OBC-069]",
        { brownfield: true },
        /brownfield .*StorageClass .*no parameter bucketName/,
      ],
    ] as const) {
      it(`rejects ${title}`, async () => {
        assertCode(await refused(harness.stack("wrong", { inputs })), "InvalidArgument", expected);
        assert.equal(await harness.claim("wrong"), undefined);
      });
    }

    it("prefers the exact name on request if both names are set [OBC-022]", async () => {
      const stack = harness.stack("both", {
        inputs: { bucketName: "the-exact-one", preferBucketName: true },
      });
      assertSucceeded(await stack.up());
      assert.equal(harness.workflow.driver.requests().create[0]?.name, "the-exact-one");
      assertSucceeded(await stack.destroy());
    });

    it("rejects two claims in one program that would share an object or a bucket [OBC-102]", async () => {
      const { namespace } = harness;
      for (const [inputs, expected] of [
        [{ name: "same" }, `ObjectBucketClaim ${namespace}/same `],
        [{ secretName: "same" }, `Secret ${namespace}/same `],
        [{ configMapName: "same" }, `ConfigMap ${namespace}/same `],
        [{ objectBucketName: "obc-same" }, "ObjectBucket obc-same "],
        [{ bucketName: "same", generateBucketName: null }, /StorageClass gold-.* same /],
      ] as const) {
        beginRun();
        const claims = new Lifecycle(claimProvider);
        const [one, two] = ["one", "two"].map((name) => claimProgram(harness.place, name, { inputs })[0]);
        assert.deepEqual((await claims.check({}, inputsOf(one))).failures, []);
        const [problem = "", ...others] = (await claims.check({}, inputsOf(two))).failures;
        assert.deepEqual(others, []);
        assertCode(problem, "DuplicateName", expected);
        assert.match(problem, /"one".*"two"/);
      }
    });
  });

  describe("another driver behind the endpoint", () => {
    it("sends no calls on up or destroy [OBC-011]", async () => {
      const stack = harness.stack("guarded");
      assertSucceeded(await stack.up());
      await harness.workflow.driver.restartAs("imposter.example.com");
      harness.workflow.driver.forget();
      const up = await harness.stack("guarded2").up();
      const destroy = await stack.destroy();
      for (const { message } of [up, destroy])
        assert.match(
          message,
          /fake\.example\.com.*imposter\.example\.com|imposter\.example\.com.*fake\.example\.com/,
        );
      assert.deepEqual(harness.workflow.driver.rpcs(), []);
      await harness.workflow.driver.restartAs("fake.example.com");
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
        const stack = harness.stack(name);
        harness.workflow.driver.reject(rpc, answer);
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
      const stack = harness.stack("busy", { driver: quick });
      const off = harness.workflow.driver.on("received", ({ rpc }) =>
        Promise.resolve(rpc === "create" ? { code: status.UNAVAILABLE, message: "later" } : undefined),
      );
      const { message } = await stack.up();
      assert.match(message, /UNAVAILABLE/);
      assert.equal((await harness.claim("busy"))?.phase, "Pending");
      off();
      assertSucceeded(await stack.up());
      const names = new Set(harness.workflow.driver.requests().create.map(({ name }) => name));
      assert.equal(names.size, 1);
      assertSucceeded(await stack.destroy());
    });

    it("fails on ALREADY_EXISTS for a user-specified name and creates nothing [OBC-063]", async () => {
      const stack = harness.stack("taken2", {
        inputs: { bucketName: "of-others", generateBucketName: null },
      });
      harness.workflow.driver.reject("create", { code: status.ALREADY_EXISTS, message: "there is one" });
      const { message } = await stack.up();
      assert.match(message, /of-others/);
      assert.deepEqual(harness.workflow.driver.rpcs(), ["create"]);
      assert.equal((await harness.claim("taken2"))?.phase, "Failed");
      assert.deepEqual(await harness.remainingObjects("taken2"), ["claim"]);
      assertSucceeded(await stack.destroy());
      assert.deepEqual(harness.workflow.driver.rpcs(), ["create"]);
    });

    it("adopts an existing bucket only on request, and never deletes it [OBC-064]", async () => {
      const stack = harness.stack("taker", {
        inputs: { bucketName: "was-there", generateBucketName: null },
        bucket: { nameAsId: true, deletionPolicy: "Retain" },
      });
      harness.workflow.driver.reject("create", { code: status.ALREADY_EXISTS, message: "there is one" });
      assertSucceeded(await stack.up());
      assert.deepEqual(harness.workflow.driver.rpcs(), ["create", "grant"]);
      assert.equal(harness.workflow.driver.requests().grant[0]?.bucketId, "was-there");
      assertSucceeded(await stack.destroy());
      assert.deepEqual(harness.workflow.driver.rpcs(), ["create", "grant", "revoke"]);
    });

    it("reports a missing brownfield bucket by name [OBC-072]", async () => {
      const storageClass = { reclaimPolicy: "Retain" as const, parameters: { bucketName: "long-gone" } };
      const stack = harness.stack("seeker", { storageClass });
      harness.workflow.driver.reject("grant", { code: status.NOT_FOUND, message: "no bucket" });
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
        const stack = harness.stack(name);
        harness.workflow.driver.reject(rpc, answer);
        const { message } = await stack.up();
        assert.match(message, expected);
        assert.equal((await harness.claim(name))?.phase, "Failed");
        assert.equal(await harness.secret(name), undefined);
        assert.equal(harness.workflow.driver.requests().revoke.length, revokes);
        assertSucceeded(await stack.up());
        assertSucceeded(await stack.destroy());
        assert.deepEqual(await harness.remainingObjects(name), []);
      });
    }
  });

  describe("rejected by the API server", () => {
    it("provisions nothing for a claim that it denies [OBC-106]", async () => {
      const { client } = harness.workflow.cluster;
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
      const { message, stoppedAt } = await elsewhere.stack("photos").up();
      assert.equal(stoppedAt, "claim");
      assert.match(message, /quota|forbidden/i);
      assert.deepEqual(harness.workflow.driver.rpcs(), []);
    });
  });
});

function inputsOf(resource: ProgramResource | undefined): Properties {
  return (
    resource?.inputs(
      () => ({}),
      () => "",
    ) ?? assert.fail("the program has no claim")
  );
}
