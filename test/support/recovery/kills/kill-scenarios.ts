import assert from "node:assert/strict";
import { assertRecovered } from "./assert-recovered";
import type { StoreDump } from "./dump";
import { KillHarness, type Outcome } from "./harness";
import type { NamedPoint, Point } from "./point";
import type { Subject } from "./subject";

/** One valid key that matches the Secrets, and no orphaned accounts. */
export const oneLiveKey = {
  usersWithoutAccess: [],
  accounts: [{ liveKeys: 1, inSecret: true }],
} as const satisfies Omit<StoreDump, "buckets">;

const isFiltered = process.argv.some((arg) => /^(-[fg]|--f?grep)(=|$)/.test(arg));

/** A suite's harness and outcomes. Valid only inside its tests. */
export interface KillScenarios {
  readonly harness: KillHarness;
  /** The outcome of the first matching kill point. */
  readonly outcomeOf: (fits: (point: Point) => boolean) => Promise<Outcome | undefined>;
}

/**
 * Defines one test per kill point. Call it inside a `describe`.
 *
 * @param commands The commands that get a reference run. Defaults to those of the points.
 * @param idsOf Returns the requirement tags for a point's test title.
 * @param concurrency How many points are tested at a time. Defaults to two.
 */
export function defineKillTests(
  subject: Subject,
  namedPoints: readonly NamedPoint[],
  { commands, idsOf = () => "", concurrency }: KillTestOptions = {},
): () => KillScenarios {
  const points = namedPoints.map(([, point]) => point);
  let harness: KillHarness | undefined;
  let outcomes: (Promise<Outcome> | undefined)[] = [];
  const outcomeAt = async (index: number) =>
    (outcomes[index] ??= harness?.try(points.filter((_, at) => at === index))[0]);

  before(async () => {
    harness = await KillHarness.start(subject, commands ?? points.map(({ command }) => command), concurrency);
    // The points run concurrently. Each test awaits its own outcome. If mocha selects tests, each starts its point.
    if (!isFiltered) outcomes = harness.try(points);
  });

  after(() => harness?.stop());

  for (const [index, [what]] of namedPoints.entries()) {
    it(`recovers to the result of an uninterrupted run: ${what}${idsOf(what)}`, async () => {
      assertRecovered(await outcomeAt(index));
    });
  }

  return () => {
    if (harness === undefined) throw new Error("the harness is started before the first test");
    return { harness, outcomeOf: (fits) => outcomeAt(points.findIndex(fits)) };
  };
}

interface KillTestOptions {
  readonly commands?: readonly string[];
  readonly idsOf?: (what: string) => string;
  readonly concurrency?: 1 | 2;
}

/** Asserts that the command leaves one bucket with one valid key. */
export async function assertOneLiveKey({ harness }: KillScenarios, command: string): Promise<void> {
  const { buckets, ...users } = (await harness.reference(command)).dump.store;
  assert.equal(buckets.length, 1);
  assert.deepEqual(users, oneLiveKey);
}

/** Asserts that the command leaves one bucket and two accesses with one valid key each. */
export async function assertShared({ harness }: KillScenarios, command: string): Promise<void> {
  const { buckets, accounts } = (await harness.reference(command)).dump.store;
  assert.equal(buckets.length, 1);
  assert.deepEqual(accounts, [...oneLiveKey.accounts, ...oneLiveKey.accounts]);
}

/** Asserts that the command leaves no objects, buckets or accounts. */
export async function assertNothingLeft({ harness }: KillScenarios, command: string): Promise<void> {
  const { objects, store } = (await harness.reference(command)).dump;
  assert.deepEqual(objects, []);
  assert.deepEqual(store, { buckets: [], usersWithoutAccess: [], accounts: [] });
}

/** Asserts that the command has the same result as `up`. */
export async function assertAsAfterUp({ harness }: KillScenarios, command: string): Promise<void> {
  const { dump } = await harness.reference(command);
  assert.deepEqual(dump, (await harness.reference("up")).dump);
}
