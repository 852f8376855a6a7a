import type * as pulumi from "@pulumi/pulumi";
import { withCode, type ErrorCode, type Message } from "../util/errors";
import { isUnknown } from "../util/values";

/**
 * Collects the invalid inputs of a resource, so that one preview reports all of them. The property name goes into the
 * reason: given a `property`, the engine prints its value, even a secret one.
 */
export class CheckFailures {
  readonly #failures: pulumi.dynamic.CheckFailure[] = [];

  /** Reports `[code] property reason`. */
  add(property: string, reason: Message, code: ErrorCode = "InvalidArgument"): void {
    this.#failures.push({ property: "", reason: withCode(code, [property, reason]) });
  }

  /** Validates a value, unless it is absent or unknown. */
  validate<T>(
    property: string,
    value: T | undefined,
    problem: (value: T) => Message | undefined,
    code?: ErrorCode,
  ): void {
    if (value === undefined || isUnknown(value)) return;
    const reason = problem(value);
    if (reason !== undefined) this.add(property, reason, code);
  }

  result<Inputs>(inputs: Inputs): pulumi.dynamic.CheckResult<Inputs> {
    return { inputs, failures: [...this.#failures] };
  }
}

/** Returns why a value is not one of the allowed ones, or `undefined`. Quotes the value, so it must not be secret. */
export function choiceProblem(value: string, allowed: readonly string[]): string | undefined {
  return allowed.includes(value)
    ? undefined
    : `is ${JSON.stringify(value)}. Use one of: ${allowed.join(", ")}`;
}
