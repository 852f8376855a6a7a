import type { ObjectType, ValueType } from "../pulumi/inputs/described";
import schema from "./schema.json";

interface SchemaType {
  readonly type?: string;
  readonly $ref?: string;
  readonly items?: SchemaType;
  readonly additionalProperties?: SchemaType;
}

/** An object type or an enum. */
interface NamedType extends SchemaType {
  readonly properties?: Readonly<Record<string, SchemaType>>;
  readonly required?: readonly string[];
}

interface DescribedResource {
  readonly inputProperties: Readonly<Record<string, SchemaType>>;
  readonly requiredInputs: readonly string[];
}

const types: Readonly<Record<string, NamedType>> = schema.types;
const resources: Readonly<Record<string, DescribedResource>> = schema.resources;

/** The input types of a resource such as `Bucket`. */
export function inputsOfResource(type: string): ObjectType {
  const found = resources[`cosi:index:${type}`];
  if (found === undefined) throw new Error(`the schema has no resource ${type}`);
  return { properties: resolveAll(found.inputProperties), required: found.requiredInputs };
}

/** Inlines `$ref`. A type from another schema accepts any value. */
function resolved({ $ref, ...own }: NamedType): ValueType {
  if ($ref !== undefined) {
    const named = types[$ref.replace(/^#\/types\//, "")];
    return named === undefined ? {} : resolved(named);
  }
  const { type, items, additionalProperties, properties, required } = own;
  return {
    ...(type === undefined ? {} : { type }),
    ...(items === undefined ? {} : { items: resolved(items) }),
    ...(additionalProperties === undefined ? {} : { additionalProperties: resolved(additionalProperties) }),
    ...(properties === undefined ? {} : { properties: resolveAll(properties), required: required ?? [] }),
  };
}

function resolveAll(properties: Readonly<Record<string, SchemaType>>): Record<string, ValueType> {
  return Object.fromEntries(Object.entries(properties).map(([name, type]) => [name, resolved(type)]));
}
