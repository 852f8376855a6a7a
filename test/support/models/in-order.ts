import assert from "node:assert/strict";

/** Asserts that the expected events occur in this order. */
export function assertInOrder(events: readonly string[], ...expected: readonly string[]): void {
  let at = -1;
  for (const text of expected) {
    const next = events.findIndex((event, index) => index > at && event.startsWith(text));
    assert.ok(next > at, `${text} is not after the one before it in\n${events.join("\n")}`);
    at = next;
  }
}
