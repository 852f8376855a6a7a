import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { STORE_NAMES } from "../../../tools/local/store";
import { administratorOf, type Administrator } from "../../../tools/local/stores/administrator";
import { s3Client } from "../../../tools/local/stores/clients";
import { isServiceError } from "../../drivers/common/support/calls";
import type { StoreRequest } from "../../drivers/s3/support/fake-store";
import type { ProxyAction } from "../../drivers/s3/support/fault-proxy";
import { assertDenied, assertWorks, inventory } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../../support/stores/store-driver";

/**
 * Loses the response to the n-th write of a call; reads change nothing, so this covers every intermediate state. After
 * a crash, no further request reaches the store, and the driver cannot clean up.
 */
class Interruption {
  hit: string | undefined;
  #writes = 0;

  constructor(
    private readonly write: number,
    private readonly crash: boolean,
  ) {}

  actionFor({ method, url, action }: StoreRequest): ProxyAction {
    if (this.hit !== undefined) return this.crash ? "refuse" : "pass";
    if (/^(get|head|list)/i.test(action ?? method) || ++this.#writes < this.write) return "pass";
    this.hit = action ?? `${method} ${url}`;
    return "lose reply";
  }
}

type Call<T> = (driver: StoreDriver) => Promise<T>;

/** Runs a call that is interrupted. If it fails or the driver crashed, runs `recover`, by default the same call. */
type Interrupt = <T>(call: Call<T>, recover?: Call<T>) => Promise<T>;

for (const name of STORE_NAMES) {
  describe(`interrupted calls on ${name}:`, function () {
    this.timeout(180_000);
    const running: { stop(): Promise<void> }[] = [];
    let admin: Administrator;
    let faulty: StoreDriver;
    /** A second process, which shares no memory with the interrupted one. */
    let healthy: StoreDriver;
    let interruption: Interruption | undefined;
    let serial = 0;

    before(async function () {
      const store = await startStoreOrSkip(this, name);
      running.unshift(store);
      admin = administratorOf(store);
      running.unshift((healthy = await startStoreDriver(store)));
      running.unshift(
        (faulty = await startStoreDriver(store, {
          actionFor: (request) => interruption?.actionFor(request) ?? "pass",
        })),
      );
      await faulty.client.create("shared");
    });

    after(async () => {
      for (const server of running) await server.stop();
    });

    /** Runs a scenario once per write of its interrupted call. Each run must leave the store as it was. */
    function atEveryWrite(
      title: string,
      scenario: (id: string, interrupt: Interrupt) => Promise<void>,
      faults = ["crash", "lost response"],
    ) {
      for (const fault of faults) {
        it(`${title} after a ${fault} at any write`, async () => {
          const crash = fault === "crash";
          const before = await inventory(admin);
          for (let write = 1; ; write += 1) {
            const current = new Interruption(write, crash);
            try {
              await scenario(`case-${++serial}`, async (call, recover = call) => {
                interruption = current;
                const [outcome] = await Promise.allSettled([call(faulty)]);
                interruption = undefined;
                if (outcome.status === "rejected") assertRetryable(outcome.reason);
                else if (!crash) return outcome.value;
                return recover(crash ? healthy : faulty);
              });
              assert.deepEqual(await inventory(admin), before);
            } catch (error) {
              throw new Error(`Write ${write} (${current.hit ?? "none"}): ${String(error)}`, {
                cause: error,
              });
            }
            if (current.hit === undefined) {
              assert.ok(write > 1, "The call sent no write through the proxy.");
              return;
            }
          }
        });
      }
    }

    atEveryWrite("completes a create", async (bucket, interrupt) => {
      await interrupt(({ client }) => client.create(bucket));
      assert.ok((await admin.buckets()).includes(bucket));
      await healthy.client.delete(bucket);
    });

    atEveryWrite(
      "deletes a partly created bucket",
      async (bucket, interrupt) => {
        await interrupt<unknown>(
          ({ client }) => client.create(bucket),
          ({ client }) => client.delete(bucket),
        );
      },
      ["crash"],
    );

    atEveryWrite("completes a grant with exactly one key", async (account, interrupt) => {
      const before = await admin.grants();
      const grant = await interrupt((driver) => driver.grant("shared", account));
      await assertWorks(grant);
      assert.equal((await admin.grants()).length, before.length + 1);
      await healthy.client.revoke("shared", grant.accountId);
    });

    atEveryWrite("replaces a key", async (account, interrupt) => {
      const old = await healthy.grant("shared", account);
      const before = await admin.grants();
      const grant = await interrupt((driver) => driver.grant("shared", account));
      await assertWorks(grant);
      await assertDenied(old);
      assert.equal((await admin.grants()).length, before.length);
      await healthy.client.revoke("shared", grant.accountId);
    });

    atEveryWrite("completes a revoke", async (account, interrupt) => {
      const grant = await healthy.grant("shared", account);
      await interrupt(({ client }) => client.revoke("shared", grant.accountId));
      await assertDenied(grant);
    });

    atEveryWrite("completes a delete", async (bucket, interrupt) => {
      await healthy.client.create(bucket);
      await interrupt(({ client }) => client.delete(bucket));
    });

    atEveryWrite("empties and deletes a bucket", async (Bucket, interrupt) => {
      await healthy.client.create(Bucket, { emptyOnDelete: "true" });
      const grant = await healthy.grant(Bucket, Bucket);
      const s3 = s3Client(grant);
      await s3.putObject({ Bucket, Key: "object", Body: "text" });
      await s3.createMultipartUpload({ Bucket, Key: "upload" });
      await healthy.client.revoke(Bucket, grant.accountId);
      await interrupt(({ client }) => client.deleteUntilDone(Bucket));
    });
  });
}

/** Any other code would tell the caller that the call had no effect, or that repeating it is pointless. */
function assertRetryable(error: unknown): void {
  assert.ok(isServiceError(error) && error.code === status.UNAVAILABLE, String(error));
}
