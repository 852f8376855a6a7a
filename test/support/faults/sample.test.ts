import assert from "node:assert/strict";
import { pointsVariable, sampleOf } from "./sample";

const steps = ["create", "grant", "revoke", "delete"];
const faults = ["crash", "timeout", "conflict"];
const points = [...steps.flatMap((step) => faults.map((fault) => `${step} ${fault}`)), "create rare"];
const kindsOf = (point: string) => point.split(" ");
const sample = (seed: string, environment = {}) => sampleOf(seed, points, kindsOf, environment);

describe("the sample of a kill or fault matrix", () => {
  it("has every kind with any seed, in fewer than half of the points", () => {
    for (let seed = 0; seed < 50; seed++) {
      const chosen = sample(`matrix ${seed}`);
      assert.deepEqual(new Set(chosen.flatMap(kindsOf)), new Set([...steps, ...faults, "rare"]));
      assert.ok(chosen.length < points.length / 2, chosen.join());
    }
  });

  it("depends only on the seed, and keeps the order of the points", () => {
    assert.deepEqual(sample("a"), [
      "create crash",
      "grant timeout",
      "revoke conflict",
      "delete timeout",
      "create rare",
    ]);
    assert.notDeepEqual(sample("b"), sample("a"));
  });

  it('is every point if the variable says "all"', () => {
    assert.deepEqual(sample("a", { [pointsVariable]: "all" }), points);
  });
});
