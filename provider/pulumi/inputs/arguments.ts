import type { DescribedClass, InputProblem, DescribedArguments } from "./described";
import { notesFor } from "./limits";
import { isMap, typeOfResource } from "./value-kinds";
import {
  wantedResource,
  isOmitted,
  publicNames,
  valueProblems,
  suggestName,
  wrongType,
} from "./value-problems";
import { ProgramError } from "../program-error";
import described from "./argument-types.json";
import { withCode } from "../../util/errors";

/**
 * Reports unknown names, wrong types and missing resources. Without type checking, a typo such as
 * `deletionpolicy` would be silently ignored. Outputs are validated later, once resolved.
 */
export function argumentsProblem(described: DescribedClass | undefined, args: unknown): string | undefined {
  return problemOf(described, args, valueProblems);
}

/**
 * Like {@link argumentsProblem}, but checks only names and resources, for classes that validate their own
 * values.
 */
export function namesProblem(described: DescribedClass | undefined, args: unknown): string | undefined {
  return problemOf(described, args, (name, value, type) => {
    if (type.resource !== undefined) return valueProblems(name, value, type);
    return typeOfResource(value) === undefined ? [] : valueProblems(name, value, type);
  });
}

function problemOf(
  described: DescribedClass | undefined,
  args: unknown,
  validate: typeof valueProblems,
): string | undefined {
  if (described === undefined) throw new Error("Missing argument schema");
  const { properties, required, otherNames } = described;
  const names = publicNames(described);
  if (!isMap(args)) {
    const { property, reason } = wrongType("args", args, `an object with ${names.join(", ")}`);
    return `${property} ${reason}`;
  }
  const problems = Object.entries(args)
    .filter(([name, value]) => !Object.hasOwn(properties, name) && !isOmitted(value))
    .map(([name]): InputProblem => ({
      property: name,
      reason: `is not a known argument. ${suggestName(name, names, otherNames, (one) => properties[one])}`,
    }));
  for (const [name, type] of Object.entries(properties)) {
    if (!isOmitted(args[name])) problems.push(...validate(name, args[name], type));
    else if (type.resource !== undefined && required.includes(name)) {
      problems.push({ property: name, reason: `is required and must be ${wantedResource(type)}` });
    }
  }
  if (problems.length === 0) return undefined;
  const text = problems.map(({ property, reason }) => `${property} ${reason}`).join("; ");
  const notes = notesFor(problems.map(({ property }) => property));
  return [text, ...notes].join(". ").replaceAll(/\?[;.] /g, "? ");
}

const types: DescribedArguments = described;

/**
 * Validates the arguments of a core resource.
 *
 * @throws RunError that lists every invalid argument.
 * @internal
 */
export function requireArguments(type: keyof typeof described, name: string, args: unknown): void {
  const problem = argumentsProblem(types[type], args);
  if (problem !== undefined)
    throw new ProgramError(withCode("InvalidArgument", `${type} ${name}: ${problem}`));
}
