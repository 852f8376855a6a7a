import { podLocation } from "../../driver/pod/settings";
import type { DriverReference } from "../../driver/reference";
import { sameValue } from "../../util/values";

type Address = Pick<DriverReference, "s3" | "postgres" | "environment" | "endpoint" | "pod">;

/**
 * True if the Driver's inputs give a bundled driver another store address than the state has. A preview can only
 * compare inputs. An update asks the driver which store it reaches: see `matchStore`.
 */
export function declaresOtherAddress(stored: Address, current: Address): boolean {
  const partsOf = ({ s3, postgres, environment = {} }: Address) => [
    s3?.service ?? s3?.endpoint ?? environment["S3_DRIVER_S3_ENDPOINT"],
    postgres?.service ?? postgres?.host ?? environment["PGHOST"],
    postgres?.port ?? environment["PGPORT"],
  ];
  return !sameValue(partsOf(stored), partsOf(current));
}

/** Like {@link declaresOtherAddress}, but also true for another address of the driver, which may serve another store. */
export function reachesOtherAddress(stored: Address, current: Address): boolean {
  const locationOf = ({ endpoint, pod }: Address) => [endpoint, podLocation(pod)];
  return declaresOtherAddress(stored, current) || !sameValue(locationOf(stored), locationOf(current));
}
