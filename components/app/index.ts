export { AppBucket } from "./app-bucket";
export { AppBucketAccess } from "./app-bucket-access";
export type { AdditionalAppBucket, AppAccessArgs, AppBucketAccessArgs, AppBucketArgs } from "./args";
