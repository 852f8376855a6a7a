import assert from "node:assert/strict";
import { SequenceBench, type Outcome } from "../../support/sequences/bench";
import { cliExecutor } from "../../support/sequences/executors/cli";
import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { parseSequence } from "../../support/sequences/sequence";
import { failureText } from "../../support/sequences/shrink";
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

function endings({ runs }: Outcome): string[] {
  return runs.map(({ command, result }) => {
    const [code = ""] = result.status === "failed" ? (/\[[A-Z]\w+\] /.exec(result.output) ?? []) : [];
    return `${command.command} ${result.status} ${code}`.trim();
  });
}

describe("a sequence with the Pulumi CLI", function () {
  this.timeout(600_000);
  const bench = new SequenceBench();
  let simulated: Executor;

  before(async function () {
    simulated = await simulatedExecutor();
    await skipIfUnavailable(this, "MinIO and Garage", bench.start());
  });

  after(async () => {
    await simulated.stop();
    await bench.stop();
  });

  it("keeps every invariant, and each command ends as it does with the simulated engine", async () => {
    const real = await bench.run(sequence, cliExecutor);
    assert.equal(real.failure, undefined, failureText(real, "cli"));
    assert.ok(endings(real).includes("up killed") && endings(real).includes("up failed [DataProtected]"));
    assert.deepEqual(endings(await bench.run(sequence, simulated)), endings(real));
  });
});
