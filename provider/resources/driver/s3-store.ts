import type * as pulumi from "@pulumi/pulumi";
import type { S3Backend } from "../../contracts/s3-backends";
import type { CaSecretArgs, S3SecretArgs, S3ServiceArgs } from "./s3-service";

/**
 * An object store that the bundled `cosi-driver-s3` manages. Credentials are always secret in the state.
 *
 * @example
 * ```ts
 * new cosi.Driver("store", { s3: { endpoint: "https://minio.example.com", credentialsFromEnv: "MINIO" } });
 * ```
 */
export interface S3StoreArgs {
  /**
   * Admin API of the store: `iam` (AWS, SeaweedFS), `minio` (also Silo and RustFS), `garage` or `ceph`. With `s3`, which is never
   * detected, the driver uses only the S3 API, and each access needs an `existingAccount`.
   *
   * @default Detected from the store.
   */
  backend?: pulumi.Input<S3Backend>;
  /**
   * URL of the S3 API, `https://host[:port]` or `http://host[:port]`.
   *
   * @default Amazon S3
   */
  endpoint?: pulumi.Input<string>;
  /**
   * Reaches a store inside a cluster through the API server's port forwarding. Cannot be combined with `endpoint`.
   *
   * @default none
   */
  service?: pulumi.Input<S3ServiceArgs>;
  /**
   * Region of the store. Required for Amazon S3.
   *
   * @default "garage" for Garage, otherwise "us-east-1"
   */
  region?: pulumi.Input<string>;
  /**
   * The administrator's access key ID.
   *
   * @default For Amazon S3, the default credential chain of the AWS SDK.
   */
  accessKeyId?: pulumi.Input<string>;
  /**
   * The secret key for `accessKeyId`.
   *
   * @default none
   */
  secretAccessKey?: pulumi.Input<string>;
  /**
   * The session token for a temporary `accessKeyId`.
   *
   * @default none
   */
  sessionToken?: pulumi.Input<string>;
  /**
   * Prefix of the environment variables that hold the credentials: with `MINIO`, they are `MINIO_ACCESS_KEY_ID`,
   * `MINIO_SECRET_ACCESS_KEY` and optionally `MINIO_SESSION_TOKEN`. Garage uses `<prefix>_ADMIN_TOKEN`. The variables are read
   * in each run and never stored.
   *
   * @default none
   */
  credentialsFromEnv?: pulumi.Input<string>;
  /**
   * The Kubernetes Secret that holds the credentials. It is read in each run, and its values are never stored.
   *
   * @default none
   */
  credentialsFromSecret?: pulumi.Input<S3SecretArgs>;
  /**
   * Profile in the AWS configuration files that provides the credentials.
   *
   * @default none
   */
  profile?: pulumi.Input<string>;
  /**
   * URL of Garage's admin API. Required for Garage, unless `service` is set.
   *
   * @default none
   */
  adminEndpoint?: pulumi.Input<string>;
  /**
   * Token for Garage's admin API.
   *
   * @default none
   */
  adminToken?: pulumi.Input<string>;
  /**
   * URL that workloads receive with their credentials.
   *
   * @default `endpoint`, or the address of `service`
   */
  clientEndpoint?: pulumi.Input<string>;
  /**
   * URL of the IAM API.
   *
   * @default `endpoint`, or AWS IAM for Amazon S3
   */
  iamEndpoint?: pulumi.Input<string>;
  /**
   * Path of the IAM users that the driver creates, such as `/cosi/`.
   *
   * @default "/"
   */
  iamPath?: pulumi.Input<string>;
  /**
   * ARN of the permissions boundary for the IAM users that the driver creates.
   *
   * @default none
   */
  permissionsBoundary?: pulumi.Input<string>;
  /**
   * Whether the driver addresses buckets as `endpoint/bucket` instead of `bucket.endpoint`.
   *
   * @default true if `endpoint` or `service` is set
   */
  pathStyle?: pulumi.Input<boolean>;
  /**
   * Path of a PEM file with the certificate authorities of the store.
   *
   * @default The authorities that Node.js trusts.
   */
  caFile?: pulumi.Input<string>;
  /**
   * The same as PEM text of up to 100 KB, such as the output of another resource. Cannot be combined with `caFile`.
   *
   * @default none
   */
  caBundle?: pulumi.Input<string>;
  /**
   * The Kubernetes Secret that holds the same. It is read in each run that connects to the store. Cannot be combined with
   * `caFile` or `caBundle`.
   *
   * @default none
   */
  caFromSecret?: pulumi.Input<CaSecretArgs>;
  /**
   * The cluster's issuer of ServiceAccount tokens, and the audience of the tokens that Pods present. It enables access
   * without keys on SeaweedFS, MinIO, Ceph 20 and Amazon S3 (untested). Register both at the store first.
   *
   * @default none
   */
  oidc?: pulumi.Input<{ issuer: pulumi.Input<string>; audience: pulumi.Input<string> }>;
}
