import assert from "node:assert/strict";
import { causeIn } from "../../../../provider/driver/call/cause";

describe("the cause in a driver's message", () => {
  for (const [message, cause] of [
    ['cannot create bucket "a: b": the store returned 503', "the store returned 503"],
    ['cannot delete database "a": it holds tables', 'database "a" holds tables'],
    ['cannot transfer bucket "a": its owner is "x"', 'bucket "a": its owner is "x"'],
    ['cannot grant account "k" access to bucket "a": it belongs to x', 'account "k" belongs to x'],
    ['CREATE_INTERNAL_ERROR: cannot create bucket "a": timeout', "timeout"],
    ["cannot list the accounts: timeout", "timeout"],
  ] as const) {
    it(`leaves out the attempt of: ${message}`, () => {
      assert.equal(causeIn(message), cause);
    });
  }

  it("names the bucket of a grant that has not found it", () => {
    assert.equal(
      causeIn('cannot grant account "k" access to bucket "a": it is an alias', true),
      'bucket "a" is an alias',
    );
  });

  it("is the whole message of another driver, whose start may be all that it says of the cause", () => {
    for (const message of [
      'cannot open file "/etc/key": permission denied',
      "cannot reach the store: timeout",
    ])
      assert.equal(causeIn(message), message);
  });
});
