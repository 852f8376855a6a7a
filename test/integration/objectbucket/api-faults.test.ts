import assert from "node:assert/strict";
import { assertEnded } from "../../support/faults/small-stack";
import {
  claimCases,
  claimCommands,
  ClaimWorld,
  unknownBackend,
} from "../../support/objectbucket/claim-world";
import { stepsOf, whatOf, writesOf } from "../../support/objectbucket/claim-writes";
import {
  assertForbidden,
  assertLate,
  befallOnce,
  lateText,
  noteWrites,
  refuseOnce,
  textOf,
} from "../../support/faults/write-faults";

/**
 * The commands to run after a lost write response. If the claim's annotations record something that the state lacks, an
 * up must adopt it first, and an earlier destroy reports this.
 */
function nextOfUnanswered(what: string): "a destroy after it" | "an up, and then a destroy," {
  const unknown = ["the claim", "the mark of the create", "the mark of the grant"];
  return unknown.includes(what) ? "an up, and then a destroy," : "a destroy after it";
}

for (const claimCase of ["greenfield", "brownfield", "bucket with account"] as const) {
  describe(`an API server that fails once (objectbucket.io/v1alpha1, ${claimCase})`, function () {
    this.timeout(180_000);
    let world: ClaimWorld;

    before(async () => {
      world = await ClaimWorld.start();
    });

    after(() => world.stop());

    beforeEach(() => {
      world.reset();
    });

    const refuse = (request: RegExp): (() => void) => refuseOnce(world.api, request);

    const hang = (request: RegExp): (() => void) =>
      befallOnce(world.api, request, "after", () => world.never());

    it("has a rule below for every write, in this order [OBC-061] [OBC-083]", async () => {
      const written: string[] = [];
      noteWrites(world.api, written);
      world.called = (rpc) => written.push(`call ${rpc}`);
      const made = await world.stack(claimCase);
      for (const command of claimCommands) {
        written.length = 0;
        world.forget();
        if (command === "update") world.edit(made);
        assertEnded(await world.run(made, command));
        const steps = stepsOf(command, claimCase);
        const rules = written.map((text) =>
          steps.filter((step) => (typeof step === "string" ? step === text : step[1].test(text))).map(whatOf),
        );
        assert.deepEqual(
          rules,
          steps.map((step) => [whatOf(step)]),
          command,
        );
        if (command !== "destroy") await world.assertBound(made);
      }
      await world.assertNothingLeft(made);
    });

    for (const command of claimCommands) {
      it(`by rejecting a write on ${command}: the run fails with the server's message before the next call, and a retry succeeds${command === "up" ? " [OBC-106]" : ""}`, async () => {
        const made = await world.claimFor(claimCase, command);
        for (const { what, request, stopsAt, sent } of writesOf(command, claimCase)) {
          world.forget();
          const passed = refuse(request);
          assertForbidden(await world.run(made, command), stopsAt, what);
          passed();
          assertNoneBeyond(sent, what);
        }
        assertEnded(await world.run(made, command));
        await world.assertDone(made, command);
      });

      it(`by applying a write without responding on ${command}: the run fails, and a retry succeeds`, async () => {
        const made = await world.claimFor(claimCase, command);
        for (const { what, request, stopsAt, sent } of writesOf(command, claimCase)) {
          world.forget();
          const passed = hang(request);
          assertLate(await world.run(made, command), stopsAt, what);
          passed();
          assertNoneBeyond(sent, what);
        }
        assertEnded(await world.run(made, command));
        await world.assertDone(made, command);
      });

      it(`by not responding to a read on ${command}: the run fails, and a retry succeeds`, async () => {
        const made = await world.claimFor(claimCase, command);
        for (let late = 0, ended = false; !ended; late += 1) {
          let reads = 0;
          world.api.atRead = () => {
            reads += 1;
            return reads === late + 1 ? world.never() : undefined;
          };
          const result = await world.run(made, command);
          world.api.atRead = () => undefined;
          ended = reads <= late;
          if (ended) assertEnded(result);
          else assert.match(result.message, lateText, `read ${late}`);
        }
        await world.assertDone(made, command);
      });
    }

    it("by rejecting a write before a destroy's driver call: refresh and up rebind everything without a call", async () => {
      const made = await world.claimFor(claimCase, "destroy");
      world.forget();
      for (const { what, request, stopsAt, sent } of writesOf("destroy", claimCase)) {
        if (sent.length > 0) break;
        const passed = refuse(request);
        assertForbidden(await made.stack.destroy(), stopsAt, what);
        passed();
        assertEnded(await made.stack.refresh(), what);
        assertEnded(await made.stack.up(), what);
        await world.assertBound(made);
      }
      assert.deepEqual(world.rpcs(), []);
      assertEnded(await made.stack.destroy());
      await world.assertNothingLeft(made);
    });

    for (const stage of ["before", "after"] as const) {
      it(`by dropping the connection ${stage} each write takes effect: the run succeeds, and nothing is done twice`, async () => {
        const made = await world.stack(claimCase);
        for (const command of claimCommands) {
          const waiting = new Set(writesOf(command, claimCase).map(({ request }) => request));
          world.api.at = (point) => {
            const request = [...waiting].find((each) => point.stage === stage && each.test(textOf(point)));
            if (request === undefined) return undefined;
            waiting.delete(request);
            return Promise.reject(new Error("the connection is cut"));
          };
          world.forget();
          if (command === "update") world.edit(made);
          assertEnded(await world.run(made, command));
          assert.equal(waiting.size, 0);
          assert.deepEqual(world.rpcs(), claimCases[claimCase][command]);
          if (command !== "destroy") await world.assertBound(made);
        }
        await world.assertNothingLeft(made);
      });
    }

    for (const { what, request, stopsAt } of writesOf("up", claimCase)) {
      it(`by rejecting ${what}: a later destroy leaves nothing`, async () => {
        const made = await world.stack(claimCase);
        const passed = refuse(request);
        assertForbidden(await made.stack.up(), stopsAt, what);
        passed();
        assertEnded(await made.stack.destroy());
        await world.assertNothingLeft(made);
      });

      const next = nextOfUnanswered(what);
      it(`by not responding to ${what}: ${next} leaves nothing`, async () => {
        const made = await world.stack(claimCase);
        const passed = hang(request);
        assertLate(await made.stack.up(), stopsAt, what);
        passed();
        if (next !== "a destroy after it") {
          const { message } = await made.stack.destroy();
          if (what !== "the claim") assert.match(message, unknownBackend);
          assertEnded(await made.stack.up());
          await world.assertBound(made);
        }
        assertEnded(await made.stack.destroy());
        await world.assertNothingLeft(made);
      });
    }

    /** Calls from an earlier run may be repeated, but no other calls are allowed. */
    function assertNoneBeyond(sent: readonly string[], what: string): void {
      const calls = world.rpcs().map((rpc) => `call ${rpc}`);
      assert.ok(
        calls.every((call) => sent.includes(call)),
        `${what}: ${calls.join()}`,
      );
    }
  });
}
