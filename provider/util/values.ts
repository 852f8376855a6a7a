import { createHash } from "node:crypto";

// Constants of Pulumi's protocol. The drivers load this file, and the SDK would double their start-up time.
export const unknownValue = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";
const specialSigKey = "4dabf18193072939515e22adb298388d";
const specialSecretSig = "1b47061264138c4ac30d75fd1eb44270";

/** True for Pulumi's unknown value, which only `check` and `diff` receive. */
export function isUnknown(value: unknown): value is typeof unknownValue {
  return value === unknownValue;
}

/** True if the value is unknown or holds an unknown one at any depth. */
export function containsUnknown(value: unknown): boolean {
  if (isUnknown(value)) return true;
  if (Array.isArray(value)) return value.some(containsUnknown);
  return isRecord(value) && Object.values(value).some(containsUnknown);
}

/** True for any object except an array. */
export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Reads a field of untrusted JSON. Here and in the next three functions, a missing or mistyped value is empty. */
export function readRecord(value: unknown): Record<string, unknown> {
  return isRecord(value) ? value : {};
}

export function readString(value: unknown): string {
  return typeof value === "string" ? value : "";
}

export function readList(value: unknown): unknown[] {
  return Array.isArray(value) ? value : [];
}

export function readStringMap(value: unknown): Record<string, string> {
  const entries = Object.entries(readRecord(value));
  return Object.fromEntries(
    entries.filter((entry): entry is [string, string] => typeof entry[1] === "string"),
  );
}

/** Normalizes a value that may be absent, a single item or a list. */
export function toList(value: unknown): readonly unknown[] {
  if (value === undefined) return [];
  return Array.isArray(value) ? value : [value];
}

/** Returns `undefined` for missing or invalid JSON. */
export function tryParseJson(text = ""): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Returns `undefined` for anything but a JSON object. */
export function tryParseRecord(text: string | undefined): Record<string, unknown> | undefined {
  const value = tryParseJson(text);
  return isRecord(value) ? value : undefined;
}

/** Decodes percent-encoding. Returns `undefined` if it is malformed. */
export function tryDecodeUri(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}

/** Converts each value of an object, and keeps its keys. */
export function mapValues<T, R>(
  record: Readonly<Record<string, T>>,
  map: (value: T, key: string) => R,
): Record<string, R> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]));
}

/** Drops `null` properties, which count as omitted. */
export function withoutNulls<T extends object>(properties: T): T {
  const result = { ...properties };
  for (const [key, value] of Object.entries(properties)) {
    if (value === null) Reflect.deleteProperty(result, key);
  }
  return result;
}

/** Deep equality that ignores key order and treats absent, `null` and `undefined` as equal. */
export function sameValue(left: unknown, right: unknown): boolean {
  return canonical(left) === canonical(right);
}

/**
 * Serializes a value with sorted keys and without nulls. Backend names are hashed from it, so the format must
 * not change.
 */
export function canonical(value: unknown): string {
  if (value === undefined || value === null) return "null";
  if (Array.isArray(value)) return `[${value.map(canonical).join(",")}]`;
  if (isRecord(value)) {
    const entries = Object.entries(value)
      .filter(([, entry]) => entry !== undefined && entry !== null)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, entry]) => `${JSON.stringify(key)}:${canonical(entry)}`);
    return `{${entries.join(",")}}`;
  }
  return JSON.stringify(value);
}

/**
 * Marks an output as secret from inside a provider, regardless of resource options. `null` is not wrapped. The
 * result keeps the value's type, because Pulumi unwraps it before passing it back.
 */
export function secretOutput<T>(value: T): T {
  if (value === null) return value;
  const marked: unknown = { [specialSigKey]: specialSecretSig, value };
  return marked as T;
}

/** True for a wrapper created by {@link secretOutput}. */
export function isSecretOutput(value: unknown): value is { readonly value?: unknown } {
  return isRecord(value) && value[specialSigKey] === specialSecretSig;
}

/** True if the value, or a part of it, is marked as secret. */
export function holdsSecret(value: unknown): boolean {
  if (isSecretOutput(value)) return true;
  if (Array.isArray(value)) return value.some(holdsSecret);
  return isRecord(value) && Object.values(value).some(holdsSecret);
}

/** Removes secret wrappers at any depth. */
export function plain(value: unknown): unknown {
  if (isSecretOutput(value)) return plain(value.value);
  if (Array.isArray(value)) return value.map(plain);
  return isRecord(value) ? plainProperties(value) : value;
}

/** {@link plain} for a resource's properties. */
export function plainProperties(properties: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return mapValues(properties, plain);
}

/**
 * Marks each value of a map as secret. Pulumi drops a marker on the whole map if the input of the same name has
 * no secret.
 */
export function secretValues(values: Record<string, string>): Record<string, string> {
  if (!isRecord(values)) return secretOutput(values);
  return mapValues(values, secretOutput);
}

/** A short map key for a possibly large value. Independent of property order. */
export function digest(value: unknown): string {
  return createHash("sha256").update(canonical(value)).digest("base64url");
}

/** A value that was read from a file often ends with a line break, or with the carriage return of one. */
export function withoutLineEnd(text: string): string {
  return text.replace(/\r\n$|[\r\n]$/, "");
}

/** Treats `null` and an empty string as absent. */
export function nonEmpty(value: string | null | undefined): string | undefined {
  return value === null || value === "" ? undefined : value;
}

/** The SHA-256 of a text in hexadecimal. @param length Keeps only that many digits. */
export function sha256(text: string, length?: number): string {
  return createHash("sha256").update(text).digest("hex").slice(0, length);
}
