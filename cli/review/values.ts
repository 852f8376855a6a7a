import { isRecord, isSecretOutput } from "../../provider/util/values";
import type { PlannedState } from "./preview";

/** Placeholders for unknown values. */
const unknownTexts = ["04da6b54-80e4-46f7-96ec-b56ff0331ba9", "[unknown]"];

export function isUnknown(value: unknown): boolean {
  return typeof value === "string" && unknownTexts.includes(value);
}

/** True for a secret or unknown value. */
export function isHidden(value: unknown): boolean {
  return value === "[secret]" || isSecretOutput(value) || isUnknown(value);
}

export function containsHidden(value: unknown): boolean {
  if (isHidden(value)) return true;
  if (Array.isArray(value)) return value.some(containsHidden);
  return isRecord(value) && Object.values(value).some(containsHidden);
}

/** Returns the value if it is a visible, non-empty string. */
export function readable(value: unknown): string | undefined {
  return typeof value === "string" && value !== "" && !isHidden(value) ? value : undefined;
}

function textOf(state: PlannedState | undefined, ...names: readonly string[]): string | undefined {
  for (const from of [state?.outputs, state?.inputs]) {
    for (const name of names) {
      const value = from?.[name];
      if (typeof value === "string" && value !== "") return value;
    }
  }
  return undefined;
}

/** Returns the first of the named properties that is a visible string. Outputs take precedence. */
export function readableText(
  state: PlannedState | undefined,
  ...names: readonly string[]
): string | undefined {
  return names.map((name) => readable(textOf(state, name))).find((text) => text !== undefined);
}

export function knownProperties({
  inputs,
  outputs,
}: Pick<PlannedState, "inputs" | "outputs">): PlannedState["inputs"] {
  return { ...inputs, ...outputs };
}

/** Reads a dotted path. If an enclosing value is hidden, returns that value. */
export function hiddenOrValue(properties: unknown, path: string): unknown {
  return path.split(".").reduce((value, key) => {
    if (isHidden(value)) return value;
    return isRecord(value) ? (value[key] ?? undefined) : undefined;
  }, properties);
}
