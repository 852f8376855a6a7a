import type { ErrorCode } from "./codes";
import { errorText } from "../error-text";

const codePrefix = /^\[[A-Z]\w+\] /;

/** An expected failure. Users see its code and message, without a stack trace. */
export class CosiError extends Error {
  override readonly name: string = "CosiError";

  /** @param detail What failed, for which resource, and what to do. */
  constructor(
    readonly errorCode: ErrorCode,
    readonly detail: string,
    options?: { cause?: unknown },
  ) {
    super(withCode(errorCode, detail), options);
  }
}

/** Prefixes a message with its code, for failures that Pulumi takes as strings or as its own error classes. */
export function withCode(code: ErrorCode, message: string): string {
  return `[${code}] ${message}`;
}

/** The message of any thrown value without its code, for quoting in another coded message. */
export function errorDetail(error: unknown): string {
  return errorText(error).replace(codePrefix, "");
}

/** True if the message starts with a code. Any other error is a bug. */
export function isExpected(error: unknown): boolean {
  return codePrefix.test(errorText(error));
}
