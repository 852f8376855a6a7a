import assert from "node:assert/strict";
import { endings, SequenceHarness, type Outcome } from "../../support/sequences/harness";
import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { generateSequence } from "../../support/sequences/generate";
import { fixedSequences } from "../../support/sequences/fixed-sequences";
import { holderOperations, operations } from "../../support/sequences/operations";
import { assertSafe, longSeeds, recoveryOnRealStores, unforeseenStops } from "../../support/sequences/seeds";
import { parseSequence } from "../../support/sequences/sequence";
import { failureText, worstFinding } from "../../support/sequences/shrink";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const recoverySequences = recoveryOnRealStores.integration;

describe("generated sequences over two stacks and two stores", function () {
  this.timeout(600_000);
  const harness = new SequenceHarness();
  const fakes = new SequenceHarness("memory");
  const outcomes: Outcome[] = [];
  let executor: Executor;
  let inMemory: Executor;

  before(async function () {
    executor = await simulatedExecutor();
    inMemory = await simulatedExecutor({ sharesDrivers: false });
    await skipIfUnavailable(this, "MinIO and Garage", harness.start());
  });

  after(async () => {
    await Promise.all([executor.stop(), inMemory.stop()]);
    await Promise.all([harness.stop(), fakes.stop()]);
  });

  for (const seed of longSeeds) {
    it(`keep data and keys safe with seed ${seed} [DATA-003] [DATA-011] [DATA-012] [DATA-013] [DATA-014] [DATA-015]`, async () => {
      const outcome = await harness.run(generateSequence(seed), executor, unforeseenStops);
      outcomes.push(outcome);
      assertSafe(outcome, seed, "long");
    });
  }

  for (const [name, text] of Object.entries(fixedSequences)) {
    it(`keep data and keys safe after ${name}`, async () => {
      const sequence = parseSequence(text);
      const outcome = await harness.run(sequence, executor, unforeseenStops);
      outcomes.push(outcome);
      assert.equal(worstFinding(outcome), undefined, failureText(outcome, "simulated"));
      assert.deepEqual(outcome.sequence.steps.slice(0, sequence.steps.length), sequence.steps);
    });
  }

  for (const [name, text] of Object.entries(recoverySequences)) {
    it(`end as they do on the fake stores after ${name}`, async () => {
      const outcome = await harness.run(parseSequence(text), executor, unforeseenStops);
      outcomes.push(outcome);
      assert.equal(worstFinding(outcome), undefined, failureText(outcome, "simulated"));
      assert.deepEqual(
        endings(await fakes.run(parseSequence(text), inMemory, unforeseenStops)),
        endings(outcome),
      );
    });
  }

  it("perform every operation, and most of their commands succeed", function () {
    // With --grep, only some of them have run.
    if (outcomes.length < longSeeds.length + Object.keys({ ...fixedSequences, ...recoverySequences }).length)
      this.skip();
    const performed = outcomes.flatMap(({ sequence }) => sequence.steps.map(({ operation }) => operation));
    assert.deepEqual(
      [...new Set(performed)].sort(),
      Object.keys(operations)
        .filter((name) => !(name in holderOperations))
        .sort(),
    );
    const statuses = outcomes.flatMap(({ runs }) => runs.map(({ result }) => result.status));
    assert.deepEqual([...new Set(statuses)].sort(), ["failed", "killed", "succeeded"]);
    assert.ok(statuses.filter((status) => status === "succeeded").length > statuses.length * 0.7);
  });
});
