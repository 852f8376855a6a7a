import assert from "node:assert/strict";
import { assertSucceeded } from "../../../support/program-stack";
import { ObjectStorageFixture } from "../../../support/models/objectstorage/fixture";

describe("the lifecycle of a claim and its access (objectstorage.k8s.io/v1alpha1)", () => {
  let fixture: ObjectStorageFixture;

  before(async () => {
    fixture = await ObjectStorageFixture.start();
  });
  after(() => fixture.stop());

  it("creates the bucket and its Secret once, and revokes the account before it deletes the bucket", async () => {
    const created = await fixture.stack();
    const { stack } = created;
    assertSucceeded(await stack.up());
    await fixture.assertBound(created);
    assertSucceeded(await stack.refresh());
    assertSucceeded(await stack.up());
    await fixture.assertBound(created);
    assertSucceeded(await stack.destroy());
    await fixture.assertNothingLeft(created);
    assert.deepEqual(fixture.driver.rpcs(), ["create", "grant", "revoke", "delete"]);
  });
});
