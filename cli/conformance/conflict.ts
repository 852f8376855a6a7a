import { status } from "@grpc/grpc-js";
import type { Problem } from "./check";
import type { Context } from "./context";
import type { Exchange } from "./exchange";
import { problem, throwIfUnanswered } from "./expectations";
import type { Parameters } from "./ledger";

export interface ConflictResult {
  readonly problem: Problem | undefined;
  /** Why the test was inconclusive. */
  readonly note: string | undefined;
}

interface OtherCall {
  readonly usual: Parameters;
  /** The user's second parameter set. */
  readonly given: Parameters | undefined;
  /** The flag that supplies it. */
  readonly option: string;
  readonly withNewName: (parameters: Map<string, string>) => Promise<Exchange>;
  readonly withSameName: (parameters: Map<string, string>) => Promise<Exchange>;
}

/**
 * Expects ALREADY_EXISTS for an existing name with different parameters. The user's second set is first validated
 * under a new name. Without one, an unknown parameter is added. If the driver rejects the parameters themselves, the
 * test is inconclusive.
 */
export async function testConflict(
  context: Context,
  { usual, given, option, withNewName, withSameName }: OtherCall,
): Promise<ConflictResult> {
  if (given === undefined) {
    const exchange = await withSameName(new Map([...usual, context.unknownParameter()]));
    if (exchange.code !== status.INVALID_ARGUMENT) return evaluate(exchange);
    return inconclusive(`the driver rejects unknown parameters: pass a second valid set with ${option}`);
  }
  if (areEqual(usual, given)) {
    return inconclusive(
      `${option} gives the same parameters as the first set: pass a complete set that differs`,
    );
  }
  const alone = await withNewName(new Map(given));
  throwIfUnanswered(alone);
  if (alone.code === status.OK) return evaluate(await withSameName(new Map(given)));
  return inconclusive(
    `the driver rejects ${option} for a new name too: pass a whole set of valid parameters. ${alone.sent}: ${alone.answered}`,
  );
}

function evaluate(exchange: Exchange): ConflictResult {
  if (exchange.code === status.ALREADY_EXISTS) return { problem: undefined, note: undefined };
  throwIfUnanswered(exchange);
  const wanted = "ALREADY_EXISTS (6): the name exists with different parameters";
  return { problem: problem(exchange, wanted), note: undefined };
}

function inconclusive(note: string): ConflictResult {
  return { problem: undefined, note };
}

function areEqual(left: Parameters, right: Parameters): boolean {
  return left.size === right.size && [...left].every(([key, value]) => right.get(key) === value);
}
