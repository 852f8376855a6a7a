import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import type { BucketObjects } from "../../../provider/lifecycle/model";
import { assertCode } from "../../support/errors";
import { Lifecycle, printed, type Properties } from "../../support/lifecycle";
import { beginRun, closeConnections, ctx } from "../../support/run";
import { driverReference } from "../../support/settings";
import { StoringDriver } from "../../support/models/objectstorage/storing-driver";
import { resourceId } from "../../../provider/run/resource-id";
import { qualifiedName } from "../../../provider/util/type-token";
import { bucketAccessProvider as accessProvider, bucketProvider } from "../../support/providers";

const unknown = pulumi.runtime.unknownValue;
const urnOf = (stack: string, project: string): string =>
  `urn:pulumi:${stack}::${project}::my:App$cosi:objectstorage:BucketClaim::photos`;
/** A component's stored name and its current name. */
const before = urnOf("prod", "shop");
const calledSince = {
  "renamed stack": urnOf("live", "shop"),
  "project that took it over by state move": urnOf("prod", "depot"),
};

for (const [where, after] of Object.entries(calledSince)) {
  describe(`resource tracking within a run, in a ${where}`, () => {
    const bucket = new Lifecycle(bucketProvider);
    const access = new Lifecycle(accessProvider);
    let driver: StoringDriver;
    let ofBucket: (parent: string, changes?: Properties) => Properties;
    let ofAccess: (parent: string, changes?: Properties) => Properties;

    beforeEach(async () => {
      beginRun();
      driver = await new StoringDriver().start();
      const common = { driver: driverReference(driver.fake.endpoint), logicalName: "photos", name: "photos" };
      ofBucket = (parent, changes = {}) => ({ ...common, parent, deletionPolicy: "Delete", ...changes });
      ofAccess = (parent, changes = {}) => ({
        ...common,
        parent,
        bucketName: "photos",
        bucketId: "photos",
        ...changes,
      });
    });

    afterEach(async () => {
      await closeConnections();
      driver.fake.stop();
    });

    const deletes = (): number => driver.fake.paths().filter((rpc) => rpc === "DriverDeleteBucket").length;

    it("identifies a resource as it did at creation", () => {
      assert.equal(resourceId("bucket", "photos", after), resourceId("bucket", "photos", before));
      assert.notEqual(resourceId("bucket", "photos", after), resourceId("bucket", "photos", `${after}-2`));
      assert.notEqual(qualifiedName("photos", after), qualifiedName("photos", before));
    });

    it("allows deleting a bucket that --replace recreates, which the engine checks without state", async () => {
      const { outputs } = await bucket.create(ofBucket(before, { protectData: false }));
      beginRun();
      await bucket.check({}, ofBucket(after, { protectData: false }));
      assert.deepEqual(await printed(() => bucket.delete(outputs)), []);
      assert.equal(deletes(), 1);
    });

    it("also allows deleting the objects of a recreated resource", () => {
      const claim = { namespace: "shop", name: "photos", uid: "uid-1" };
      const objects: BucketObjects = {
        model: "objectstorage.k8s.io/v1alpha1",
        kubernetes: {},
        claim,
        bucket: { name: "bucket-uid-1", uid: "uid-2" },
      };
      ctx.objectUsage.declare(objects, [resourceId("bucket", "photos", after)]);
      assert.equal(ctx.objectUsage.isUsed(objects, resourceId("bucket", "photos", before)), false);
    });

    it("rejects a replacement forced by an option, but not one that diff allowed", async () => {
      const { outputs } = await bucket.create(ofBucket(before));
      beginRun();
      const { inputs } = await bucket.check(outputs, ofBucket(after));
      assertCode((await bucket.check({}, ofBucket(after))).failures.join(), "DataProtected", "bucket photos");
      const unprotected = { ...outputs, protectData: false };
      await bucket.diff(unprotected, { ...inputs, parameters: { tier: "2" } });
      assert.deepEqual((await bucket.check({}, ofBucket(after))).failures, []);
    });

    it("preserves the rotation generation when the access is replaced with its bucket", async () => {
      const first = (await access.create(ofAccess(before, { rotation: { trigger: 1 } }))).outputs;
      beginRun();
      const rotating = ofAccess(after, { rotation: { trigger: 2 } });
      const { inputs } = await access.check(first, rotating);
      assert.deepEqual((await access.diff(first, inputs)).replaces, ["rotation"]);
      const { outputs: rotated } = await access.create(rotating);
      await access.delete(first);
      assert.equal((rotated["rotation"] as Properties)["generation"], 1);

      beginRun();
      // The state of an access that was rotated before the stack was renamed.
      const olds: Properties = { ...rotated, parent: before };
      await access.diff(olds, { ...olds, bucketName: unknown, bucketId: unknown });
      const { inputs: anew } = await access.check({}, { ...rotating, bucketName: "p2", bucketId: "p2" });
      assert.equal((anew["rotation"] as Properties)["generation"], 1);
    });
  });
}
