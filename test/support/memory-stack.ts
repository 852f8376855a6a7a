import assert from "node:assert/strict";
import type { Declaration, Executor, Invocation, StackExecutor } from "./sequences/executors/executor";
import { simulatedExecutor } from "./sequences/executors/simulated";
import { FakeApiServer } from "./sequences/memory/fake-api-server";
import { FakeDatabaseDriver } from "./sequences/memory/fake-database-driver";
import { MemoryStore } from "./sequences/memory/memory-store";
import { wireInMemory } from "./sequences/memory/wiring";

const server = { PGHOST: "db.invalid", PGPORT: "5432", PGDATABASE: "orders", PGSSLMODE: "verify-full" };

/** Like `useSimulatedStack`, with the fakes of MinIO and of the API server. It starts no process. */
export function useMemoryStack() {
  const cluster = new FakeApiServer();
  let store: MemoryStore, executor: Executor, stack: StackExecutor, disconnect: () => void;
  before(async () => {
    store = await MemoryStore.start("minio");
    executor = await simulatedExecutor({ sharesDrivers: false });
  });
  beforeEach(async () => {
    await Promise.all([store.clear(), cluster.clear()]);
    stack = await executor.createStack("staging");
    disconnect = wireInMemory([store], cluster, undefined, new FakeDatabaseDriver(server));
  });
  afterEach(() => {
    disconnect();
  });
  after(() => executor.stop());

  const driver = { type: "Driver", name: "driver", args: { command: ["cosi-driver-s3"] } };
  const run = (program: readonly Declaration[], options: Partial<Invocation> = {}) =>
    stack.run({ command: "up", program: [driver, ...program], variables: store.variables, ...options });
  const update =
    (expected: "succeeded" | "failed") =>
    async (program: readonly Declaration[], options: Partial<Invocation> = {}): Promise<string> => {
      const { status, output } = await run(program, options);
      assert.equal(status, expected, output);
      return output;
    };
  return {
    driver: { $resource: driver.name },
    store: () => store,
    secrets: () => cluster.secrets(),
    run,
    up: update("succeeded"),
    failingUp: update("failed"),
  };
}
