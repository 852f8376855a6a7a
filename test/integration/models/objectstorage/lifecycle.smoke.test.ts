import assert from "node:assert/strict";
import { assertSucceeded } from "../../../support/faults/small-stack";
import { ClaimWorld } from "../../../support/models/objectstorage/world";

describe("the lifecycle of a claim and its access (objectstorage.k8s.io/v1alpha1)", () => {
  let world: ClaimWorld;

  before(async () => {
    world = await ClaimWorld.start();
  });
  after(() => world.stop());

  it("creates the bucket and its Secret once, and revokes the account before it deletes the bucket", async () => {
    const created = await world.stack();
    const { stack } = created;
    assertSucceeded(await stack.up());
    await world.assertBound(created);
    assertSucceeded(await stack.refresh());
    assertSucceeded(await stack.up());
    await world.assertBound(created);
    assertSucceeded(await stack.destroy());
    await world.assertNothingLeft(created);
    assert.deepEqual(world.driver.rpcs(), ["create", "grant", "revoke", "delete"]);
  });
});
