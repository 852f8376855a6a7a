import {
  IdentityService,
  ProvisionerService,
  type ObjectProtocol,
} from "../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import { CosiError } from "../../util/errors";
import { readRecord } from "../../util/values";
import {
  protocols,
  type Caller,
  type CallTarget,
  type Contract,
  type CreateBucketRequest,
  type DriverClient,
  type InterpretedError,
  type UnaryMethod,
} from "../contract";
import { reportedNaming } from "../driver-name";
import { method, toMap, withReply } from "../generated-method";
import { roleMetadata } from "../metadata";
import { contractTraits } from "../traits";
import { accountFields, requestedBucket, wireProtocols, withoutMode } from "./requests";
import { readBucketInfo, readGrant } from "./responses";

const INVALID_ARGUMENT = 3;
const UNIMPLEMENTED = 12;

/** OS2-012: untagged commits lack this RPC, and some of them would read a request for read access as one for write access. */
function readDialectError(code: number): InterpretedError {
  if (code !== UNIMPLEMENTED) return { code };
  const hint =
    "The driver implements an untagged draft of cosi.v1alpha2, which can grant other rights than those requested. " +
    "Use a release that is built with COSI v0.3.0-rc1 or later, or set the Driver's contract to cosi.v1alpha1.";
  return { code, errorCode: "WrongDriver", hint };
}

const getInfo = method("identify", IdentityService.driverGetInfo);
const generateBucketId = { ...method("create", ProvisionerService.driverGenerateBucketId), onlyNames: true };
const createBucket = method("create", ProvisionerService.driverCreateBucket);
const getBucket = method("status", ProvisionerService.driverGetBucket);
const deleteBucket = method("delete", ProvisionerService.driverDeleteBucket);
const generateAccountId = {
  ...method("grant", ProvisionerService.driverGenerateBucketAccessId),
  onlyNames: true,
  readError: readDialectError,
};
const grantAccess = {
  ...method("grant", ProvisionerService.driverGrantBucketAccess),
  trailer: roleMetadata,
};
const revokeAccess = method("revoke", ProvisionerService.driverRevokeBucketAccess);

/**
 * A create and a grant each take two calls: one for the ID, and one that acts. The ID is a function of the name (OS2-006),
 * so repeating both is as safe as repeating the one call of cosi.v1alpha1. Source: COSI v0.3.0-rc1.
 */
export const cosiV1alpha2 = {
  ...contractTraits["cosi.v1alpha2"],
  name: "cosi.v1alpha2",
  descriptors: "cosi.v1alpha2",
  credentialsAreFree: false,
  naming: reportedNaming,
  plainTextToLoopback: false,
  namesProtocol: false,
  identify: {
    ...getInfo,
    encode: () => getInfo.encode({}),
    decode: (bytes) => {
      const { name, supportedProtocols } = getInfo.decode(bytes);
      const types = supportedProtocols.map(({ type }) => type);
      return { name, protocols: protocols.filter((protocol) => types.includes(wireProtocols[protocol])) };
    },
  },
  client: clientOf,
} satisfies Contract;

function clientOf(caller: Caller): DriverClient {
  /**
   * OS2-062: a driver may reject an empty list. But one with several protocols may choose by the parameters, so it is
   * asked for a protocol only after a rejection. `identify` sorts them, with S3 first.
   */
  async function callWithProtocols<Fields extends object, Reply>(
    rpc: UnaryMethod<NoInfer<Fields> & { protocols: ObjectProtocol[] }, Reply>,
    fields: Fields,
    target: CallTarget,
  ) {
    const served = (await caller.identity(target))?.protocols ?? [];
    const first = served.slice(0, 1).map((protocol) => ({ type: wireProtocols[protocol] }));
    const send = (asked: ObjectProtocol[]) => caller.call(rpc, { ...fields, protocols: asked }, target);
    if (served.length <= 1) return send(first);
    return send([]).catch((error: unknown) => {
      if (!isRejectedArgument(error)) throw error;
      return send(first);
    });
  }

  async function bucketIdOf({ name, parameters }: CreateBucketRequest, target: CallTarget) {
    const request = { name, parameters: toMap(parameters) };
    return requireId((await callWithProtocols(generateBucketId, request, target)).reply.bucketId, target);
  }

  return {
    bucketIdOf,
    async createBucket(request, target) {
      const bucketId = request.bucketId ?? (await bucketIdOf(request, target));
      const wire = { bucketId, parameters: toMap(request.parameters) };
      return withReply(await callWithProtocols(createBucket, wire, target), ({ bucketInfo }) => ({
        bucketId,
        bucketInfo: readBucketInfo(bucketInfo),
      }));
    },
    async getBucket({ bucketId, context }, target) {
      const wire = { bucketId, parameters: toMap(context) };
      return readBucketInfo((await callWithProtocols(getBucket, wire, target)).reply.bucketInfo);
    },
    async deleteBucket({ bucketId, context }, target) {
      const response = await caller.call(deleteBucket, { bucketId, parameters: toMap(context) }, target);
      return withReply(response, () => undefined);
    },
    async checkDialect(target) {
      // The optional fields are filled in too, because a driver may count on them.
      const name = "pulumi-cosi-dialect-check";
      const request = { accountName: name, ...accountFields({}, {}), buckets: [requestedBucket(name, {})] };
      await caller.call(generateAccountId, request, target);
    },
    async grantAccess(request, given) {
      const { name, bucketId, parameters } = request;
      const buckets = [requestedBucket(bucketId, parameters)];
      const target = { ...given, accountName: name };
      const fields = { ...accountFields(request, withoutMode(parameters)), buckets };
      const generated = await caller.call(generateAccountId, { accountName: name, ...fields }, target);
      const accountId = requireId(generated.reply.accountId, target);
      // The bundled driver records an account's parameters, and they must be the same with either contract.
      const isBundled = (await caller.identity())?.capabilities !== undefined;
      const wire = { accountId, ...fields, ...(isBundled && { parameters: toMap(parameters) }) };
      const response = await caller.call(grantAccess, wire, target);
      return withReply(response, (reply) => ({
        accountId,
        ...readGrant(reply, { bucketId, isBundled, role: response.trailer }),
      }));
    },
    async revokeAccess(request, target) {
      const { accountId, bucketId, context } = request;
      const wire = { accountId, ...accountFields(request, withoutMode(context)), buckets: [{ bucketId }] };
      return withReply(await caller.call(revokeAccess, wire, target), () => undefined);
    },
  };
}

/** False after an attempt with an unknown outcome, which the error of another call would hide. */
function isRejectedArgument(error: unknown): boolean {
  const { code, outcomeUnknown } = readRecord(error);
  return code === INVALID_ARGUMENT && outcomeUnknown === false;
}

/** Some drivers take an empty ID for the root of their store. */
function requireId(id: string, { driverName, subject }: CallTarget): string {
  if (id !== "") return id;
  throw new CosiError(
    "EmptyDriverId",
    `Driver ${driverName} generated an empty ID for ${subject}, so no request with that ID was sent. Fix the driver and run pulumi up.`,
  );
}
