import type { BucketInputs, CheckedInputs } from "./state";
import { generatedName } from "../shared-plan";

/** Changing one of the hashed inputs replaces the bucket. */
export function computeBucketName(inputs: BucketInputs): string {
  const { parent, driver, parameters, protocol, accessMode } = inputs;
  return generatedName(inputs, { parent, driverName: driver.driverName, parameters, protocol, accessMode });
}

/** True if the name was generated or contains a claim's UID, so that nobody else can have used it. */
export function hasUniqueName(inputs: CheckedInputs): boolean {
  const { name, objects } = inputs;
  if (objects !== undefined) return objects.claim !== null && name.includes(objects.claim.uid);
  // Recomputing is only a fallback for old state: the seed may have changed.
  return inputs.nameComputed ?? name === computeBucketName(inputs);
}
