import type { ErrorCode } from "./codes";

/** An expected failure. Users see its code and message, without a stack trace. */
export class CosiError extends Error {
  override readonly name: string = "CosiError";

  /** @param detail What failed, for which resource, and what to do. */
  constructor(
    readonly errorCode: ErrorCode,
    readonly detail: string,
    options?: ErrorOptions,
  ) {
    super(withCode(errorCode, detail), options);
  }
}

/** Prefixes a message with its code, for failures that Pulumi takes as strings or as its own error classes. */
export function withCode(code: ErrorCode, message: string): string {
  return `[${code}] ${message}`;
}
