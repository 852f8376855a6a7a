import {
  AuthenticationType as WireAuthenticationType,
  IdentityService,
  ProvisionerService,
  S3SignatureVersion,
  type Protocol,
} from "../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { reportedNaming } from "./driver-name";
import type {
  BucketInfo,
  Caller,
  Contract,
  DriverClient,
  DriverIdentity,
  UnaryMethod,
  Readiness,
} from "./contract";
import { method, toMap, withReply } from "./generated-method";
import { contractTraits } from "./traits";
import {
  ProvisionerService as DeploymentService,
  type DeploymentStatusEnum,
} from "../../gen/deployment.v1alpha1/deployment/v1alpha1/deployment";

/** The names of a contract that is wire-compatible with cosi.v1alpha1. */
export interface WireNames {
  /** Package of the services: `cosi.v1alpha1`. */
  readonly services: string;
  /** The noun in the RPC names, such as `Bucket`. */
  readonly noun: string;
  /** Package and noun of the message descriptors. */
  readonly messages: { readonly package: string; readonly noun: string };
}

/** The nouns used in the generated code. */
const generatedNoun = /Bucket|Deployment/;

const commonTraits = {
  naming: reportedNaming,
  plainTextToLoopback: false,
  namesProtocol: false,
} satisfies Partial<Contract>;

function identifyOf(names: WireNames): UnaryMethod<void, DriverIdentity> {
  const getInfo = renamed(method("identify", IdentityService.driverGetInfo), names);
  return { ...getInfo, encode: () => getInfo.encode({}) };
}

function clientOf(names: WireNames): (caller: Caller) => DriverClient {
  const createBucket = renamed(method("create", ProvisionerService.driverCreateBucket), names);
  const deleteBucket = renamed(method("delete", ProvisionerService.driverDeleteBucket), names);
  const grantAccess = renamed(method("grant", ProvisionerService.driverGrantBucketAccess), names);
  const revokeAccess = renamed(method("revoke", ProvisionerService.driverRevokeBucketAccess), names);
  return (caller) => ({
    createBucket: async ({ name, parameters }, target) => {
      const response = await caller.call(createBucket, { name, parameters: toMap(parameters) }, target);
      return withReply(response, ({ bucketId, bucketInfo }) => ({
        bucketId,
        bucketInfo: readBucketInfo(bucketInfo),
      }));
    },
    deleteBucket: async ({ bucketId, context }, target) => {
      const response = await caller.call(deleteBucket, { bucketId, deleteContext: toMap(context) }, target);
      return withReply(response, () => undefined);
    },
    grantAccess: async ({ bucketId, name, authenticationType, parameters }, target) => {
      const request = {
        bucketId,
        name,
        authenticationType:
          authenticationType === "IAM" ? WireAuthenticationType.IAM : WireAuthenticationType.Key,
        parameters: toMap(parameters),
      };
      const response = await caller.call(grantAccess, request, target);
      return withReply(response, ({ accountId, credentials }) => ({
        accountId,
        credentials: new Map([...credentials].map(([protocol, { secrets }]) => [protocol, secrets])),
      }));
    },
    revokeAccess: async ({ bucketId, accountId, context }, target) => {
      const request = { bucketId, accountId, revokeAccessContext: toMap(context) };
      return withReply(await caller.call(revokeAccess, request, target), () => undefined);
    },
  });
}

/** Renames a method for a wire-compatible package. */
export function renamed<Request, Reply>(
  { path, requestType, replyType, ...rest }: UnaryMethod<Request, Reply>,
  { services, noun, messages }: WireNames,
): UnaryMethod<Request, Reply> {
  const message = (name: string): string =>
    name.replace(/^[a-z]+\.v1alpha1/, messages.package).replace(generatedNoun, messages.noun);
  return {
    ...rest,
    path: path.replace(/^\/[a-z]+\.v1alpha1/, `/${services}`).replace(generatedNoun, noun),
    requestType: message(requestType),
    replyType: message(replyType),
  };
}

/** An empty protocol message still identifies the protocol. */
function readBucketInfo(info: Protocol | undefined): BucketInfo | null {
  const type = info?.type;
  switch (type?.$case) {
    case "s3":
      return {
        protocol: "S3",
        region: type.value.region,
        signatureVersion: readSignatureVersion(type.value.signatureVersion),
      };
    case "azureBlob":
      return { protocol: "Azure", storageAccount: type.value.storageAccount };
    case "gcs":
      return {
        protocol: "GCS",
        privateKeyName: type.value.privateKeyName,
        projectId: type.value.projectId,
        serviceAccount: type.value.serviceAccount,
      };
    case undefined:
      return null;
  }
}

/** Returns `null` for an unspecified version, or one from a later release. */
function readSignatureVersion(version: S3SignatureVersion): "S3V2" | "S3V4" | null {
  if (version === S3SignatureVersion.S3V2) return "S3V2";
  return version === S3SignatureVersion.S3V4 ? "S3V4" : null;
}

const cosiNames: WireNames = {
  services: "cosi.v1alpha1",
  noun: "Bucket",
  messages: { package: "cosi.v1alpha1", noun: "Bucket" },
};

/**
 * The newer revision of cosi.v1alpha1. Delete and revoke contexts are always sent, and older drivers ignore them.
 * Source: COSI specification, RPC Interface.
 */
export const cosiV1alpha1 = {
  ...commonTraits,
  ...contractTraits["cosi.v1alpha1"],
  name: "cosi.v1alpha1",
  descriptors: "cosi.v1alpha1",
  credentialsAreFree: false,
  identify: identifyOf(cosiNames),
  client: clientOf(cosiNames),
} satisfies Contract;

/**
 * The messages of cosi.v1alpha1 under other names, plus an optional status RPC. Source: Deployment Interface;
 * requirements, sections 3 and 4.
 */
export const deploymentV1alpha1 = contractOfPackage("deployment.v1alpha1", "Deployment");

/** Differs from deployment.v1alpha1 only in its RPC paths (DEP-089). */
export const databaseV1alpha1 = contractOfPackage("database.v1alpha1", "Database");

function contractOfPackage(name: "deployment.v1alpha1" | "database.v1alpha1", noun: string): Contract {
  const names: WireNames = {
    services: name,
    noun,
    messages: { package: "deployment.v1alpha1", noun: "Deployment" },
  };
  return {
    ...commonTraits,
    ...contractTraits[name],
    name,
    descriptors: "deployment.v1alpha1",
    credentialsAreFree: true,
    identify: identifyOf(names),
    client: withReadiness(names),
  };
}

function withReadiness(names: WireNames): (caller: Caller) => DriverClient {
  const client = clientOf(names);
  const getStatus = renamed(method("status", DeploymentService.driverGetDeploymentStatus), names);
  return (caller) => ({
    ...client(caller),
    readiness: async ({ bucketId }, target) => {
      const response = await caller.call(getStatus, { deploymentId: bucketId }, target);
      return withReply(response, ({ deploymentStatus, message }) => ({
        state: stateOf(deploymentStatus),
        message,
      }));
    },
  });
}

/** A missing status, or a member set to false, counts as pending. */
function stateOf(status: DeploymentStatusEnum | undefined): Readiness["state"] {
  const type = status?.type;
  return type?.value === true ? type.$case : "pending";
}
