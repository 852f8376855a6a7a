import assert from "node:assert/strict";
import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { endings, SequenceHarness } from "../../support/sequences/harness";
import { recoveryOnRealStores, unforeseenStops } from "../../support/sequences/seeds";
import { parseSequence } from "../../support/sequences/sequence";
import { failureText, worstFinding } from "../../support/sequences/shrink";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

describe("more recovery sequences over two stacks and two stores", function () {
  this.timeout(600_000);
  const harness = new SequenceHarness();
  const fakes = new SequenceHarness("memory");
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

  for (const [name, text] of Object.entries(recoveryOnRealStores.full)) {
    it(`end as they do on the fake stores after ${name}`, async () => {
      const outcome = await harness.run(parseSequence(text), executor, unforeseenStops);
      assert.equal(worstFinding(outcome), undefined, failureText(outcome, "simulated"));
      assert.deepEqual(
        endings(await fakes.run(parseSequence(text), inMemory, unforeseenStops)),
        endings(outcome),
      );
    });
  }
});
