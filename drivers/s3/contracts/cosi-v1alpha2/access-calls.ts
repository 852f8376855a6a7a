import type { Metadata } from "@grpc/grpc-js";
import {
  AuthenticationType_Type,
  type DriverGrantBucketAccessRequest,
  type DriverGrantBucketAccessResponse,
  type ProvisionerServer,
} from "../../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import { accountMetadata, roleMetadata } from "../../../../provider/contracts/metadata";
import type { Calls } from "../../../common/calls/calls";
import { checkAuthenticationType, checkMapSize, checkRequired } from "../../../common/calls/fields";
import { DriverError } from "../../../common/driver-error";
import { quote } from "../../../common/text";
import type { AccessKey } from "../../core/backend";
import type { Driver } from "../../core/driver";
import { checkAccountName } from "../../core/names";
import { type Parameters, checkParameters } from "../../core/parameters";
import { subjectOf, withoutServiceAccount } from "../../core/trust";
import { isAccountName } from "../../core/user-names";
import { roleEntries } from "../role-entries";
import { withRequestedMode } from "./access-modes";
import { bucketInfo, bucketOf, checkProtocols, idInStore, isFromSidecar, isRole } from "./fields";

type AccessCalls = Pick<ProvisionerServer, "driverGenerateBucketAccessId" | "driverGrantBucketAccess">;

/**
 * The calls of `Provisioner` that grant access. A grant carries only an ID, and the account's record needs the name.
 * So the ID is the name, unless the caller sends the name as metadata. It is then the ID of cosi.v1alpha1.
 */
export function accessCalls(driver: Driver, calls: Calls): AccessCalls {
  return {
    driverGenerateBucketAccessId: calls.unary({
      rpc: "DriverGenerateBucketAccessId",
      attempt: ({ accountName }) => `grant account ${quote(accountName)} access`,
      subject: ({ accountName }) => ({ account: quote(accountName) }),
      handle: ({ accountName, ...request }, _owner, _id, _succession, _isInCopy, { headers }) => {
        checkRequired("account_name", accountName);
        checkAccountName("account_name", accountName);
        // The other fields are optional here. Without an ID, the sidecar sends no revoke for a rejected request.
        if (request.buckets.length > 0 && request.protocol && request.authenticationType) readGrant(request);
        if (nameIn(headers) !== undefined)
          return Promise.resolve({ accountId: idInStore(driver, accountName, request.authenticationType) });
        checkNameAsId("account_name", accountName);
        return Promise.resolve({ accountId: accountName });
      },
    }),

    driverGrantBucketAccess: calls.unary({
      rpc: "DriverGrantBucketAccess",
      attempt: (request) =>
        `grant account ${quote(request.accountId)} access to bucket ${quote(bucketOf(request))}`,
      subject: (request) => ({ bucket: quote(bucketOf(request)), account: quote(request.accountId) }),
      handle: async (request, owner, _id, succession, _isInCopy, { headers, trailers }) => {
        const { accountId, authenticationType } = request;
        checkRequired("account_id", accountId);
        const { bucket, parameters } = readGrant(request);
        const name = nameIn(headers) ?? accountId;
        if (name === accountId) checkNameAsId("account_id", accountId);
        else if (idInStore(driver, name, authenticationType) !== accountId)
          throw new DriverError("invalid-argument", `account_id is not the ID of account ${quote(name)}`);
        if (isFromSidecar()) {
          const { key } = await driver.sidecar.grant(bucket, name, parameters);
          return granted(driver, bucket, key, driver.certificates);
        }
        const lineage = succession?.lineageId;
        if (!isRole(authenticationType)) {
          const { key } = await driver.accounts.grant(bucket, name, parameters, owner, lineage);
          return granted(driver, bucket, key);
        }
        const [subject, others] = [subjectOf(parameters), withoutServiceAccount(parameters)];
        const grant = await driver.accounts.grantRole(bucket, name, subject, others, owner, lineage);
        trailers.set(roleMetadata, Buffer.from(JSON.stringify(roleEntries(driver, grant))));
        return granted(driver, bucket, { id: "", secret: "" });
      },
    }),
  };
}

/** Validates a grant without contacting the store. */
function readGrant({
  protocol,
  authenticationType,
  parameters,
  buckets,
}: Omit<DriverGrantBucketAccessRequest, "accountId">): { bucket: string; parameters: Parameters } {
  checkProtocols("protocol", [protocol]);
  const grantsRole = isRole(authenticationType);
  if (!grantsRole) checkAuthenticationType(authenticationType?.type ?? AuthenticationType_Type.UNKNOWN);
  else if (isFromSidecar()) {
    throw new DriverError(
      "invalid-argument",
      "authentication_type ServiceAccount is not supported, because the sidecar's Secret cannot name a role",
      { advice: "use a class with Key" },
    );
  }
  checkMapSize("parameters", parameters);
  checkParameters("parameters", parameters, { grantsRole });
  const [bucket, ...others] = buckets;
  if (bucket === undefined)
    throw new DriverError("invalid-argument", "buckets is required and was not given");
  if (others.length > 0) {
    throw new DriverError(
      "out-of-range",
      `buckets has ${buckets.length} entries, but a grant is for one bucket`,
      { advice: "create one BucketAccess for each claim" },
    );
  }
  checkRequired("buckets.bucket_id", bucket.bucketId);
  return { bucket: bucket.bucketId, parameters: withRequestedMode(parameters, bucket) };
}

/** A revoke must be able to tell a name from an ID of cosi.v1alpha1. */
function checkNameAsId(field: string, name: string): void {
  if (isAccountName(name)) {
    throw new DriverError(
      "invalid-argument",
      `${field} has the form of an ID of cosi.v1alpha1, and such an account can only be revoked`,
      { advice: "create a new BucketAccess" },
    );
  }
  // OS2-004
  if (!/^[\w.-]+$/.test(name))
    throw new DriverError("invalid-argument", `${field} must contain only letters, digits and . _ -`);
}

function granted(
  driver: Driver,
  bucketId: string,
  { id, secret }: AccessKey,
  certificateAuthority = "",
): DriverGrantBucketAccessResponse {
  const s3 = { accessKeyId: id, accessSecretKey: secret };
  return {
    buckets: [{ bucketId, bucketInfo: bucketInfo(driver, bucketId) }],
    credentials: { s3, azure: undefined, gcs: undefined, certificateAuthority },
  };
}

function nameIn(headers: Metadata): string | undefined {
  return headers.get(accountMetadata)[0]?.toString();
}
