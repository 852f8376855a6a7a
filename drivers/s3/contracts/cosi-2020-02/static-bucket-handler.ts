import type { StaticBucketHandlerServer } from "../../../../gen/cosi-2020-02/cosi/v1/cosi";
import type { KeyedLock } from "../../../../provider/util/locks";
import type { Driver } from "../../core/driver";
import { DriverError } from "../../../common/driver-error";
import { checkContext } from "../../core/parameters";
import { quote } from "../../../common/text";
import type { Calls } from "../../../common/calls/calls";
import { createdAccountName, grantedAccountName } from "./account-names";
import { accountParameters, bucketIn, checkDriverParameters, requireNamed, type Oneof } from "./fields";
import { s3Account } from "./s3-account";

/**
 * The service `cosi.v1.StaticBucketHandler`, which manages accounts for existing buckets.
 *
 * @param locks - see `dynamicBucketHandler`.
 */
export function staticBucketHandler(
  driver: Driver,
  calls: Calls,
  locks: KeyedLock,
): StaticBucketHandlerServer {
  return {
    grantBucketAccess: calls.unary({
      rpc: "GrantBucketAccess",
      attempt: ({ Protocol }) => `grant access to bucket ${quote(bucketIn(Protocol))}`,
      subject: ({ Protocol }) => ({ bucket: quote(bucketIn(Protocol)) }),
      handle: async ({ DriverParameters, AccessMode, Protocol }, owner, id) => {
        const { BucketName: bucket } = requireNamed("Protocol", Protocol);
        checkDriverParameters(DriverParameters);
        const terms = accountParameters(AccessMode);
        const grant = await driver.accounts.grant(bucket, grantedAccountName(bucket, id), terms, owner);
        return { Protocol: { $case: "S3", value: s3Account(grant) } };
      },
    }),

    revokeBucketAccess: calls.unary({
      rpc: "RevokeBucketAccess",
      attempt: ({ RequestProtocol }) =>
        `revoke the access of user ${quote(userIn(RequestProtocol))} to bucket ${quote(bucketIn(RequestProtocol))}`,
      subject: ({ RequestProtocol }) => ({
        bucket: quote(bucketIn(RequestProtocol)),
        account: quote(userIn(RequestProtocol)),
      }),
      handle: async ({ DriverParameters, RequestProtocol }) => {
        const { BucketName: bucket, UserName: user } = requireNamed("RequestProtocol", RequestProtocol);
        if (user === "") {
          throw new DriverError(
            "invalid-argument",
            "RequestProtocol.S3.UserName is required; use the value that the create or grant returned",
          );
        }
        // These are the create parameters if the account was created with its bucket.
        checkContext("DriverParameters", DriverParameters);
        await locks.run(bucket, () => driver.accounts.revoke(bucket, user, createdAccountName(bucket)));
        return {};
      },
    }),
  };
}

function userIn(oneof: Oneof): string {
  return oneof?.$case === "S3" ? oneof.value.UserName : "";
}
