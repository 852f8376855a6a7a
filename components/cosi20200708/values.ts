import type * as pulumi from "@pulumi/pulumi";
import type { AnonymousAccess } from "../../provider/contracts/contract";
import { derivedNameProblem } from "../../provider/models/cosi-2020-07/names";
import { isRecord } from "../../provider/util/values";
import {
  accessModeNames,
  readAccessMode,
  type PermittedNamespace,
} from "../../provider/models/cosi-2020-07/specs";
import type { ApiProtocol } from "../../provider/models/cosi-proposals/protocols";
import { validPrefix } from "../cosi-proposals/values";
import { validNamespace, ProblemError, quoted, invalidValue } from "../kubernetes/validation";

/** A namespace from which requests may bind to a Bucket. */
export interface PermittedNamespaceArgs {
  /** Name of the namespace. */
  name: pulumi.Input<string>;
  /**
   * UID of the namespace. A recreated namespace has a new UID.
   *
   * @default the UID of the live namespace when the Bucket is written
   */
  uid?: pulumi.Input<string>;
}

/** K07-040: returns the API's spelling of the mode. */
export function validAccessMode(argument: string, value: unknown): AnonymousAccess {
  const mode = readAccessMode(value ?? "private");
  if (mode !== undefined) return mode;
  throw invalidValue(argument, value, `one of ${quoted(accessModeNames)}`);
}

/** K07-052: `isDefaultBucketClass` is a boolean, and false by default. */
export function isDefaultClass(value: unknown): boolean {
  if (value === undefined || value === null) return false;
  if (typeof value === "boolean") return value;
  throw invalidValue("isDefaultBucketClass", value, "true or false");
}

/** K07-044: each permitted namespace has a name, and optionally a UID. */
export function validNamespaces(argument: string, value: unknown): PermittedNamespace[] {
  if (!Array.isArray(value)) throw invalidValue(argument, value, "a list of { name, uid? }");
  return value.map((entry: unknown, index) => validPermittedNamespace(`${argument}[${index}]`, entry));
}

function validPermittedNamespace(argument: string, entry: unknown): PermittedNamespace {
  if (!isRecord(entry)) throw invalidValue(argument, entry, "{ name, uid? }");
  const { uid = null } = entry;
  const name = validNamespace(`${argument}.name`, entry["name"]);
  if (uid === null || uid === "") return { name };
  if (typeof uid === "string") return { name, uid };
  throw invalidValue(`${argument}.uid`, uid, "the UID of the namespace, or remove it");
}

/** K07-022 to K07-024: a prefix that would give an invalid bucket name is rejected, never changed. */
export function validBucketPrefix(prefix: string | undefined, protocol: ApiProtocol): string {
  return protocol === "azureBlob"
    ? validPrefix(prefix, /^[a-z0-9][a-z0-9-]*$/, 'lower-case letters, digits and "-"')
    : validPrefix(prefix, /^[a-z0-9][a-z0-9.-]*$/, 'lower-case letters, digits, "-" and "."');
}

/** Validates the name of the cluster-scoped object that is derived from a request's name. */
export function requireDerivedName(name: string, derived: string): void {
  const problem = derivedNameProblem(derived);
  if (problem !== undefined) throw new ProblemError(`name is ${JSON.stringify(name)}, which ${problem}`);
}
