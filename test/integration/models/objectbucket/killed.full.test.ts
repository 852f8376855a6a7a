import assert from "node:assert/strict";
import { assertSucceeded } from "../../../support/program-stack";
import {
  claimCommands,
  ObjectBucketFixture,
  unknownBackend,
} from "../../../support/models/objectbucket/fixture";
import { isWrite, writesOf } from "../../../support/faults/recorded-writes";
import { sampleOf } from "../../../support/faults/sample";

/** The writes of an `up` that record a bucket or account on the claim before the state has it. */
const marks = /\b(create-sent|account)\b/;

for (const claimCase of ["greenfield", "brownfield", "bucket with account"] as const) {
  describe(`a run that is killed, and run again (objectbucket.io/v1alpha1, ${claimCase})`, function () {
    this.timeout(180_000);
    let fixture: ObjectBucketFixture;

    before(async () => {
      fixture = await ObjectBucketFixture.start();
    });

    after(() => fixture.stop());

    beforeEach(() => {
      fixture.reset();
    });

    for (const command of claimCommands) {
      // The updates of the other cases write the same objects, without a call.
      if (command === "update" && claimCase !== "greenfield") continue;
      const sample = sampleOf(`${claimCase} ${command}`, momentsOf(command), ({ what, stage, sent }) => [
        what.replace(/ .*/, ""),
        `${stage} a write that follows ${sent.length} RPCs`,
        ...(stage === "after" ? (marks.exec(what) ?? []) : []),
      ]);
      for (const write of sample) {
        const { what, stage, stopsAt } = write;
        // Between a call and the write of the state.
        const isUnknown = command === "up" && ["bucket", "access"].includes(stopsAt);
        const ids = isUnknown && claimCase !== "brownfield" ? " [OBC-066]" : "";
        it(`has the same result as an uninterrupted run: ${command}, ${stage} ${what}${ids}`, async () => {
          const claim = await fixture.claimFor(claimCase, command);
          await fixture.kill(
            claim,
            command,
            (point) => point.stage === stage && isWrite(write, point, claim.stack),
          );
          if (
            command === "up" &&
            stage === "after" &&
            ["bucket", "access"].includes(stopsAt) &&
            marks.test(what)
          ) {
            const accounts = fixture.accounts();
            assert.match((await claim.stack.destroy()).message, unknownBackend);
            assert.deepEqual(fixture.accounts(), accounts);
          }
          assertSucceeded(await fixture.run(claim, command));
          await fixture.assertDone(claim, command);
        });
      }
    }

    /** Kill points after each write, and between each call and the write that records it. */
    function momentsOf(command: (typeof claimCommands)[number]) {
      const writes = writesOf(`objectbucket ${claimCase}`, command);
      return writes.flatMap((write, index) => {
        const isAfterCall = write.sent.length > (writes[index - 1]?.sent.length ?? 0);
        const after = { ...write, stage: "after" as const };
        return isAfterCall ? [{ ...write, stage: "before" as const }, after] : [after];
      });
    }
  });
}
