import {
  contractNames,
  type ContractTerms,
  type Contract,
  type ContractName,
  type DriverNaming,
} from "./contract";
import { provisionerNaming } from "./driver-name";

export const bucketTerms: ContractTerms = {
  object: "bucket",
  content: "its objects",
  objectId: "bucket_id",
  resource: "cosi.Bucket",
  create: "DriverCreateBucket",
  grant: "DriverGrantBucketAccess",
  properties: {},
};

/** Public property names of the deployment resources, by internal name. */
export const deploymentProperties = {
  bucketName: "deploymentName",
  bucketId: "deploymentId",
  bucketInfo: "deploymentInfo",
  existingBucketId: "existingDeploymentId",
  bucketClassName: "deploymentClassName",
  bucketAccessClassName: "deploymentAccessClassName",
} as const;

/** @param noun The noun in the RPC names, such as `Deployment`. */
export const deploymentTerms = (noun: string): ContractTerms => ({
  object: "deployment",
  content: "its contents",
  objectId: "deployment_id",
  resource: "cosi.Deployment",
  create: `DriverCreate${noun}`,
  grant: `DriverGrant${noun}Access`,
  properties: deploymentProperties,
});

/** The properties of a contract that programs need. */
export type ContractTraits = Pick<
  Contract,
  "terms" | "limitsFields" | "limitsNames" | "grantsAtCreate" | "idsAreNames" | "endpointVariable"
> & {
  /** The adapter's `identify` is not `null`. */
  readonly hasIdentityCall: boolean;
  /** The adapter's `naming`, if recorded driver names have a prefix. */
  readonly prefixedNaming?: DriverNaming;
};

const ofV1alpha1 = {
  limitsFields: true,
  limitsNames: true,
  grantsAtCreate: false,
  idsAreNames: false,
  hasIdentityCall: true,
};
const ofProposals = {
  limitsFields: false,
  limitsNames: true,
  idsAreNames: true,
  hasIdentityCall: false,
  terms: bucketTerms,
  endpointVariable: "COSI_ENDPOINT",
} as const;
const ofDeployments = { ...ofV1alpha1, limitsNames: false, endpointVariable: "Deployment_ENDPOINT" } as const;

/** Separate from the adapters, so that programs do not load the generated messages. */
export const contractTraits = {
  "cosi.v1alpha1": { ...ofV1alpha1, terms: bucketTerms, endpointVariable: "COSI_ENDPOINT" },
  "cosi-2020-07": { ...ofProposals, grantsAtCreate: false, prefixedNaming: provisionerNaming },
  "cosi-2020-02": { ...ofProposals, grantsAtCreate: true },
  "deployment.v1alpha1": { ...ofDeployments, terms: deploymentTerms("Deployment") },
  "database.v1alpha1": { ...ofDeployments, terms: deploymentTerms("Database") },
} as const satisfies Readonly<Record<ContractName, ContractTraits>>;

/** Returns `undefined` for an invalid name or an unknown value. */
export function traitsOf(name: ContractName | undefined): ContractTraits | undefined {
  return name !== undefined && contractNames.includes(name) ? contractTraits[name] : undefined;
}

/**
 * Returns why a driver's contract does not support a resource, or `undefined`.
 *
 * @param resource The resource class, such as `cosi.Bucket`.
 * @param options `isAccess`: the resource is the access of that class, such as `cosi.BucketAccess`.
 */
export function contractProblem(
  { contract }: { readonly contract?: ContractName },
  resource: string,
  { isAccess = false } = {},
): string | undefined {
  const terms = traitsOf(contract)?.terms;
  if (terms === undefined || terms.resource === resource) return undefined;
  const right = isAccess ? `${terms.resource}Access` : terms.resource;
  return `has the contract ${String(contract)}, which provisions ${terms.object}s. Use ${right} or another driver`;
}
