// A class whose parameters a bundled driver rejects: the error of its users, and their way to the corrected class.
import {
  classParametersProblem,
  invalidClassMessage,
  type ClassParameters,
  type ClassUse,
} from "../contracts/class-parameters";
import type { DriverReference } from "../driver/reference";
import type { CheckFailures } from "../pulumi/check-failures";
import type { RunContext } from "../run/context";
import { isUnknown } from "../util/values";

/** Rejects a new bucket or account of a claim if its request would fail because of the class. */
export function validateClass(
  failures: CheckFailures,
  className: string | undefined,
  use: ClassUse,
  inputs: ClassParameters & { readonly driver: DriverReference; readonly parent?: string },
): void {
  // An ObjectBucketClaim adds parameters of its own, so the claim validates its class itself.
  if (className === undefined || !/cosi:(objectstorage|deployment):\w+::/.test(inputs.parent ?? "")) return;
  const problem = classParametersProblem(inputs.driver, use, inputs);
  const subject = isUnknown(className) ? "The class" : `Class ${className}`;
  if (problem !== undefined) failures.add("", invalidClassMessage(subject, problem));
}

/**
 * True if a claim may exchange its stored copy of a class for the current class, because the copy cannot have created
 * anything. A driver of another version may have accepted the copy, so the state must agree.
 *
 * @param resource The component's URN, as the claim has stored it.
 */
export async function isUnusableCopy(
  ctx: RunContext,
  { resource, driverName }: { readonly resource: string; readonly driverName: string },
  use: ClassUse,
  copy: ClassParameters | null | undefined,
): Promise<boolean> {
  const driver = ctx.drivers.named(driverName) ?? { driverName };
  // A refresh runs no program, and so does not know which stack to read.
  if (classParametersProblem(driver, use, copy ?? {}) === undefined || ctx.state.name === undefined)
    return false;
  return (await ctx.state.read())?.dataOf(resource) === "none";
}
