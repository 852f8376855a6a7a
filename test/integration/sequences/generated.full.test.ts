import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { generateSequence } from "../../support/sequences/generate";
import { SequenceHarness } from "../../support/sequences/harness";
import { assertSafe, longSeeds } from "../../support/sequences/seeds";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

describe("more generated sequences over two stacks and two stores", function () {
  this.timeout(180_000);
  const harness = new SequenceHarness();
  let executor: Executor;

  before(async function () {
    executor = await simulatedExecutor();
    await skipIfUnavailable(this, "MinIO and Garage", harness.start());
  });

  after(async () => {
    await executor.stop();
    await harness.stop();
  });

  for (const seed of longSeeds.full) {
    it(`keep data and keys safe with seed ${seed}`, async () => {
      assertSafe(await harness.run(generateSequence(seed), executor), seed, "long");
    });
  }
});
