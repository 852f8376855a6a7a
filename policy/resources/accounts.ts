import { contractNames } from "../../provider/contracts/contract";
import { contractTraits } from "../../provider/contracts/traits";
import { resourceTypes } from "../../provider/models/descriptors";
import { read, type Properties } from "./properties";

/** A resource with the resources that its properties depend on. */
export interface LinkedResource {
  readonly type: string;
  readonly name: string;
  readonly props: Properties;
  readonly propertyDependencies: Readonly<Record<string, readonly LinkedResource[]>>;
}

/**
 * True if the outputs may contain credentials: an access, or a bucket whose contract is unknown or grants at create.
 */
export function hasAccount(resource: LinkedResource): boolean {
  const { manages, node, controlled } = resourceTypes.get(resource.type) ?? {};
  if (manages === "account" || controlled?.secretName !== undefined) return true;
  if (node?.kind !== "bucket") return false;
  const contracts = contractsOf(resource);
  return contracts.length === 0 || !contracts.every(grantsLater);
}

function contractsOf({ props, propertyDependencies }: LinkedResource): unknown[] {
  const own = read(props, "driver.contract");
  if (own.is === "known") return [own.value];
  // A plugin resource's driver reference is unknown in the first preview, but the Driver's inputs are known.
  const drivers = (propertyDependencies["driver"] ?? []).filter(
    ({ type }) => resourceTypes.get(type)?.node?.role === "driver",
  );
  return drivers.map((driver) => {
    const contract = read(driver.props, "contract");
    if (contract.is === "absent") return defaultContract;
    return contract.is === "known" ? contract.value : undefined;
  });
}

const defaultContract = "cosi.v1alpha1";

function grantsLater(contract: unknown): boolean {
  const name = contractNames.find((known) => known === contract);
  return name !== undefined && !contractTraits[name].grantsAtCreate;
}
