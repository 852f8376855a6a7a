import { Struct, type JavaScriptValue } from "google-protobuf/google/protobuf/struct_pb";
import { isRecord } from "../util/values";

/** Resource properties as the engine sends them, with secret wrappers. */
export type Properties = Record<string, unknown>;

export function fromStruct(struct: Struct | undefined): Properties {
  return struct?.toJavaScript() ?? {};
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
