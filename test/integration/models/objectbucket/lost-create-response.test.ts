import assert from "node:assert/strict";
import { RequestDeadlines } from "../../../support/faults/request-deadlines";
import { assertSucceeded } from "../../../support/faults/small-stack";
import { ClaimWorld } from "../../../support/models/objectbucket/world";

describe("an API server that creates the claim but does not respond", () => {
  let world: ClaimWorld;
  let deadlines: RequestDeadlines;
  before(async () => {
    world = await ClaimWorld.start();
    deadlines = new RequestDeadlines();
  });
  after(async () => {
    deadlines.restore();
    await world.stop();
  });

  it("a later destroy leaves nothing", async () => {
    const fixture = await world.stack("greenfield");
    world.api.at = ({ stage, method }) => {
      if (stage === "before" || method !== "POST") return undefined;
      deadlines.expire();
      return new Promise(() => undefined);
    };
    assert.equal((await fixture.stack.up()).stoppedAt, "claim");
    world.api.at = () => undefined;
    assertSucceeded(await fixture.stack.destroy());
    await world.assertNothingLeft(fixture);
  });
});
