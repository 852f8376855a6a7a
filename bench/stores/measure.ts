import type { StoreRequest } from "../../test/drivers/s3/support/fake-store";
import { startStoreDriver, type StoreDriver } from "../../test/support/stores/store-driver";
import type { LocalStore } from "../../tools/local/store-access";
import { administratorOf } from "../../tools/local/stores/administrator";
import { median } from "../report/median";
import { replayer } from "./replay";

/** The cost of one create plus one grant. Times are medians in milliseconds. */
export interface StoreFigures {
  readonly driverMs: number;
  /** The driver's requests, sent without the driver. */
  readonly sameCallsMs: number;
  /** The fewest calls that produce a bucket and a key: no ownership records, checks or crash recovery. */
  readonly fewestCallsMs: number;
  /** Through the driver and a counting proxy, as the store fills. */
  readonly bySize: readonly { readonly buckets: number; readonly requests: number; readonly ms: number }[];
}

const ROUNDS_BUDGET_MS = 6_000;
const SAMPLES_PER_SIZE = 3;
const FILL_CONCURRENCY = 4;

/** @param sizes - Numbers of buckets, ascending. Up to the first, three ways of provisioning take turns and are timed. */
export async function measureStore(
  store: LocalStore,
  sizes: readonly [number, ...number[]],
): Promise<StoreFigures> {
  const admin = administratorOf(store);
  const requests: StoreRequest[] = [];
  let buckets = 0;
  const nextName = () => `bench-${++buckets}`;
  const timed = async (work: (name: string) => Promise<unknown>) => {
    const start = performance.now();
    await work(nextName());
    return performance.now() - start;
  };
  const direct = await startStoreDriver(store);
  let counted: StoreDriver | undefined;
  try {
    counted = await startStoreDriver(store, {
      actionFor(request) {
        requests.push(request);
        return "pass";
      },
    });
    // A driver's first calls also detect the store.
    for (const driver of [direct, counted]) await provisioner(driver)(nextName());
    requests.length = 0;
    const recorded = nextName();
    await provisioner(counted)(recorded);
    const replay = replayer(store, [...requests], recorded);

    const rounds = [];
    const deadline = performance.now() + ROUNDS_BUDGET_MS;
    do {
      rounds.push({
        driver: await timed(provisioner(direct)),
        same: await timed(replay),
        fewest: await timed(async (name) => admin.createUser(name, await admin.createBucket(name))),
      });
    } while (buckets + 3 <= sizes[0] && performance.now() < deadline);

    // Filling SeaweedFS or Garage through the driver would take minutes: their admin calls are slow.
    const addBucket = (name: string) =>
      ["iam", "garage"].includes(store.backend) ? admin.createBucket(name) : direct.client.create(name);
    const bySize = [];
    for (const size of sizes) {
      const fill = async () => {
        while (buckets < size) await addBucket(nextName());
      };
      await Promise.all(Array.from({ length: FILL_CONCURRENCY }, fill));
      requests.length = 0;
      const times: number[] = [];
      while (times.length < SAMPLES_PER_SIZE) times.push(await timed(provisioner(counted)));
      bySize.push({ buckets: size, requests: requests.length / SAMPLES_PER_SIZE, ms: median(times) });
    }
    return {
      driverMs: median(rounds.map(({ driver }) => driver)),
      sameCallsMs: median(rounds.map(({ same }) => same)),
      fewestCallsMs: median(rounds.map(({ fewest }) => fewest)),
      bySize,
    };
  } finally {
    await direct.stop();
    await counted?.stop();
  }
}

function provisioner({ client }: StoreDriver): (name: string) => Promise<unknown> {
  return async (name) => client.grant((await client.create(name)).bucketId, name);
}
