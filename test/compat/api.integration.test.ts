import assert from "node:assert/strict";
import { describeApi } from "./api/describe-api";
import { readReleasedApi } from "./api/released";
import { breakingChanges, parseReport, type Report } from "./api/report";
import { Checkout } from "./support/checkout";
import { Fixtures } from "./support/fixtures";

describe("the public API", function () {
  this.timeout(180_000);
  let current: Report;
  before(async () => {
    const providers = new Set(Fixtures.all().flatMap((fixtures) => fixtures.providers()));
    current = await describeApi(Checkout.current, [...providers]);
  });

  for (const fixtures of Fixtures.all()) {
    it(`has no breaking change since release ${fixtures.version}`, () => {
      const released = parseReport(readReleasedApi(fixtures.version));
      assert.deepEqual(breakingChanges(released, current), []);
    });
  }
});
