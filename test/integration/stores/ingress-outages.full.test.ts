import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { Driver } from "../../../drivers/s3/core/driver";
import { kindOf, reasonOf } from "../../../drivers/s3/core/store-error";
import { freePorts } from "../../../tools/local/free-ports";
import type { Target } from "../../../tools/local/ingress";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { startFakeStore, type FakeStore } from "../../drivers/s3/support/fake-store";
import { driverWith, useIngress } from "../../support/stores/behind-ingress";
import { runInventory } from "../../support/stores/inventory";
import { inventory } from "../../support/stores/probes";

/** Long enough for a store's own responses on a busy machine. */
const TIMEOUT_SECONDS = 5;

for (const name of ["traefik", "nginx"] as const) {
  describe(`the stores behind ${name}, while they are away`, function () {
    this.timeout(300_000);
    const site = useIngress(name, TIMEOUT_SECONDS);
    const contents = () => Promise.all(site().stores.map(({ direct }) => inventory(administratorOf(direct))));
    const deployed: { variables: Record<string, string>; driver: Driver; accountId: string }[] = [];
    let contentsBefore: unknown;
    let silent: FakeStore | undefined;

    before(async () => {
      contentsBefore = await contents();
      for (const { variables } of site().stores) {
        const driver = driverWith(variables);
        await driver.buckets.create("photos", new Map());
        deployed.push({ variables, driver, ...(await driver.accounts.grant("photos", "app", new Map())) });
      }
      silent = await startFakeStore();
      silent.answer = () => new Promise(() => undefined);
    });
    after(() => silent?.stop());

    const outages: Record<number, () => Promise<Target> | Target> = {
      404: () => 404,
      502: async () => `http://127.0.0.1:${(await freePorts(1)).join()}`,
      503: () => 503,
      504: () => silent?.endpoint ?? "",
    };
    for (const [status, target] of Object.entries(outages)) {
      it(`are unavailable with status ${status}, also to a new driver and to inventory`, async () => {
        await site().ingress.reroute(await target());
        const isUnavailable = (error: unknown) => {
          assert.equal(kindOf(error), "unavailable", reasonOf(error));
          assert.match(reasonOf(error), new RegExp(`${status}|not from a store`));
          assert.doesNotMatch(reasonOf(error), /<|Deserialization|Unknown|Unexpected/);
          return true;
        };
        await Promise.all(
          deployed.map(async ({ variables, driver, accountId }) => {
            const calls = [driver, driverWith(variables)].flatMap((each) => [
              each.holdsBucket("photos"),
              each.hasAccount(accountId, false),
              each.settings.get("photos", ["lifecycleRules"]),
              each.accounts.revoke("photos", accountId),
              each.buckets.delete("photos"),
            ]);
            await Promise.all(calls.map((call) => assert.rejects(call, isUnavailable)));
            const { code, out } = await runInventory(["--json"], { environment: variables });
            assert.deepEqual([code > 1, out], [true, ""]);
          }),
        );
      });
    }

    it("work again afterwards, also after the ingress has closed the idle connections", async () => {
      await site().ingress.reroute();
      for (const { driver, accountId } of deployed) assert.ok(await driver.hasAccount(accountId, false));
      await sleep((TIMEOUT_SECONDS + 1) * 1000);
      for (const { driver, accountId } of deployed) {
        await driver.accounts.revoke("photos", accountId);
        await driver.buckets.delete("photos");
      }
      assert.deepEqual(await contents(), contentsBefore);
    });
  });
}
