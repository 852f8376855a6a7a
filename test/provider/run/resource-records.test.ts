import assert from "node:assert/strict";
import { ResourceRecords } from "../../../provider/run/resource-records";
import { deletesData } from "../../../provider/deletion/decision";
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
  let records: ResourceRecords;
  const retains = (stored: ReturnType<typeof bucket>) =>
    !deletesData({ state: "Delete", program: records.programPolicy(stored) });
  beforeEach(() => {
    records = new ResourceRecords();
  });

  for (const policy of ["Retain", "Delete"]) {
    for (const name of ["photos", "pictures"]) {
      it(`is ${policy} if the new object is named ${name}`, () => {
        records.declareClaim(claim("pictures", name), {}, policy);
        assert.equal(retains(bucket("photos")), policy === "Retain");
      });
    }

    it(`is ${policy} if only the bucket is targeted`, () => {
      records.declareBucket(bucket("pictures", "photos"), undefined, policy);
      assert.equal(retains(bucket("photos")), policy === "Retain");
    });
  }

  it("applies neither to another replaced claim nor to a removed one", () => {
    records.declareClaim(claim("pictures"), {}, "Retain");
    records.declareClaim(claim("logs"), claim("logs"), "Delete");
    assert.equal(retains(bucket("logs")), false);
    records.declareBucket(bucket("pictures"), undefined, "Retain");
    assert.equal(retains(bucket("removed")), false);
  });
});
