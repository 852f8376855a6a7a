import type { CheckFailures } from "../../pulumi/check-failures";
import type { RunContext } from "../../run/context";
import { isAppAccessUrn, isAppBucketUrn } from "../../util/type-token";
import { readRecord } from "../../util/values";
import { recordedUnsupported } from "../driver/capabilities";
import type { AccessInputs } from "./inputs";

/**
 * True if the parameter comes from a component's typed `accessMode`. A driver that ignored it would issue a key with
 * more rights than the program declares. Elsewhere, parameters mean whatever the driver defines.
 */
export function promisesAccessMode({ parent, parameters }: AccessInputs): boolean {
  return "accessMode" in readRecord(parameters) && (isAppBucketUrn(parent) || isAppAccessUrn(parent));
}

/** Rejects the mode in the preview if the driver's capabilities are known. The grant checks them again. */
export function checkAccessMode(ctx: RunContext, failures: CheckFailures, inputs: AccessInputs): void {
  const problem = promisesAccessMode(inputs)
    ? recordedUnsupported(ctx, inputs.driver, ["accessMode"])
    : undefined;
  if (problem !== undefined) failures.add("", problem, "UnsupportedFeature");
}
