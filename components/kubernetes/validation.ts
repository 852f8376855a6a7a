import { parametersProblem } from "../../provider/contracts/fields/limits";
import { isRecord } from "../../provider/util/values";
import { inspect } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import type { DeepInput } from "../../provider/pulumi/resource";
import { namespaceProblem, objectNameProblem } from "../../provider/kubernetes/names";
import type { DeletionPolicy } from "../../provider/deletion/decision";
import { CosiError, withCode, type ErrorCode } from "../../provider/util/errors";
import type { NamedComponent } from "./custom-resource";
import { printOnlyMessage } from "../../provider/pulumi/program-error";
import { derive } from "../../provider/pulumi/derive";

/** An invalid value. {@link validateInput} and {@link validateNow} add the component to the message. */
export class ProblemError extends CosiError {
  override readonly name = "ProblemError";

  /** @param problem The argument, its value and the fix. */
  constructor(problem: string, code: ErrorCode = "InvalidArgument") {
    super(code, problem);
  }
}

/** An invalid argument of a component. Pulumi shows it under the component, without a stack trace. */
export class InvalidArgumentError extends pulumi.ResourceError {
  constructor(
    component: pulumi.ComponentResource,
    name: string,
    problem: string,
    code: ErrorCode = "InvalidArgument",
  ) {
    super(withCode(code, `${component.constructor.name} ${name}: ${problem}`), component, true);
    this.name = "InvalidArgumentError";
    printOnlyMessage(this);
  }

  /** Pulumi inspects every error. Inspecting the component and all its resources would take minutes. */
  [inspect.custom](): string {
    return this.message;
  }
}

/** Runs `validate` and reports its failure under the component. */
export function validateNow<R>({ component, logicalName }: NamedComponent, validate: () => R): R {
  try {
    return validate();
  } catch (error) {
    if (error instanceof CosiError) {
      throw new InvalidArgumentError(component, logicalName, error.detail, error.errorCode);
    }
    throw error;
  }
}

/** Validates a plain value immediately, and an output as soon as it is known. */
export function validateInput<T, R>(
  scope: NamedComponent,
  input: DeepInput<T>,
  validate: (value: T) => R,
): pulumi.Output<R> {
  const run = (value: T): R => validateNow(scope, () => validate(value));
  return isPlain<T>(input) ? unwrapped(run(input)) : derive([input], ([value]) => run(value as T));
}

/** `pulumi.output`, whose result type TypeScript cannot resolve for a type parameter. */
function unwrapped<T>(input: DeepInput<T>): pulumi.Output<T> {
  return pulumi.output<unknown>(input) as pulumi.Output<T>;
}

function isPlain<T>(input: DeepInput<T>): input is T {
  if (pulumi.Output.isInstance(input) || input instanceof Promise) return false;
  return typeof input !== "object" || input === null || Object.values(input).every((entry) => isPlain(entry));
}

/** A value in its canonical spelling, with warnings if the program spelled it differently. */
export interface Normalised<T> {
  readonly value: T;
  readonly warnings: string[];
}

export function normalised<T extends string>(argument: string, text: string, value: T): Normalised<T> {
  const warning = `${argument} ${JSON.stringify(text)} is written as ${JSON.stringify(value)}`;
  return { value, warnings: text === value ? [] : [warning] };
}

/** Formats values for a message: `"a", "b"`. */
export function quoted(values: readonly string[]): string {
  return values.map((value) => JSON.stringify(value)).join(", ");
}

/** Formats a value for a message: `is "x"`, `is empty` or `is missing`. */
export function describeValue(value: unknown): string {
  if (value === undefined || value === null) return "is missing";
  return value === "" ? "is empty" : `is ${JSON.stringify(value)}`;
}

/** The error `<argument> is <value>. Use <expected>.` */
export function invalidValue(argument: string, value: unknown, expected: string): ProblemError {
  return new ProblemError(`${argument} ${describeValue(value)}. Use ${expected}.`);
}

/** A required value can be missing in a JavaScript program or inside an output. */
export function requireValue<T>(argument: string, value: T): NonNullable<T> {
  if (value === undefined || value === null) throw new ProblemError(`${argument} is missing`);
  return value;
}

export function requireArgs<T extends object>(
  scope: NamedComponent,
  args: T,
  ...required: (keyof T & string)[]
): void {
  for (const argument of required) validateNow(scope, () => requireValue(argument, args[argument]));
}

/** Validates a required enum value. */
export function oneOf<T extends string>(argument: string, value: unknown, allowed: readonly T[]): T {
  const match = allowed.find((entry) => entry === value);
  if (match === undefined) throw invalidValue(argument, value, `one of ${quoted(allowed)}`);
  return match;
}

/** Validates an optional enum value. */
export function requireOneOf(argument: string, value: string | undefined, allowed: readonly string[]): void {
  if (value !== undefined) oneOf(argument, value, allowed);
}

export function validNamespace(argument: string, name: unknown): string {
  return validName(argument, name, namespaceProblem);
}

export function validObjectName(argument: string, name: unknown): string {
  return validName(argument, name, objectNameProblem);
}

function validName(argument: string, name: unknown, problemOf: (name: string) => string | undefined): string {
  if (typeof name !== "string" || name === "") throw new ProblemError(`${argument} ${describeValue(name)}`);
  const problem = problemOf(name);
  if (problem !== undefined) throw new ProblemError(`${argument} ${problem}`);
  return name;
}

/**
 * Validates the policy with which a claim overrides its class.
 *
 * @param input The name of the argument.
 * @param isExisting The bucket existed before the claim, so it is never deleted.
 * @returns `undefined` if the claim has no policy of its own.
 */
export function policyOverride(
  scope: NamedComponent,
  input: string,
  policy: pulumi.Input<string> | null | undefined,
  isExisting: pulumi.Input<boolean>,
): pulumi.Output<DeletionPolicy> | undefined {
  if (policy === undefined || policy === null) return undefined;
  // A plain value other than "Delete" does not depend on the class, which a preview may not know.
  const existing = typeof policy === "string" && policy !== "Delete" ? false : isExisting;
  return validateInput<{ policy: string; existing: boolean }, DeletionPolicy>(
    scope,
    { policy, existing },
    (known) => {
      if (known.policy === "Retain" || (known.policy === "Delete" && !known.existing)) return known.policy;
      throw new ProblemError(
        known.policy === "Delete"
          ? `${input} is "Delete", but an existing bucket is never deleted. Remove ${input} or set it to "Retain"`
          : `${input} is ${JSON.stringify(known.policy)}. Use "Retain" or "Delete"`,
      );
    },
  );
}

/** Applies `validate` to the argument `name`. */
export function validArgument<A, R>(
  scope: NamedComponent,
  args: A,
  name: keyof A & string,
  validate: (argument: string, value: unknown) => R,
): pulumi.Output<R> {
  return validateInput<unknown, R>(scope, args[name], (value) => validate(name, value));
}

export function bothSet(first: string, second: string): ProblemError {
  return new ProblemError(`${first} and ${second} are both set. Remove one of them.`);
}

export function bothMissing(first: string, second: string): ProblemError {
  return new ProblemError(`${first} and ${second} are both missing. Set one of them.`);
}

/** Returns the one argument of `names` that is set. */
export function requireExactlyOne<Name extends string>(
  args: Partial<Record<NoInfer<Name>, unknown>>,
  ...names: [Name, ...Name[]]
): Name {
  const [first, second] = names.filter((name) => (args[name] ?? null) !== null);
  if (first === undefined) throw new ProblemError(`${names[0]} is missing. Set one of ${names.join(", ")}.`);
  if (second !== undefined) throw bothSet(first, second);
  return first;
}

/** Validates an input that names an object. */
export function objectNameInput(
  scope: NamedComponent,
  argument: string,
  name: unknown,
): pulumi.Output<string> {
  return validateInput<unknown, string>(scope, name, (value) => validObjectName(argument, value));
}

/** Validates an input that names a namespace. */
export function namespaceInput(
  scope: NamedComponent,
  argument: string,
  name: unknown,
): pulumi.Output<string> {
  return validateInput<unknown, string>(scope, name, (value) => validNamespace(argument, value));
}

export function requiredInput(
  scope: NamedComponent,
  argument: string,
  input: pulumi.Input<string>,
): pulumi.Output<string> {
  return validateInput<string, string>(scope, input, (value) => requireValue(argument, value));
}

/** Validates a map of driver parameters and returns its string entries. */
export function validParameterMap(
  argument: string,
  value: unknown,
  limits: Parameters<typeof parametersProblem>[1],
): Record<string, string> {
  const problem = parametersProblem(value ?? {}, limits);
  if (problem !== undefined) throw new ProblemError(`${argument} ${problem}`);
  const parameters: Record<string, string> = {};
  for (const [key, text] of Object.entries(isRecord(value) ? value : {})) {
    if (typeof text === "string") parameters[key] = text;
  }
  return parameters;
}
