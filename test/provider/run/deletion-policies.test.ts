import assert from "node:assert/strict";
import { DeletionPolicies } from "../../../provider/run/deletion-policies";
import { driverReference } from "../../support/settings";

describe("the policy of a claim that is renamed with an alias and replaced by force", () => {
  const claim = (component: string, name = component) => ({
    resource: `Claim::${component}`,
    namespace: "shop",
    name,
  });
  const bucket = (component: string, name = component) => ({
    driver: driverReference("unix:///unused.sock"),
    logicalName: component,
    parent: `urn:pulumi:dev::shop::Claim::${component}`,
    objects: { kubernetes: {}, claim: { namespace: "shop", name } },
  });
  let policies: DeletionPolicies;
  beforeEach(() => {
    policies = new DeletionPolicies();
  });

  for (const policy of ["Retain", "Delete"]) {
    for (const name of ["photos", "pictures"]) {
      it(`is ${policy} if the new object is named ${name}`, () => {
        policies.setForClaim(claim("pictures", name), {}, policy);
        assert.equal(policies.retains(bucket("photos")), policy === "Retain");
      });
    }

    it(`is ${policy} if only the bucket is targeted`, () => {
      policies.setForBucket(bucket("pictures", "photos"), undefined, policy);
      assert.equal(policies.retains(bucket("photos")), policy === "Retain");
    });
  }

  it("applies neither to another replaced claim nor to a removed one", () => {
    policies.setForClaim(claim("pictures"), {}, "Retain");
    policies.setForClaim(claim("logs"), claim("logs"), "Delete");
    assert.equal(policies.retains(bucket("logs")), false);
    policies.setForBucket(bucket("pictures"), undefined, "Retain");
    assert.equal(policies.retains(bucket("removed")), false);
  });
});
