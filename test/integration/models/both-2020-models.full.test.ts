import assert from "node:assert/strict";
import { provisioner } from "../../support/cosi-2020-02";
import { StoringHandler } from "../../support/models/cosi-2020-02/storing-handler";
import { provisioner as provisioner202007 } from "../../support/cosi-2020-07";
import { StoringController } from "../../support/models/cosi-2020-07/storing-controller";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";

const up = ["up", "--yes", "--skip-preview"];

describe("a program with a driver for each of the two 2020 proposals", function () {
  this.timeout(600_000);
  let driver202002: StoringHandler;
  let driver202007: StoringController;
  let stack: Stack;

  const program = (endpoint202002: string, endpoint202007: string): string => `
import * as cosi from "pulumi-cosi";
const february = new cosi.Driver("february", {
  endpoint: ${JSON.stringify(endpoint202002)}, contract: "cosi-2020-02", driverName: ${JSON.stringify(provisioner)},
});
const july = new cosi.Driver("july", {
  endpoint: ${JSON.stringify(endpoint202007)}, contract: "cosi-2020-07", driverName: ${JSON.stringify(provisioner202007)},
});
const photos = new cosi.Bucket("photos", { driver: february, name: "photos", accessMode: "ro" });
const legacy = new cosi.Bucket("legacy", { driver: february, existingBucketId: "legacy", bucketIdentifier: { region: "eu-9" } });
const videos = new cosi.Bucket("videos", { driver: july, name: "videos" });
const web = new cosi.BucketAccess("web", { bucket: videos });
export const keys = [photos.credentials, legacy.credentials, web.accessKeyId];
`;

  before(async () => {
    [driver202002, driver202007] = await Promise.all([
      new StoringHandler().start(),
      new StoringController().start(),
    ]);
    stack = await Stack.create(
      { source: program(driver202002.fake.endpoint, driver202007.fake.endpoint) },
      quickProgram,
    );
  });

  after(async () => {
    await stack.remove();
    driver202002.fake.stop();
    driver202007.fake.stop();
  });

  it("reports the expected contract if the drivers are swapped, and does not retry [K02-108] [K07-133]", async () => {
    stack.write(program(driver202007.fake.endpoint, driver202002.fake.endpoint));
    // Without this, an up that fails on one driver sometimes never reaches the other.
    const { code, text } = await stack.run([...up, "--continue-on-error"]);
    assert.notEqual(code, 0);
    assert.match(text, /contract cosi-2020-02 \(cosi\.v1\.DynamicBucketHandler.*\n *\w+: UNIMPLEMENTED/);
    assert.match(text, /contract cosi-2020-07 \(cosi\.v1\.CosiController.*\n *\w+: UNIMPLEMENTED/);
    assert.ok(driver202007.fake.calls.length <= 2 && driver202002.fake.calls.length <= 2);
    await stack.succeed(["destroy", "--yes", "--skip-preview"]);
  });

  it("creates and deletes buckets and accounts with both [K02-108] [K07-133]", async () => {
    stack.write(program(driver202002.fake.endpoint, driver202007.fake.endpoint));
    driver202002.forget();
    driver202007.forget();
    await stack.succeed(up);
    assert.deepEqual(driver202002.rpcs().sort(), ["create", "grant"]);
    assert.deepEqual(driver202007.rpcs(), ["create", "grant"]);
    await stack.succeed(["preview", "--expect-no-changes"]);
    const { keys } = (await stack.outputs()) as {
      keys: [Record<string, string>, Record<string, string>, string];
    };
    const account = [...driver202002.accounts.values()].find(({ bucket }) => bucket === "photos");
    assert.deepEqual([keys[0]["protocol"], keys[0]["accessKeyId"]], ["s3", account?.accessKeyId]);
    assert.deepEqual([keys[1]["bucketName"], keys[1]["region"]], ["legacy", "eu-9"]);
    await stack.succeed(["destroy", "--yes", "--skip-preview"]);
    assert.deepEqual(driver202002.rpcs().sort(), ["create", "grant", "revoke", "revoke"]);
    assert.deepEqual([driver202002.accounts.size, driver202007.accounts.size], [0, 0]);
    assert.deepEqual([...driver202002.buckets.keys()], ["photos"]);
  });
});
