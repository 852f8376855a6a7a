import assert from "node:assert/strict";
import { errorText } from "../../provider/util/error-text";
import type { ErrorCode } from "../../provider/util/errors";

/** Asserts that an error, or the output of a command, has the code and contains each value. */
export function assertCode(error: unknown, code: ErrorCode, ...values: (string | RegExp)[]): void {
  const message = errorText(error);
  for (const value of [`[${code}]`, ...values]) {
    const found = typeof value === "string" ? message.includes(value) : value.test(message);
    assert.ok(found, `expected ${String(value)} in: ${message}`);
  }
}

/** {@link assertCode} as a validator for `assert.throws` and `assert.rejects`. */
export function errorWith(code: ErrorCode, ...values: (string | RegExp)[]): (error: unknown) => true {
  return (error) => {
    assertCode(error, code, ...values);
    return true;
  };
}
