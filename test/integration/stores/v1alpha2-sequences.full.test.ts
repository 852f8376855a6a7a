import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { accountUserName } from "../../../drivers/s3/core/user-names";
import { bundledDriverName } from "../../../provider/contracts/driver-name";
import { STORE_NAMES } from "../../../tools/local/store";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { isServiceError } from "../../drivers/common/support/calls";
import { type StoreRequest, isRead } from "../../drivers/s3/support/fake-store";
import { V1alpha2Client } from "../../drivers/s3/support/v1alpha2-client";
import { removeKey, removeRights } from "../../support/stores/account-changes";
import { assertDenied, assertWorks, inventory } from "../../support/stores/probes";
import { seededRandom } from "../../support/stores/stale-reads";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { type Grant, type StoreDriver, startStoreDriver } from "../../support/stores/store-driver";

const STEPS = 30;
const BUCKET = "bc-photos";

for (const [index, name] of STORE_NAMES.entries()) {
  describe(`generated calls of the v1alpha2 sidecar on ${name}, with failing writes`, function () {
    this.timeout(300_000);
    const running: { stop(): unknown }[] = [];

    after(async () => {
      for (const server of running) await server.stop();
    });

    it("keep each Secret's key valid, revive no other key, and leave nothing [OS2-045] [OS2-046]", async function () {
      const store = await startStoreOrSkip(this, name);
      const random = seededRandom(index + 1);
      const pick = <T>(values: readonly T[]) => values[Math.floor(random() * values.length)] as T;
      let writes = 0;
      let faults = 0;
      const actionFor = (request: StoreRequest) => {
        if (isRead(request)) return "pass";
        writes++;
        return faults > 0 && random() < 0.3 && faults-- > 0
          ? pick(["refuse", "lose reply"] as const)
          : "pass";
      };
      let driver: StoreDriver = await startStoreDriver(store, { actionFor });
      let client = new V1alpha2Client(driver.endpoint);
      const stop = () => {
        client.close();
        return driver.stop();
      };
      running.push({ stop }, store);

      /** Retries as the sidecar does (OS2-041, OS2-042). Returns undefined for `ALREADY_EXISTS`. */
      async function reconcile<T>(call: () => Promise<T>): Promise<T | undefined> {
        faults = 2;
        for (let attempt = 1; ; attempt++) {
          try {
            return await call();
          } catch (error) {
            if (!isServiceError(error) || error.code === status.INVALID_ARGUMENT || attempt > 4) throw error;
            if (error.code === status.ALREADY_EXISTS) return undefined;
          }
        }
      }

      const secrets = new Map<string, Grant>();
      const ended: Grant[] = [];
      async function grant(account: string) {
        const key = await reconcile(() => client.grant(BUCKET, account));
        const secret = key
          ? { ...key, accountId: accountUserName(bundledDriverName, account) }
          : secrets.get(account);
        secrets.set(account, secret ?? assert.fail(`The Secret of ${account} stays empty.`));
      }
      async function revoke([account, key]: [string, Grant]) {
        await reconcile(() => client.revoke(BUCKET, account));
        secrets.delete(account);
        ended.push(key);
      }
      async function repeatAll() {
        const [before, keys] = [writes, new Map(secrets)];
        await reconcile(() => client.create(BUCKET));
        for (const account of keys.keys()) await grant(account);
        assert.deepEqual([writes, secrets], [before, keys]);
      }
      const damage =
        (remove: typeof removeKey) =>
        async ([account, key]: [string, Grant]) => {
          await remove(store, key);
          ended.push(key);
          await grant(account);
        };
      async function restart() {
        await stop();
        driver = await startStoreDriver(store, { actionFor });
        client = new V1alpha2Client(driver.endpoint);
        await repeatAll();
      }

      const admin = administratorOf(store);
      const empty = await inventory(admin);
      await reconcile(() => client.provision(BUCKET));
      for (let step = 0; step < STEPS; step++) {
        if (secrets.size < 2) await grant(`ba-${step}`);
        else
          await pick([revoke, repeatAll, restart, damage(removeKey), damage(removeRights)])(
            pick([...secrets]),
          );
        for (const key of secrets.values()) await assertWorks(key);
        for (const key of ended.slice(-3)) await assertDenied(key);
      }
      for (const entry of secrets) await revoke(entry);
      for (const key of ended) await assertDenied(key);
      await reconcile(() => client.delete(BUCKET));
      assert.deepEqual(await inventory(admin), empty);
    });
  });
}
