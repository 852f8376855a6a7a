import { isSecretOutput, isUnknown, isRecord } from "../../util/values";
import type { InputProblem, ObjectType, ValueType } from "./described";
import { describeType, isMap, isUnresolved, className, typeOfResource } from "./value-kinds";
import { nearName } from "../../util/near-name";

/** Validates a value recursively. Problems include paths but never values. */
export function valueProblems(path: string, given: unknown, type: ValueType): InputProblem[] {
  if (type.resource !== undefined) return resourceProblems(path, given, type);
  // Outputs are validated once they resolve.
  if (isUnresolved(given)) return [];
  const value = unwrapSecret(given);
  if (isUnknown(value)) return [];
  const { items, additionalProperties, properties, required = [] } = type;
  if (properties !== undefined) return objectProblems(path, value, { properties, required });
  if (items !== undefined && Array.isArray(value)) {
    return value.flatMap((entry, index) => valueProblems(`${path}[${index}]`, entry, items));
  }
  if (additionalProperties !== undefined && isMap(value)) {
    return Object.entries(value)
      .filter(([, entry]) => entry !== undefined)
      .flatMap(([key, entry]) => valueProblems(pathTo(path, key), entry, additionalProperties));
  }
  const isPlain = items === undefined && additionalProperties === undefined;
  if (isPlain && (type.type === undefined || typeof value === type.type)) return [];
  return [wrongType(path, value, expectedType(type))];
}

function objectProblems(path: string, value: unknown, type: ObjectType): InputProblem[] {
  const names = publicNames(type);
  if (!isMap(value)) return [wrongType(path, value, `a map with ${names.join(", ")}`)];
  const unknownNames = Object.keys(value)
    .filter((name) => !isOmitted(value[name]) && !names.includes(name))
    .map((name) => ({
      property: pathTo(path, name),
      reason: `is not a known property. ${suggestName(name, names, {}, (one) => type.properties[one])}`,
    }));
  return [...unknownNames, ...propertyProblems(value, type, (name) => pathTo(path, name))];
}

export function propertyProblems(
  values: Readonly<Record<string, unknown>>,
  { properties, required }: ObjectType,
  path: (name: string) => string = (name) => name,
): InputProblem[] {
  return Object.entries(properties).flatMap(([name, type]) => {
    const value = values[name];
    if (!isOmitted(value)) return valueProblems(path(name), value, type);
    return required.includes(name)
      ? [{ property: path(name), reason: `is required and must be ${expectedType(type)}` }]
      : [];
  });
}

export function publicNames({ properties }: ObjectType): string[] {
  return Object.keys(properties).filter((name) => properties[name]?.isInternal !== true);
}

/**
 * Suggests a replacement for an unknown name.
 *
 * @param others Commonly mistaken names.
 * @param typeOf The type of a valid name. The unknown name may belong inside one, as `versioning` does in `settings`.
 */
export function suggestName(
  name: string,
  names: readonly string[],
  others: Readonly<Record<string, string>> = {},
  typeOf: (name: string) => { readonly properties?: object | undefined } | undefined = () => undefined,
): string {
  const parents = names.filter((parent) => Object.hasOwn(typeOf(parent)?.properties ?? {}, name));
  const nested =
    parents.length === 0 ? undefined : parents.map((parent) => `${parent}.${name}`).join('" or "');
  const suggestion = Object.hasOwn(others, name) ? others[name] : (nearName(name, names) ?? nested);
  return suggestion === undefined ? `Valid names: ${names.join(", ")}` : `Did you mean "${suggestion}"?`;
}

/** True for `undefined` and `null`, even inside a secret. */
export function isOmitted(given: unknown): boolean {
  if (isUnresolved(given)) return false;
  const value = unwrapSecret(given);
  return value === undefined || value === null;
}

/** Removes top-level secret wrappers only. */
export function unwrapSecret(value: unknown): unknown {
  return isSecretOutput(value) ? unwrapSecret(value.value) : value;
}

export function wrongType(property: string, value: unknown, expected: string): InputProblem {
  const isPlain = ["number", "boolean"].includes(typeof value);
  const hint = expected === "a string" && isPlain ? ". Put it in quotes" : "";
  return { property, reason: `must be ${expected}, not ${describeType(value)}${hint}` };
}

function expectedType(type: ValueType): string {
  const { type: name, items, additionalProperties, properties } = type;
  if (type.resource !== undefined) return wantedResource(type);
  if (items !== undefined) return "a list";
  if (additionalProperties !== undefined || properties !== undefined || name === "object") return "a map";
  if (name === "boolean") return "true or false";
  return name === undefined ? "a value" : name === "string" ? "a string" : `a ${name}`;
}

/** Appends a key in Pulumi's path syntax: `parameters.accessMode`, `parameters["a b"]`. */
export function pathTo(path: string, key: string): string {
  return /^[A-Za-z_$][\w$]*$/.test(key) ? `${path}.${key}` : `${path}[${JSON.stringify(key)}]`;
}

function resourceProblems(
  property: string,
  value: unknown,
  { resource = [], parts = [] }: ValueType,
): InputProblem[] {
  const isOne = resource.includes(typeOfResource(value) ?? "");
  const hasParts = parts.length > 0 && isRecord(value) && parts.every((part) => part in value);
  if (isOne || hasParts) return [];
  const expected = wantedResource({ resource });
  const advice = resourceAdvice(property, typeOfResource(value));
  return [{ property, reason: `must be ${expected}, not ${describeType(value)}. ${advice}` }];
}

/** @param given The type of the value, if that is a resource. */
function resourceAdvice(property: string, given: string | undefined): string {
  if (given === undefined) return "Pass the resource itself";
  return property === "bucket" && given === "cosi:objectstorage:BucketClaim"
    ? "The keys of a BucketClaim need a BucketAccessClass, so declare a cosi.objectstorage.BucketAccess instead"
    : "Pass a resource of the expected type";
}

/** Names the accepted resources: `a cosi.objectstorage.BucketClass`. */
export function wantedResource({ resource = [] }: ValueType): string {
  return resource.map((token) => `a ${className(token)}`).join(" or ");
}
