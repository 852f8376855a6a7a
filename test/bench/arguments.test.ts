import assert from "node:assert/strict";
import { benchArguments } from "../../bench/arguments";

describe("benchmark arguments", () => {
  it("default to four sizes, with checkpoints up to 100 claims", () => {
    const { sizes, variants, repeats } = benchArguments([]);
    assert.deepEqual(sizes, [10, 100, 500, 1000]);
    assert.deepEqual([100, 500].map(variants), [["precompiled", "checkpoints"], ["precompiled"]]);
    assert.deepEqual(sizes.map(repeats), [3, 1, 1, 1]);
  });

  it("select sizes, variants, repeats and the file", () => {
    const given = "--n 7 --n 100 --checkpoints with --ts-node --faults --repeats 2 --results r.json";
    const { sizes, variants, repeats, results } = benchArguments(given.split(" "));
    assert.deepEqual([sizes, repeats(100), results], [[7, 100], 2, "r.json"]);
    assert.deepEqual(variants(100), ["checkpoints", "ts-node", "faults"]);
  });

  for (const args of [
    ["--n", "0"],
    ["--n", "many"],
    ["--checkpoints", "some"],
    ["--repeats", "-1"],
    ["--fast"],
  ]) {
    it(`reject ${args.join(" ")} and name the argument`, () => {
      assert.throws(() => benchArguments(args), new RegExp(args[0] ?? ""));
    });
  }
});
