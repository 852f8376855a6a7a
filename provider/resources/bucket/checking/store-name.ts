// How messages name a store. Its address is left out whenever it may be a secret (DATA-006).
import { contractTerms } from "../../../contracts/registry";
import { storeScope } from "../../../driver/call/store-scope";
import type { DriverReference } from "../../../driver/reference";
import type { ResolvedDriver } from "../../../run/drivers";
import { containsUnknown, nonEmpty } from "../../../util/values";
import { isBundledPostgresDriver } from "../../deployment/identity";
import { declaresOtherAddress } from "../../driver/other-address";
import { addressOfStore } from "../../store/store-match";

interface StoredDriver {
  readonly driver: DriverReference;
  /** The endpoint in `driver` is not secret. */
  readonly plainEndpoint?: boolean;
}

/**
 * The noun for the resource in messages. The bundled PostgreSQL driver's "deployment" is called "database", because
 * users would think of a Kubernetes Deployment.
 */
export function dataNoun(driver: DriverReference): string {
  return isBundledPostgresDriver(driver) ? "database" : contractTerms(driver).object;
}

/**
 * Names the driver of the current operation, and the address of its store.
 *
 * @param current The Driver's settings in this run. The state says only whether the stored endpoint is secret, so a new
 * endpoint is never printed.
 * @param identity The store to name. By default the one that has responded, or else the one in the state.
 */
export function describeStore(
  bucket: StoredDriver,
  current: ResolvedDriver = bucket.driver,
  identity = storeScope.getStore()?.reported ?? storeScope.getStore()?.expected?.identity,
): string {
  const { driverName } = bucket.driver;
  if (storeScope.getStore()?.reported !== undefined && declaresOtherAddress(bucket.driver, current))
    return `the Driver's new endpoint (driver ${driverName})`;
  const address = printableAddress(bucket, current, identity);
  return address === undefined ? `driver ${driverName}` : `${address} (driver ${driverName})`;
}

/** Names the address in the state, and the other address at which the store has responded in the current operation. */
export function describeBothStores(bucket: StoredDriver, current: ResolvedDriver) {
  const { expected, reported } = storeScope.getStore() ?? {};
  const newIdentity = declaresOtherAddress(bucket.driver, current) ? undefined : reported;
  return {
    former: printableAddress(bucket, current, expected?.identity) ?? "the Driver's former endpoint",
    responding: printableAddress(bucket, current, newIdentity) ?? "the Driver's new endpoint",
  };
}

function printableAddress(
  { driver, plainEndpoint = false }: StoredDriver,
  current: ResolvedDriver,
  identity = "",
): string | undefined {
  const mayBeSecret =
    [driver, current].some(
      ({ environment, secretCommand }) => environment !== undefined || secretCommand === true,
    ) ||
    ((driver.s3 ?? driver.postgres) !== undefined && !plainEndpoint);
  return mayBeSecret ? undefined : nonEmpty(addressOfStore(identity));
}

/** Names a store by the Driver's `s3` address. It needs no call, so it works in a preview. */
export function storeAddress({ driver, plainEndpoint = false }: StoredDriver): string | undefined {
  const { service, endpoint = "" } = driver.s3 ?? {};
  const host = service ? `${service.name}.${service.namespace}.svc` : URL.parse(endpoint)?.host;
  return plainEndpoint && host !== undefined && !containsUnknown(service)
    ? `the store at ${host}`
    : undefined;
}
