import type { DriverPool } from "../../provider/driver/driver-pool";
import type { CompleteProvider } from "../../provider/pulumi/hosted";
import { RunContext } from "../../provider/run/context";

/** The context of the current simulated run. */
export let ctx = new RunContext();

const earlierPools: DriverPool[] = [];

/** Starts a new run, as a new `pulumi` command does. */
export function beginRun(): void {
  earlierPools.push(ctx.connections);
  ctx = new RunContext();
  configureMoves({});
}

let moves: Record<string, string> = {};

/** Adds entries to `cosi:leaveData`, as a program passes it, for this run and the test's later ones. */
export function configureMoves(added: Readonly<Record<string, string>>): void {
  moves = { ...moves, ...added };
  const outline = { urns: [], leaveData: JSON.stringify(moves), declared: "", consumers: [], secrets: [] };
  ctx.moves.record(outline, {});
}

/** Closes the driver connections of all runs and stops their drivers. */
export async function closeConnections(): Promise<void> {
  await Promise.all([...earlierPools.splice(0), ctx.connections].map((pool) => pool.close()));
}

/** A provider that serves each call in the run that is current at that time. */
export function inCurrentRun<Inputs, Outputs>(
  create: (context: RunContext) => CompleteProvider<Inputs, Outputs>,
): CompleteProvider<Inputs, Outputs> {
  return new Proxy(create(ctx), { get: (_first, method): unknown => Reflect.get(create(ctx), method) });
}

// No suite inherits the context of another. The soak tool loads this file without mocha.
if (typeof before === "function") {
  before(function () {
    for (const suite of this.test?.parent?.suites ?? []) suite.afterAll(beginRun);
  });
  afterEach(() => {
    moves = {};
    configureMoves({});
  });
}
