import * as pulumi from "@pulumi/pulumi";
import { contractNames } from "../../provider/contracts/contract";
import { contractProblem } from "../../provider/contracts/traits";
import type { Driver } from "../../provider/resources/driver/driver";
import type { NamedComponent } from "../kubernetes/custom-resource";
import { ProblemError, validateInput } from "../kubernetes/validation";
import { isDriverName, sameDriverName } from "../../provider/contracts/driver-name";

/** The driver of a class. */
export interface ClassDriverArgs {
  driver: Driver;
  /**
   * Driver name to write to the class. It must match the driver's own name, ignoring case.
   *
   * @default the name that the driver reports
   */
  driverName?: pulumi.Input<string>;
}

/**
 * Validates the driver of a class and returns its name.
 *
 * @param resourceType What the driver must provision, such as `cosi.Bucket`.
 */
export function resolveDriverName(
  scope: NamedComponent,
  { driver, driverName }: ClassDriverArgs,
  resourceType: string,
): pulumi.Output<string> {
  const given = validateInput<string | undefined, string | undefined>(scope, driverName, (name) =>
    name === undefined ? name : validDriverName(name),
  );
  const contract: pulumi.Input<unknown> = driver.reference()["contract"];
  const supported = validateInput<unknown, true>(scope, contract, (contractName) => {
    requireContract(resourceType, contractName);
    return true;
  });
  return validateInput(scope, pulumi.all([given, driver.driverName, supported]), ([name, reported]) =>
    classDriverName(name, reported),
  );
}

function requireContract(resourceType: string, contractName: unknown): void {
  const contract = contractNames.find((known) => known === contractName);
  const problem = contract === undefined ? undefined : contractProblem({ contract }, resourceType);
  if (problem !== undefined) throw new ProblemError(`driver ${problem}`);
}

/** OS1-009, DEP-007: a driver's name has 1 to 63 characters, in the form of a domain name. */
export function validDriverName(name: string): string {
  if (isDriverName(name)) return name;
  throw new ProblemError(
    `driverName is ${JSON.stringify(name)}. Use 1 to 63 letters, digits, "-" and ".", with a letter or digit at both ends.`,
  );
}

/** Preserves the user's spelling of the name. */
function classDriverName(given: string | undefined, reported: string): string {
  if (given === undefined || sameDriverName(given, reported)) return given ?? reported;
  throw new ProblemError(
    `driverName is ${JSON.stringify(given)}, but the driver's name is ${JSON.stringify(reported)}. Correct or remove driverName.`,
  );
}

/**
 * OS1-014. The result fails if an access class and its bucket have different drivers.
 *
 * @param terms The model's terms for the class argument and for a bucket.
 */
export function requireSameDriver(
  scope: NamedComponent,
  drivers: [ofClass: pulumi.Output<string>, ofBucket: pulumi.Output<string>],
  terms: { readonly accessClass: string; readonly bucket: string },
): pulumi.Output<unknown> {
  return validateInput<[string, string], unknown>(scope, drivers, ([classDriver, bucketDriver]) => {
    if (sameDriverName(classDriver, bucketDriver)) return;
    throw new ProblemError(
      `${terms.accessClass} uses driver ${JSON.stringify(classDriver)}, but the ${terms.bucket} uses ` +
        `${JSON.stringify(bucketDriver)}. Use a class of the same driver.`,
    );
  });
}
