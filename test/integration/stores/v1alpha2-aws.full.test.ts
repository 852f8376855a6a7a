import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { refusal } from "../../drivers/s3/support/driver-client";
import { V1alpha2Client } from "../../drivers/s3/support/v1alpha2-client";
import { FakeAws } from "../../support/stores/aws/fake-aws";
import { assertDenied, assertWorks, inventory } from "../../support/stores/probes";
import { startStoreDriver } from "../../support/stores/store-driver";

describe("cosi.v1alpha2 of the S3 driver on a fake of AWS, with stale reads and the published policy", function () {
  this.timeout(180_000);
  const running: { stop(): unknown }[] = [];

  after(async () => {
    for (const server of running) await server.stop();
  });

  it("keeps the key through repeats, and does not create a lost bucket again [OS2-045]", async function () {
    const aws = await FakeAws.start(this);
    running.unshift(aws.store);
    const start = async () => {
      const driver = await startStoreDriver(aws.store);
      const client = new V1alpha2Client(driver.endpoint);
      running.unshift({ stop: client.close.bind(client) }, driver);
      return client;
    };
    const [first, restarted, admin] = [await start(), await start(), administratorOf(aws.store)];
    aws.stale.randomize(1, 4);
    await first.provision("bc-photos");
    const key = await first.grant("bc-photos", "ba-app");
    const before = await inventory(admin);
    for (let repeat = 0; repeat < 3; repeat++) {
      assert.deepEqual(await first.grant("bc-photos", "ba-app"), key);
      await restarted.create("bc-photos");
      await refusal(restarted.grant("bc-photos", "ba-app"), status.ALREADY_EXISTS);
    }
    assert.deepEqual(await inventory(admin), before);
    await assertWorks(key);

    await admin.deleteBucket("bc-photos");
    aws.stale.settle();
    assert.match(
      (await refusal(restarted.create("bc-photos"), status.FAILED_PRECONDITION)).details,
      /still names it/,
    );
    await admin.createBucket("bc-photos");
    await restarted.revoke("bc-photos", "ba-app");
    await assertDenied(key);
    assert.deepEqual(aws.denied, []);
  });
});
