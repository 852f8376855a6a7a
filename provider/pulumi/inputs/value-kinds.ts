import * as pulumi from "@pulumi/pulumi";
import { dynamicPrefix } from "../../util/type-token";
import { isRecord } from "../../util/values";
import { typeToken } from "../sdk-workarounds";

/** Names the type of a value without revealing its content. */
export function describeType(value: unknown): string {
  if (value === null || value === undefined) return "null";
  if (isUnresolved(value)) return "an output";
  if (Array.isArray(value)) return "a list";
  if (isMap(value)) return "a map";
  if (isRecord(value)) return describeResourceType(value) ?? "an asset or an archive";
  return typeof value === "string" ? "a string" : `a ${typeof value}`;
}

/** True for an output or a promise. */
export function isUnresolved(given: unknown): boolean {
  return pulumi.Output.isInstance(given) || given instanceof Promise;
}

/** True for an object that is not an output, asset, archive or resource. */
export function isMap(value: unknown): value is Record<string, unknown> {
  return (
    isRecord(value) &&
    !isUnresolved(value) &&
    !(pulumi.runtime.specialSigKey in value) &&
    typeOfResource(value) === undefined
  );
}

/** The type token, or `undefined` if the value is not a resource. */
export function typeOfResource(value: unknown): string | undefined {
  if (isUnresolved(value) || !pulumi.Resource.isInstance(value)) return undefined;
  return typeToken(value);
}

/** Converts one of this package's type tokens to its class name. Returns other tokens unchanged. */
export function className(token: string): string {
  const own = token.startsWith(dynamicPrefix) ? token.slice(dynamicPrefix.length) : token;
  return own.startsWith("cosi:") ? own.replaceAll(":", ".") : token;
}

function describeResourceType(value: unknown): string | undefined {
  const type = typeOfResource(value);
  return type === undefined ? undefined : `a resource (${className(type)})`;
}
