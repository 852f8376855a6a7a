import { accessModes } from "../contract";

/**
 * Validates the parameter `accessMode` for a contract whose grants have fields for it. Another value would not limit the
 * key. The value is not quoted, because parameters can be secret.
 */
export function accessModeProblem(mode: string): string | undefined {
  return accessModes.some((known) => known === mode)
    ? undefined
    : 'has an accessMode that the contract cannot request. Use "ro", "wo" or "rw".';
}
