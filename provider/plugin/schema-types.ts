import type { ObjectType, ValueType } from "../pulumi/inputs/described";
import { CosiError } from "../util/errors";
import { mapValues } from "../util/values";
import schema from "./schema.json";

export interface SchemaType {
  /** The value cannot be an output. */
  readonly plain?: boolean;
  readonly secret?: boolean;
  readonly type?: string;
  readonly $ref?: string;
  readonly items?: SchemaType;
  readonly additionalProperties?: SchemaType;
}

/** An object type or an enum. */
export interface NamedType extends SchemaType {
  readonly properties?: Readonly<Record<string, SchemaType>>;
  readonly required?: readonly string[];
}

export interface DescribedResource {
  readonly isComponent?: boolean;
  readonly inputProperties: Readonly<Record<string, SchemaType>>;
  readonly requiredInputs: readonly string[];
  /** The outputs. */
  readonly properties?: Readonly<Record<string, SchemaType>>;
}

const types: Readonly<Record<string, NamedType>> = schema.types;
const resources: Readonly<Record<string, DescribedResource>> = schema.resources;

/** The input types of a resource such as `Bucket`. */
export function inputsOfResource(type: string): ObjectType {
  const found = resources[`cosi:index:${type}`];
  if (found === undefined) throw new Error(`the schema has no resource ${type}`);
  return { properties: mapValues(found.inputProperties, resolved), required: found.requiredInputs };
}

/** The names of the secret outputs of a resource such as `Bucket`. */
export function secretOutputsOf(type: string): string[] {
  const outputs = Object.entries(resources[`cosi:index:${type}`]?.properties ?? {});
  return outputs.filter(([, { secret }]) => secret === true).map(([name]) => name);
}

export function isComponentToken(token: string): boolean {
  return resources[token]?.isComponent === true;
}

/** Looks up a component by its type token. */
export function componentOfToken(token: string): DescribedResource {
  const found = resources[token];
  if (found?.isComponent === true) return found;
  const known = Object.keys(resources).filter(isComponentToken);
  throw new CosiError(
    "InvalidArgument",
    `Unknown component type ${JSON.stringify(token)}. Use one of ${known.join(", ")}.`,
  );
}

/** Follows `$ref`. A type from another schema accepts any value. */
export function namedType(type: SchemaType): NamedType {
  return type.$ref === undefined ? type : (types[type.$ref.replace(/^#\/types\//, "")] ?? {});
}

/** Inlines `$ref`. */
function resolved(given: SchemaType): ValueType {
  const { type, items, additionalProperties, properties, required } = namedType(given);
  return {
    ...(type === undefined ? {} : { type }),
    ...(items === undefined ? {} : { items: resolved(items) }),
    ...(additionalProperties === undefined ? {} : { additionalProperties: resolved(additionalProperties) }),
    ...(properties === undefined
      ? {}
      : { properties: mapValues(properties, resolved), required: required ?? [] }),
  };
}
