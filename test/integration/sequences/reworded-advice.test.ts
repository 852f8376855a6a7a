import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { recoverySequences, searchSequences } from "../../support/sequences/fixed-sequences";
import { endings, SequenceHarness, type Outcome } from "../../support/sequences/harness";
import { parseSequence } from "../../support/sequences/sequence";
import { failureText, worstFinding } from "../../support/sequences/shrink";

/** Runs a task while each word of every step is spelled backwards. Names, options and variables stay as they are. */
async function reworded<Result>(task: () => Promise<Result>): Promise<Result> {
  const originals = new Map<{ text: string }, string>();
  const reword = (message: unknown) => {
    const step = message as { text: string };
    if (originals.has(step)) return;
    originals.set(step, step.text);
    step.text = step.text.replaceAll(/(?<=^| )[A-Za-z][a-z]+(?=[ ,.])/g, (word) =>
      Array.from(word).reverse().join(""),
    );
  };
  subscribe("pulumi-cosi:step", reword);
  try {
    return await task();
  } finally {
    unsubscribe("pulumi-cosi:step", reword);
    for (const [step, text] of originals) step.text = text;
  }
}

describe("advice in other words", function () {
  this.timeout(180_000);
  const harness = new SequenceHarness("memory");
  const sequences = { ...recoverySequences, ...searchSequences };
  let executor: Executor;

  before(async () => {
    executor = await simulatedExecutor({ sharesDrivers: false });
  });

  after(async () => {
    await executor.stop();
    await harness.stop();
  });

  const behaviour = (outcome: Outcome) => [endings(outcome), outcome.notes.map(({ title }) => title)];

  for (const name of [
    "a new replaceWith that names a lost bucket",
    "--replace of a renamed bucket that is not empty",
    "a failed second rename of an AppBucket and of a Bucket, and its revert",
    "the import of an older state during a stuck rollout",
  ]) {
    it(`changes neither the product's behaviour nor the model's after ${name}`, async () => {
      const run = () => harness.run(parseSequence(sequences[name] ?? ""), executor);
      const outcome = await reworded(run);
      assert.equal(worstFinding(outcome), undefined, failureText(outcome, "memory"));
      assert.ok(outcome.notes.some(({ message }) => /^The user follows: [a-z]+[A-Z] /m.test(message)));
      assert.deepEqual(behaviour(outcome), behaviour(await run()));
    });
  }
});
