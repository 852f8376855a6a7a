import fc from "fast-check";
import { ResponseHarness } from "../../../support/drivers/responses/response-harness";
import { caseArbitrary } from "../../../support/drivers/responses/response-case";

/** About 2100 replies; the soak sends a hundred thousand. */
const cases = 1500;

describe("valid and malformed driver responses", function () {
  this.timeout(600_000);
  let harness: ResponseHarness;

  before(async () => {
    harness = await new ResponseHarness().start();
  });
  after(() => harness.stop());

  it("yield a correct state or an error that tracks possible resources, with no unrequested delete or exposed secret [OS1-090]", async () => {
    await fc.assert(
      fc.property(caseArbitrary, (given) => harness.check(given)),
      { numRuns: cases },
    );
  });
});
