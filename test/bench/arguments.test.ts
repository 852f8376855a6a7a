import assert from "node:assert/strict";
import { benchArguments } from "../../bench/arguments";

describe("benchmark arguments", () => {
  it("default to the sizes of the targets", () => {
    const { n, large, repeats } = benchArguments([]);
    assert.deepEqual([n, large, repeats], [100, 1000, 1]);
  });

  it("select sizes, repeats and the file", () => {
    const { n, large, repeats, results } = benchArguments(
      "--n 7 --large 9 --repeats 2 --results r.json".split(" "),
    );
    assert.deepEqual([n, large, repeats, results], [7, 9, 2, "r.json"]);
  });

  it("select scenarios", () => {
    assert.deepEqual(
      [[], ["--only", "large,plain"], ["--yaml"]].map((args) => benchArguments(args).scenarios.join()),
      ["plain,checkpoints,large,single,yaml", "large,plain", "yaml"],
    );
  });

  for (const args of [
    ["--n", "0"],
    ["--n", "many"],
    ["--large", "1e3"],
    ["--repeats", "-1"],
    ["--only", "plain,fast"],
    ["--fast"],
  ]) {
    it(`reject ${args.join(" ")} and name the argument`, () => {
      assert.throws(() => benchArguments(args), new RegExp(args[0] ?? ""));
    });
  }
});
