export { AppBucket } from "./app-bucket";
export { AppBucketAccess } from "./app-bucket-access";
export { AppDatabase, type AppDatabaseArgs, type AppLoginArgs, type ExistingDatabase } from "./app-database";
export {
  AppDatabaseAccess,
  type AppDatabaseAccessArgs,
  type DatabaseAccessMode,
} from "./app-database-access";
export { AppComponent, AppLogin, AppWorkload, type CaVolume, type CaVolumeMount } from "./app-workload";
export { podInputs, type PodInputs, type PodInputsEntry, type PodInputsOptions } from "./pod-inputs";
export type { TokenVolume, TokenVolumeMount } from "../secrets/token-volume";
export type { AdditionalAppBucket, AppAccessArgs, AppBucketAccessArgs, AppBucketArgs } from "./args";
