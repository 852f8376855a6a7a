import assert from "node:assert/strict";
import { RunContext } from "../../../provider/run/context";
import { identifyBucket, identifyChild } from "../../../provider/run/resource-id";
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
  let ctx: RunContext;
  function declareClaim(news: ReturnType<typeof claim>, olds: typeof news | undefined, policy: string): void {
    ctx.steps.check([identifyChild("claim", news), news], olds && [identifyChild("claim", olds), olds]);
    ctx.records.declareClaim(news, olds ?? {}, policy);
  }
  function declareBucket(news: ReturnType<typeof bucket>, policy: string): void {
    ctx.records.declareBucket(ctx.steps.check([identifyBucket(news), news], undefined), news, policy);
  }
  const retains = (stored: ReturnType<typeof bucket>) =>
    !deletesData({ state: "Delete", program: ctx.records.programPolicy(stored) });
  beforeEach(() => {
    ctx = new RunContext();
  });

  for (const policy of ["Retain", "Delete"]) {
    for (const name of ["photos", "pictures"]) {
      it(`is ${policy} if the new object is named ${name}`, () => {
        declareClaim(claim("pictures", name), undefined, policy);
        assert.equal(retains(bucket("photos")), policy === "Retain");
      });
    }

    it(`is ${policy} if only the bucket is targeted`, () => {
      declareBucket(bucket("pictures", "photos"), policy);
      assert.equal(retains(bucket("photos")), policy === "Retain");
    });
  }

  it("applies neither to another replaced claim nor to a removed one", () => {
    declareClaim(claim("pictures"), undefined, "Retain");
    declareClaim(claim("logs"), claim("logs"), "Delete");
    assert.equal(retains(bucket("logs")), false);
    declareBucket(bucket("pictures"), "Retain");
    assert.equal(retains(bucket("removed")), false);
  });
});
