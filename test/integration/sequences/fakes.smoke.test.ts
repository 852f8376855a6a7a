import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { generateShortSequence } from "../../support/sequences/generate";
import { SequenceHarness } from "../../support/sequences/harness";
import { assertSafe, shortSeeds } from "../../support/sequences/seeds";

describe("a sample of each kind of sequence, on fake stores", function () {
  this.timeout(600_000);
  const harness = new SequenceHarness("memory");
  let executor: Executor;

  before(async () => {
    executor = await simulatedExecutor({ sharesDrivers: false });
  });

  after(async () => {
    await executor.stop();
    await harness.stop();
  });

  for (const seed of shortSeeds.smoke) {
    it(`keeps data, keys and Secrets safe with seed ${seed}`, async () => {
      assertSafe(await harness.run(generateShortSequence(seed), executor), seed, "short");
    });
  }
});
