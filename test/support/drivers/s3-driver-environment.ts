import type { Store } from "../../../tools/local/store-access";

/** The environment that connects `cosi-driver-s3` to a store. */
export function s3DriverEnvironment({
  endpoint,
  region,
  accessKeyId,
  secretAccessKey,
}: Store): Record<string, string> {
  return {
    AWS_REGION: region,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    S3_DRIVER_S3_ENDPOINT: endpoint,
  };
}
