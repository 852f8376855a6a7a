import {
  contractNames,
  type Contract,
  type ContractName,
  type ContractTerms,
  type DriverIdentity,
  type UnaryMethod,
} from "./contract";
import { cosi202002 } from "./cosi-2020-02/adapter";
import { cosi202007 } from "./cosi-2020-07/adapter";
import { cosiV1alpha2 } from "./cosi-v1alpha2/adapter";
import { cosiV1alpha1, databaseV1alpha1, deploymentV1alpha1 } from "./v1alpha1-adapter";
import { bucketTerms } from "./traits";

const contracts: Readonly<Record<ContractName, Contract>> = {
  "cosi.v1alpha1": cosiV1alpha1,
  "cosi.v1alpha2": cosiV1alpha2,
  "cosi-2020-07": cosi202007,
  "cosi-2020-02": cosi202002,
  "deployment.v1alpha1": deploymentV1alpha1,
  "database.v1alpha1": databaseV1alpha1,
};

export function contractOf(name: ContractName): Contract {
  return contracts[name];
}

/** Returns `undefined` for an invalid name or an unknown value. */
export function knownContract(name: ContractName | undefined): Contract | undefined {
  return name !== undefined && contractNames.includes(name) ? contracts[name] : undefined;
}

/** Defaults to the bucket terminology while the contract is unknown. */
export function contractTerms({ contract }: { readonly contract?: ContractName }): ContractTerms {
  return knownContract(contract)?.terms ?? bucketTerms;
}

/** The public name of an input or output under the driver's contract. */
export function propertyName(driver: { readonly contract?: ContractName }, property: string): string {
  return contractTerms(driver).properties[property] ?? property;
}

/** Returns `null` if neither the contract nor the settings define an identity RPC. */
export function identifyMethod({
  contract,
  identityMethod,
}: {
  contract: ContractName;
  identityMethod?: string;
}): UnaryMethod<void, DriverIdentity> | null {
  const { identify, identifyBy } = contractOf(contract);
  if (identify !== null || identityMethod === undefined) return identify;
  return identifyBy?.(identityMethod) ?? null;
}
