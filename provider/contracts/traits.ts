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
  | "terms"
  | "limitsFields"
  | "limitsNames"
  | "namesTerms"
  | "grantsAtCreate"
  | "idsAreNames"
  | "endpointVariable"
> & {
  /** The adapter's `identify` is not `null`. */
  readonly hasIdentityCall: boolean;
  /** The adapter's `naming`, if recorded driver names have a prefix. */
  readonly prefixedNaming?: DriverNaming;
  /** Contracts of one family use each other's IDs, so a Driver with resources can change between them. */
  readonly family: string;
  /** The adapter translates names and parameters, so a driver does not see them as the program gives them. */
  readonly translatesRequests: boolean;
  /** A grant can ask the bundled S3 driver for all its features: narrow keys, roles and additional buckets. */
  readonly hasS3Features: boolean;
  /** The bundled PostgreSQL driver serves it, so an account is a database login. */
  readonly hasLogins: boolean;
  /** A class can bring its own store keys, which each call reads from a Kubernetes Secret. */
  readonly takesStoreKeys: boolean;
  /** A grant does not return the account's ID in the store, which the extension's calls need. */
  readonly hidesAccountIds: boolean;
  /** An ID comes from a call of its own, and can be longer than other strings. It may differ from that of the family's other contract. */
  readonly generatesIds: boolean;
  /** A grant has fields for the access mode and the ServiceAccount, so they need no capability of the extension. */
  readonly namesRights: boolean;
};

/** The traits that a contract has or lacks. */
type Flag = {
  [Name in keyof ContractTraits]-?: ContractTraits[Name] extends boolean ? Name : never;
}[keyof ContractTraits];

const ofV1alpha1 = {
  limitsFields: true,
  limitsNames: true,
  grantsAtCreate: false,
  idsAreNames: false,
  hasIdentityCall: true,
  namesTerms: false,
  translatesRequests: false,
  takesStoreKeys: false,
  hidesAccountIds: false,
  generatesIds: false,
  namesRights: false,
};
const ofCosi = {
  ...ofV1alpha1,
  family: "cosi",
  terms: bucketTerms,
  endpointVariable: "COSI_ENDPOINT",
  hasS3Features: true,
  hasLogins: false,
} as const;
const ofProposals = {
  limitsFields: false,
  limitsNames: true,
  idsAreNames: true,
  hasIdentityCall: false,
  translatesRequests: true,
  generatesIds: false,
  namesRights: false,
  hasS3Features: false,
  hasLogins: false,
  terms: bucketTerms,
  endpointVariable: "COSI_ENDPOINT",
} as const;
const ofDeployments = {
  ...ofV1alpha1,
  family: "deployment",
  limitsNames: false,
  hasS3Features: false,
  endpointVariable: "Deployment_ENDPOINT",
} as const;

/** Separate from the adapters, so that programs do not load the generated messages. */
export const contractTraits = {
  "cosi.v1alpha1": ofCosi,
  "cosi.v1alpha2": { ...ofCosi, generatesIds: true, namesRights: true },
  "cosi-2020-07": {
    ...ofProposals,
    family: "2020-07",
    namesTerms: true,
    takesStoreKeys: true,
    hidesAccountIds: true,
    grantsAtCreate: false,
    prefixedNaming: provisionerNaming,
  },
  "cosi-2020-02": {
    ...ofProposals,
    family: "2020-02",
    namesTerms: false,
    takesStoreKeys: false,
    hidesAccountIds: false,
    grantsAtCreate: true,
  },
  "deployment.v1alpha1": { ...ofDeployments, terms: deploymentTerms("Deployment"), hasLogins: true },
  "database.v1alpha1": { ...ofDeployments, terms: deploymentTerms("Database"), hasLogins: false },
} as const satisfies Readonly<Record<ContractName, ContractTraits>>;

/** Returns `undefined` for an invalid name or an unknown value. */
export function traitsOf(name: ContractName | undefined): ContractTraits | undefined {
  return name !== undefined && contractNames.includes(name) ? contractTraits[name] : undefined;
}

/** The contract of a family that all releases have, and that a stored ID has unless it is marked. */
export function firstOfFamily(name: ContractName): ContractName {
  return contractNames.find((other) => contractTraits[other].family === contractTraits[name].family) ?? name;
}

/** Ask this instead of comparing a contract's name, so that no check skips a new contract. False for an unknown value. */
export function hasTrait({ contract }: { readonly contract?: unknown }, trait: Flag): boolean {
  return traitsOf(contractNames.find((name) => name === contract))?.[trait] === true;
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
