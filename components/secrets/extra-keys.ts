import { reportedPathStyle } from "../../provider/contracts/credentials/reported";
import { isAmazonEndpoint } from "../../provider/driver/s3-settings";
import { requireS3, tokenFileOf } from "../../provider/resources/bucket-access/credentials/secret-data";
import { LayoutError } from "../../provider/resources/bucket-access/credentials/secret-layouts";
import { unknownNameAdvice } from "../../provider/resources/bucket-access/planning/store-bucket-name";
import type { GrantedAccess } from "./bucket-info";

/** A set of keys to write in addition to `BucketInfo`. */
export type ExtraKeys = "aws-environment" | "path-style";

export const extraKeysNames: readonly string[] = ["aws-environment", "path-style"] satisfies ExtraKeys[];

/** `bucketId` is the name at the store, or `""` if that is unknown. */
type BucketCredentials = Pick<GrantedAccess, "bucketId" | "credentials" | "authenticationType">;

/**
 * Generates the named sets of keys. A role implies `aws-environment`, because `BucketInfo` cannot hold it.
 *
 * @throws LayoutError if the credentials are not S3 credentials or lack a value.
 */
export function extraKeys(
  names: readonly ExtraKeys[],
  access: BucketCredentials,
  pathStyle?: boolean,
): Record<string, string> {
  const { protocol, endpoint, webIdentity } = access.credentials;
  if (names.length > 0) requireS3("extraKeys", [protocol]);
  const byPath =
    pathStyle ?? reportedPathStyle(access.credentials) ?? (endpoint !== null && !isAmazonEndpoint(endpoint));
  return {
    ...(names.includes("aws-environment") || webIdentity !== undefined ? awsEnvironment(access) : {}),
    // The AWS SDKs have no variable for this (aws-sdk-js-v3#7136), so the workload passes it to its client.
    ...(names.includes("path-style") ? { S3_FORCE_PATH_STYLE: String(byPath) } : {}),
  };
}

/** The variables that the AWS SDKs read, plus `BUCKET_NAME`. */
export function awsEnvironment({
  credentials,
  bucketId,
  authenticationType,
}: BucketCredentials): Record<string, string> {
  const { webIdentity, accessKeyId } = credentials;
  const required = (name: "accessKeyId" | "accessSecretKey" | "region"): string => {
    const value = credentials[name];
    if (value !== null) return value;
    const remedy = name === "region" ? "Set region on the access." : "Check the driver.";
    throw new LayoutError(`"aws-environment" needs ${name}, which the driver did not return. ${remedy}`);
  };
  if (bucketId === "") throw new LayoutError(`BUCKET_NAME has no value. ${unknownNameAdvice}`);
  return {
    ...(authenticationType === "IAM" && accessKeyId === null
      ? {}
      : { AWS_ACCESS_KEY_ID: required("accessKeyId"), AWS_SECRET_ACCESS_KEY: required("accessSecretKey") }),
    ...(webIdentity && {
      AWS_ROLE_ARN: webIdentity.roleArn,
      AWS_WEB_IDENTITY_TOKEN_FILE: tokenFileOf(webIdentity),
      // Without it, an SDK would send the token to Amazon.
      AWS_ENDPOINT_URL_STS: webIdentity.stsEndpoint,
    }),
    AWS_REGION: required("region"),
    // The SDK for Python reads only this variable.
    AWS_DEFAULT_REGION: required("region"),
    // Unlike AWS_ENDPOINT_URL, this does not redirect calls to other services.
    ...(credentials.endpoint === null ? {} : { AWS_ENDPOINT_URL_S3: credentials.endpoint }),
    BUCKET_NAME: bucketId,
  };
}

/** The variables that accompany those of {@link awsEnvironment} in `data`, for clients that are not built on an AWS SDK. */
export function clientVariables(data: Readonly<Record<string, string>>, prefix = ""): Record<string, string> {
  const endpoint = data["AWS_ENDPOINT_URL_S3"];
  return {
    // Without it, s5cmd would contact Amazon.
    ...(endpoint === undefined ? {} : { S3_ENDPOINT_URL: endpoint }),
    // For Rust's object_store, which Delta Lake and obstore use.
    ...(endpoint?.startsWith("http://") === true ? { AWS_ALLOW_HTTP: "true" } : {}),
    // Never empty: that would override a variable of this name that the workload gets elsewhere.
    ...(prefix !== "" && "BUCKET_NAME" in data ? { BUCKET_PREFIX: prefix } : {}),
  };
}
