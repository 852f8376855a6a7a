import * as pulumi from "@pulumi/pulumi";
import type { ContractName, DriverNaming } from "../../provider/contracts/contract";
import type { Driver } from "../../provider/resources/driver/driver";
import type { NamedComponent } from "../kubernetes/custom-resource";
import { ProblemError, validateInput } from "../kubernetes/validation";

/** The contract and name format that a proposal requires of drivers. */
export interface DriverRules {
  readonly contract: ContractName;
  readonly naming: DriverNaming;
}

export interface DriverArguments {
  readonly driver?: Driver;
  readonly provisioner?: pulumi.Input<string>;
}

/** Validates a driver and returns its provisioner name. */
export function nameOfDriver(
  scope: NamedComponent,
  driver: Driver,
  rules: DriverRules,
): pulumi.Output<string> {
  const contract: pulumi.Input<unknown> = driver.reference()["contract"];
  const validated = validateInput<unknown, unknown>(scope, contract, (name) => {
    if (name === rules.contract) return name;
    throw new ProblemError(
      `driver has contract ${JSON.stringify(name)}. Use a Driver with contract "${rules.contract}".`,
    );
  });
  return validateInput(scope, pulumi.all([driver.driverName, validated]), ([name]) => {
    requireValidName("driver.driverName", name, rules);
    return name;
  });
}

/**
 * Resolves the provisioner from `driver` and `provisioner`, which must agree if both are set.
 *
 * @param missing The error message if neither is set.
 */
export function resolveProvisioner(
  scope: NamedComponent,
  { driver, provisioner }: DriverArguments,
  rules: DriverRules,
  missing: string,
): pulumi.Output<string> {
  const given = validateInput<string | undefined, string | undefined>(scope, provisioner, (name) => {
    if (name !== undefined) requireValidName("provisioner", name, rules);
    return name;
  });
  if (driver === undefined) {
    return validateInput<string | undefined, string>(scope, given, (name) => {
      if (name === undefined) throw new ProblemError(missing);
      return name;
    });
  }
  return validateInput(
    scope,
    pulumi.all([given, nameOfDriver(scope, driver, rules)]),
    ([name, driverName]) => {
      if (name === undefined || name === driverName) return driverName;
      throw new ProblemError(
        `provisioner is ${JSON.stringify(name)}, but the driver is ${JSON.stringify(driverName)}. Remove one of them.`,
      );
    },
  );
}

function requireValidName(argument: string, name: string, { naming }: DriverRules): void {
  const problem = naming.problem(name);
  if (problem !== undefined) throw new ProblemError(`${argument} ${problem}`);
}

/** K02-007, K07-005: a driver is only called for its own provisioner. */
export function requireDriverOf(provisioner: string, driverName: string, subject: string): void {
  if (provisioner === driverName) return;
  throw new ProblemError(
    `driver is ${JSON.stringify(driverName)}, but ${subject} is for provisioner ${JSON.stringify(provisioner)}. ` +
      "Set driver to that provisioner's Driver.",
    "IncompatibleClass",
  );
}
