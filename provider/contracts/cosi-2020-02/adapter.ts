import { status } from "@grpc/grpc-js";
import {
  AccessMode as WireAccessMode,
  DataProtocol,
  DeleteBucketRequest_BucketRetainPolicy as RetainPolicy,
  DriverInfoResponse,
  DynamicBucketHandlerService,
  StaticBucketHandlerService,
  type CreateBucketResponse,
  type GrantBucketAccessResponse,
} from "../../../gen/cosi-2020-02/cosi/v1/cosi";
import {
  entryNames,
  protocols,
  type AccessMode,
  type Contract,
  type CreatedBucket,
  type DriverIdentity,
  type InterpretedError,
  type GrantedAccess,
  type Protocol,
} from "../contract";
import { method, toMap, withReply, proposalIdentity } from "../generated-method";
import { contractTraits } from "../traits";
import {
  caseOf,
  nameKeyOf,
  readCreated,
  readGranted,
  readIdentifier,
  writeIdentifier,
  type Values,
} from "./fields";
import { anyNaming } from "../driver-name";

/** The proposal defines no error names, so only the gRPC code counts. */
function readError(code: number): InterpretedError {
  return code === status.UNIMPLEMENTED ? { code, hint: unimplemented } : { code };
}

const unimplemented =
  "The Driver uses contract cosi-2020-02 (cosi.v1.DynamicBucketHandler and cosi.v1.StaticBucketHandler). " +
  "Correct its contract or endpoint.";

const createBucket = { ...method("create", DynamicBucketHandlerService.createBucket), readError };
const deleteBucket = { ...method("delete", DynamicBucketHandlerService.deleteBucket), readError };
const grantAccess = { ...method("grant", StaticBucketHandlerService.grantBucketAccess), readError };
const revokeAccess = { ...method("revoke", StaticBucketHandlerService.revokeBucketAccess), readError };

/**
 * A bucket is created with its account, and grants are only for existing buckets. The bucket id is the bucket's
 * name. Requests do not name an account, so its id comes from the response. Source: COSI proposal of 2020-02-27,
 * gRPC Definitions.
 */
export const cosi202002 = {
  ...contractTraits["cosi-2020-02"],
  name: "cosi-2020-02",
  descriptors: "cosi-2020-02",
  credentialsAreFree: false,
  identify: null,
  identifyBy: (path) => proposalIdentity(path, readIdentity),
  naming: anyNaming,
  plainTextToLoopback: true,
  namesProtocol: true,
  client: (caller) => ({
    createBucket: async ({ name, parameters, protocol = "S3", accessMode = "rw" }, target) => {
      const wire = {
        RequestBucketName: name,
        RequestProtocol: dataProtocols[protocol],
        DriverParameters: toMap(parameters),
        AccessMode: accessModes[accessMode],
      };
      const response = await caller.call(createBucket, wire, { ...target, protocol });
      return withReply(response, (reply) => readBucket(reply, protocol, name));
    },

    deleteBucket: async ({ bucketId, context, issued, protocol = "S3", accessMode = "rw" }, target) => {
      const wire = {
        // For a retained bucket, the account is revoked instead.
        RetainPolicy: RetainPolicy.DELETE,
        DriverParameters: toMap(context),
        AccessMode: accessModes[accessMode],
        Protocol: writeIdentifier(protocol, bucketId, issued?.values ?? {}),
      };
      const response = await caller.call(deleteBucket, wire, { ...target, protocol });
      return withReply(response, () => undefined);
    },

    grantAccess: async (request, target) => {
      const { bucketId, identifier = {}, parameters, protocol = "S3", accessMode = "rw" } = request;
      const known = readIdentifier(protocol, identifier);
      const wire = {
        DriverParameters: toMap(parameters),
        AccessMode: accessModes[accessMode],
        Protocol: writeIdentifier(protocol, bucketId, known),
      };
      const response = await caller.call(grantAccess, wire, { ...target, protocol });
      const bucket = { [nameKeyOf(protocol)]: bucketId, ...known };
      return withReply(response, (reply) => readAccess(reply, protocol, bucketId, bucket));
    },

    revokeAccess: async ({ bucketId, context, issued, protocol = "S3", accessMode = "rw" }, target) => {
      const wire = {
        DriverParameters: toMap(context),
        AccessMode: accessModes[accessMode],
        RequestProtocol: writeIdentifier(protocol, bucketId, issued?.values ?? {}),
      };
      const response = await caller.call(revokeAccess, wire, { ...target, protocol });
      return withReply(response, () => undefined);
    },
  }),
} satisfies Contract;

const dataProtocols: Readonly<Record<Protocol, DataProtocol>> = {
  Azure: DataProtocol.AZURE_BLOB,
  GCS: DataProtocol.GCS,
  S3: DataProtocol.S3,
};

const accessModes: Readonly<Record<AccessMode, WireAccessMode>> = {
  ro: WireAccessMode.RO,
  wo: WireAccessMode.WO,
  rw: WireAccessMode.RW,
};

/** An empty protocol list means "not reported". Unrecognized enum values are dropped. */
function readIdentity(bytes: Uint8Array): DriverIdentity {
  const { DriverName: name, SupportedProtocols: numbers } = DriverInfoResponse.decode(bytes);
  if (numbers.every((number) => number === DataProtocol.PROTOCOL_UNSPECIFIED)) return { name };
  return { name, protocols: protocols.filter((protocol) => numbers.includes(dataProtocols[protocol])) };
}

function readBucket(
  { Protocol: returned }: CreateBucketResponse,
  protocol: Protocol,
  name: string,
): CreatedBucket {
  const wrong = protocolMismatch(returned, protocol);
  const values = returned === undefined || wrong !== undefined ? {} : readCreated(returned);
  const problem = wrong ?? missingCredentials(values);
  const nameKey = nameKeyOf(protocol);
  const bucketId = values[nameKey] ?? name;
  return {
    bucketId,
    bucketInfo: null,
    issued: { kind: entryNames[protocol], values: { [nameKey]: bucketId, ...values } },
    ...(problem === undefined ? {} : { problem }),
  };
}

/** @param bucket The bucket's details, which a grant response does not contain. */
function readAccess(
  { Protocol: returned }: GrantBucketAccessResponse,
  protocol: Protocol,
  bucketId: string,
  bucket: Values,
): GrantedAccess {
  const wrong = protocolMismatch(returned, protocol);
  const account = returned === undefined || wrong !== undefined ? {} : readGranted(returned);
  const problem = wrong ?? missingCredentials(account);
  const issued = { kind: entryNames[protocol], values: { ...bucket, ...account } };
  return {
    accountId: accountIdOf(account) ?? bucketId,
    issued: [issued],
    ...(problem === undefined
      ? { credentials: new Map([[issued.kind, new Map(Object.entries(issued.values))]]) }
      : { credentials: new Map(), problem }),
  };
}

/** The most specific identifier that the driver returned. */
function accountIdOf(account: Values): string | undefined {
  const { userName, accessKeyId, serviceAccountName, privateKeyName, storageAccountName } = account;
  return userName ?? accessKeyId ?? serviceAccountName ?? privateKeyName ?? storageAccountName;
}

/** A usable credential has at least one of these fields. */
const secretFields: readonly string[] = ["secretKey", "stsToken", "privateKey", "accountKey", "sasToken"];

/** GRPC-048: a grant that returns no credentials is an error. */
function missingCredentials(values: Values): string | undefined {
  if (secretFields.some((field) => (values[field] ?? "") !== "")) return undefined;
  return "the driver returned OK without credentials";
}

/** Validates that the response is for the requested protocol. */
function protocolMismatch(
  returned: CreateBucketResponse["Protocol"] | GrantBucketAccessResponse["Protocol"],
  protocol: Protocol,
): string | undefined {
  if (returned?.$case === caseOf[protocol]) return undefined;
  const actual = protocols.find((other) => caseOf[other] === returned?.$case) ?? "none";
  return `protocol ${protocol} was requested, but the driver returned ${actual}`;
}
