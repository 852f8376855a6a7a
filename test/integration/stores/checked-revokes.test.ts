import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { createLog } from "../../../drivers/common/log";
import { collectWarnings } from "../../../drivers/common/calls/call-warnings";
import { readDriverConfig } from "../../../drivers/s3/config";
import { createDriver } from "../../../drivers/s3/core/driver";
import { STORE_NAMES } from "../../../tools/local/store";
import { driverEnvironment, type LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { mock } from "node:test";
import { probeBucket } from "../../../provider/resources/bucket-access/checking/s3-probe";
import { type StoreRequest, storeError } from "../../drivers/s3/support/fake-store";
import type { FaultProxy } from "../../drivers/s3/support/fault-proxy";
import { AccessStack } from "../../support/access-stack";
import { RpcProxy } from "../../support/faults/rpc-proxy";
import { closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";
import { deleteLeftoverUsers } from "../../support/stores/leftover-users";
import { assertDenied, assertWorks, keyOf } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

const isDelete = ({ method, url, action = "" }: StoreRequest) =>
  method === "DELETE" || url.includes("/DeleteKey") || action.startsWith("Delete");

/** What a store with a read-only disk returns. */
const confirmation = ({ action }: StoreRequest) => ({
  status: 200,
  body: action === undefined ? "" : `<${action}Response></${action}Response>`,
});

for (const name of STORE_NAMES) {
  describe(`grants and revokes on ${name}, behind a faulty proxy`, function () {
    this.timeout(180_000);
    const cleanup: (() => unknown)[] = [closeConnections];
    let store: LocalStore;
    let driver: StoreDriver;
    let actionFor: FaultProxy["actionFor"] = () => "pass";

    before(async function () {
      store = await startStoreOrSkip(this, name);
      cleanup.unshift(store.stop);
      driver = await startStoreDriver(store, { actionFor: (request) => actionFor(request) });
      cleanup.unshift(() => driver.stop());
      await driver.client.create("photos");
    });
    afterEach(() => {
      actionFor = () => "pass";
      mock.timers.reset();
    });
    after(async () => {
      for (const stop of cleanup) await stop();
    });
    deleteLeftoverUsers(name, () => store);

    async function deploy(logicalName: string, endpoint = driver.endpoint): Promise<AccessStack> {
      const stack = new AccessStack({
        driver: driverReference(endpoint, { driverName: "s3.pulumi-cosi.dev", callTimeoutSeconds: 60 }),
        ...{ logicalName, bucketName: "photos", bucketId: "photos" },
      });
      await stack.up();
      return stack;
    }

    it("fails a revoke that the store confirms without applying it, and finishes it in the retry", async () => {
      const stack = await deploy("kept");
      const key = keyOf(stack.outputs);
      actionFor = (request) => (isDelete(request) ? confirmation(request) : "pass");
      await assert.rejects(stack.destroy(), /can still log in.*write to its disks/);
      await assertWorks(key);
      actionFor = () => "pass";
      await stack.destroy();
      await assertDenied(key);
      assert.deepEqual(stack.warnings, []);
    });

    if (name !== "minio") return;

    it("only warns if it cannot read the account back", async () => {
      const stack = await deploy("unread");
      let isDeleted = false;
      actionFor = (request) => {
        isDeleted ||= isDelete(request);
        return isDeleted && request.url.includes("user-info") ? storeError(403, "AccessDenied") : "pass";
      };
      await stack.destroy();
      assert.match(stack.warnings.join(), /could not be read back/);
      await assertDenied(keyOf(stack.outputs));
    });

    it("keeps the record of a user that a rollback has not deleted, so that the grant can be repeated", async () => {
      actionFor = (request) => {
        if (request.url.includes("set-user-or-group-policy")) return storeError(403, "AccessDenied");
        return request.url.includes("remove-user") ? confirmation(request) : "pass";
      };
      await assert.rejects(driver.grant("photos", "stuck"), /could not be deleted/);
      actionFor = () => "pass";
      await assertWorks(await driver.grant("photos", "stuck"));
    });

    for (const [write, nth] of [
      ["add-user", 1],
      ["add-canned-policy", 2],
    ] as const) {
      it(`keeps the new key working if the request ${write} of a failed attempt arrives late`, async () => {
        let count = 0;
        const late = Promise.withResolvers<undefined>();
        // The first policy names an action that only Silo knows, so MinIO rejects it.
        actionFor = ({ url }) =>
          url.includes(write) && ++count === nth ? { deliverAfter: late.promise } : "pass";
        const stack = await deploy(write);
        assert.ok(count > nth);
        late.resolve(undefined);
        await driver.delivered();
        const key = keyOf(stack.outputs);
        await assertWorks(key);
        await stack.up({ rotation: { trigger: 1 } });
        await assertDenied(key);
        await assertWorks(keyOf(stack.outputs));
      });
    }

    it("gives all attempts of one call the same secret, and a later grant another", async () => {
      const proxy = await new RpcProxy(driver.endpoint).start();
      cleanup.unshift(() => {
        proxy.stop();
      });
      const replies: string[] = [];
      proxy.at = ({ rpc, reply }) => {
        if (rpc !== "grant" || reply === undefined) return undefined;
        return replies.push(String(reply)) === 1 ? { code: status.UNAVAILABLE, message: "lost" } : undefined;
      };
      const first = keyOf((await deploy("twice", proxy.endpoint)).outputs);
      assert.deepEqual(replies, [replies[0], replies[0]]);
      await assertWorks(first);
      await assertWorks(keyOf((await deploy("twice", proxy.endpoint)).outputs));
      await assertDenied(first);
    });

    it("tries and revokes a key from a machine whose clock is an hour ahead, and names the clock", async () => {
      const key = await driver.grant("photos", "ahead");
      const config = readDriverConfig(driverEnvironment(store)).store;
      const ahead = createDriver(
        "s3.pulumi-cosi.dev",
        config,
        createLog("error", () => undefined),
      );
      const warnings: string[] = [];
      mock.timers.enable({ apis: ["Date"], now: Date.now() + 3_600_000 });
      assert.equal((await probeBucket({ ...key, pathStyle: true })).outcome, "accepted");
      await collectWarnings(warnings, () => ahead.accounts.revoke("photos", key.accountId));
      mock.timers.reset();
      assert.match(warnings.join(), /Correct the clock/);
      await assertDenied(key);
      assert.ok(!(await administratorOf(store).users()).includes(key.accountId));
    });

    it("names the clock, and not the credentials, if the store keeps rejecting the time", async () => {
      const stack = await deploy("skewed");
      actionFor = () => ({ status: 403, body: JSON.stringify({ Code: "RequestTimeTooSkewed" }) });
      await assert.rejects(stack.destroy(), (error: Error) => {
        assert.match(error.message, /correct the clock/);
        assert.doesNotMatch(error.message, /credentials|permission/);
        return true;
      });
    });
  });
}
