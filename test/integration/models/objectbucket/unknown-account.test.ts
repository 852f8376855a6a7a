import assert from "node:assert/strict";
import { assertSucceeded } from "../../../support/program-stack";
import { ObjectBucketFixture, unknownBackend } from "../../../support/models/objectbucket/fixture";

describe("a destroy of a claim whose up was killed at its grant", () => {
  let fixture: ObjectBucketFixture;
  before(async () => {
    fixture = await ObjectBucketFixture.start();
  });
  after(() => fixture.stop());

  it("deletes nothing and reports this while an account missing from the state may exist [OBC-083]", async () => {
    const claim = await fixture.stack("greenfield");
    // The grant took effect and the claim records its account, but the state does not.
    await fixture.kill(
      claim,
      "up",
      ({ stage, body }) => stage === "after" && /cosi\/account":"\w/.test(body),
    );
    fixture.forget();
    const { message } = await claim.stack.destroy();
    assert.match(message, unknownBackend);
    assert.deepEqual(fixture.rpcs(), []);
    assert.equal(fixture.buckets().length, 1);
    assertSucceeded(await claim.stack.up());
    assertSucceeded(await claim.stack.destroy());
    await fixture.assertNothingLeft(claim);
  });
});
