import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { soakArguments } from "../../../tools/soak/arguments";
import { failureText, matrixFiles } from "../../../tools/soak/matrices";
import { subjects } from "../../support/recovery/kills/subjects";

describe("the matrices of the soak run", () => {
  const kills = (model: string) => `test/integration/recovery/kills/${model}.full.test.ts`;
  const frozen = "test/integration/models/cosi-2020-07/many.soak.test.ts";
  const faults = "test/integration/kubernetes/faults/api-faults.full.test.ts";
  const ofGate = "test/integration/deletion/live-policy.test.ts";

  it("are the soak files and those that take a sample, without those of API models that were not chosen", async () => {
    const candidates = [
      faults,
      ofGate,
      frozen,
      kills("objectstorage"),
      kills("deployment"),
      kills("orphaned-driver"),
    ];
    const among = async (names: string[]) => {
      const files = await matrixFiles(names);
      return candidates.filter((file) => files.includes(file));
    };
    assert.deepEqual(await among(subjects.map(({ name }) => name)), candidates.slice(0, 5));
    assert.deepEqual(await among(["deployment"]), [faults, ofGate, kills("deployment")]);
  });

  for (const [what, first, title] of [
    ["a test", 'up: the claim\'s "$name" `up` [OBC-066]', 'up: the claim\'s "$name" `up` [OBC-066]'],
    ["the suite of a hook", 'a command "before all" hook for "recovers"', "a command"],
    ["a file that crashed", faults, undefined],
  ] as const) {
    it(`report a command that repeats ${what}`, () => {
      const [, words = ""] =
        /^again: npm run soak -- (.*)$/m.exec(failureText(faults, `${first}\nError`)) ?? [];
      const args = execFileSync("sh", ["-c", `printf '%s\\n' ${words}`], { encoding: "utf8" });
      const given = soakArguments(args.trimEnd().split("\n"), ["kills", "matrices"], []);
      assert.deepEqual([given.parts, given.matrices, given.title], [["matrices"], [faults], title]);
    });
  }
});
