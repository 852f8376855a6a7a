import assert from "node:assert/strict";
import type { AccessStatus } from "../../../cli/status/report";
import type { StoreName } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { startFaultProxy, type FaultProxy } from "../../drivers/s3/support/fault-proxy";
import type { Executor, Invocation, StackExecutor } from "../sequences/executors/executor";
import { simulatedExecutor } from "../sequences/executors/simulated";
import { keyOf } from "../stores/probes";
import { startStoreOrSkip } from "../stores/start-or-skip";
import { startStoreDriver, type StoreDriver } from "../stores/store-driver";
import { accessesIn, runStatus } from "./status";

/** Gives each test an empty stack of the simulated engine and a bucket name, on a real store and without a cluster. */
export function useStatusStack(name: StoreName) {
  const running: { stop(): Promise<void> }[] = [];
  let store: LocalStore, proxy: FaultProxy, server: StoreDriver, executor: Executor, stack: StackExecutor;
  let count = 0;
  const bucket = () => `photos-${count}`;

  before(async function () {
    running.unshift((store = await startStoreOrSkip(this, name)));
    running.unshift((proxy = await startFaultProxy(store.endpoint)));
    running.unshift((server = await startStoreDriver({ ...store, endpoint: proxy.endpoint })));
    running.unshift((executor = await simulatedExecutor()));
  });
  beforeEach(async () => {
    stack = await executor.createStack(`stack-${++count}`);
  });
  after(async () => {
    for (const each of running) await each.stop();
  });

  /** @param accesses The arguments of each access, by name. */
  async function up(
    args: object = { name: bucket() },
    accesses: Record<string, object> = { app: {} },
    { on = stack, driver, ...options }: Partial<Invocation> & { on?: StackExecutor; driver?: object } = {},
  ): Promise<string> {
    const program = [
      { type: "Driver", name: "driver", args: { endpoint: server.endpoint, ...driver } },
      { type: "Bucket", name: "bucket", args: { driver: { $resource: "driver" }, ...args } },
      ...Object.entries(accesses).map(([access, own]) => ({
        type: "BucketAccess",
        name: access,
        args: { bucket: { $resource: "bucket" }, ...own },
      })),
    ];
    const { status, output } = await on.run({ command: "up", program, variables: {}, ...options });
    assert.equal(status, "succeeded", output);
    return output;
  }

  /** Fails if the command sends the store anything but a read. */
  async function run(...args: string[]) {
    const writes: string[] = [];
    proxy.actionFor = ({ method, url, action = "" }) => {
      if (!["GET", "HEAD"].includes(method) && !/^(Get|List)/.test(action))
        writes.push(`${method} ${url} ${action}`);
      return "pass";
    };
    const result = await runStatus(await stack.state(), ...args);
    assert.deepEqual(writes, []);
    return result;
  }

  async function status(...args: string[]) {
    const result = await run("--json", ...args);
    const accesses = new Map(accessesIn(result).map((access) => [access.name, access]));
    const of = (access: string): AccessStatus => accesses.get(access) ?? assert.fail(result.err);
    const codes = [...accesses].flatMap(([access, { findings }]) =>
      findings.map(({ code }) => `${access}:${code}`),
    );
    const failures = [...accesses.values()].flatMap(({ unchecked }) =>
      unchecked.filter(({ failed }) => failed),
    );
    return { verdict: [result.code, ...codes].join(" "), failures, of, ...of("app") };
  }

  async function outputsOf(resource: string) {
    return (await stack.state()).find(({ urn }) => urn.endsWith(`::${resource}`))?.outputs ?? assert.fail();
  }

  /** A client with the key of an access. */
  async function application(access = "app") {
    return s3Client({ ...keyOf(await outputsOf(access)), endpoint: store.endpoint });
  }

  return {
    store: () => store,
    stack: () => stack,
    otherStack: () => executor.createStack(`other-${count}`),
    bucket,
    up,
    run,
    status,
    outputsOf,
    application,
  };
}
