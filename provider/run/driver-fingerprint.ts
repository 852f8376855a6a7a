import { traitsOf } from "../contracts/traits";
import type { DriverReference } from "../driver/reference";
import { describeDriver, effectiveEndpoint, isLocationKnown, locationKey } from "../driver/settings";
import { isUnknown, digest } from "../util/values";
import type { Drivers } from "./drivers";

/** A compact identity of a driver. Unknown values are omitted. */
export interface DriverFingerprint {
  /** `bucket` or `deployment`. One process may serve both. */
  readonly kind: string;
  readonly seed?: string;
  /** Hashes of the recorded and the current endpoint. */
  readonly endpoints: readonly string[];
  /** The recorded and the current name, in lower case. */
  readonly names: readonly string[];
  /** The name is verified by an identity call. */
  readonly isVerified: boolean;
  /** The endpoint is a Unix socket. */
  readonly isLocal: boolean;
  /** For messages. */
  readonly address: string;
}

export function fingerprint(drivers: Drivers, driver: DriverReference): DriverFingerprint {
  const contract = traitsOf(driver.contract);
  const now = drivers.current(driver);
  const known = [driver, now];
  const endpoints = known.filter(isLocationKnown).map((settings) => digest(locationKey(settings)));
  const names = known.map(({ driverName }) => driverName).filter((name) => !isUnknown(name));
  return {
    kind: contract?.terms.object ?? "",
    ...(isUnknown(driver.seed) ? {} : { seed: driver.seed }),
    endpoints: [...new Set(endpoints)],
    names: [...new Set(names.map((name) => (contract?.prefixedNaming?.ownName(name) ?? name).toLowerCase()))],
    isVerified: contract !== undefined && (contract.hasIdentityCall || driver.identityMethod !== undefined),
    isLocal: effectiveEndpoint(now)?.startsWith("unix:") === true,
    address: describeDriver(now),
  };
}

/**
 * True for the same Driver resource, or for the same endpoint unless the verified names differ. Equal names
 * prove nothing, because two stores can run the same driver.
 */
export function isSameDriver(one: DriverFingerprint, other: DriverFingerprint): boolean {
  if (one.kind !== other.kind) return false;
  if (one.seed !== undefined && one.seed === other.seed) return true;
  return haveCommon(one.endpoints, other.endpoints) && !isOtherName(one, other);
}

/**
 * True for equal names at endpoints that may be aliases, such as a host name and its address. Two Unix sockets
 * are always distinct.
 */
export function maybeSameDriver(one: DriverFingerprint, other: DriverFingerprint): boolean {
  if (one.kind !== other.kind || (one.isLocal && other.isLocal)) return false;
  return haveCommon(one.names, other.names) && !isSameDriver(one, other);
}

function isOtherName(one: DriverFingerprint, other: DriverFingerprint): boolean {
  const areVerified = one.isVerified && other.isVerified && one.names.length > 0 && other.names.length > 0;
  return areVerified && !haveCommon(one.names, other.names);
}

function haveCommon(some: readonly string[], others: readonly string[]): boolean {
  return some.some((value) => others.includes(value));
}
