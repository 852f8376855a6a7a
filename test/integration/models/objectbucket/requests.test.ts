import assert from "node:assert/strict";
import { assertSucceeded } from "../../../support/faults/small-stack";
import { ClaimWorld } from "../../../support/models/objectbucket/world";

describe("the API requests of a new ObjectBucketClaim", () => {
  let world: ClaimWorld;
  before(async () => {
    world = await ClaimWorld.start();
  });
  after(() => world.stop());

  it("include no cluster-wide list if the bucket name is generated", async () => {
    const { stack } = await world.stack("greenfield");
    const reads: string[] = [];
    world.api.atRead = (path) => {
      reads.push(path);
      return undefined;
    };
    assertSucceeded(await stack.up());
    assert.deepEqual(
      reads.filter((path) => /\/objectbucket(claim)?s$/.test(path)),
      [],
    );
    // One read of the Secret is due to the loopback address that the fake driver grants.
    assert.equal(reads.length, 15, reads.join("\n"));
    assertSucceeded(await stack.destroy());
  });
});
