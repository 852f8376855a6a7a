import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { accountUserName } from "../../../drivers/s3/core/user-names";
import { bundledDriverName } from "../../../provider/contracts/driver-name";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { iamClient } from "../../../tools/local/stores/clients";
import { refusal } from "../../drivers/s3/support/driver-client";
import { V1alpha2Client } from "../../drivers/s3/support/v1alpha2-client";
import { removeKey, removeRights } from "../../support/stores/account-changes";
import { FakeAws } from "../../support/stores/aws/fake-aws";
import { otherWaysToRead } from "../../support/stores/other-rights";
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

  it("replaces a key only if it knows that the account has no rights [OS2-045] [OS2-046]", async function () {
    const aws = await FakeAws.start(this);
    running.unshift(aws.store);
    const driver = await startStoreDriver(aws.store);
    const client = new V1alpha2Client(driver.endpoint);
    running.unshift({ stop: client.close.bind(client) }, driver);
    await client.provision("bc-photos");
    const grant = async () => ({
      ...(await client.grant("bc-photos", "ba-app")),
      accountId: accountUserName(bundledDriverName, "ba-app"),
    });
    const key = await grant();
    const assertKept = async () => {
      assert.deepEqual(await grant(), key);
      const policy = iamClient(aws.store).getUserPolicy({
        UserName: key.accountId,
        PolicyName: "cosi-access",
      });
      await assert.rejects(policy, /NoSuchEntity/);
    };
    await removeRights(aws.store, key);
    for (const [, allow] of otherWaysToRead(aws.store, "aws")) {
      const undo = await allow(key);
      await assertKept();
      await undo();
    }
    for (const action of ["ListUserPolicies", "ListAttachedUserPolicies", "ListGroupsForUser"]) {
      aws.forbidden = new RegExp(`^iam:${action}$`);
      await assertKept();
    }

    aws.forbidden = undefined;
    const second = await grant();
    await assertWorks(second);
    await assertDenied(key);

    // An interrupted grant leaves no key, and is completed without these listings.
    aws.forbidden = /^iam:(ListAttachedUserPolicies|ListGroupsForUser)$/;
    await removeKey(aws.store, second);
    await removeRights(aws.store, second);
    await assertWorks(await grant());
    assert.deepEqual(aws.denied, []);
  });
});
