// Translates the inputs of an app component's children back to the arguments that the program has.
import { rightDefinitions, rightsParameters } from "../../provider/contracts/extension/key-rights";
import { isAppAccessUrn, isAppBucketUrn, isAppDatabaseUrn } from "../../provider/util/type-token";
import type { PlannedStep } from "./preview";

/** The default of the bundled drivers. */
export const defaultMode = "rw";

const databaseModes: Readonly<Record<string, string>> = { readonly: "ro", readwrite: "rw" };

export function isOfAppComponent({ before, after }: PlannedStep): boolean {
  const parent = (after ?? before)?.links.parent;
  return [isAppBucketUrn, isAppAccessUrn, isAppDatabaseUrn].some((isKind) => isKind(parent));
}

/** The argument that sets a parameter of an access. */
export function writtenName(step: PlannedStep, key: string): string {
  return key === "mode" && isOfAppComponent(step) ? "accessMode" : key;
}

/** The value of that argument. An app component sends no parameter for a default, even if the program writes it out. */
export function writtenValue(step: PlannedStep, key: string, value: string | undefined): string {
  if (!isOfAppComponent(step)) return value ?? "unset";
  if (value !== undefined) return key === "mode" ? (databaseModes[value] ?? value) : value;
  const right = rightsParameters.find((name) => name === key);
  if (right !== undefined) return rightDefinitions[right].unset || "unset";
  return key === "accessMode" ? defaultMode : "unset";
}
