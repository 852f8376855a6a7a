export { AppBucket } from "./app-bucket";
export { AppBucketAccess } from "./app-bucket-access";
export { AppWorkload } from "./app-workload";
export type { TokenVolume, TokenVolumeMount } from "../secrets/token-volume";
export type { AdditionalAppBucket, AppAccessArgs, AppBucketAccessArgs, AppBucketArgs } from "./args";
