import {
  AccessMode,
  CosiControllerService,
  DataProtocol,
  DriverInfoResponse,
  type Bucket,
} from "../../../gen/cosi-2020-07/cosi/v1/cosi";
import {
  protocols,
  type AnonymousAccess,
  type BucketContext,
  type CallTarget,
  type Contract,
  type CreateBucketRequest,
  type CreatedBucket,
  type Protocol,
  type DriverIdentity,
} from "../contract";
import { method, toMap, withReply, proposalIdentity, type GeneratedMethod } from "../generated-method";
import { contractTraits } from "../traits";
import { credentialEntries, readCredential, writeCredential } from "./credentials";
import { errorReader, type NamedVerb } from "./errors";
import { driverParameters, permissionsOf } from "./permissions";
import { bucketInfoOf, contextOf, readContext } from "./provider-context";
import { provisionerNaming } from "../driver-name";

/** An RPC that reads the proposal's error names. */
function rpc<Request, Reply>(verb: NamedVerb, generated: GeneratedMethod<Request, Reply>) {
  return { ...method(verb, generated), readError: errorReader(verb) };
}

const createBucket = rpc("create", CosiControllerService.createBucket);
const deleteBucket = rpc("delete", CosiControllerService.deleteBucket);
const grantAccess = rpc("grant", CosiControllerService.grantBucketAccess);
const revokeAccess = rpc("revoke", CosiControllerService.revokeBucketAccess);

/**
 * The contract has no ids. A bucket is identified by the returned name and an account by the requested name.
 * Source: COSI proposal of 2020-07-08, gRPC Definitions. Missing field numbers were assigned by this project.
 */
export const cosi202007 = {
  ...contractTraits["cosi-2020-07"],
  name: "cosi-2020-07",
  descriptors: "cosi-2020-07",
  credentialsAreFree: false,
  identify: null,
  identifyBy: (path) => proposalIdentity(path, readIdentity),
  naming: provisionerNaming,
  plainTextToLoopback: true,
  namesProtocol: true,
  fallbackBucketInfo: (protocol, parameters) => bucketInfoOf(protocol, null, parameters),
  client: (caller) => ({
    createBucket: async (request, target) => {
      const { name, parameters, anonymousAccess = "private", secrets = {} } = request;
      const protocol = request.protocol ?? "S3";
      const wire = {
        bucketName: name,
        requestProtocol: dataProtocols[protocol],
        providerContext: contextOf({ protocol, parameters }),
        driverParameters: toMap(driverParameters(parameters)),
        accessMode: accessModes[anonymousAccess],
        secrets: toMap(secrets),
      };
      const response = await caller.call(createBucket, wire, { ...target, protocol });
      return withReply(response, ({ bucket }) => readBucket(bucket, request, target));
    },
    deleteBucket: async ({ bucketId, context: parameters, secrets = {}, ...bucket }, target) => {
      const wire = {
        ...bucketFields(bucketId, bucket, parameters),
        driverParameters: toMap(driverParameters(parameters)),
        secrets: toMap(secrets),
      };
      const response = await caller.call(deleteBucket, wire, { ...target, protocol: protocolFor(bucket) });
      return withReply(response, () => undefined);
    },
    grantAccess: async ({ bucketId, name, parameters, secrets = {}, ...rest }, target) => {
      const wire = {
        ...bucketFields(bucketId, rest, parameters),
        permissions: permissionsOf({ access: name, parameters, ...rest }),
        secrets: toMap(secrets),
      };
      const protocol = protocolFor(rest);
      const response = await caller.call(grantAccess, wire, { ...target, protocol });
      return withReply(response, ({ creds }) => {
        const issued = creds.map(readCredential).filter((credential) => credential !== undefined);
        return { accountId: name, credentials: credentialEntries(issued, protocol), issued };
      });
    },
    revokeAccess: async ({ bucketId, accountId, context, secrets = {}, issued, ...rest }, target) => {
      const wire = {
        ...bucketFields(bucketId, rest, context),
        permissions: permissionsOf({ access: accountId, parameters: context, ...rest }),
        secrets: toMap(secrets),
        serviceAccount: issued === undefined ? undefined : writeCredential(issued),
      };
      const response = await caller.call(revokeAccess, wire, { ...target, protocol: protocolFor(rest) });
      return withReply(response, () => undefined);
    },
  }),
} satisfies Contract;

const dataProtocols: Readonly<Record<Protocol, DataProtocol>> = {
  Azure: DataProtocol.AZURE_BLOB,
  GCS: DataProtocol.GCS,
  S3: DataProtocol.S3,
};

const accessModes: Readonly<Record<AnonymousAccess, AccessMode>> = {
  private: AccessMode.MODE_UNSPECIFIED,
  ro: AccessMode.RO,
  wo: AccessMode.WO,
  rw: AccessMode.RW,
};

function protocolFor({ protocol, bucketInfo }: BucketContext): Protocol {
  return protocol ?? bucketInfo?.protocol ?? "S3";
}

function bucketFields(
  bucketName: string,
  bucket: BucketContext,
  parameters: Readonly<Record<string, string>>,
): Pick<Parameters<typeof deleteBucket.encode>[0], "bucketName" | "requestProtocol" | "providerContext"> {
  const protocol = protocolFor(bucket);
  return {
    bucketName,
    requestProtocol: dataProtocols[protocol],
    providerContext: contextOf({ protocol, parameters, bucketInfo: bucket.bucketInfo }),
  };
}

/** An unspecified or unrecognized protocol counts as "not reported". */
function readIdentity(bytes: Uint8Array): DriverIdentity {
  const { DriverName: name, SupportedProtocol: number } = DriverInfoResponse.decode(bytes);
  const protocol = protocols.find((known) => dataProtocols[known] === number);
  return protocol === undefined ? { name } : { name, protocols: [protocol] };
}

/** Falls back to the requested name if the response has none. */
function readBucket(
  bucket: Bucket | undefined,
  { name, protocol = "S3", parameters, anonymousAccess = "private" }: CreateBucketRequest,
  { driverName }: CallTarget,
): CreatedBucket {
  const bucketInfo = bucketInfoOf(protocol, readContext(bucket?.providerContext), parameters);
  if (bucket === undefined) return { bucketId: name, bucketInfo };
  const notices: string[] = [];
  if (bucket.accessMode !== accessModes[anonymousAccess]) {
    notices.push(
      `the driver returned access mode ${nameOfMode(bucket.accessMode)}, but ${anonymousAccess} was requested. ` +
        "Check the bucket's anonymous access.",
    );
  }
  if (bucket.provisioner !== "" && bucket.provisioner !== driverName) {
    notices.push(
      `the driver returned provisioner ${JSON.stringify(bucket.provisioner)}, but driverName is ${driverName}`,
    );
  }
  return {
    bucketId: bucket.name === "" ? name : bucket.name,
    bucketInfo,
    ...(notices.length === 0 ? {} : { notices }),
  };
}

function nameOfMode(mode: AccessMode): string {
  const modes: readonly AnonymousAccess[] = ["private", "ro", "wo", "rw"];
  return modes.find((known) => accessModes[known] === mode) ?? `number ${String(mode)}`;
}
