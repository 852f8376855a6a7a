import assert from "node:assert/strict";
import { assertSucceeded } from "../../../support/program-stack";
import { ObjectBucketFixture } from "../../../support/models/objectbucket/fixture";

describe("an API server that creates the claim but does not respond", () => {
  let fixture: ObjectBucketFixture;
  before(async () => {
    fixture = await ObjectBucketFixture.start();
  });
  after(() => fixture.stop());

  it("a later destroy leaves nothing", async () => {
    const claim = await fixture.stack("greenfield");
    fixture.api.at = ({ stage, method }) => {
      if (stage === "before" || method !== "POST" || claim.stack.running !== "claim") return undefined;
      return fixture.hang();
    };
    assert.equal((await claim.stack.up()).stoppedAt, "claim");
    fixture.api.at = () => undefined;
    assertSucceeded(await claim.stack.destroy());
    await fixture.assertNothingLeft(claim);
  });
});
