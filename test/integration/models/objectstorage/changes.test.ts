import assert from "node:assert/strict";
import { forceDelete } from "../../../support/kubernetes/manual-changes";
import { assertFailed, EditableClaim } from "../../../support/models/objectstorage/editable-claim";
import { ObjectStorageFixture } from "../../../support/models/objectstorage/fixture";
import type { StoringDriver } from "../../../support/models/objectstorage/storing-driver";

const objects = ["claim", "bucket", "access", "secret"] as const;

describe("changes to a claim and its access, on a real API server with a simulated engine", () => {
  let fixture: ObjectStorageFixture;
  let driver: StoringDriver;
  let claim: EditableClaim;

  before(async () => {
    fixture = await ObjectStorageFixture.start();
    ({ driver } = fixture);
  });
  beforeEach(async () => {
    fixture.reset();
    claim = await EditableClaim.deploy(fixture, {
      bucketClass: { parameters: { color: "gold" } },
      accessClass: { parameters: { role: "writer" } },
    });
    driver.forget();
  });
  after(() => fixture.stop());

  const uids = () => Promise.all(objects.map((object) => claim.uid(object)));

  describe("in the program", () => {
    it("update labels in place, and replace a claim with its access once protectData is false in the state [OS1-019] [OS1-033]", async () => {
      const [before, oldKey] = [await uids(), await claim.keyInSecret()];
      const replaced = { protocols: ["S3", "Azure"], protectData: false };
      assertFailed(
        await claim.edit({ claim: replaced }).stack.preview(),
        "DataProtected",
        "protectData to false",
      );
      await claim.edit({ claim: { protectData: false, labels: { app: "shop" } } }).up();
      assert.deepEqual((await claim.get("claim")).metadata.labels, { app: "shop" });
      assert.deepEqual([await uids(), driver.rpcs()], [before, []]);

      await claim.edit({ claim: replaced }).up({ skipPreview: false });
      assert.deepEqual(driver.rpcs(), ["revoke", "delete", "create", "grant"]);
      assert.equal(new Set([...before, ...(await uids())]).size, 2 * objects.length);
      const bucketName = `bucket-${await claim.uid("claim")}`;
      const { create, grant } = driver.requests();
      assert.deepEqual([create[0]?.name, grant[0]?.name], [bucketName, `ba-${await claim.uid("access")}`]);
      assert.deepEqual(await claim.status("claim"), { bucketName, bucketReady: true });
      assert.deepEqual(driver.liveKeys(), [await claim.keyInSecret()]);
      assert.notEqual(await claim.keyInSecret(), oldKey);
    });

    it("replace an access whose spec changes, and revoke first, with the same Secret or another [OS1-030]", async () => {
      for (const credentialsSecretName of ["creds", "other-creds"]) {
        const old = await claim.uid("access");
        driver.forget();
        await claim.edit({ access: { protocol: "S3", credentialsSecretName } }).up();
        assert.deepEqual(driver.rpcs(), ["revoke", "grant"]);
        assert.notEqual(await claim.uid("access"), old);
        assert.deepEqual([...driver.accounts.keys()], [`ba-${await claim.uid("access")}`]);
        assert.deepEqual(driver.liveKeys(), [await claim.keyInSecret(credentialsSecretName)]);
      }
    });

    it("give each further access its own account and Secret for the same bucket [OS1-029]", async () => {
      const more = `for (const name of ["a", "b"])
        new BucketAccess(name, { namespace, bucketClaim, bucketAccessClass, credentialsSecretName: name });`;
      await claim.edit({ more }).up();
      assert.deepEqual(
        [...driver.accounts.values()].map(({ bucketId }) => bucketId),
        [claim.bucketName, claim.bucketName, claim.bucketName],
      );
      const keys = await Promise.all(["creds", "a", "b"].map((name) => claim.keyInSecret(name)));
      assert.deepEqual(keys.sort(), driver.liveKeys().sort());
    });

    it("keep the bucket in the store under Retain, and delete its Bucket object [OS1-067]", async () => {
      await claim.edit({ bucketClass: { deletionPolicy: "Retain" } }).up();
      await claim.destroy();
      assert.deepEqual([driver.rpcs(), [...driver.buckets.keys()]], [["revoke"], [claim.bucketName]]);
    });
  });

  describe("in the cluster", () => {
    it("do not block a destroy if they remove the Secret, claim, Bucket and classes [OS1-069] [OS1-070]", async () => {
      const [bucketId, accountId] = [claim.bucketName, `ba-${await claim.uid("access")}`];
      for (const object of ["secret", "claim", "bucket", "bucketClass", "accessClass"] as const)
        await forceDelete(fixture.cluster.client, ...claim.locate(object));
      await claim.destroy();
      assert.deepEqual(driver.calls(), [
        {
          rpc: "revoke",
          request: { bucketId, accountId, revokeAccessContext: new Map([["role", "writer"]]) },
        },
        { rpc: "delete", request: { bucketId, deleteContext: new Map([["color", "gold"]]) } },
      ]);
    });
  });
});
