import { traitsOf } from "../traits";
import { isUnknown, containsUnknown, isRecord } from "../../util/values";
import type { ContractName } from "../contract";

/** Largest string field of the contract, in UTF-8 bytes. Source: COSI specification, Size Limits. */
export const maximumStringBytes = 128;

/** Largest map field of the contract, in UTF-8 bytes of all keys and values. Source: COSI specification, Size Limits. */
export const maximumMapBytes = 4096;

export function mapBytes(entries: Iterable<readonly [string, string]>): number {
  let bytes = 0;
  for (const [key, value] of entries) bytes += Buffer.byteLength(key) + Buffer.byteLength(value);
  return bytes;
}

export interface DriverLimits {
  contract?: ContractName;
  largeFields?: boolean;
}

export function hasNoLimits({ contract, largeFields }: DriverLimits): boolean {
  return largeFields === true || traitsOf(contract)?.limitsFields === false;
}

/** Returns why a string is too large, or `undefined`. Passes if the limits are unknown in a preview. */
export function stringSizeProblem(text: string, driver: DriverLimits): string | undefined {
  if (hasNoLimits(driver) || isUnknown(driver.largeFields) || isUnknown(driver.contract)) return undefined;
  const bytes = Buffer.byteLength(text);
  if (bytes <= maximumStringBytes) return undefined;
  return `has ${bytes} bytes, but the contract allows ${maximumStringBytes}. Shorten ${JSON.stringify(text)}`;
}

/** Returns why a map is too large, or `undefined`. Passes if the limits are unknown in a preview. */
export function mapSizeProblem(
  map: Readonly<Record<string, string>>,
  driver: DriverLimits,
): string | undefined {
  if (hasNoLimits(driver) || isUnknown(driver.largeFields) || isUnknown(driver.contract)) return undefined;
  const bytes = mapBytes(Object.entries(map));
  if (bytes <= maximumMapBytes) return undefined;
  return (
    `has ${bytes} bytes in its keys and values, but the contract allows ${maximumMapBytes}. Shorten it, or set ` +
    "largeFields on the Driver if the driver supports larger fields"
  );
}

/** Returns why parameters are invalid, or `undefined`. Values can be secret and are never quoted. */
export function parametersProblem(parameters: unknown, driver: DriverLimits): string | undefined {
  if (containsUnknown(parameters)) return undefined;
  if (!isRecord(parameters)) return "must be a map of strings";
  const texts: Record<string, string> = {};
  for (const [key, value] of Object.entries(parameters)) {
    if (typeof value !== "string") {
      return `has a value that is not a string at the key ${JSON.stringify(key)}. Quote the value`;
    }
    texts[key] = value;
  }
  return mapSizeProblem(texts, driver);
}
