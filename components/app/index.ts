export { AppBucket } from "./app-bucket";
export { AppBucketAccess } from "./app-bucket-access";
export { AppDatabase, type AppDatabaseArgs } from "./app-database";
export { AppComponent, AppWorkload } from "./app-workload";
export { podInputs, type PodInputs, type PodInputsOptions } from "./pod-inputs";
export type { TokenVolume, TokenVolumeMount } from "../secrets/token-volume";
export type { AdditionalAppBucket, AppAccessArgs, AppBucketAccessArgs, AppBucketArgs } from "./args";
