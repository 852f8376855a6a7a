import {
  AuthenticationType,
  type CredentialDetails,
  type DriverCreateBucketResponse,
  type DriverGrantBucketAccessRequest,
  type DriverGrantBucketAccessResponse,
  type ProvisionerServer,
  S3SignatureVersion,
} from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import type { Driver } from "../../core/driver";
import type { RoleGrant } from "../../core/accounts";
import type { AccessKey } from "../../core/backend";
import { checkContext, checkParameters, ownerIn } from "../../core/parameters";
import { kindOf, asKind } from "../../core/store-error";
import { subjectOf, withoutServiceAccount } from "../../core/trust";
import { roleEntries } from "../role-entries";
import { quote } from "../../../common/text";
import type { Calls } from "../../../common/calls/calls";
import { checkAuthenticationType, checkMapSize, checkRequired } from "../../../common/calls/fields";

/** The service `cosi.v1alpha1.Provisioner`. */
export function provisionerServer(driver: Driver, calls: Calls): ProvisionerServer {
  return {
    driverCreateBucket: calls.unary({
      rpc: "DriverCreateBucket",
      attempt: ({ name }) => `create bucket ${quote(name)}`,
      subject: ({ name }) => ({ bucket: quote(name) }),
      handle: async ({ name, parameters }, owner) => {
        checkRequired("name", name);
        checkMapSize("parameters", parameters);
        checkParameters("parameters", parameters);
        await driver.buckets.create(name, parameters, owner);
        return { bucketId: name, bucketInfo: s3Info(driver) };
      },
    }),

    driverDeleteBucket: calls.unary({
      rpc: "DriverDeleteBucket",
      attempt: ({ bucketId }) => `delete bucket ${quote(bucketId)}`,
      subject: ({ bucketId }) => ({ bucket: quote(bucketId) }),
      handle: async ({ bucketId, deleteContext }) => {
        checkRequired("bucket_id", bucketId);
        checkMapSize("delete_context", deleteContext);
        checkContext("delete_context", deleteContext);
        await driver.buckets.delete(bucketId, ownerIn(deleteContext));
        return {};
      },
    }),

    driverGrantBucketAccess: calls.unary({
      rpc: "DriverGrantBucketAccess",
      attempt: ({ bucketId, name }) => `grant account ${quote(name)} access to bucket ${quote(bucketId)}`,
      subject: ({ bucketId, name }) => ({ bucket: quote(bucketId), account: quote(name) }),
      handle: async (request, owner, _id, succession) => {
        try {
          return await grantAccess(driver, request, owner, succession?.lineageId);
        } catch (error) {
          // COSI's sidecar v0.2.2 takes ALREADY_EXISTS for success, and crashes on the missing response.
          if (!driver.servesSidecar || kindOf(error) !== "already-exists") throw error;
          throw asKind("failed-precondition", error);
        }
      },
    }),

    driverRevokeBucketAccess: calls.unary({
      rpc: "DriverRevokeBucketAccess",
      attempt: ({ bucketId, accountId }) =>
        `revoke the access of account ${quote(accountId)} to bucket ${quote(bucketId)}`,
      subject: ({ bucketId, accountId }) => ({ bucket: quote(bucketId), account: quote(accountId) }),
      handle: async ({ bucketId, accountId, revokeAccessContext }) => {
        checkRequired("bucket_id", bucketId);
        checkRequired("account_id", accountId);
        checkMapSize("revoke_access_context", revokeAccessContext);
        checkContext("revoke_access_context", withoutServiceAccount(revokeAccessContext));
        await driver.accounts.revoke(bucketId, accountId);
        return {};
      },
    }),
  };
}

async function grantAccess(
  driver: Driver,
  { bucketId, name, authenticationType, parameters }: DriverGrantBucketAccessRequest,
  owner: string | undefined,
  lineage: string | undefined,
): Promise<DriverGrantBucketAccessResponse> {
  checkRequired("bucket_id", bucketId);
  checkRequired("name", name);
  checkMapSize("parameters", parameters);
  if (authenticationType === AuthenticationType.IAM) {
    const others = withoutServiceAccount(parameters);
    checkParameters("parameters", parameters, { grantsRole: true });
    const grant = await driver.accounts.grantRole(
      bucketId,
      name,
      subjectOf(parameters),
      others,
      owner,
      lineage,
    );
    return {
      accountId: grant.accountId,
      credentials: new Map([["s3", roleCredentials(driver, grant)]]),
    };
  }
  checkAuthenticationType(authenticationType);
  checkParameters("parameters", parameters);
  const { accountId, key } = await driver.accounts.grant(bucketId, name, parameters, owner, lineage);
  return { accountId, credentials: new Map([["s3", s3Credentials(driver, key)]]) };
}

function s3Info({ region }: Driver): DriverCreateBucketResponse["bucketInfo"] {
  return { type: { $case: "s3", value: { region, signatureVersion: S3SignatureVersion.S3V4 } } };
}

function roleCredentials(driver: Driver, grant: RoleGrant): CredentialDetails {
  const { endpoint, region } = driver;
  return { secrets: new Map(Object.entries({ ...roleEntries(driver, grant), endpoint, region })) };
}

function s3Credentials({ endpoint, region }: Driver, key: AccessKey): CredentialDetails {
  return {
    secrets: new Map([
      ["accessKeyID", key.id],
      ["accessSecretKey", key.secret],
      ["endpoint", endpoint],
      ["region", region],
    ]),
  };
}
