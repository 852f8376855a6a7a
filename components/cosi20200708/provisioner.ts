import type * as pulumi from "@pulumi/pulumi";
import { provisionerNaming } from "../../provider/contracts/driver-name";
import type { Driver } from "../../provider/resources/driver/driver";
import { nameOfDriver as nameOf, resolveProvisioner, type DriverRules } from "../cosi-proposals/driver-name";
import type { Installation } from "../kubernetes/installation";
import { ProblemError, validateNow } from "../kubernetes/validation";
import type { Scope } from "./installation";

/** Identifies the driver of a class or Bucket by resource, by name, or both. */
export interface ProvisionerArgs {
  /**
   * The driver, with contract `cosi-2020-07`. Its `driverName` is the provisioner.
   *
   * @default none: each request sets `driver`
   */
  driver?: Driver;
  /**
   * Name of the driver, `<provisioner-namespace>/<provisioner-name>`.
   *
   * @default the `driverName` of `driver`
   */
  provisioner?: pulumi.Input<string>;
}

const rules: DriverRules = { contract: "cosi-2020-07", naming: provisionerNaming };

/** K07-008: resolves the provisioner of a class or Bucket. */
export function provisionerOf(scope: Scope, args: ProvisionerArgs): pulumi.Output<string> {
  const { driver, provisioner } = args;
  if (driver !== undefined) registerDriver(scope.installation, driver);
  validateNow(scope, () => {
    if (driver === undefined && provisioner === undefined) throw new ProblemError(missing);
  });
  return resolveProvisioner(scope, args, rules, missing);
}

const missing =
  "provisioner is missing. Set driver, or set provisioner to <provisioner-namespace>/<provisioner-name>.";

/** Returns a driver's provisioner name and registers the driver for later components. */
export function nameOfDriver(scope: Scope, driver: Driver): pulumi.Output<string> {
  registerDriver(scope.installation, driver);
  return nameOf(scope, driver, rules);
}

export interface SelectedDriver {
  readonly driver: Driver;
  /** The driver's name. Absent for the class's own driver, which the class has validated. */
  readonly provisioner?: pulumi.Output<string>;
}

/** Selects a request's driver: its argument, else the class's driver, else the only one used so far. */
export function driverFor(
  scope: Scope,
  given: Driver | undefined,
  classDriver: Driver | undefined,
): SelectedDriver {
  if (classDriver !== undefined && (given === undefined || given === classDriver))
    return { driver: classDriver };
  const driver = given ?? onlyDriver(scope.installation);
  return { driver, provisioner: nameOfDriver(scope, driver) };
}

/** The drivers that components have used so far. */
const usedDrivers = new WeakMap<Installation, Set<Driver>>();

export function registerDriver(installation: Installation, driver: Driver): void {
  const known = usedDrivers.get(installation) ?? new Set();
  usedDrivers.set(installation, known.add(driver));
}

function onlyDriver(installation: Installation): Driver {
  const [driver, ...others] = usedDrivers.get(installation) ?? [];
  if (driver !== undefined && others.length === 0) return driver;
  const count = driver === undefined ? 0 : others.length + 1;
  throw new ProblemError(
    `driver is missing and cannot be inferred, because earlier components use ${count} drivers. Set driver.`,
  );
}
