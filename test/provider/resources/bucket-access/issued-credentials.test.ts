import assert from "node:assert/strict";
import { mock } from "node:test";
import { status } from "@grpc/grpc-js";
import * as pulumi from "@pulumi/pulumi";
import { assertCode, errorWith } from "../../../support/errors";
import { bucketAccessProvider as accessProvider } from "../../../support/providers";
import type { MetadataChange } from "../../../../provider/kubernetes/metadata";
import type { KubernetesObject } from "../../../../provider/kubernetes/object";
import type { AccessHooks } from "../../../../provider/lifecycle/hooks";
import { revokeSentAnnotation } from "../../../../provider/lifecycle/pending-operation";
import { TrackedObject } from "../../../../provider/lifecycle/tracked-object";
import { bucketAccessKind } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { objectstorageV1alpha1 } from "../../../../provider/models/objectstorage-v1alpha1/model";
import { withoutNulls } from "../../../../provider/util/values";
import { controllerReference, keys, alwaysOkController, paths, replies } from "../../../support/cosi-2020-07";
import { alwaysOkDriver } from "../../../support/cosi-v1alpha1";
import type { FakeDriver } from "../../../support/fake-driver";
import { failedResource, Lifecycle, printed, wire, type Properties } from "../../../support/lifecycle";
import { message } from "../../../support/protobuf";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { driverReference } from "../../../support/settings";

/** Encoded credentials, by the field number of their type. */
const grantee = message([1, message([1, "july-id-1"], [2, "JULY_READ"], [3, "july-owner"])]);
const other = message([1, message([1, "july-id-2"])]);
const nothing = message([1, message()]);

const bucketInfo = {
  protocol: "S3",
  region: "eu-2",
  signatureVersion: null,
  providerContext: { kind: "s3", location: "eu-2" },
};

const objects = {
  model: "objectstorage.k8s.io/v1alpha1",
  kubernetes: { kubeconfig: "kubeconfig" },
  access: { namespace: "shop", name: "web", uid: "uid-1" },
  bucket: { name: "photos", uid: "uid-2" },
  claim: { namespace: "shop", name: "photos" },
  secretName: "web",
};

/** A fake access object that keeps its annotations in memory. */
class FakeAccessObject extends TrackedObject {
  annotations: Record<string, string> = {};
  rejectsNotes = false;

  constructor() {
    super(ctx, objects.kubernetes, bucketAccessKind, objects.access);
  }

  override get = () => Promise.resolve({ metadata: { ...objects.access, annotations: this.annotations } });
  override cached = this.get;
  override async update(change: (object: KubernetesObject) => MetadataChange | undefined) {
    const patch = change(await this.get())?.annotations ?? {};
    if (this.rejectsNotes && "revoked" in patch) throw new Error("the API server is away");
    this.annotations = withoutNulls({ ...this.annotations, ...patch }) as Record<string, string>;
    return this.get();
  }
}

function fakeHooks(object: FakeAccessObject): AccessHooks {
  return {
    tracking: { object, revokedCredentialsAnnotation: "revoked" },
    prepare: () => Promise.resolve({}),
    rollBack: () => Promise.resolve(true),
    planDelete: (found) => Promise.resolve({ found }),
    writeStatus: () => Promise.resolve(),
    release() {
      object.annotations = {};
      return Promise.resolve(undefined);
    },
    detectDrift: () => ({ drift: [], notes: [] }),
    repair: () => Promise.resolve(),
  };
}

describe("the credentials that a driver of cosi-2020-07 issues", () => {
  const access = new Lifecycle(accessProvider);
  let driver: FakeDriver;
  let inputs: (changes?: Properties) => Properties;

  beforeEach(async () => {
    beginRun();
    driver = await alwaysOkController().start();
    const reference = controllerReference(driver.endpoint);
    inputs = (changes = {}) => ({
      driver: reference,
      logicalName: "web",
      name: "web",
      bucketName: "photos",
      bucketId: "B1",
      bucketInfo,
      parameters: { tier: "gold" },
      ...changes,
    });
  });

  afterEach(async () => {
    await closeConnections();
    driver.stop();
  });

  function issues(...credentials: readonly Buffer[]): void {
    driver.on(paths.grant, () => message(...credentials.map((credential) => [1, credential] as const)));
  }

  /** Makes the driver reject revokes of only these credentials. */
  function refuses(code: number, ...credentials: readonly Buffer[]): void {
    driver.on(paths.revoke, (body) =>
      credentials.some((credential) => body.equals(revokeOf(credential))) ? { code } : replies.empty(),
    );
  }

  /** The fields common to a grant and its revokes, encoded manually. */
  const fields = (name = "web") =>
    [
      [1, "B1"],
      [2, 3],
      [3, { tier: "gold", "cosi.io/bucket-access": name }],
      [4, message([1, message([1, "eu-2"])])],
    ] as const;
  const revokeOf = (credential?: Buffer, name?: string): Buffer =>
    message(...fields(name), ...(credential === undefined ? [] : ([[6, credential]] as const)));
  const revokes = (): Buffer[] =>
    driver.calls.filter(({ path }) => path === paths.revoke).map(({ body }) => body);

  /** Starts a new run with no in-memory state. */
  function nextRun(): void {
    beginRun();
    driver.calls.length = 0;
  }

  describe("in calls", () => {
    it("are revoked one by one in issue order, with the grant's fields", async () => {
      issues(grantee, other);
      const { outputs } = await access.create(inputs());
      assert.deepEqual(driver.calls[0]?.body, message(...fields()));
      nextRun();
      // Credentials in a revoke response are ignored.
      driver.on(paths.revoke, () => message([1, other]));
      await access.delete(outputs);
      assert.deepEqual(revokes(), [revokeOf(grantee), revokeOf(other)]);
      assert.deepEqual(driver.paths(), ["RevokeBucketAccess", "RevokeBucketAccess"]);
    });

    it("are omitted if none were issued or stored", async () => {
      issues();
      const { outputs } = await access.create(inputs({ authenticationType: "IAM" }));
      assert.deepEqual(outputs["issued"], []);
      nextRun();
      await access.delete(outputs);
      const without = { ...outputs };
      delete without["issued"];
      await access.delete(without);
      assert.deepEqual(revokes(), [revokeOf(), revokeOf()]);
    });

    it("are recovered by repeating a grant whose response was lost", async () => {
      driver.on(paths.grant, () => ({ code: status.UNAVAILABLE }));
      const reference = controllerReference(driver.endpoint, { retryBudgetSeconds: 0.1 });
      const { properties } = await failedResource(access.create(inputs({ driver: reference })));
      nextRun();
      issues(grantee, other);
      await access.delete(wire(properties));
      assert.deepEqual(driver.paths(), ["GrantBucketAccess", "RevokeBucketAccess", "RevokeBucketAccess"]);
      assert.deepEqual(revokes(), [revokeOf(grantee), revokeOf(other)]);
    });

    it("are those of the old account when it is replaced", async () => {
      issues(grantee);
      const old = (await access.create(inputs({ rotation: { trigger: 1 } }))).outputs;
      beginRun();
      issues(other);
      const rotated = inputs({ rotation: { trigger: 2 } });
      const { inputs: checked } = await access.check(old, rotated);
      assert.deepEqual((await access.diff(old, checked)).replaces, ["rotation"]);
      const created = (await access.create(rotated)).outputs;
      await access.delete(old);
      assert.deepEqual(revokes(), [revokeOf(grantee)]);
      assert.notEqual(created["checksum"], old["checksum"]);
      nextRun();
      await access.delete(created);
      assert.deepEqual(revokes(), [revokeOf(other, String(created["name"]))]);
    });
  });

  describe("when one cannot be revoked", () => {
    /** An unusable account: its credentials are empty, and the second cannot be revoked. */
    async function halfWithdrawn(): Promise<Properties> {
      issues(nothing, nothing);
      driver.on(paths.revoke, (_, earlier) =>
        earlier === 0 ? replies.empty() : { code: status.INVALID_ARGUMENT },
      );
      const failed = await failedResource(access.create(inputs()));
      assertCode(failed.message, "UnusableCredentials", /Revoked 1 of 2/);
      driver.on(paths.revoke, () => replies.empty());
      nextRun();
      return wire(failed.properties);
    }

    it("record revoke progress for the next up after an unusable grant", async () => {
      const state = await halfWithdrawn();
      assert.deepEqual(state["revoked"], [0]);
      issues(grantee);
      const outputs = await access.update(state, inputs());
      assert.deepEqual(driver.paths(), ["RevokeBucketAccess", "GrantBucketAccess"]);
      assert.ok(!("revoked" in outputs));
      nextRun();
      await access.delete(outputs);
      assert.deepEqual(revokes(), [revokeOf(grantee)]);
    });

    it("record revoke progress for the next destroy", async () => {
      await access.delete(await halfWithdrawn());
      assert.deepEqual(driver.paths(), ["RevokeBucketAccess"]);
    });

    it("record revoke progress in an up that must revoke first", async () => {
      issues(nothing, nothing, nothing);
      driver.on(paths.revoke, () => ({ code: status.INVALID_ARGUMENT }));
      const first = wire((await failedResource(access.create(inputs()))).properties);
      assert.ok(!("revoked" in first));
      nextRun();
      driver.on(paths.revoke, (_, earlier) =>
        earlier < 2 ? replies.empty() : { code: status.INVALID_ARGUMENT },
      );
      const second = await failedResource(access.update(first, inputs()));
      assertCode(second.message, "DriverCallFailed", /Revoked 2 of 3.*pulumi up/);
      nextRun();
      driver.on(paths.revoke, () => replies.empty());
      issues(grantee);
      await access.update(wire(second.properties), inputs());
      assert.deepEqual(driver.paths(), ["RevokeBucketAccess", "GrantBucketAccess"]);
    });

    it("are reported by destroy, which leaves the state unchanged", async () => {
      issues(grantee, other);
      const { outputs } = await access.create(inputs());
      nextRun();
      refuses(status.INVALID_ARGUMENT, other);
      await assert.rejects(
        access.delete(outputs),
        errorWith("DriverCallFailed", "credential 2 of 2", "Revoked 1 of 2"),
      );
      refuses(status.INVALID_ARGUMENT, grantee);
      nextRun();
      await assert.rejects(access.delete(outputs), (error: Error) => !error.message.includes("are revoked"));
      assert.equal(revokes().length, 1, "the order is kept");
    });

    it("are all sent for revocation even if one returns NOT_FOUND, which is reported", async () => {
      issues(grantee, other);
      const { outputs } = await access.create(inputs());
      nextRun();
      refuses(status.NOT_FOUND, grantee);
      await assert.rejects(access.delete(outputs), errorWith("RevokeNotFound", "revokeNotFound", '"ignore"'));
      assert.deepEqual(revokes(), [revokeOf(grantee), revokeOf(other)]);
      nextRun();
      await printed(() => access.delete({ ...outputs, revokeNotFound: "ignore" }));
      assert.equal(revokes().length, 2);
    });
  });

  describe("when the access object records revoke progress", () => {
    const model = { ...objectstorageV1alpha1 };
    let object: FakeAccessObject;

    beforeEach(() => {
      object = new FakeAccessObject();
      objectstorageV1alpha1.access = () => fakeHooks(object);
      fakeCluster();
    });

    function fakeCluster() {
      const clientWithoutSecret = { lastLength: () => 0, getWithWriteTime: () => Promise.resolve(undefined) };
      mock.method(ctx.clusters, "connect", () => Promise.resolve(clientWithoutSecret));
    }

    afterEach(() => {
      Object.assign(objectstorageV1alpha1, model);
    });

    it("are not revoked again by the next destroy", async () => {
      issues(grantee, other);
      const { outputs } = await access.create(inputs({ objects }));
      nextRun();
      refuses(status.INVALID_ARGUMENT, other);
      await assert.rejects(access.delete(outputs), errorWith("DriverCallFailed", "Revoked 1 of 2"));
      assert.equal(object.annotations["revoked"], "[0]");
      assert.ok(revokeSentAnnotation in object.annotations, "the revoke had an effect");
      nextRun();
      refuses(status.INVALID_ARGUMENT);
      await access.delete(outputs);
      assert.deepEqual(revokes(), [revokeOf(other)]);
      assert.deepEqual(object.annotations, {});
    });

    it("ignore an earlier grant's progress if they must be recovered", async () => {
      driver.on(paths.grant, () => ({ code: status.UNAVAILABLE }));
      const reference = controllerReference(driver.endpoint, { retryBudgetSeconds: 0.1 });
      const failed = await failedResource(access.create(inputs({ objects, driver: reference })));
      nextRun();
      issues(grantee, other);
      object.annotations["revoked"] = "[0]";
      await access.delete(wire(failed.properties));
      assert.equal(revokes().length, 2);
    });

    it("are stored as partly revoked by up if the annotation cannot be written", async () => {
      issues(grantee, other);
      const { outputs } = await access.create(inputs({ objects }));
      nextRun();
      object.annotations[revokeSentAnnotation] = "true";
      object.rejectsNotes = true;
      fakeCluster();
      const failed = await failedResource(access.update(outputs, inputs({ objects })));
      assert.match(failed.message, /the API server is away.*Revoked 1 of 2/);
      assert.deepEqual([failed.properties["revoked"], failed.properties["granted"]], [[0], null]);
    });
  });

  describe("in the state", () => {
    it("are secret and determine the checksum", async () => {
      issues(grantee);
      const { raw, outputs } = await access.create(inputs());
      const marked = raw["issued"] as Properties;
      assert.equal(marked[pulumi.runtime.specialSigKey], pulumi.runtime.specialSecretSig);
      const values = { id: "july-id-1", permission: "JULY_READ", owner: "july-owner" };
      assert.deepEqual(outputs["issued"], [{ kind: "s3", values }]);
      assert.ok(!JSON.stringify({ ...outputs, issued: null, granted: null }).includes("july-"));
      beginRun();
      issues(other);
      assert.notEqual((await access.create(inputs())).outputs["checksum"], outputs["checksum"]);
    });

    it("are unchanged by refresh and update, which send nothing", async () => {
      issues(grantee);
      const { outputs } = await access.create(inputs());
      nextRun();
      assert.deepEqual((await access.read(outputs)).outputs, outputs);
      const changed = inputs({ defaultEndpoint: "http://127.0.0.1:9" });
      assert.deepEqual((await access.update(outputs, changed))["issued"], outputs["issued"]);
      assert.deepEqual(driver.calls, []);
      const { inputs: checked } = await access.check(outputs, inputs());
      assert.deepEqual(await access.diff(outputs, checked), { changes: false, replaces: [] });
    });

    it("are masked in driver messages in a later run", async () => {
      issues(grantee, message([2, message([1, "july-user"])]));
      const { outputs } = await access.create(inputs({ protocol: "GCS" }));
      nextRun();
      beginRun();
      driver.on(paths.revoke, () => ({
        code: status.INVALID_ARGUMENT,
        message: "july-id-1 and july-user for web",
      }));
      await assert.rejects(access.delete(outputs), /\[secret\] and \[secret\] for web/);
    });

    it("are absent for cosi.v1alpha1, whose revoke takes no credentials", async () => {
      const older = await alwaysOkDriver().start();
      try {
        const { outputs } = await access.create(inputs({ driver: driverReference(older.endpoint) }));
        assert.ok(outputs["issued"] === null && !("revoked" in outputs));
      } finally {
        older.stop();
      }
    });
  });

  describe("as credentials", () => {
    for (const [what, protocol, credential, secrets] of [
      ["S3", "S3", grantee, { id: "july-id-1", permission: "JULY_READ", owner: "july-owner" }],
      [
        "GCS",
        "GCS",
        message([2, message([1, "july-user"], [2, "JULY_WRITER"], [4, "july-project"])]),
        { entity: "july-user", role: "JULY_WRITER", project: "july-project" },
      ],
      ["Azure", "Azure", message([3, message([1, "july-id"])]), { id: "july-id" }],
      [
        "a form of the driver's own",
        "S3",
        message([4, message([1, { token: "july-token" }])]),
        { token: "july-token" },
      ],
    ] as const) {
      it(`of ${what} need no keys and cause no warning`, async () => {
        issues(credential);
        const info = { ...bucketInfo, protocol };
        let outputs: Properties = {};
        const lines = await printed(async () => {
          ({ outputs } = await access.create(inputs({ bucketInfo: info })));
        });
        assert.deepEqual(lines, []);
        assert.deepEqual(outputs["granted"], { protocol, secrets });
        assert.deepEqual([outputs["accessSecretKey"], outputs["accessToken"]], [null, null]);
      });
    }

    it("are keys if the driver returns keys", async () => {
      const { outputs } = await access.create(inputs());
      assert.deepEqual(
        [outputs["accessKeyId"], outputs["accessSecretKey"], outputs["endpoint"]],
        [keys.accessKeyID, keys.accessSecretKey, keys.endpoint],
      );
    });

    it("are all used, regardless of type, unless the program requests one protocol", async () => {
      issues(grantee, message([2, message([1, "july-user"])]));
      const secrets = (outputs: Properties) => (outputs["granted"] as { secrets: Properties }).secrets;
      const all = await access.create(inputs());
      assert.deepEqual(secrets(all.outputs), {
        "0.id": "july-id-1",
        "0.permission": "JULY_READ",
        "0.owner": "july-owner",
        "1.entity": "july-user",
      });
      beginRun();
      const some = await access.create(inputs({ protocol: "GCS" }));
      assert.deepEqual(secrets(some.outputs), { "1.entity": "july-user" });
      nextRun();
      await access.delete(some.outputs);
      assert.equal(revokes().length, 2, "what is not used is revoked too");
    });

    it("are reported as missing if requested keys are not returned, and the access is revoked immediately", async () => {
      issues();
      await assert.rejects(
        access.create(inputs()),
        errorWith("UnusableCredentials", "no credentials", "account was revoked"),
      );
      assert.deepEqual(revokes(), [revokeOf()]);
      nextRun();
      issues(nothing, message([4, message([1, { empty: "" }])]));
      await assert.rejects(
        access.create(inputs()),
        errorWith("UnusableCredentials", "no credentials", "only empty"),
      );
      assert.equal(revokes().length, 2);
    });
  });
});
