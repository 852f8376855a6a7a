import { runtime } from "@pulumi/pulumi";
import { Struct, type JavaScriptValue } from "google-protobuf/google/protobuf/struct_pb";
import { isRecord, mapValues } from "../util/values";
import { isComponentToken } from "./schema-types";
import { parseUrn } from "./urn";

/** Resource properties as the engine sends them, with secret wrappers. */
export type Properties = Record<string, unknown>;

export function fromStruct(struct: Struct | undefined): Properties {
  return withoutResources(struct?.toJavaScript() ?? {});
}

/**
 * Replaces a component of this package with its URN, and another resource with its id if it has one. The engine would
 * send the id of a component too, because YAML registers components like custom resources. That id is always unknown.
 */
function withoutResources(properties: Properties): Properties {
  const convert = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(convert);
    if (!isRecord(value)) return value;
    if (value[runtime.specialSigKey] !== runtime.specialResourceSig) return withoutResources(value);
    const { urn, id } = value;
    if (id === undefined || isComponentToken(parseUrn(String(urn)).type)) return urn;
    return id === "" ? runtime.unknownValue : id;
  };
  return mapValues(properties, convert);
}

/** Omits `undefined` properties, which a Struct cannot represent. */
export function toStruct(properties: Properties): Struct {
  return Struct.fromJavaScript(recordValue(properties));
}

function wireValue(value: unknown): JavaScriptValue {
  if (value === null || ["string", "number", "boolean"].includes(typeof value)) {
    return value as string | number | boolean | null;
  }
  if (Array.isArray(value)) return value.map((entry) => wireValue(entry ?? null));
  if (isRecord(value)) return recordValue(value);
  throw new TypeError(`a ${typeof value} is not a property value`);
}

function recordValue(properties: Properties): Record<string, JavaScriptValue> {
  return Object.fromEntries(
    Object.entries(properties)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => [key, wireValue(value)]),
  );
}
