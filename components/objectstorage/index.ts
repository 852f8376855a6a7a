export { BucketAccess, type BucketAccessArgs, type BucketAccessOptions } from "./bucket-access";
export {
  BucketAccessClass,
  type BucketAccessClassArgs,
  type BucketAccessClassOptions,
} from "./bucket-access-class";
export { Bucket, type BucketArgs, type BucketClaimReference } from "./bucket";
export { BucketMirror, type BucketMirrorArgs } from "./bucket-mirror";
export { BucketClaim, type BucketClaimArgs } from "./bucket-claim";
export { BucketClass, type BucketClassArgs, type BucketClassOptions } from "./bucket-class";
export type { ClassApiVersion, ClassVersionArgs } from "./class-version";
export type { ClassDriverArgs } from "../claimed/class-driver";
export type { MetadataArgs } from "../kubernetes/custom-resource";
export type { ClusterArgs, InstallOptions } from "../kubernetes/installation";
export { install, type InstallArgs } from "./installation";
export { InvalidArgumentError } from "../kubernetes/validation";
export type { BucketNameFormat } from "../../provider/models/objectstorage-v1alpha1/bucket-name";
export type { ApiProtocol } from "../../provider/models/objectstorage-v1alpha1/protocols";
export type { BucketInfoName } from "../secrets/bucket-info";
export type { ExtraKeys } from "../secrets/extra-keys";
export type { AdditionalBucketClaim } from "../claimed/additional-claims";
export type { SecretContentArgs, SecretKeysArgs } from "../secrets/secret-content";
export type { ControllerArgs, ModeArgs } from "../kubernetes/controller-mode";
export type { Mode } from "../../provider/kubernetes/mode";
export type { RestartArgs } from "../claimed/restart-args";
