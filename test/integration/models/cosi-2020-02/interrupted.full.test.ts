import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import { secretKind, type KubernetesObject } from "../../../../provider/kubernetes/object";
import { ownerAnnotation, stackIdAnnotation } from "../../../../provider/kubernetes/ownership";
import { assertCode } from "../../../support/errors";
import { allAttempts, loseResponse } from "../../../support/faults/lost-response";
import { forbidden } from "../../../support/faults/write-faults";
import { forceDelete } from "../../../support/kubernetes/manual-changes";
import { kinds } from "../../../support/models/cosi-2020-02/crds";
import {
  adminSecret,
  className,
  Fixture202002,
  statusOf,
  type BucketStack,
} from "../../../support/models/cosi-2020-02/fixture";
import type { Rpc } from "../../../support/models/cosi-2020-02/storing-handler";
import { assertSucceeded, type RunResult } from "../../../support/program-stack";

/** A permanent error: the driver reports that the call had no effect. */
const denied = { code: status.PERMISSION_DENIED, message: "not now" };
/** An error that leaves the outcome unknown. */
const lost = { code: status.INTERNAL, message: "lost" };

const metadataOf = (object: KubernetesObject | undefined) =>
  object?.metadata ?? assert.fail("the object is missing");

describe("interrupted runs and manual changes (COSI proposal of 2020-02-27)", function () {
  this.timeout(180_000);
  let fixture: Fixture202002;

  before(async () => {
    fixture = await Fixture202002.start();
  });

  beforeEach(() => {
    fixture.reset();
  });

  after(() => fixture.stop());

  /** A stack after its first `up`, whose calls the driver has forgotten. */
  async function deployed(...args: Parameters<Fixture202002["stack"]>): Promise<BucketStack> {
    const photos = await fixture.stack(...args);
    assertSucceeded(await photos.stack.up());
    fixture.driver.forget();
    return photos;
  }

  /** Fails a run by dropping an RPC's responses after it takes effect. */
  async function losing(rpc: Rpc, run: () => Promise<RunResult>): Promise<void> {
    const off = fixture.driver.on("done", (call) => Promise.resolve(call.rpc === rpc ? lost : undefined));
    assertCode((await run().finally(off)).message, "DriverCallFailed", "INTERNAL");
  }

  /** The BucketContent's phase at each retry of a run. `Retrying` is written in the background, so a retry waits for it. */
  async function phasesOfRetries(photos: BucketStack, run: () => Promise<unknown>): Promise<unknown[]> {
    const phases: unknown[] = [];
    const phase = async () => statusOf((await fixture.objects(photos)).content)["phase"];
    const off = fixture.driver.on("received", async () => {
      if (fixture.driver.rpcs().length === 1) return undefined;
      for (let poll = 0; poll < 50 && (await phase()) !== "Retrying"; poll++) await pause(50);
      phases.push(await phase());
      return undefined;
    });
    await run().finally(off);
    return phases;
  }

  async function assertDestroyed(photos: BucketStack): Promise<void> {
    assertSucceeded(await photos.stack.destroy());
    await fixture.assertNothingLeft(photos);
  }

  describe("a create that fails", () => {
    it("is Retrying and then Failed, until the next up repeats it with the same name [K02-008] [K02-045] [K02-047] [K02-048] [K02-049]", async () => {
      const photos = await fixture.stack();
      const phases = await phasesOfRetries(photos, () => losing("create", () => photos.stack.up()));
      assert.deepEqual(phases, ["Retrying", "Retrying"]);
      const { uid, bucket, content } = await fixture.objects(photos);
      assert.deepEqual([statusOf(bucket)["phase"], statusOf(content)["phase"]], ["Pending", "Failed"]);
      assert.match(String(statusOf(content)["message"]), /lost.*\nCreateBucket: INTERNAL/);
      assertSucceeded(await photos.stack.up());
      await fixture.assertBound(photos);
      const names = fixture.driver.requests().create.map(({ RequestBucketName }) => RequestBucketName);
      assert.deepEqual(names, [uid, uid, uid, uid]);
    });

    it("stays in the state while the endpoint serves another contract, until destroy deletes the bucket [K02-108] [K02-117]", async () => {
      const photos = await fixture.stack();
      await losing("create", () => photos.stack.up());
      fixture.driver.reject("create", { code: status.UNIMPLEMENTED, message: "unknown service" });
      assert.match((await photos.stack.destroy()).message, /contract cosi-2020-02.*\n\w+: UNIMPLEMENTED/);
      await assertDestroyed(photos);
    });

    it("binds a bucket recreated after a delete with an unknown outcome [K02-086]", async () => {
      const photos = await fixture.stack();
      await losing("create", () => photos.stack.up());
      await losing("delete", () => photos.stack.destroy());
      assertSucceeded(await photos.stack.up());
      await fixture.assertBound(photos);
    });

    it("runs the validations that the first run did not reach [K02-020]", async () => {
      const { stack } = await fixture.stack("greenfield", {
        bucketClass: { sourceSecretNamespace: "not-there" },
      });
      const assertLostAndRestore = loseResponse(
        fixture.api,
        /^PATCH \S+\/buckets\/photos .*finalizer/,
        allAttempts,
      );
      await stack.up();
      assertLostAndRestore();
      assert.ok(stack.state().has("content"));
      assertCode((await stack.up()).message, "ObjectMissing", "namespace not-there");
    });
  });

  describe("a killed create", () => {
    it("stops destroy until an up adopts the bucket, also after an earlier delete [K02-008]", async () => {
      const photos = await deployed();
      const { stack } = photos;
      await stack.destroy({ stepFault: { at: 1, file: "content-binding" } });
      await stack.up({ killAfter: 1 });
      assert.deepEqual(fixture.driver.rpcs(), ["delete", "create"]);
      assertCode((await stack.destroy()).message, "UntrackedResource", "kubectl annotate");
      assertSucceeded(await stack.up());
      await fixture.assertBound(photos);
      await assertDestroyed(photos);
    });

    it("is detected by a create with different parameters, which warns that a key may be valid [K02-111]", async () => {
      const photos = await fixture.stack();
      await photos.stack.up({ killAfter: 1 });
      // The binding has the copy of the class. Without checkpoints, a killed run does not store it.
      photos.stack.forget("content");
      fixture.rewrite(photos, { bucketClass: { parameters: { tier: "tin" } } });
      fixture.driver.reject("create", { code: status.ALREADY_EXISTS, message: "there" });
      const { message, warnings } = await photos.stack.up();
      assertCode(message, "BucketAlreadyExists", "credentials were lost");
      assert.match(warnings.join("\n"), /Untracked credentials may be active/);
    });
  });

  describe("a destroy that fails", () => {
    it("keeps both objects, their finalizers and the credentials, and the next destroy resumes [K02-096]", async () => {
      const photos = await deployed();
      fixture.driver.reject("delete", { code: status.UNAVAILABLE, message: "busy" }, denied);
      const phases = await phasesOfRetries(photos, async () => {
        assertCode((await photos.stack.destroy()).message, "DriverCallFailed", "PERMISSION_DENIED");
      });
      const { bucket, content } = await fixture.objects(photos);
      assert.deepEqual([...phases, statusOf(content)["phase"]], ["Retrying", "Failed"]);
      for (const { finalizers, deletionTimestamp } of [bucket, content].map(metadataOf))
        assert.deepEqual([finalizers, deletionTimestamp], [["cosi.io/finalizer"], undefined]);
      assert.ok(photos.stack.outputs("bucket")["credentials"] !== undefined);
      await assertDestroyed(photos);
    });

    it("never lets an up restore keys after a lost revoke response, even if a later revoke is rejected", async () => {
      const photos = await deployed("greenfield", { bucketClass: { releasePolicy: "Retain" } });
      await losing("revoke", () => photos.stack.destroy());
      fixture.driver.reject("revoke", denied);
      assertCode((await photos.stack.destroy()).message, "DriverCallFailed", "PERMISSION_DENIED");
      assertCode((await photos.stack.up()).message, "DeletionIncomplete", "kubectl annotate");
      assert.notEqual(statusOf((await fixture.objects(photos)).content)["phase"], "Bound");
    });
  });

  describe("a manual change", () => {
    for (const what of [
      "the BucketContent has Retain",
      "the class has Retain",
      "the BucketContent is missing",
    ] as const) {
      it(`retains the bucket if ${what} [K02-090]`, async () => {
        const { client } = fixture.cluster;
        const photos = await deployed();
        const { uid, contentName: name } = await fixture.objects(photos);
        const spec = { releasePolicy: "Retain" };
        if (what === "the BucketContent has Retain")
          await client.patch(kinds.bucketContent, { name }, { spec });
        else if (what === "the BucketContent is missing")
          await forceDelete(client, kinds.bucketContent, { name });
        else await client.patch(kinds.bucketClass, { name: className(photos.namespace) }, spec);
        const { warnings } = await photos.stack.destroy();
        assert.deepEqual(fixture.driver.rpcs(), ["revoke"]);
        assert.match(warnings.join("\n"), new RegExp(`the bucket ${uid} of driver rgw.example.com`));
        assert.ok(fixture.driver.buckets.delete(uid), "the bucket was deleted");
        await fixture.assertNothingLeft(photos);
      });
    }

    it("that deletes the objects is reported by refresh, and completed by destroy [K02-098]", async () => {
      const photos = await deployed();
      const { bucket, content } = await fixture.objects(photos);
      await fixture.cluster.client.delete(kinds.bucket, metadataOf(bucket));
      await fixture.cluster.client.delete(kinds.bucketContent, metadataOf(content));
      const warnings = (await photos.stack.refresh()).warnings.join("\n");
      assert.match(warnings, /Bucket .* terminating since .*`pulumi destroy( --stack \S+)?`/);
      assert.match(warnings, /BucketContent .* terminating since/);
      fixture.rewrite(photos, { bucket: { secretName: "moved" } });
      assertCode((await photos.stack.up()).message, "ObjectTerminating");
      await assertDestroyed(photos);
      assert.deepEqual(fixture.driver.rpcs(), ["delete"]);
    });

    it("that deletes the Secrets is reported by refresh, and repaired without an RPC [K02-116]", async () => {
      const photos = await deployed();
      const { source, copy } = await fixture.objects(photos);
      for (const secret of [source, copy])
        await fixture.cluster.client.delete(secretKind, metadataOf(secret));
      assert.match((await photos.stack.refresh()).warnings.join("\n"), /Secret .*-creds is missing/);
      assertSucceeded(await photos.stack.up());
      await fixture.assertBound(photos);
      assert.deepEqual(fixture.driver.rpcs(), []);
    });

    it("of the admin's Secret is reported by refresh, and copied by up [K02-084]", async () => {
      const photos = await deployed("static");
      const data = { key: "Yg==", more: "Yw==" };
      await fixture.cluster.client.patch(
        secretKind,
        { namespace: photos.sourceNamespace, name: adminSecret.name },
        { data },
      );
      assert.match((await photos.stack.refresh()).warnings.join("\n"), /data key key differs/);
      assertSucceeded(await photos.stack.up());
      assert.deepEqual((await fixture.objects(photos)).copy?.["data"], { ...adminSecret.data, ...data });
    });

    it("that makes the Secrets immutable is not drift, and an update keeps them", async () => {
      const photos = await deployed();
      const { stack } = photos;
      const { source, copy } = await fixture.objects(photos);
      for (const secret of [source, copy])
        await fixture.cluster.client.patch(secretKind, metadataOf(secret), { immutable: true });
      const stored = () => [stack.outputs("source"), stack.outputs("binding")];
      const before = stored();
      assertSucceeded(await stack.refresh());
      assert.deepEqual(stored(), before);
      // A wrong phase makes both resources write their Secret again.
      await fixture.cluster.client.patchStatus(
        kinds.bucketContent,
        { name: stack.id("content") },
        { phase: "Failed" },
      );
      assertSucceeded(await stack.up({ refresh: true }));
      await fixture.assertBound(photos);
      const now = await fixture.objects(photos);
      assert.deepEqual(
        [now.source?.metadata.uid, now.copy?.metadata.uid],
        [metadataOf(source).uid, metadataOf(copy).uid],
      );
    });

    it("that removes the Bucket's ownership annotations stops no up, but another owner does", async () => {
      const photos = await deployed();
      const updateOwnedBy = async (owner: string | null, protectData: boolean) => {
        const annotations = { [ownerAnnotation]: owner, [stackIdAnnotation]: null };
        await fixture.cluster.client.patch(
          kinds.bucket,
          { namespace: photos.namespace, name: "photos" },
          { metadata: { annotations } },
        );
        fixture.rewrite(photos, { bucket: { protectData } });
        return photos.stack.up();
      };
      assertSucceeded(await updateOwnedBy(null, false));
      assert.equal(photos.stack.outputs("content")["protectData"], false);
      assertCode(
        (await updateOwnedBy("organization/shop/other", true)).message,
        "ForeignObject",
        "stack organization/shop/other",
      );
    });
  });

  describe("an edit of the program", () => {
    it("that makes the class brownfield does not change how its Bucket is deleted [K02-046] [K02-059] [K02-064]", async () => {
      const photos = await deployed();
      const bucketClass = {
        bucketIdentifier: { bucketName: "other" },
        releasePolicy: "Retain",
        parameters: { tier: "tin" },
      };
      // The Bucket's own policy keeps the class's Retain from applying.
      fixture.rewrite(photos, { bucketClass, bucket: { releasePolicy: "Delete" } });
      assertSucceeded(await photos.stack.up());
      await assertDestroyed(photos);
      assert.deepEqual(fixture.driver.rpcs(), ["delete"]);
      assert.deepEqual(fixture.driver.requests().delete[0]?.DriverParameters, new Map([["tier", "gold"]]));
    });

    for (const [what, isClassExternal, error] of [
      ["makes the class static", false, /bucketClass: .* now static/],
      ["removes the Bucket's driver", true, /bucketClass: .*Restore driver/],
    ] as const) {
      it(`that ${what} is rejected before the bucket is deleted [K02-064]`, async () => {
        const photos = await deployed("greenfield", { isClassExternal });
        fixture.rewrite({ ...photos, bucketCase: "static" }, { isClassExternal });
        assertCode((await photos.stack.up()).message, "IncompatibleClass", error);
        await fixture.assertBound(photos);
      });
    }

    it("that adopts the bucket with another Bucket revokes the old account and keeps the bucket [K02-088]", async () => {
      const photos = await deployed();
      const { uid } = await fixture.objects(photos);
      photos.stack.program = photos.stack.program.replace(
        /.*$/,
        `new Bucket("heir", { namespace, requestProtocol: "s3", bucketClass: new BucketClass("heir", {
          driver, name: "heir-" + namespace, supportedProtocols: ["s3"], bucketIdentifier: { bucketName: "${uid}" },
        }) });`,
      );
      const result = await photos.stack.up();
      assertSucceeded(result);
      assert.match(result.warnings.join("\n"), /another resource now uses it/);
      assert.deepEqual(fixture.driver.rpcs(), ["grant", "revoke"]);
      assert.deepEqual([[...fixture.driver.buckets.keys()], fixture.driver.accounts.size], [[uid], 1]);
    });

    it("that gives two Buckets the same Secret is rejected before any call [K02-026]", async () => {
      const { stack } = await deployed();
      stack.program += `new Bucket("twin", { namespace, requestProtocol: "s3", bucketClass, secretName: "photos-creds" });`;
      assertCode((await stack.up()).message, "DuplicateName", /secretName: .*photos-creds/);
      assert.deepEqual(fixture.driver.rpcs(), []);
    });

    it("that renames the Secret keeps the old one until the new one exists, and orphans none after a failure [K02-029] [K02-093]", async () => {
      const photos = await deployed();
      const { copy } = await fixture.objects(photos);
      fixture.rewrite(photos, { bucket: { secretName: "moved" } });
      fixture.api.at = ({ method, path }) =>
        method === "POST" && path.endsWith("/secrets") ? forbidden : undefined;
      assert.equal((await photos.stack.up()).stoppedAt, "binding");
      assert.deepEqual((await fixture.objects(photos)).copy, copy);
      fixture.api.at = () => undefined;
      assertSucceeded(await photos.stack.up());
      const secrets = await fixture.cluster.client.list(secretKind, { namespace: photos.namespace });
      assert.deepEqual(
        secrets.map(({ metadata, data }) => [metadata.name, data]),
        [["moved", copy?.["data"]]],
      );
      assert.deepEqual(fixture.driver.rpcs(), []);
    });

    it("adds, repairs and removes secretAnnotations, and keeps those of others", async () => {
      const photos = await deployed();
      const update = async (bucket: object) => {
        fixture.rewrite(photos, { bucket });
        assertSucceeded(await photos.stack.up({ refresh: true }));
        return metadataOf((await fixture.objects(photos)).copy);
      };
      const bucket = { secretAnnotations: { team: "shop" } };
      const copy = await update(bucket);
      assert.deepEqual(copy.annotations, { team: "shop" });
      await fixture.cluster.client.patch(secretKind, copy, {
        metadata: { annotations: { team: "edited", other: "x" } },
      });
      assert.deepEqual((await update(bucket)).annotations, { team: "shop", other: "x" });
      assert.deepEqual((await update({})).annotations, { other: "x" });
    });
  });
});
