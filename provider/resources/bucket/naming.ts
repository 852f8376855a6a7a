import * as pulumi from "@pulumi/pulumi";
import type { BucketInputs, CheckedInputs } from "./state";
import { containsUnknown, isUnknown } from "../../util/values";
import { computedName } from "../../contracts/fields/naming";

/** The inputs that are hashed into a generated name. Changing one replaces the bucket. */
function identityOf({ parent, driver, parameters, protocol, accessMode }: BucketInputs): object {
  return { parent, driverName: driver.driverName, parameters, protocol, accessMode };
}

/** The generated name, or unknown if one of its inputs is unknown. */
export function computeBucketName(inputs: BucketInputs): string {
  const { driver, logicalName } = inputs;
  const identity = identityOf(inputs);
  return isUnknown(driver.seed) || containsUnknown(identity)
    ? pulumi.runtime.unknownValue
    : computedName(driver.seed, logicalName, identity);
}

/** True if the name was generated or contains a claim's UID, so that nobody else can have used it. */
export function hasUniqueName(inputs: CheckedInputs): boolean {
  const { name, objects } = inputs;
  if (objects !== undefined) return objects.claim !== null && name.includes(objects.claim.uid);
  // Recomputing is only a fallback for old state: the seed may have changed.
  return inputs.nameComputed ?? name === computeBucketName(inputs);
}
