import { bucketWords } from "./bucket-words";
import { contractNames, type Contract, type ContractName, type DriverNaming } from "./contract";
import { deploymentWords } from "./deployment-words";
import { provisionerNaming } from "./cosi-2020-07/provisioner";

/** The properties of a contract that programs need. */
export type ContractTraits = Pick<
  Contract,
  "words" | "limitsFields" | "grantsAtCreate" | "idsAreNames" | "endpointVariable"
> & {
  /** The adapter's `identify` is not `null`. */
  readonly hasIdentityCall: boolean;
  /** The adapter's `naming`, if recorded driver names have a prefix. */
  readonly prefixedNaming?: DriverNaming;
};

const ofV1alpha1 = { limitsFields: true, grantsAtCreate: false, idsAreNames: false, hasIdentityCall: true };
const ofProposals = {
  limitsFields: false,
  idsAreNames: true,
  hasIdentityCall: false,
  words: bucketWords,
  endpointVariable: "COSI_ENDPOINT",
} as const;
const ofDeployments = { ...ofV1alpha1, endpointVariable: "Deployment_ENDPOINT" } as const;

/** Separate from the adapters, so that programs do not load the generated messages. */
export const contractTraits = {
  "cosi.v1alpha1": { ...ofV1alpha1, words: bucketWords, endpointVariable: "COSI_ENDPOINT" },
  "cosi-2020-07": { ...ofProposals, grantsAtCreate: false, prefixedNaming: provisionerNaming },
  "cosi-2020-02": { ...ofProposals, grantsAtCreate: true },
  "deployment.v1alpha1": { ...ofDeployments, words: deploymentWords("Deployment") },
  "database.v1alpha1": { ...ofDeployments, words: deploymentWords("Database") },
} as const satisfies Readonly<Record<ContractName, ContractTraits>>;

/** Returns `undefined` for an invalid name or an unknown value. */
export function traitsOf(name: ContractName | undefined): ContractTraits | undefined {
  return name !== undefined && contractNames.includes(name) ? contractTraits[name] : undefined;
}
