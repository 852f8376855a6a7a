import type { ContractName } from "../contracts/contract";
import { isUnknown } from "../util/values";

/** Contracts with interchangeable ids. */
const compatibleContracts: readonly ContractName[] = ["deployment.v1alpha1", "database.v1alpha1"];

/** False if ids of one contract are invalid in the other. Unknown values count as compatible. */
export function sharesIds(one: ContractName | undefined, other: ContractName | undefined): boolean {
  if (one === undefined || other === undefined || isUnknown(one) || isUnknown(other)) return true;
  return one === other || (compatibleContracts.includes(one) && compatibleContracts.includes(other));
}
