import { Calls } from "../../../../drivers/common/calls/calls";
import { createLog } from "../../../../drivers/common/log";
import { startServer } from "../../../../drivers/common/server/driver-server";
import type { StoreConfig } from "../../../../drivers/s3/config";
import { cosiV1alpha2 } from "../../../../drivers/s3/contracts/cosi-v1alpha2/services";
import { type Driver, createDriver } from "../../../../drivers/s3/core/driver";
import { RecentWrites } from "../../../../drivers/s3/core/recent-writes";
import { toDriverError } from "../../../../drivers/s3/core/store-error";
import type { Params } from "../../common/support/calls";
import { makeFolders } from "./driver-process";
import { type FakeStore, startFakeStore } from "./fake-store";
import { fakeStoreConfig } from "./fake-store-config";
import { SmallStore } from "./small-store";
import { V1alpha2Client } from "./v1alpha2-client";

export const DRIVER_NAME = "s3.test.dev";

/** The driver's services of cosi.v1alpha2 in this process, on a fake store. */
export interface V1alpha2Server {
  readonly driver: Driver;
  readonly small: SmallStore;
  readonly store: FakeStore;
  readonly log: readonly Readonly<Record<string, unknown>>[];
  connect(owner?: string, headers?: Params): V1alpha2Client;
  stop(): Promise<void>;
}

export async function startV1alpha2Server(config: Partial<StoreConfig> = {}): Promise<V1alpha2Server> {
  const [folders, small, store] = [makeFolders(), new SmallStore(), await startFakeStore()];
  store.answer = small.answer;
  const lines: Record<string, unknown>[] = [];
  const log = createLog("info", (line) => lines.push(JSON.parse(line) as Record<string, unknown>));
  const driver = createDriver(
    DRIVER_NAME,
    { ...fakeStoreConfig(store.endpoint), ...config },
    log,
    new RecentWrites(0),
  );
  const socket = { path: folders.socket, mode: 0o600, variable: "COSI_ENDPOINT" };
  const server = await startServer(socket, cosiV1alpha2(driver, new Calls(log, toDriverError)));
  const clients: V1alpha2Client[] = [];
  return {
    driver,
    small,
    store,
    log: lines,
    connect(owner, headers) {
      const client = new V1alpha2Client(`unix://${folders.socket}`, owner, headers);
      clients.push(client);
      return client;
    },
    async stop() {
      for (const client of clients) client.close();
      await server.stop(Promise.resolve());
      await store.stop();
      folders.remove();
    },
  };
}
