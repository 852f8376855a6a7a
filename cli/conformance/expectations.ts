import { status } from "@grpc/grpc-js";
import type { Problem, Verdict } from "./check";
import { codeText, isBusy, type Exchange } from "./exchange";
import { InconclusiveError } from "./inconclusive";

/** Marks an expectation that the specification does not have. It causes a warning at most. */
export function recommended(found: Problem | undefined): Problem | undefined {
  return found && { ...found, recommendation: true };
}

/**
 * Returns a problem unless the response has this code. @throws InconclusiveError if the driver is busy or times out.
 */
export function expectCode(exchange: Exchange, code: number, why: string): Problem | undefined {
  if (exchange.code === code && (code !== status.OK || exchange.reply !== undefined)) return undefined;
  throwIfUnanswered(exchange);
  return problem(exchange, `${codeText(code)}: ${why}`);
}

export function expectOk(exchange: Exchange, why: string): Problem | undefined {
  return expectCode(exchange, status.OK, why);
}

/** Expects INVALID_ARGUMENT. It is only a warning if the message mentions none of the words. */
export function expectInvalid(
  exchange: Exchange,
  words: readonly string[],
  why: string,
): Problem | undefined {
  const wrong = expectCode(exchange, status.INVALID_ARGUMENT, why);
  if (wrong !== undefined) return wrong;
  if (exchange.mentions(words)) return undefined;
  return recommended(problem(exchange, `a message that names ${words.join(" or ")}: ${why}`));
}

export function problem({ sent, answered }: Exchange, wanted: string): Problem {
  return { sent, answered, wanted };
}

/** @throws InconclusiveError if the driver is busy or the call timed out. */
export function throwIfUnanswered(exchange: Exchange): void {
  if (!isBusy(exchange) && !exchange.late) return;
  const how = exchange.repeated ? ", after retries" : "";
  throw new InconclusiveError(`${exchange.sent}${how}: ${exchange.answered} (--timeout gives it more time)`);
}

/** Reports one example per RPC. */
export function firstOfEachRpc(exchanges: readonly Exchange[], wanted: string): Problem[] {
  const first = new Map([...exchanges].reverse().map((exchange) => [exchange.rpc, exchange]));
  return [...first.values()].map((exchange) => problem(exchange, wanted));
}

/** Skips a check because an optional RPC is not implemented. */
export function skipUnimplemented({ rpc, answered }: Exchange): Verdict {
  return { is: "skipped", reason: `${rpc} returned ${answered}` };
}

/** Combines problems into a verdict. Recommendations alone never violate a requirement. */
export function verdict(problems: readonly (Problem | undefined)[], note?: string): Verdict {
  const found = problems.filter((entry) => entry !== undefined);
  if (found.length === 0) return note === undefined ? { is: "met" } : { is: "met", note };
  return {
    is: found.every((entry) => entry.recommendation === true) ? "suspect" : "violated",
    problems: found,
  };
}
