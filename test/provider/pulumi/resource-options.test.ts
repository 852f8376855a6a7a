import assert from "node:assert/strict";
import { ignoringInputs } from "../../../provider/pulumi/resource-options";

describe("options that name an argument whose input has another name", () => {
  const inputs = { region: ["defaultRegion"] };

  it("ignore the changes of that input", () => {
    assert.deepEqual(ignoringInputs({ ignoreChanges: ["region", "rotation.trigger"] }, inputs), {
      ignoreChanges: ["defaultRegion", "rotation.trigger"],
    });
  });

  it("hide the diffs of that input, and of the output with the argument's name", () => {
    assert.deepEqual(ignoringInputs({ hideDiffs: ["region"] }, inputs), {
      hideDiffs: ["region", "defaultRegion"],
    });
  });
});
