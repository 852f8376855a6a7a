import { GetBucketPolicyCommand, PutBucketPolicyCommand, type S3Client } from "@aws-sdk/client-s3";
import { tryParseRecord } from "../../../../provider/util/values";
import { rejectionReason } from "../../core/store-error";
import type { Quota } from "../../core/settings/bucket-settings";

/** SeaweedFS's S3 extension: `GET` and `PUT /bucket?seaweedfs-quota` with a JSON body. */
const SUBRESOURCE = { "seaweedfs-quota": "" } as const;

/** Bucket quotas. S3 and IAM have none. SeaweedFS has a size quota, which it enforces about once a minute. */
export class BucketQuotas {
  constructor(private readonly s3: S3Client) {}

  /**
   * Sets or removes the quota.
   *
   * @throws `NotImplemented` if the store has no quotas.
   */
  async set(bucket: string, { bytes }: Quota): Promise<void> {
    if ((await this.get(bucket)) === undefined) {
      if (bytes === 0n) return;
      throw Object.assign(new Error("the store has no quotas in its S3 API"), { name: "NotImplemented" });
    }
    const document = `{"quota_size":${bytes},"quota_unit":"B","quota_enabled":${bytes > 0n}}`;
    const put = new PutBucketPolicyCommand({ Bucket: bucket, Policy: document });
    put.middlewareStack.add(toQuota, { step: "build", name: "toQuota" });
    await this.s3.send(put);
  }

  /**
   * Returns the quota in bytes, or undefined if the store has no quotas. Call it before writing one: other stores treat that
   * request as CreateBucket.
   */
  async get(bucket: string): Promise<number | undefined> {
    const get = new GetBucketPolicyCommand({ Bucket: bucket });
    get.middlewareStack.add(toQuota, { step: "build", name: "toQuota" });
    try {
      const { Policy: document = "" } = await this.s3.send(get);
      const { quota_size: size, quota_enabled: enabled } = tryParseRecord(document) ?? {};
      if (typeof size !== "number") return undefined;
      return enabled === false ? 0 : size;
    } catch (error) {
      if (rejectionReason(error) === undefined) throw error;
      return undefined;
    }
  }
}

/** Rewrites a bucket policy request into a quota request. The SDK passes policy bodies through unchanged. */
function toQuota<Input extends object, Output>(
  next: (args: { input: Input; request: unknown }) => Promise<Output>,
): (args: { input: Input; request: unknown }) => Promise<Output> {
  return (args) => {
    const { request } = args;
    if (typeof request !== "object" || request === null) throw new Error("the SDK has built no request");
    return next({ ...args, request: Object.assign(request, { query: SUBRESOURCE }) });
  };
}
