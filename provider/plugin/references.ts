import * as pulumi from "@pulumi/pulumi";
import { holdsSecret, isRecord, isSecretOutput, isUnknown, mapValues, plainProperties } from "../util/values";
import type { InputProblem, ObjectType, ValueType } from "../pulumi/inputs/described";
import { isMap } from "../pulumi/inputs/value-kinds";
import { isOmitted, propertyProblems, unwrapSecret } from "../pulumi/inputs/value-problems";
import { inputsOfResource } from "./schema-types";
import { isEmptyMap, lostSecretPaths } from "./lost-secrets";
import type { Properties } from "./properties";
import { secret } from "./secrets";

/** The expected shape of an input that takes a `reference` output. */
export interface ReferenceType {
  /** The referenced resource's type in YAML. */
  readonly of: string;
  /** The validated fields. Other versions of the package may add more. */
  readonly fields: ObjectType;
  /** Nested references. */
  readonly within: Readonly<Record<string, ReferenceType>>;
}

const text: ValueType = { type: "string" };
const map: ValueType = { additionalProperties: {} };

export const driverReference: ReferenceType = {
  of: "cosi:Driver",
  fields: {
    properties: {
      ...inputsOfResource("Driver").properties,
      seed: text,
      ownerSeed: text,
      secretCommand: { type: "boolean" },
    },
    required: ["contract", "driverName", "seed"],
  },
  within: {},
};

/** The reference of a bucket or deployment. Its `id` and `info` outputs can be missing. */
export function bucketReference(of: string, id: string, info: string): ReferenceType {
  return {
    of,
    fields: { properties: { name: text, [id]: text, [info]: map }, required: ["name"] },
    within: { driver: driverReference },
  };
}

/** Validates an input that takes a reference. */
export function referenceProblems(property: string, given: unknown, type: ReferenceType): InputProblem[] {
  const value = unwrapSecret(given);
  const fix = `Pass the reference output of a ${type.of}.`;
  if (isOmitted(value)) return [{ property, reason: `is required. ${fix}` }];
  if (isUnknown(value)) return [];
  if (!isMap(value)) return [{ property, reason: `is not a reference. ${fix}` }];
  const lost = lostParts(property, value, type);
  if (lost.length > 0) return [{ property, reason: describeLoss(lost, type) }];
  const path = (name: string): string => `${property}.${name}`;
  const wrong = propertyProblems(value, type.fields, path);
  const inner = Object.entries(type.within).flatMap(([name, other]) =>
    referenceProblems(path(name), value[name], other),
  );
  const problems = [...wrong, ...inner];
  return problems.length === 0
    ? []
    : [{ property, reason: `is not a reference: ${describeProblems(problems)}. ${fix}` }];
}

function lostParts(property: string, given: unknown, type: ReferenceType): string[] {
  const value = unwrapSecret(given);
  if (!isMap(value)) return [];
  if (isEmptyMap(value)) return [property];
  const inner = Object.entries(type.within).flatMap(([name, other]) =>
    lostParts(`${property}.${name}`, value[name], other),
  );
  return [...lostSecretPaths(property, value, type.fields), ...inner];
}

function describeLoss(lost: readonly string[], { of }: ReferenceType): string {
  const empty = lost.map((part) => `${part} is empty`).join(", ");
  return (
    `lacks its secret fields (${empty}), because an earlier version of pulumi-cosi wrote it. Run pulumi up ` +
    `without --target or --exclude in the stack of the ${of}, then pass its reference output unchanged.`
  );
}

function describeProblems(problems: readonly InputProblem[]): string {
  return problems.map(({ property, reason }) => `${property} ${reason}`).join("; ");
}

/** A placeholder that passes validation. In a first preview, SDKs send a partly unknown reference as wholly unknown. */
export function unknownDriver(contract: string = pulumi.runtime.unknownValue): Record<string, unknown> {
  const unknown = pulumi.runtime.unknownValue;
  return {
    endpoint: unknown,
    command: unknown,
    environment: unknown,
    contract,
    largeFields: true,
    driverName: unknown,
    seed: unknown,
  };
}

/** Recognizes {@link unknownDriver}, even after `check` has added values from the state. */
export function isUnknownDriver(driver: unknown): boolean {
  return isRecord(driver) && isUnknown(driver["endpoint"]) && isUnknown(driver["command"]);
}

type Path = readonly (string | number)[];

/** Lists the paths of the secrets in a packed reference. */
const partsKey = "secretParts";

/**
 * Packs the `reference` output. If any field is secret, the whole reference becomes secret, because Pulumi YAML
 * replaces secrets nested in an untyped output with `{}`.
 */
export function packReference(parts: Properties): unknown {
  const secrets = secretsIn(parts);
  return secrets.length === 0 ? parts : secret({ ...plainProperties(parts), [partsKey]: secrets });
}

/** False for a reference with nested secrets, which earlier versions stored. */
export function isPacked(reference: unknown): boolean {
  return !holdsSecret(unwrapSecret(reference));
}

/**
 * Reverses {@link packReference}, so that previews show the fields that are not secret. A reference that the program
 * marked as secret remains so.
 */
export function unpackReference(given: unknown, { within }: Pick<ReferenceType, "within">): unknown {
  const value = unwrapSecret(given);
  if (!isMap(value)) return given;
  const { [partsKey]: secrets, ...fields } = value;
  const inner = mapValues(fields, (field, name) => {
    const type = within[name];
    return type === undefined ? field : unpackReference(field, type);
  });
  if (arePaths(secrets)) return secrets.reduce(markedAt, inner);
  return isSecretOutput(given) ? secret(inner) : inner;
}

function secretsIn(value: unknown): Path[] {
  if (isSecretOutput(value)) return [[]];
  if (Array.isArray(value)) return value.flatMap((entry, index) => below(index, entry));
  return isRecord(value) ? Object.entries(value).flatMap(([key, entry]) => below(key, entry)) : [];
}

function below(key: string | number, value: unknown): Path[] {
  return secretsIn(value).map((path) => [key, ...path]);
}

function markedAt(value: unknown, [key, ...rest]: Path): unknown {
  if (key === undefined) return secret(value);
  if (Array.isArray(value)) {
    return value.map((entry: unknown, index) => (index === key ? markedAt(entry, rest) : entry));
  }
  return isRecord(value) && Object.hasOwn(value, key)
    ? { ...value, [key]: markedAt(value[key], rest) }
    : value;
}

function arePaths(value: unknown): value is Path[] {
  return (
    Array.isArray(value) &&
    value.every(
      (path) => Array.isArray(path) && path.every((key) => ["string", "number"].includes(typeof key)),
    )
  );
}
