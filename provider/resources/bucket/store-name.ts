import { contractTerms } from "../../contracts/registry";
import { storeScope } from "../../driver/call/store-scope";
import type { DriverReference } from "../../driver/reference";
import type { ResolvedDriver } from "../../run/drivers";
import { containsUnknown, isRecord } from "../../util/values";
import { isBundledPostgresDriver } from "../deployment/identity";

/** What users call the resource's data. Beside Kubernetes, "deployment" would read as a workload. */
export function dataNoun(driver: DriverReference): string {
  return isBundledPostgresDriver(driver) ? "database" : contractTerms(driver).object;
}

/**
 * Names the store of the current operation: its driver, and its address unless that may be a secret.
 *
 * @param current The Driver's settings in this run. The state says only whether its own endpoint is secret, so if the
 * Driver has another endpoint now, no address is printed.
 */
export function describeStore(
  { driver, plainEndpoint = false }: { readonly driver: DriverReference; readonly plainEndpoint?: boolean },
  current: ResolvedDriver = driver,
): string {
  const endpointOf = ({ s3, postgres }: ResolvedDriver) => s3?.endpoint ?? postgres?.host;
  const isPlain = plainEndpoint && endpointOf(current) === endpointOf(driver);
  const { driverName } = driver;
  const mayBeSecret = [driver, current].some(
    ({ s3, postgres, environment, secretCommand }) =>
      environment !== undefined || secretCommand === true || ((s3 ?? postgres) !== undefined && !isPlain),
  );
  const scope = storeScope.getStore();
  const address = mayBeSecret ? undefined : addressOf(scope?.reported ?? scope?.expected?.identity);
  return address === undefined ? `driver ${driverName}` : `${address} (driver ${driverName})`;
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
