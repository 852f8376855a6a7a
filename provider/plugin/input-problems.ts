import { isSecretOutput, mapValues, plain, sameValue, withoutNulls } from "../util/values";
import type { InputProblem, ObjectType } from "../pulumi/inputs/described";
import { isMap } from "../pulumi/inputs/value-kinds";
import { isOmitted, propertyProblems, suggestName } from "../pulumi/inputs/value-problems";
import type { ResourceKind } from "./kind";
import type { Properties } from "./properties";
import { referenceProblems } from "./references";
import { inputsOfResource } from "./schema-types";
import { additionalBucketProblems } from "./kinds/additional-buckets";

/**
 * Validates inputs against the schema, for languages without type checking.
 *
 * @param olds The stored inputs. Internal values that `ignoreChanges` copied from them are accepted.
 */
export function inputProblems(kind: ResourceKind, olds: Properties, news: Properties): InputProblem[] {
  const { type, references, alternativeNames, providerInputs } = kind;
  const inputs = inputsOfResource(type);
  const { required } = inputs;
  const names = Object.keys(inputs.properties);
  const isKept = (name: string): boolean =>
    (name.startsWith("__") || providerInputs.includes(name)) &&
    sameValue(plain(olds[name]), plain(news[name]));
  const unknownNames = Object.keys(news)
    .filter((name) => !names.includes(name) && !isOmitted(news[name]) && !isKept(name))
    .map((name) => ({
      property: name,
      reason: `is not an input of cosi:${type}: ${suggestName(name, names, alternativeNames, (one) => inputs.properties[one])}`,
    }));
  const ofReferences = Object.entries(references).flatMap(([name, reference]) =>
    required.includes(name) || !isOmitted(news[name]) ? referenceProblems(name, news[name], reference) : [],
  );
  return [
    ...unknownNames,
    ...ofReferences,
    ...additionalBucketProblems(news),
    ...propertyProblems(news, valuesOf(inputs, references)),
  ];
}

/** Removes the `null` members of object inputs, which count as omitted. */
export function withoutNullMembers({ type }: ResourceKind, inputs: Properties): Properties {
  const { properties } = inputsOfResource(type);
  return mapValues(inputs, (value, name) => {
    const hasMembers = properties[name]?.properties !== undefined;
    return hasMembers ? withoutNullEntries(value) : value;
  });
}

function withoutNullEntries(value: unknown): unknown {
  if (isSecretOutput(value)) return { ...value, value: withoutNullEntries(value.value) };
  return isMap(value) ? withoutNulls(value) : value;
}

/** Excludes references, which are untyped in the schema. */
function valuesOf({ properties, required }: ObjectType, references: ResourceKind["references"]): ObjectType {
  const values = Object.entries(properties).filter(([name]) => !(name in references));
  return {
    properties: Object.fromEntries(values),
    required: required.filter((name) => !(name in references)),
  };
}
