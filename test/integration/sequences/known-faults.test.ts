import assert from "node:assert/strict";
import { Page } from "../../support/docs/page";
import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { SequenceHarness } from "../../support/sequences/harness";
import { knownFaults, knownLimits } from "../../support/sequences/model/known-faults";
import { parseSequence } from "../../support/sequences/sequence";
import { failureText, worstFinding } from "../../support/sequences/shrink";

/** The first sentence of each fault that the page itself describes. An entry without a bold one is kept whole. */
function documentedFaults(): string[] {
  const { text } = new Page("docs/known-faults.md");
  const [own = ""] = text.split("## Limits that other pages describe");
  return (own.match(/^- .*/gm) ?? []).map((entry) => /^- \*\*(.*?)\*\* /.exec(entry)?.[1] ?? entry);
}

describe("the known faults that the sequences accept", function () {
  this.timeout(180_000);
  const harness = new SequenceHarness("memory");
  let executor: Executor;

  before(async () => {
    executor = await simulatedExecutor({ sharesDrivers: false });
  });

  after(async () => {
    await executor.stop();
    await harness.stop();
  });

  it("are those that docs/known-faults.md lists", () => {
    const entries = new Set(Object.values(knownFaults).map(({ entry }) => entry));
    assert.deepEqual(documentedFaults().sort(), [...entries].sort());
  });

  it("or limits with a section of the manual", () => {
    for (const { page } of Object.values(knownLimits)) {
      const [file = "", anchor] = page.split("#");
      const headings = new Page(file).text.match(/^#+ .*/gm) ?? [];
      const anchors = headings.map((heading) =>
        heading
          .toLowerCase()
          .replaceAll(/^#+ |[^\w -]/g, "")
          .replaceAll(" ", "-"),
      );
      assert.ok(anchor !== undefined && anchors.includes(anchor), page);
    }
  });

  // If the second run finds no harm, the product has lost the fault. Delete its exemption and its entry then.
  for (const [name, fault] of Object.entries({ ...knownFaults, ...knownLimits })) {
    it(`include ${name}, whose sequence does harm without the exemption`, async () => {
      const run = () => harness.run(parseSequence(fault.sequence), executor);
      const accepted = await run();
      assert.equal(worstFinding(accepted), undefined, failureText(accepted, "memory"));

      const original = { ...fault };
      Object.assign(fault, { explains: () => false });
      const { failure } = await run().finally(() => Object.assign(fault, original));
      assert.match(failure?.message ?? "no harm", /^Violated: /m);
    });
  }
});
