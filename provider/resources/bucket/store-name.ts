import { contractTerms } from "../../contracts/registry";
import { storeScope } from "../../driver/call/store-scope";
import type { DriverReference } from "../../driver/reference";
import type { ResolvedDriver } from "../../run/drivers";
import { containsUnknown, isRecord, sameValue } from "../../util/values";
import { isBundledPostgresDriver } from "../deployment/identity";

/** What users call the resource's data. Beside Kubernetes, "deployment" would read as a workload. */
export function dataNoun(driver: DriverReference): string {
  return isBundledPostgresDriver(driver) ? "database" : contractTerms(driver).object;
}

/**
 * Names the store of the current operation: its driver, and its address unless that may be a secret.
 *
 * @param current The Driver's settings in this run. The state says only whether its own endpoint is secret. So if the
 * store has responded at another endpoint, that endpoint is not printed.
 */
export function describeStore(
  { driver, plainEndpoint = false }: { readonly driver: DriverReference; readonly plainEndpoint?: boolean },
  current: ResolvedDriver = driver,
): string {
  const { driverName, s3, postgres } = driver;
  const scope = storeScope.getStore();
  if (scope?.reported !== undefined && hasOtherAddress(driver, current))
    return `the Driver's new endpoint (driver ${driverName})`;
  const mayBeSecret =
    [driver, current].some(
      ({ environment, secretCommand }) => environment !== undefined || secretCommand === true,
    ) ||
    ((s3 ?? postgres) !== undefined && !plainEndpoint);
  const address = mayBeSecret ? undefined : addressOf(scope?.reported ?? scope?.expected?.identity);
  return address === undefined ? `driver ${driverName}` : `${address} (driver ${driverName})`;
}

/** True if the program gives a bundled driver another address for its store than the state has. */
export function hasOtherAddress(stored: ResolvedDriver, current: ResolvedDriver): boolean {
  const partsOf = ({ s3, postgres, environment = {} }: ResolvedDriver) => [
    s3?.service ?? s3?.endpoint ?? environment["S3_DRIVER_S3_ENDPOINT"],
    postgres?.service ?? postgres?.host ?? environment["PGHOST"],
    postgres?.port ?? environment["PGPORT"],
  ];
  return !sameValue(partsOf(stored), partsOf(current));
}

/** Names a store by the Driver's `s3` address, unless that may be a secret. Works in a preview. */
export function storeAddress({
  driver,
  plainEndpoint = false,
}: Parameters<typeof describeStore>[0]): string | undefined {
  const { service, endpoint = "" } = driver.s3 ?? {};
  const host = service ? `${service.name}.${service.namespace}.svc` : URL.parse(endpoint)?.host;
  return plainEndpoint && host !== undefined && !containsUnknown(service)
    ? `the store at ${host}`
    : undefined;
}

/** The bundled drivers report JSON with an `address`. The identity of any other driver is opaque. */
function addressOf(identity = ""): string | undefined {
  try {
    const parsed: unknown = JSON.parse(identity);
    return isRecord(parsed) && typeof parsed["address"] === "string" ? parsed["address"] : undefined;
  } catch {
    return undefined;
  }
}
