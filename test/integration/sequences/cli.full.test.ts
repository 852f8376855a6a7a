import assert from "node:assert/strict";
import { endings, SequenceHarness } from "../../support/sequences/harness";
import { cliExecutor } from "../../support/sequences/executors/cli";
import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { unforeseenStops } from "../../support/sequences/seeds";
import { parseSequence } from "../../support/sequences/sequence";
import { failureText, worstFinding } from "../../support/sequences/shrink";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

/** Uses each feature of the simulated engine once. */
const sequence = parseSequence(`minio garage
  staging add slot=a bucket=photos access=rw delete=emptying
  staging add slot=b parameter=unversioned
  staging add slot=c delete=emptying
  staging replace-with slot=c of=b
  staging up skip-preview
  staging rename slot=a alias
  staging rotate slot=a
  staging up-killed after=1
  staging change-parameter slot=b
  staging up
  staging set slot=a setting=expire-tmp
  staging remove slot=c
  staging up-target slot=a
  staging admin-configure slot=a
  staging up-replace slot=a skip-preview
  staging refresh`);

/** Uses each fault once, where the order of the steps is fixed. */
const failing = parseSequence(`minio minio
  staging add slot=a app
  staging up skip-preview
  staging wrap slot=a alias
  staging rotate slot=a
  staging up-failing-step at=1 of=secret then=retry
  staging rotate slot=a
  staging up-in-outage at=1 lost-reply then=edit
  staging import-state age=1`);

describe("a sequence with the Pulumi CLI", function () {
  this.timeout(600_000);
  const harness = new SequenceHarness();
  let simulated: Executor;

  before(async function () {
    simulated = await simulatedExecutor();
    await skipIfUnavailable(this, "MinIO and Garage", harness.start());
  });

  after(async () => {
    await simulated.stop();
    await harness.stop();
  });

  it("keeps every invariant, and each command ends as it does with the simulated engine", async () => {
    const real = await harness.run(sequence, cliExecutor, unforeseenStops);
    assert.equal(worstFinding(real), undefined, failureText(real, "cli"));
    assert.ok(endings(real).includes("up killed") && endings(real).includes("up failed [DataProtected]"));
    assert.deepEqual(endings(await harness.run(sequence, simulated, unforeseenStops)), endings(real));
  });

  it("fails at the same steps and calls as with the simulated engine, and imports an older state", async () => {
    const real = await harness.run(failing, cliExecutor, unforeseenStops);
    assert.equal(worstFinding(real), undefined, failureText(real, "cli"));
    assert.deepEqual(real.sequence.steps.slice(0, failing.steps.length), failing.steps);
    assert.equal(real.runs.filter(({ result }) => result.output.includes("the injected fault")).length, 2);
    assert.deepEqual(endings(await harness.run(failing, simulated, unforeseenStops)), endings(real));
  });
});
