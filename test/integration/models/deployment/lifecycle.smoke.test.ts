import assert from "node:assert/strict";
import { assertSucceeded } from "../../../support/faults/small-stack";
import { RequestWorld } from "../../../support/models/deployment/world";

describe("the lifecycle of a request and its access (platform.plural.sh/v1alpha1)", () => {
  let world: RequestWorld;

  before(async () => {
    world = await RequestWorld.start();
  });
  after(() => world.stop());

  it("creates the deployment and its Secret once, and revokes the account before it deletes the deployment", async () => {
    const created = await world.stack("greenfield");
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
