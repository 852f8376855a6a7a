import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import { quickProgram } from "../../../support/programs/program";
import { comparableResources } from "../../../support/programs/comparable-state";
import { WatchedDriver } from "../../../support/drivers/watched-driver";
import { Stack } from "../../../support/stack";

const bucketProgram = (endpoint: string): string => `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { endpoint: ${JSON.stringify(endpoint)} });
for (const [name, deletionPolicy] of [["going", "Delete"], ["stuck", "Delete"], ["staying", undefined]] as const) {
  const bucket = new cosi.Bucket(name, { driver, name, deletionPolicy });
  for (let number = 1; number <= 5; number += 1) {
    new cosi.BucketAccess(\`\${name}-\${number}\`, { bucket, name: \`\${name}-\${number}\` });
  }
}
`;

describe("buckets with five accesses each, without a cluster", function () {
  this.timeout(400_000);
  let driver: WatchedDriver;
  let stack: Stack;

  before(async () => {
    driver = await new WatchedDriver().start();
    stack = await Stack.create({ source: bucketProgram(driver.fake.endpoint) }, quickProgram);
    await stack.up();
  });
  after(async () => {
    await stack.remove();
    driver.fake.stop();
  });

  it("previews and refreshes without a call, also while the driver is stopped [GRPC-017]", async () => {
    const state = await stack.state();
    driver.forget();
    await stack.succeed(["preview", "--refresh", "--expect-no-changes"]);
    assert.deepEqual(driver.counts(), {});
    driver.fake.kill();
    await stack.succeed(["preview", "--expect-no-changes"]);
    await stack.succeed(["refresh", "--yes", "--skip-preview"]);
    await driver.start();
    assert.deepEqual(driver.counts(), {});
    assert.deepEqual(comparableResources(await stack.state()), comparableResources(state));
  });

  it("deletes a bucket only under Delete and after all of its accesses are revoked [GRPC-014]", async () => {
    driver.forget();
    driver.duringCall = async ({ rpc, account }) => {
      await sleep(200);
      if (rpc !== "revoke" || account !== "stuck-3") return undefined;
      return { code: status.PERMISSION_DENIED, message: "not yours" };
    };
    const text = await stack.fail(["destroy", "--yes", "--skip-preview", "--continue-on-error"]);
    assert.match(text, /not yours.*\n *DriverRevokeBucketAccess: PERMISSION_DENIED .*stuck-3/);

    const revokes = (bucket: string): string[] =>
      driver.events.filter((event) => event.startsWith(`answered revoke ${bucket} `));
    const going = driver.events.filter((event) => event.includes(" going"));
    assert.equal(revokes("going").length, 5);
    assert.deepEqual(going.slice(-2), ["received delete going", "answered delete going"]);
    assert.equal(going.filter((event) => event.includes(" delete ")).length, 2);

    assert.equal(revokes("staying").length, 5);
    assert.equal(revokes("stuck").length, 4);
    assert.deepEqual(
      driver.events.filter((event) => / delete (staying|stuck)$/.test(event)),
      [],
    );

    const left = (await stack.state()).resources.map(({ urn }) => urn.split("::").at(-1));
    assert.ok(left.includes("stuck") && left.includes("stuck-3"), left.join(", "));
    assert.ok(!left.some((name) => /^(going|staying|stuck-[1245])/.test(name ?? "")), left.join(", "));
  });

  it("resumes once the revoke succeeds, and repeats nothing", async () => {
    driver.forget();
    driver.duringCall = () => Promise.resolve(undefined);
    await stack.destroy();
    assert.deepEqual(driver.events, [
      "received revoke stuck stuck-3",
      "answered revoke stuck stuck-3",
      "received delete stuck",
      "answered delete stuck",
    ]);
    assert.deepEqual((await stack.state()).resources, []);
  });
});
