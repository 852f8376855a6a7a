import assert from "node:assert/strict";
import { assertSucceeded } from "../../../support/program-stack";
import { DeploymentFixture } from "../../../support/models/deployment/fixture";

describe("the lifecycle of a request and its access (platform.plural.sh/v1alpha1)", () => {
  let fixture: DeploymentFixture;

  before(async () => {
    fixture = await DeploymentFixture.start();
  });
  after(() => fixture.stop());

  it("creates the deployment and its Secret once, and revokes the account before it deletes the deployment", async () => {
    const created = await fixture.stack("greenfield");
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
