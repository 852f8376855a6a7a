import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { Driver } from "../../../drivers/s3/core/driver";
import { kindOf } from "../../../drivers/s3/core/store-error";
import { BucketSettings } from "../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { readRecord } from "../../../provider/util/values";
import { STORE_NAMES } from "../../../tools/local/store";
import { driverEnvironment, reachedAt, serversOf } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import type { Answer } from "../../drivers/s3/support/fake-store";
import { startFaultProxy, type FaultProxy } from "../../drivers/s3/support/fault-proxy";
import {
  describeLifecycle,
  driverWith,
  itReportsTheRedirect,
  useIngress,
} from "../../support/stores/behind-ingress";
import { inventory } from "../../support/stores/probes";

/** What ingresses return in the place of a store that has no route. */
const NOT_FOUND: Readonly<Record<string, Answer>> = {
  Traefik: { status: 404, headers: { "content-type": "text/plain" }, body: "404 page not found\n" },
  Envoy: { status: 404, body: "" },
};

/** A catch-all route can lead to another application. */
const WEB_PAGE = {
  status: 200,
  headers: { "content-type": "text/html" },
  body: "<!DOCTYPE html><html></html>",
};

/** A probe of an anonymous right that gets no response from the store is neither allowed nor denied. */
function withProbesApart(result: unknown): { rest: unknown; probes: string[] } {
  const { anonymous, ...rest } = readRecord(result);
  if (anonymous === undefined) return { rest: result, probes: [] };
  const outcomes = Object.entries(anonymous as Record<string, string[]>);
  return {
    rest,
    probes: outcomes.flatMap(([outcome, rights]) => rights.map((right) => `${right} ${outcome}`)),
  };
}

describe("the stores behind Traefik", function () {
  this.timeout(300_000);
  const site = useIngress("traefik");

  describeLifecycle(site);
  itReportsTheRedirect(site);

  for (const name of STORE_NAMES) {
    describe(`a fake ingress that loses its route to ${name} during a call`, () => {
      const bucketId = "scans";
      const proxies = new Map<string, FaultProxy>();
      const contents = () => inventory(administratorOf(site().store(name).direct));
      let contentsBefore: unknown;
      let driver: Driver;
      let account: Awaited<ReturnType<Driver["accounts"]["grant"]>>;

      const intercept = (actionFor: FaultProxy["actionFor"]) => {
        for (const proxy of proxies.values()) proxy.actionFor = actionFor;
      };

      /** Runs a call whose requests get `response` after the first `passed`. */
      async function withOutage(passed: number, response: Answer, call: () => Promise<unknown>) {
        let sent = 0;
        intercept(() => (sent++ < passed ? "pass" : response));
        const result = await call().catch((error: unknown) => {
          assert.equal(kindOf(error), "unavailable", String(error));
          return "failed";
        });
        intercept(() => "pass");
        return { result, isAffected: sent > passed };
      }

      before(async () => {
        const { direct } = site().store(name);
        contentsBefore = await contents();
        for (const server of serversOf(direct)) proxies.set(server, await startFaultProxy(server));
        driver = driverWith(driverEnvironment(reachedAt(direct, (url) => proxies.get(url)?.endpoint ?? url)));
        await driver.buckets.create(bucketId, new Map());
        account = await driver.accounts.grant(bucketId, "app", new Map());
      });
      after(async () => {
        for (const proxy of proxies.values()) await proxy.stop();
      });

      it("makes no bucket, account, right or setting look missing [DATA-014]", async () => {
        const { accountId, key } = account;
        const supported: readonly string[] = await driver.settings.capabilities();
        // versitygw rejects lifecycle rules only when they are read or written.
        const fields = (["lifecycleRules", "corsRules", "policy"] as const).filter(
          (field) => supported.includes(field) && !(name === "versitygw" && field === "lifecycleRules"),
        );
        const Statement = [
          { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: `arn:aws:s3:::${bucketId}/*` },
        ];
        const settings = BucketSettings.fromPartial({
          lifecycleRules: [{ id: "tmp", prefix: "tmp/", expirationDays: 7 }],
          corsRules: [{ allowedMethods: ["GET"], allowedOrigins: ["*"] }],
          policy: JSON.stringify({ Version: "2012-10-17", Statement }),
        });
        await driver.settings.update(bucketId, fields, settings);
        const reads: Record<string, () => Promise<unknown>> = {
          bucket: () => driver.holdsBucket(bucketId),
          account: () => driver.hasAccount(accountId, false),
          accounts: () => driver.checks.list([accountId]),
          rights: () => driver.checks.inspect({ bucketId, accountId, additionalBuckets: [] }, key, "search"),
          async reach() {
            const reach = await driver.reachOf(bucketId, { withAccounts: true });
            // Garage lists a bucket's keys in another order each time.
            return {
              ...reach,
              holders: reach.holders.toSorted((one, other) => one.id.localeCompare(other.id)),
            };
          },
          ...Object.fromEntries(fields.map((field) => [field, () => driver.settings.get(bucketId, [field])])),
        };
        for (const [subject, read] of Object.entries(reads)) {
          const truth = await read();
          for (const [ingress, response] of Object.entries(NOT_FOUND)) {
            for (let passed = 0; ; passed++) {
              const { result, isAffected } = await withOutage(passed, response, read);
              if (!isAffected) break;
              const text = JSON.stringify(result ?? "nothing");
              const isUnknown = result === "failed" || text.includes("not from the store");
              const message = `${subject}, with ${ingress} after ${passed} requests: ${text}`;
              const [found, known] = [withProbesApart(result), withProbesApart(truth)];
              assert.ok(isUnknown || isDeepStrictEqual(found.rest, known.rest), message);
              assert.deepEqual(
                found.probes.filter((probe) => !known.probes.includes(probe)),
                [],
                message,
              );
              assert.doesNotMatch(text, /"key":"(missing|dead)"|"lost":\["/, message);
            }
          }
        }
      });

      it("fails a revoke and a delete until the store has performed them [DATA-015]", async () => {
        for (const remove of [
          () => driver.accounts.revoke(bucketId, account.accountId),
          () => driver.buckets.delete(bucketId),
        ]) {
          const attempts = async function* () {
            for (let passed = 0; ; passed++) {
              for (const response of [...Object.values(NOT_FOUND), WEB_PAGE])
                yield await withOutage(passed, response, remove);
            }
          };
          for await (const { result } of attempts()) if (result !== "failed") break;
        }
        assert.deepEqual(await contents(), contentsBefore);
      });
    });
  }
});
