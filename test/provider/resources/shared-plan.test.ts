import assert from "node:assert/strict";
import { keepClassCopy, keepParent } from "../../../provider/resources/shared-plan";

describe("keepParent", () => {
  const kept = (olds: { name?: string; parent?: string }, inputs: { parent?: string }) => {
    keepParent(olds, inputs);
    return inputs;
  };

  it("keeps the stored parent, or its absence", () => {
    assert.deepEqual(kept({ name: "b", parent: "old" }, { parent: "new" }), { parent: "old" });
    assert.deepEqual(kept({ name: "b", parent: "old" }, {}), { parent: "old" });
    assert.deepEqual(kept({ name: "b" }, { parent: "new" }), {});
  });

  it("uses the program's parent if there is no state", () => {
    assert.deepEqual(kept({}, { parent: "new" }), { parent: "new" });
  });
});

describe("keepClassCopy", () => {
  interface Inputs {
    className?: string;
    parameters?: Record<string, string>;
  }
  const kept = (olds: Inputs, inputs: Inputs) => {
    keepClassCopy(olds, inputs, "className", ["parameters"]);
    return inputs;
  };
  const gold = { className: "gold", parameters: { tier: "1" } };

  it("keeps the copy, or its absence, while the class name is unchanged", () => {
    assert.deepEqual(kept(gold, { className: "gold", parameters: { tier: "2" } }), gold);
    assert.deepEqual(kept(gold, { className: "gold" }), gold);
    assert.deepEqual(kept({ className: "gold" }, { ...gold }), { className: "gold" });
  });

  it("uses the program's copy on create and when the class changes or is removed", () => {
    const silver = { className: "silver", parameters: { tier: "2" } };
    assert.deepEqual(kept(gold, { ...silver }), silver);
    assert.deepEqual(kept(gold, { parameters: { tier: "2" } }), { parameters: { tier: "2" } });
    assert.deepEqual(kept({ parameters: { tier: "1" } }, { ...silver }), silver);
    assert.deepEqual(kept({}, { ...gold }), gold);
  });
});
