import * as pulumi from "@pulumi/pulumi";
import type { AccessMode } from "../../provider/contracts/contract";
import { anyNaming } from "../../provider/contracts/driver-name";
import { identifierFields, type BucketCase } from "../../provider/models/cosi-2020-02/specs";
import {
  bucketNameField,
  readProtocol,
  type ApiProtocol,
} from "../../provider/models/cosi-proposals/protocols";
import type { Driver } from "../../provider/resources/driver/driver";
import { isRecord, readList } from "../../provider/util/values";
import type { DriverRules } from "../cosi-proposals/driver-name";
import { signatureVersions } from "../cosi-proposals/values";
import {
  describeValue,
  invalidValue,
  namespaceInput,
  objectNameInput,
  oneOf,
  ProblemError,
  requireOneOf,
  validParameterMap,
} from "../kubernetes/validation";
import type { Scope } from "./installation";

/** K02-052: empty means `rw`. */
export function validAccessMode(argument: string, value: unknown): AccessMode {
  return (value ?? "") === "" ? "rw" : oneOf(argument, value, ["ro", "wo", "rw"]);
}

/** K02-051: unknown protocol names are allowed. */
export function validProtocolList(argument: string, value: unknown): string[] {
  const entries = readList(value);
  const names = entries.filter((entry) => typeof entry === "string").filter((entry) => entry !== "");
  if (names.length > 0 && names.length === entries.length) return names;
  throw invalidValue(argument, value, 'a list of at least one name, such as "s3", "gcs" or "azureBlob"');
}

/** K02-056, K02-058: `bucketIdentifier` and `parameters` map strings to strings. */
export function validStringMap(argument: string, value: unknown): Record<string, string> {
  return validParameterMap(argument, value, { contract: "cosi-2020-02" });
}

/** K02-026: the time to wait for a Secret's name to become free must be positive. */
export function validSeconds(argument: string, value: unknown): number {
  if (typeof value === "number" && Number.isFinite(value) && value > 0) return value;
  throw invalidValue(argument, value, "a number of seconds above 0");
}

/** Identifies the driver of a class by resource, by name, or both. A static class needs neither. */
export interface ProvisionerArgs {
  /**
   * The driver, with contract `cosi-2020-02`. Its `driverName` is the provisioner.
   *
   * @default none: each Bucket sets `driver`, unless the class is static
   */
  driver?: Driver;
  /**
   * Name of the driver.
   *
   * @default the `driverName` of `driver`; a static class needs none
   */
  provisioner?: pulumi.Input<string>;
}

export const driverRules: DriverRules = { contract: "cosi-2020-02", naming: anyNaming };

/** An existing Secret. */
export interface SecretReferenceArgs {
  /** Name of the Secret. */
  name: pulumi.Input<string>;
  /** Namespace of the Secret. */
  namespace: pulumi.Input<string>;
}

/** A validated Secret reference whose fields become known separately. */
export interface NamedSecret {
  readonly namespace: pulumi.Output<string>;
  readonly name: pulumi.Output<string>;
}

export function hasSecretRef(value: unknown): boolean {
  if (value === undefined || value === null) return false;
  if (isRecord(value) && !(value instanceof Promise)) return true;
  const found = value instanceof Promise ? "is a promise" : describeValue(value);
  throw new ProblemError(`secretRef ${found}. Use { name, namespace }, whose values can be outputs.`);
}

/** K02-057: both parts are required. */
export function validSecretRef(scope: Scope, { name, namespace }: SecretReferenceArgs): NamedSecret {
  return {
    namespace: namespaceInput(scope, "secretRef.namespace", namespace),
    name: objectNameInput(scope, "secretRef.name", name),
  };
}

/** K02-055: `undefined` if absent or empty. It decides which resources are created, so it cannot be an output. */
export function plainIdentifier(value: unknown): Record<string, unknown> | undefined {
  if (value === undefined || value === null) return undefined;
  if (pulumi.Output.isInstance(value) || value instanceof Promise) {
    throw new ProblemError("bucketIdentifier is an output. Use a plain object, whose values can be outputs.");
  }
  if (!isRecord(value)) throw invalidValue("bucketIdentifier", value, "a map of strings");
  const entries = Object.entries(value).filter(([, entry]) => entry !== undefined && entry !== null);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** A `bucketIdentifier` with the class fields that it must agree with. */
export interface IdentifiedClass {
  readonly value: unknown;
  readonly bucketCase: BucketCase;
  readonly supportedProtocols: readonly string[];
  readonly parameters: Readonly<Record<string, string>>;
}

/** K02-056: the keys are the field names of a protocol, and an existing bucket needs its name among them. */
export function validIdentifier({
  value,
  bucketCase,
  supportedProtocols,
  parameters,
}: IdentifiedClass): Record<string, string> {
  const identifier = validStringMap("bucketIdentifier", value);
  const protocols = supportedProtocols.flatMap((name) => readProtocol(name) ?? []);
  if (bucketCase === "brownfield") {
    const fields = [...new Set(protocols.map(bucketNameField))];
    if (!fields.some((field) => (identifier[field] ?? "") !== "")) {
      throw new ProblemError(
        `bucketIdentifier has no ${fields.join(" or ") || "bucketName or containerName"}. Add the bucket's name in the backend.`,
      );
    }
  }
  if (protocols.includes("s3")) {
    requireOneOf("bucketIdentifier.signatureVersion", identifier["signatureVersion"], signatureVersions);
  }
  const both = duplicateKey(identifier, parameters, protocols);
  if (both !== undefined) {
    throw new ProblemError(
      `bucketIdentifier and parameters both have ${JSON.stringify(both)}. Remove one of them.`,
    );
  }
  return identifier;
}

/** Finds an identifier key that is sent as a parameter and collides with one of `parameters`. */
export function duplicateKey(
  identifier: Readonly<Record<string, string>>,
  parameters: Readonly<Record<string, string>>,
  protocols: readonly ApiProtocol[],
): string | undefined {
  const fields = protocols.flatMap((protocol) => identifierFields[protocol]);
  return Object.keys(identifier).find((key) => !fields.includes(key) && key in parameters);
}
