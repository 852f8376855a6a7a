import type { ProvisionerServer } from "../../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import type { Calls } from "../../../common/calls/calls";
import { checkRequired } from "../../../common/calls/fields";
import { quote } from "../../../common/text";
import type { Driver } from "../../core/driver";
import { ownerIn } from "../../core/parameters";
import { isAccountName } from "../../core/user-names";
import { bucketOf, idInStore, isFromSidecar } from "./fields";

type RemovalCalls = Pick<ProvisionerServer, "driverDeleteBucket" | "driverRevokeBucketAccess">;

/**
 * The calls of `Provisioner` that delete a bucket or revoke an account. They validate only the IDs: a Bucket and a
 * BucketAccess are immutable, so a field for which their create was rejected would block their deletion forever.
 */
export function removalCalls(driver: Driver, calls: Calls): RemovalCalls {
  return {
    driverDeleteBucket: calls.unary({
      rpc: "DriverDeleteBucket",
      attempt: ({ bucketId }) => `delete bucket ${quote(bucketId)}`,
      subject: ({ bucketId }) => ({ bucket: quote(bucketId) }),
      handle: async ({ bucketId, parameters }) => {
        checkRequired("bucket_id", bucketId);
        if (isFromSidecar()) await driver.sidecar.delete(bucketId, parameters);
        else await driver.buckets.delete(bucketId, ownerIn(parameters));
        return {};
      },
    }),

    driverRevokeBucketAccess: calls.unary({
      rpc: "DriverRevokeBucketAccess",
      attempt: (request) =>
        `revoke the access of account ${quote(request.accountId)} to bucket ${quote(bucketOf(request))}`,
      subject: (request) => ({ bucket: quote(bucketOf(request)), account: quote(request.accountId) }),
      handle: async (request) => {
        const [bucket, { accountId }] = [bucketOf(request), request];
        checkRequired("account_id", accountId);
        checkRequired("buckets.bucket_id", bucket);
        const name = isAccountName(accountId) ? undefined : accountId;
        const id = name === undefined ? accountId : idInStore(driver, name, request.authenticationType);
        await (isFromSidecar()
          ? driver.sidecar.revoke(bucket, id, name, request.parameters)
          : driver.accounts.revoke(bucket, id));
        return {};
      },
    }),
  };
}
