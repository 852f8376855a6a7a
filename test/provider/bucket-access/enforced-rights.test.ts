import assert from "node:assert/strict";
import { obligingDriver, paths } from "../../support/cosi-v1alpha1";
import { assertCode, errorWith } from "../../support/errors";
import type { FakeDriver } from "../../support/fake-driver";
import { Lifecycle } from "../../support/lifecycle";
import { bucketAccessProvider } from "../../support/providers";
import { beginRun, closeConnections, ctx } from "../../support/run";
import { driverReference } from "../../support/settings";

describe("the accessMode of an AppBucket, with a fake driver that ignores parameters", () => {
  const access = new Lifecycle(bucketAccessProvider);
  let driver: FakeDriver;
  const inputs = (parentType: string) => ({
    driver: driverReference(driver.endpoint),
    logicalName: "photos",
    parent: `urn:pulumi:dev::shop::${parentType}::photos`,
    bucketName: "photos",
    bucketId: "photos",
    parameters: { accessMode: "ro" },
  });
  const grants = () => driver.calls.filter(({ path }) => path === paths.grant).length;

  beforeEach(async () => {
    beginRun();
    driver = obligingDriver();
    await driver.start();
  });
  afterEach(async () => {
    await closeConnections();
    driver.stop();
  });

  it("is rejected before the grant", async () => {
    await assert.rejects(
      access.create(inputs("cosi:index:AppBucket")),
      errorWith("UnsupportedFeature", "accessMode"),
    );
    assert.equal(grants(), 0);
  });

  it("fails the preview once the capabilities are recorded", async () => {
    const news = inputs("cosi:index:AppBucketAccess");
    ctx.recordedCapabilities.set(news.driver.seed, []);
    assertCode((await access.check({}, news)).failures.join(), "UnsupportedFeature", "accessMode");
  });

  it("does not restrict the parameters of a plain BucketAccess", async () => {
    await access.create(inputs("my:App"));
    assert.equal(grants(), 1);
  });
});
