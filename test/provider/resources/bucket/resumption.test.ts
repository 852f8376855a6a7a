import assert from "node:assert/strict";
import { dataChoice } from "../../../../provider/util/resume-data";
import { alwaysOkDriver } from "../../../support/cosi-v1alpha1";
import { Lifecycle } from "../../../support/lifecycle";
import { bucketProvider } from "../../../support/providers";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { driverReference } from "../../../support/settings";

describe("cosi:resumeData with a vendor's driver [DATA-020]", () => {
  it("rejects an entry before the create, and creates the bucket without one", async () => {
    const driver = await alwaysOkDriver().start();
    const urn = "urn:pulumi:staging::shop::cosi:index:Bucket::photos";
    const create = (entries: object) => {
      beginRun();
      ctx.choices.declare(
        dataChoice([urn], (key) => (key === "resumeData" ? JSON.stringify(entries) : undefined)),
      );
      return new Lifecycle(bucketProvider).create({
        driver: driverReference(driver.endpoint),
        logicalName: "photos",
      });
    };
    try {
      await assert.rejects(
        create({ [urn]: "old" }),
        /\[DataNotResumable\] .*only a bundled driver.*config rm/,
      );
      assert.deepEqual(driver.bodies("DriverCreateBucket"), []);
      await create({});
      assert.equal(driver.bodies("DriverCreateBucket").length, 1);
    } finally {
      await closeConnections();
      driver.stop();
    }
  });
});
