import assert from "node:assert/strict";
import { StoringHandler } from "../../../support/models/cosi-2020-02/storing-handler";
import { provisioner } from "../../../support/cosi-2020-07";
import { StoringController } from "../../../support/models/cosi-2020-07/storing-controller";
import { alwaysOkDriver } from "../../../support/cosi-v1alpha1";
import { quickProgram } from "../../../support/programs/program";
import { assertCode } from "../../../support/errors";
import { Stack } from "../../../support/stack";

const own = "rgw.example.com";
const newer = `contract: "cosi.v1alpha1", driverName: "${own}"`;

describe("a Driver whose contract changes, with a driver that serves both", function () {
  this.timeout(300_000);
  let stack: Stack;

  afterEach(async () => {
    await stack.remove();
  });

  const program = (endpoint: string, settings: string, rest: string): string => `
import * as cosi from "pulumi-cosi/core";
const endpoint = ${JSON.stringify(endpoint)};
const driver = new cosi.Driver("store", { endpoint, ${settings} });
${rest}
`;

  it("is rejected in preview and up, and destroy with the old contract revokes every key [GRPC-015]", async () => {
    const driver = new StoringController();
    alwaysOkDriver(own, driver.fake);
    await driver.start();
    const older = `contract: "cosi-2020-07", driverName: "${provisioner}"`;
    const both = `
const photos = new cosi.Bucket("photos", { driver, name: "photos" });
new cosi.BucketAccess("photos-rw", { bucket: photos });`;
    try {
      stack = await Stack.create({ source: program(driver.fake.endpoint, older, both) }, quickProgram);
      await stack.up();
      const calls = driver.fake.calls.length;
      stack.write(program(driver.fake.endpoint, newer, both));
      const refused = await stack.fail(["preview"]);
      assertCode(
        refused,
        "InvalidArgument",
        /bucket photos .*created with cosi-2020-07, .* existingBucketId/,
      );
      assert.equal(driver.fake.calls.length, calls);
      assertCode(
        await stack.fail(["up", "--yes", "--skip-preview"]),
        "InvalidArgument",
        "created with cosi-2020-07",
      );

      // This also holds if only the Driver has the new contract in the state.
      stack.write(program(driver.fake.endpoint, newer, ""));
      await stack.up();
      assert.deepEqual([driver.rpcs().at(-1), driver.accounts.size], ["revoke", 0]);
      assert.ok(!driver.fake.paths().includes("DriverRevokeBucketAccess"));
      assert.deepEqual(await createdIn(stack), []);
    } finally {
      driver.fake.stop();
    }
  });

  it("can be replaced by a second Driver, which adopts the bucket and regrants the revoked access [GRPC-015]", async () => {
    const driver = new StoringHandler();
    alwaysOkDriver(own, driver.fake);
    await driver.start();
    const older = `contract: "cosi-2020-02", driverName: "${own}"`;
    try {
      const first = `export const keys = new cosi.Bucket("photos", { driver, name: "photos" }).credentials;`;
      stack = await Stack.create({ source: program(driver.fake.endpoint, older, first) }, quickProgram);
      await stack.up();
      stack.write(program(driver.fake.endpoint, newer, first));
      assertCode(
        await stack.fail(["preview"]),
        "InvalidArgument",
        /bucket photos .*created with cosi-2020-02/,
      );

      const second = `
const next = new cosi.Driver("next", { endpoint, ${newer} });
const photos = new cosi.Bucket("photos", { driver: next, existingBucketId: "photos" });
export const key = new cosi.BucketAccess("photos-rw", { bucket: photos }).accountId;`;
      stack.write(program(driver.fake.endpoint, older, second));
      await stack.up();
      assert.deepEqual([driver.rpcs(), driver.accounts.size], [["create", "revoke"], 0]);
      assert.ok(driver.fake.paths().includes("DriverGrantBucketAccess"));
      await stack.destroy();
      assert.equal(driver.fake.paths().at(-1), "DriverRevokeBucketAccess");
      assert.equal(driver.buckets.has("photos"), true);
    } finally {
      driver.fake.stop();
    }
  });
});

/** The buckets and accesses in the state. */
async function createdIn(stack: Stack): Promise<string[]> {
  const { resources } = await stack.state();
  return resources.map(({ type }) => type).filter((type) => /:(Bucket|BucketAccess)$/.test(type));
}
