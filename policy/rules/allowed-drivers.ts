import { matchesAny } from "../globs";
import { describe, type InspectedResource } from "../resources/inspected-resource";
import { presentPaths, textAt } from "../resources/properties";
import { resourcePolicy, stringListSetting } from "../rule";

/** Settings of `cosi-allowed-drivers`. */
export interface AllowedDriversConfig {
  /**
   * Allowed driver names, as the drivers report them. `*` is a wildcard.
   *
   * @default any
   */
  readonly drivers: readonly string[];
}

const defaults: AllowedDriversConfig = { drivers: ["*"] };

/**
 * Restricts the drivers that may provision buckets and grant access.
 *
 * A stack's first preview may not know the driver's name. `pulumi up` then checks it before anything is provisioned.
 */
export const allowedDrivers = resourcePolicy<AllowedDriversConfig>({
  name: "cosi-allowed-drivers",
  description: "Buckets, deployments and accesses must use an allowed driver.",
  severity: "high",
  remediationSteps: "Use a driver listed in `drivers`, or ask the policy pack's owner to add yours.",
  defaults,
  settings: {
    drivers: stringListSetting("Allowed driver names; * is a wildcard", defaults.drivers),
  },
  validate,
  validateControlled: (claim, config) => validate({ ...claim, fields: { driver: ["driverName"] } }, config),
});

function validate(resource: InspectedResource, { drivers }: AllowedDriversConfig): string[] | undefined {
  return driversOf(resource)?.flatMap((path) => {
    const name = textAt(resource.properties, path);
    if (name === undefined || matchesAny(name, drivers)) return [];
    return [
      `${describe(resource)}: ${path} is ${JSON.stringify(name)}. Use an allowed driver: ` +
        `${drivers.map((allowed) => JSON.stringify(allowed)).join(", ")}.`,
    ];
  });
}

function driversOf({ fields, properties }: InspectedResource): readonly string[] | undefined {
  if (fields.driver === undefined) return undefined;
  const { driver, targetDriver = [] } = fields;
  const own = presentPaths(properties, driver);
  return own.length === 0 ? targetDriver : own;
}
