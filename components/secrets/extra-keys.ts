import { isAmazonEndpoint } from "../../provider/driver/s3-settings";
import { LayoutError } from "../../provider/resources/bucket-access/secret-layouts";
import type { GrantedAccess } from "./bucket-info";

/** A set of keys to write in addition to `BucketInfo`. */
export type ExtraKeys = "aws-environment" | "path-style";

export const extraKeysNames: readonly string[] = ["aws-environment", "path-style"] satisfies ExtraKeys[];

type BucketCredentials = Pick<GrantedAccess, "bucketId" | "credentials">;

/**
 * Generates the named sets of keys.
 *
 * @throws LayoutError if the credentials are not S3 credentials or lack a value.
 */
export function extraKeys(
  names: readonly ExtraKeys[],
  access: BucketCredentials,
  pathStyle?: boolean,
): Record<string, string> {
  const { protocol, endpoint } = access.credentials;
  if (names.length > 0 && protocol !== "S3") {
    throw new LayoutError(
      `extraKeys requires S3 credentials, but the protocol is ${protocol}. Remove extraKeys.`,
    );
  }
  const byPath = pathStyle ?? (endpoint !== null && !isAmazonEndpoint(endpoint));
  return {
    ...(names.includes("aws-environment") ? awsEnvironment(access) : {}),
    // The AWS SDKs have no variable for this (aws-sdk-js-v3#7136), so the workload passes it to its client.
    ...(names.includes("path-style") ? { S3_FORCE_PATH_STYLE: String(byPath) } : {}),
  };
}

/** The variables that the AWS SDKs read, plus `BUCKET_NAME`. */
export function awsEnvironment({ credentials, bucketId }: BucketCredentials): Record<string, string> {
  const required = (name: "accessKeyId" | "accessSecretKey" | "region"): string => {
    const value = credentials[name];
    if (value !== null) return value;
    const remedy = name === "region" ? "Set region on the access." : "Use the authentication type Key.";
    throw new LayoutError(`"aws-environment" needs ${name}, which the driver did not return. ${remedy}`);
  };
  return {
    AWS_ACCESS_KEY_ID: required("accessKeyId"),
    AWS_SECRET_ACCESS_KEY: required("accessSecretKey"),
    AWS_REGION: required("region"),
    // The SDK for Python reads only this variable.
    AWS_DEFAULT_REGION: required("region"),
    // Unlike AWS_ENDPOINT_URL, this does not redirect calls to other services.
    ...(credentials.endpoint === null ? {} : { AWS_ENDPOINT_URL_S3: credentials.endpoint }),
    BUCKET_NAME: bucketId,
  };
}
