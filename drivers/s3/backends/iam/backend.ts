import { policyPartition } from "../../aws-partition";
import type { Backend } from "../../core/backend";
import type { BackendContext } from "../context";
import { TaggedBuckets } from "../tagged-buckets";
import { userIntents } from "../user-intents";
import { IamOwners } from "./owners";
import { BucketQuotas } from "./quota";
import { IamUsers } from "./users";

/** AWS, SeaweedFS and other stores that manage users through the IAM API. */
export function iamBackend({ driver, config, store, lock, recent }: BackendContext): Backend {
  const users = new IamUsers(store, config, recent);
  const quotas = new BucketQuotas(store.s3);
  return {
    buckets: new TaggedBuckets(store, recent),
    intents: userIntents(users, driver),
    users,
    owners: new IamOwners(users, lock, policyPartition(config)),
    unsupported: { objectQuota: "this driver's API (S3 and IAM) has no quota of objects" },
    async setQuota(bucket, { quota }) {
      if (quota !== undefined) await quotas.set(bucket, quota);
    },
  };
}
