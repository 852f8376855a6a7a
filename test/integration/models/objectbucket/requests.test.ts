import assert from "node:assert/strict";
import { assertSucceeded } from "../../../support/program-stack";
import { ObjectBucketFixture } from "../../../support/models/objectbucket/fixture";

describe("the API requests of a new ObjectBucketClaim", () => {
  let fixture: ObjectBucketFixture;
  before(async () => {
    fixture = await ObjectBucketFixture.start();
  });
  after(() => fixture.stop());

  it("include no cluster-wide list if the bucket name is generated", async () => {
    const { stack } = await fixture.stack("greenfield");
    const reads: string[] = [];
    fixture.api.atRead = (path) => {
      reads.push(path);
      return undefined;
    };
    assertSucceeded(await stack.up());
    assert.deepEqual(
      reads.filter((path) => /\/objectbucket(claim)?s$/.test(path)),
      [],
    );
    // Six reads are those of the installation and the class.
    // One read of the Secret is due to the loopback address that the fake driver grants.
    assert.equal(reads.length, 23, reads.join("\n"));
    assertSucceeded(await stack.destroy());
  });
});
