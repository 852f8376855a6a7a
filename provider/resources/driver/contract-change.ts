import { propertyName, contractTerms } from "../../contracts/registry";
import type { CheckFailures } from "../../pulumi/check-failures";
import { isOtherDriver } from "./driver-reference";
import { type DriverReference, sharesIds } from "../../driver/reference";
import { modelNamed } from "../model-registry";

interface Entry {
  readonly driver?: DriverReference;
  readonly name?: string;
  readonly objects?: { readonly model: string };
}

/**
 * Rejects a change of the Driver's contract, because the new contract could not revoke or delete the existing
 * resource. Switching to another Driver is allowed and replaces the resource.
 */
export function validateContractChange(
  failures: CheckFailures,
  olds: Entry,
  driver: DriverReference,
  isAccess = false,
): void {
  const problem = contractChangeProblem(olds, driver, isAccess);
  if (problem !== undefined) failures.add("driver", problem);
}

function contractChangeProblem(
  { driver: before, name, objects }: Entry,
  driver: DriverReference,
  isAccess: boolean,
): string | undefined {
  if (before === undefined || sharesIds(before.contract, driver.contract) || isOtherDriver(before, driver)) {
    return undefined;
  }
  const { object } = contractTerms(before);
  const what = `the ${isAccess ? "access" : object}${name === undefined ? "" : ` ${name}`}`;
  const existingId =
    objects === undefined
      ? propertyName(before, "existingBucketId")
      : modelNamed(objects.model).advice.existingId;
  const there = isAccess ? "grant the access again there" : `adopt the ${object} there with ${existingId}`;
  return (
    `now has the contract ${driver.contract}, but ${what} was created with ${before.contract}, which has incompatible ids. ` +
    `Keep this Driver on ${before.contract}, add a second Driver with ${driver.contract}, and ${there}.`
  );
}
