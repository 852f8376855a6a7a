import assert from "node:assert/strict";
import { slowFilesNote, splitBySpeed } from "../../../tools/setup/changed-command";

describe("the slow files of test:changed", () => {
  const [quick, edited, reached] = ["test/a.test.ts", "test/b.full.test.ts", "test/c.full.test.ts"];
  const affected = [quick, edited, reached];

  it("runs one that has changed, and names the others with the command that runs them", () => {
    const { files, slow } = splitBySpeed(affected, [edited], false);
    assert.deepEqual(files, [quick, edited]);
    assert.deepEqual(slowFilesNote(slow, "main"), [
      `The changes can also affect these files of test:full, which did NOT run:\n  ${reached}`,
      "To run all 1: npm run test:changed -- main --full",
    ]);
  });

  it("runs all with --full, and then has no note", () => {
    const { files, slow } = splitBySpeed(affected, [], true);
    assert.deepEqual([files, slowFilesNote(slow, "main")], [affected, []]);
  });
});
