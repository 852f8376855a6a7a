import assert from "node:assert/strict";
import type { Outcome } from "./harness";

/**
 * Asserts that the kill happened, that the command failed if it had to, and that a rerun matches an
 * uninterrupted run.
 */
export function assertRecovered(outcome: Outcome | undefined): asserts outcome is Outcome {
  assert.ok(outcome !== undefined);
  const { point, code, text = "", killedAt, problem } = outcome;
  assert.equal(problem, undefined, problem);
  assert.ok(killedAt !== undefined, "the moment did not come");
  // A brief driver outage must not fail the command.
  if (point.victim === "driver for a moment") assert.equal(code, 0, text);
  // A destroy may already have started its last step when Ctrl-C arrives.
  else if (point.victim === "interrupt" && point.command === "destroy") assert.match(text, /\^C received/);
  else assert.notEqual(code, 0, text);
}
