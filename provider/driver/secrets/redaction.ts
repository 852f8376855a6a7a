import * as fs from "node:fs";
import * as path from "node:path";
import {
  createFileRegistry,
  fromBinary,
  getOption,
  toJson,
  type DescExtension,
  type DescField,
  type DescMessage,
  type FileRegistry,
  type JsonValue,
} from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import type { ContractName } from "../../contracts/contract";
import { contractOf } from "../../contracts/registry";
import { isAddressKey } from "../../contracts/credentials/masking";
import { secretsWithin } from "../../util/secrets/address-password";
import { errorText } from "../../util/error-text";
import { isRecord, mapValues } from "../../util/values";
import { requireWireTypes } from "./wire-types";
import { CosiError } from "../../util/errors";

const registries = new Map<string, FileRegistry>();

/** The contract's descriptors, with the options of its .proto. */
function registryOf(descriptors: string): FileRegistry {
  const known = registries.get(descriptors);
  if (known !== undefined) return known;
  const image = path.join(__dirname, "..", "..", "..", "gen", descriptors, "image.binpb");
  const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, readImage(image)));
  registries.set(descriptors, registry);
  return registry;
}

function readImage(file: string): Uint8Array {
  try {
    return fs.readFileSync(file);
  } catch (error) {
    throw new CosiError(
      "IncompleteInstallation",
      `pulumi-cosi is not completely installed: ${errorText(error)}. Run npm ci.`,
      { cause: error },
    );
  }
}

const secretOptions = ["cosi_secret", "deployment_secret"];

/** Contracts mark either fields or messages as secret. Those that mark messages use `debug_redact` for maps. */
function isSecret(registry: FileRegistry, subject: DescField | DescMessage): boolean {
  const { file } = subject.kind === "field" ? subject.parent : subject;
  const options = secretOptions.map((name) => registry.getExtension(`${file.proto.package}.${name}`));
  if (subject.kind === "message") {
    return options.some(
      (option) => isOptionOf(option, "MessageOptions") && getOption(subject, option) === true,
    );
  }
  if (subject.proto.options?.debugRedact === true) return true;
  return options.some((option) => isOptionOf(option, "FieldOptions") && getOption(subject, option) === true);
}

function isOptionOf(option: DescExtension | undefined, kind: string): option is DescExtension {
  return option?.extendee.typeName === `google.protobuf.${kind}`;
}

/** A message that is safe to log, and the secrets removed from it. */
export interface Redacted {
  readonly json: JsonValue;
  /** Excludes addresses, but includes passwords and tokens embedded in them. */
  readonly secrets: readonly string[];
}

/** @throws Error if the bytes are malformed. */
export type Redactor = (bytes: Uint8Array) => Redacted;

/**
 * Creates a redactor from the options in the contract's .proto file, the only definition of which fields are
 * secret.
 *
 * @param messageName Full protobuf name, such as `cosi.v1alpha1.DriverGrantBucketAccessResponse`.
 * @throws CosiError if the descriptors are not installed.
 */
export function redactorOf(contract: ContractName, messageName: string): Redactor {
  const isExtension = messageName.startsWith("pulumicosi.extension.v1.");
  const registry = registryOf(isExtension ? "extension.v1" : contractOf(contract).descriptors);
  const message = registry.getMessage(messageName);
  if (message === undefined) throw new Error(`the contract ${contract} has no message ${messageName}`);
  return (bytes) => {
    const secrets: string[] = [];
    requireWireTypes(message, bytes);
    const json = redactMessage(registry, message, toJson(message, fromBinary(message, bytes)), secrets);
    return { json, secrets };
  };
}

export function redact(contract: ContractName, messageName: string, bytes: Uint8Array): Redacted {
  return redactorOf(contract, messageName)(bytes);
}

function redactMessage(
  registry: FileRegistry,
  message: DescMessage,
  json: JsonValue,
  secrets: string[],
): JsonValue {
  if (isSecret(registry, message)) {
    collectStrings(json, secrets);
    return "[secret]";
  }
  if (!isRecord(json)) return json;
  const result = { ...json };
  for (const field of message.fields) {
    const value = result[field.jsonName];
    if (value === undefined) continue;
    if (isSecret(registry, field)) {
      // A message under `debug_redact` only may hold secrets. Masking all its strings would garble other output.
      const isMixed =
        field.fieldKind !== "map" && field.message !== undefined && field.proto.options?.debugRedact === true;
      if (!isMixed) collectStrings(value, secrets);
      result[field.jsonName] = "[secret]";
    } else {
      result[field.jsonName] = redactField(registry, field, value, secrets);
    }
  }
  return result;
}

function redactField(
  registry: FileRegistry,
  field: DescField,
  value: JsonValue,
  secrets: string[],
): JsonValue {
  const inner = field.message;
  if (inner === undefined) {
    if (field.fieldKind === "map" && isRecord(value)) {
      for (const entry of Object.values(value)) collectWithin(entry, secrets);
    }
    return value;
  }
  if (field.fieldKind === "list" && Array.isArray(value)) {
    return value.map((entry) => redactMessage(registry, inner, entry, secrets));
  }
  if (field.fieldKind === "map" && isRecord(value)) {
    return mapValues(value, (entry) => redactMessage(registry, inner, entry, secrets));
  }
  return redactMessage(registry, inner, value, secrets);
}

/**
 * Collects the strings of a secret value. Under an address key, only embedded passwords count. That exception does
 * not extend to nested maps or lists, whose names the driver chooses.
 */
function collectStrings(value: JsonValue, into: string[], key = ""): void {
  if (typeof value === "string") into.push(...(isAddressKey(key) ? [] : [value]), ...secretsWithin(value));
  else if (Array.isArray(value)) for (const entry of value) collectStrings(entry, into);
  else if (isRecord(value)) {
    for (const [name, entry] of Object.entries(value)) collectStrings(entry, into, name);
  }
}

/** Collects passwords and tokens embedded in a non-secret value. */
function collectWithin(value: unknown, into: string[]): void {
  if (typeof value === "string") into.push(...secretsWithin(value));
}

/** The public values of a message: names, ids, addresses and `cosi.io/` entries. */
export function namesIn({ json }: Redacted): string[] {
  const fields = Object.values(isRecord(json) ? json : {});
  const added = fields.flatMap((field) =>
    Object.entries(isRecord(field) ? field : {}).flatMap(([key, value]) =>
      key.startsWith("cosi.io/") || isAddressKey(key) ? [value] : [],
    ),
  );
  return [...fields, ...added].filter((value) => typeof value === "string");
}
