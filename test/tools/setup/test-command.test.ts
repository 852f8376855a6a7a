import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";

import { lastLinesOf } from "../../../tools/setup/outcome";
import { collect, runSteps } from "../../../tools/setup/test-command";

describe("the order of a test run", () => {
  let events: string[];
  const fakeStep = (name: string) => async () => {
    events.push(`start ${name}`);
    await setImmediate();
    events.push(`end ${name}`);
    return { passed: 1, failed: 0, failures: [] };
  };
  const steps = { checks: [fakeStep("lint")], unit: [fakeStep("unit")], others: [fakeStep("cli")] };
  const ignore = () => undefined;
  beforeEach(() => {
    events = [];
  });

  it("finishes the checks and unit tests before it builds a tool", async () => {
    const { passed } = await runSteps(steps, () => fakeStep("build")().then(ignore), ignore);
    assert.deepEqual(events.slice(4), ["start build", "end build", "start cli", "end cli"]);
    assert.equal(passed, 3);
  });

  it("keeps their results if the build fails", async () => {
    const outcome = await runSteps(steps, () => Promise.reject(new Error("go is missing")), ignore);
    assert.deepEqual(outcome, { passed: 2, failed: 1, failures: ["go is missing"] });
  });

  it("starts the long tests at once if the tools are cached", async () => {
    await runSteps(steps, undefined);
    assert.deepEqual(events.slice(0, 3), ["start lint", "start cli", "start unit"]);
  });
});

describe("the counts of a test run", () => {
  it("add up, and a crashed step counts as one failure without stopping the others", async () => {
    const told: string[] = [];
    const steps = [
      () => Promise.resolve({ passed: 1, failed: 0, failures: [] }),
      () => Promise.reject(new Error("oxlint: no")),
      () => Promise.resolve({ passed: 10, failed: 2, failures: ["a test\n1 is not 2", "another"] }),
    ];
    const outcome = await collect(steps, (message) => told.push(message));
    assert.deepEqual(outcome, {
      passed: 11,
      failed: 3,
      failures: ["oxlint: no", "a test\n1 is not 2", "another"],
    });
    assert.deepEqual(told, ["\noxlint: no\n"]);
  });

  it("follow a warning for each process that a test left running", async () => {
    const clean = { passed: 1, failed: 0, failures: [] };
    const outcomes = [clean, { ...clean, leaks: ["sleep 9\na.test.ts"] }, clean];
    const outcome = await collect(outcomes.map((each) => () => Promise.resolve(each)));
    assert.equal(lastLinesOf(outcome), "Warning: sleep 9\n  a.test.ts\n3 passed, 0 failed");
  });

  it("follow one line with the missing tools of all batches, and how to get them", async () => {
    const lacking = (...missing: [string, string][]) => ({
      passed: 1,
      failed: 0,
      failures: [],
      missing: missing.map(([name, remedy]) => ({ name, remedy })),
    });
    const outcomes = [
      lacking(["minio", "install micromamba"], ["reloader", "install Go"]),
      lacking(["garage", "install micromamba"], ["minio", "install micromamba"]),
    ];
    assert.equal(
      lastLinesOf(await collect(outcomes.map((each) => () => Promise.resolve(each)))),
      "Skipped the tests that need garage, minio (install micromamba); reloader (install Go).\n2 passed, 0 failed",
    );
  });

  it("follow only the first lines of a long failure", () => {
    const summary = lastLinesOf({ passed: 0, failed: 1, failures: ["1\n2\n3\n4\n5\n6"] });
    assert.match(summary, / 5\n\n0 passed, 1 failed$/);
  });

  it("are printed last, after the failures", () => {
    const lines = lastLinesOf({ passed: 11, failed: 2, failures: ["a test\n1 is not 2", "another"] }).split(
      "\n",
    );
    assert.deepEqual(lines, [
      "",
      "What failed:",
      "",
      "✗ a test",
      "  1 is not 2",
      "",
      "✗ another",
      "",
      "11 passed, 2 failed",
    ]);
    assert.equal(lastLinesOf({ passed: 3, failed: 0, failures: [] }), "3 passed, 0 failed");
  });
});
