import { render, stepsIn, type Message, type Step } from "./advice";
import type { ErrorCode } from "./codes";
import { errorText } from "../error-text";

const codePrefix = /^\[[A-Z]\w+\] /;

/** An expected failure. Users see its code and message, without a stack trace. */
export class CosiError extends Error {
  override readonly name: string = "CosiError";

  /** The lines after the first, such as the failed RPC. Pulumi's progress display omits them. */
  readonly diagnostics: string | undefined;

  /** The message without its code and diagnostics. */
  readonly detail: string;

  /** Its own steps. {@link stepsOf} also has those of the errors that it quotes. */
  readonly steps: readonly Step[];

  /** @param message What failed, for which resource, and what to do. */
  constructor(
    readonly errorCode: ErrorCode,
    message: Message,
    { diagnostics, ...options }: { cause?: unknown; diagnostics?: string } = {},
  ) {
    const detail = render(message);
    const text = diagnostics === undefined ? detail : `${detail}\n${diagnostics}`;
    super(withCode(errorCode, withDiagnosticsLast(text, options.cause)), options);
    this.detail = detail;
    this.steps = stepsIn(message);
    this.diagnostics = diagnostics;
  }
}

/** The steps that an error shows, in their order. An error that quotes its cause also has the steps in that quote. */
export function stepsOf(error: unknown): Step[] {
  const steps: Step[] = [];
  for (let each = error; each instanceof Error; each = each.cause)
    if ("steps" in each) steps.push(...(each.steps as Step[]));
  const position = ({ text }: Step) => errorText(error).indexOf(text);
  return steps.filter((each) => position(each) >= 0).sort((one, other) => position(one) - position(other));
}

/** Moves the diagnostics of a quoted cause to the end of a message, so that advice after the quote is in the first line. */
export function withDiagnosticsLast(message: string, cause: unknown): string {
  if (!(cause instanceof Error)) return message;
  if (!(cause instanceof CosiError) || cause.diagnostics === undefined)
    return withDiagnosticsLast(message, cause.cause);
  const lines = `\n${cause.diagnostics}`;
  return message.includes(lines) ? message.replace(lines, "") + lines : message;
}

/** Prefixes a message with its code, for failures that Pulumi takes as strings or as its own error classes. */
export function withCode(code: ErrorCode, message: Message): string {
  return `[${code}] ${render(message)}`;
}

/** The message of any thrown value without its code, for quoting in another coded message. */
export function errorDetail(error: unknown): string {
  return errorText(error).replace(codePrefix, "");
}

/** True if the message starts with a code. Any other error is a bug. */
export function isExpected(error: unknown): boolean {
  return codePrefix.test(errorText(error));
}
