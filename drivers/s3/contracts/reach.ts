import {
  type ReachServiceServer,
  ReachServiceService,
} from "../../../gen/extension.v1/pulumicosi/extension/v1/reach";
import type { Calls } from "../../common/calls/calls";
import { checkRequired } from "../../common/calls/fields";
import type { Service } from "../../common/server/driver-server";
import { quote } from "../../common/text";
import type { Driver } from "../core/driver";

/** The service `pulumicosi.extension.v1.ReachService`. */
export function reachService(driver: Driver, calls: Calls): Service {
  const implementation: ReachServiceServer = {
    getBucketReach: calls.unary({
      rpc: "GetBucketReach",
      attempt: ({ bucketId }) => `find who can reach bucket ${quote(bucketId)}`,
      subject: ({ bucketId }) => ({ bucket: quote(bucketId) }),
      handle: ({ bucketId, withAccounts }) => {
        checkRequired("bucket_id", bucketId);
        return driver.reachOf(bucketId, { withAccounts });
      },
    }),
  };
  return { definition: ReachServiceService, implementation };
}
