import { containsUnknown, isRecord } from "../../util/values";
import { mapSizeProblem, type DriverLimits } from "./limits";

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
