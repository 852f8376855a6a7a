import assert from "node:assert/strict";
import { assertSucceeded } from "../../../support/faults/small-stack";
import { ClaimWorld, unknownBackend } from "../../../support/models/objectbucket/world";

describe("a destroy of a claim whose up was killed at its grant", () => {
  let world: ClaimWorld;
  before(async () => {
    world = await ClaimWorld.start();
  });
  after(() => world.stop());

  it("deletes nothing and reports this while an account missing from the state may exist [OBC-083]", async () => {
    const fixture = await world.stack("greenfield");
    // The grant took effect and the claim records its account, but the state does not.
    await world.kill(
      fixture,
      "up",
      ({ stage, body }) => stage === "after" && /cosi\/account":"\w/.test(body),
    );
    world.forget();
    const { message } = await fixture.stack.destroy();
    assert.match(message, unknownBackend);
    assert.deepEqual(world.rpcs(), []);
    assert.equal(world.buckets().length, 1);
    assertSucceeded(await fixture.stack.up());
    assertSucceeded(await fixture.stack.destroy());
    await world.assertNothingLeft(fixture);
  });
});
