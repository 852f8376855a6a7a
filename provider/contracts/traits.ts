import { bucketWords } from "./bucket-words";
import { contractNames, type Contract, type ContractName } from "./contract";
import { deploymentWords } from "./deployment-words";

/** The properties of a contract that programs need. */
export type ContractTraits = Pick<Contract, "words" | "limitsFields" | "grantsAtCreate" | "idsAreNames">;

const ofV1alpha1 = { limitsFields: true, grantsAtCreate: false, idsAreNames: false };
const ofProposals = { limitsFields: false, idsAreNames: true, words: bucketWords };

/** Separate from the adapters, so that programs do not load the generated messages. */
export const contractTraits = {
  "cosi.v1alpha1": { ...ofV1alpha1, words: bucketWords },
  "cosi-2020-07": { ...ofProposals, grantsAtCreate: false },
  "cosi-2020-02": { ...ofProposals, grantsAtCreate: true },
  "deployment.v1alpha1": { ...ofV1alpha1, words: deploymentWords("Deployment") },
  "database.v1alpha1": { ...ofV1alpha1, words: deploymentWords("Database") },
} as const satisfies Readonly<Record<ContractName, ContractTraits>>;

/** Returns `undefined` for an invalid name or an unknown value. */
export function traitsOf(name: ContractName | undefined): ContractTraits | undefined {
  return name !== undefined && contractNames.includes(name) ? contractTraits[name] : undefined;
}
