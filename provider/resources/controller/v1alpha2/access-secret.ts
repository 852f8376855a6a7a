// OS2-028: the Secret that the sidecar of v1alpha2 writes.
import { readExpiry } from "../../../contracts/credentials/reader";
import { isAmazonEndpoint } from "../../../driver/s3-settings";
import { decoded, secretFormat } from "../../../kubernetes/data-object-format";
import { stringAt } from "../../../kubernetes/fields";
import type { KubernetesObject } from "../../../kubernetes/object";
import { CosiError } from "../../../util/errors";
import type { Provisioned } from "../state";

/** OS2-030: the Secret exists, empty, before the grant. */
export const isWritten = (secret: KubernetesObject): boolean =>
  stringAt(secret, "data", "COSI_PROTOCOL") !== null;

/** These become entries of an app component's Secret, so the addressing style is kept only if it is not the default. */
function reportedValues(value: (key: string) => string | null): Record<string, string> {
  const [addressingStyle, certificateAuthority] = [
    value("AWS_S3_ADDRESSING_STYLE"),
    value("COSI_CERTIFICATE_AUTHORITY"),
  ];
  const defaultStyle = isAmazonEndpoint(value("AWS_ENDPOINT_URL") ?? "") ? "virtual" : "path";
  return {
    ...(addressingStyle !== null && addressingStyle !== defaultStyle && { addressingStyle }),
    ...(certificateAuthority !== null && { certificateAuthority }),
  };
}

export function readAccessSecret(secret: KubernetesObject, authenticationType: "Key" | "IAM"): Provisioned {
  const data = decoded(secretFormat, secret);
  const value = (key: string) => stringAt(data, key);
  const extra = reportedValues(value);
  const credentials = {
    protocol: (["Azure", "GCS"] as const).find((name) => name === value("COSI_PROTOCOL")) ?? "S3",
    accessKeyId: value("AWS_ACCESS_KEY_ID"),
    accessSecretKey: value("AWS_SECRET_ACCESS_KEY"),
    endpoint: value("AWS_ENDPOINT_URL"),
    region: value("AWS_DEFAULT_REGION"),
    accessToken: value("AZURE_STORAGE_SAS_TOKEN"),
    expiry: readExpiry(value("AZURE_STORAGE_SAS_TOKEN_EXPIRY_TIMESTAMP") ?? ""),
    ...(Object.keys(extra).length > 0 && { extra }),
  } as const;
  const hasKey = credentials.accessKeyId !== null && credentials.accessSecretKey !== null;
  if (authenticationType === "Key" && !hasKey && credentials.accessToken === null) {
    throw new CosiError(
      "UnusableCredentials",
      `Secret ${secret.metadata.name} has no S3 or Azure credentials. Check the driver and its sidecar, then replace the access.`,
    );
  }
  const storeBucketName = value("BUCKET_NAME");
  return {
    authenticationType,
    credentials,
    endpoint: credentials.endpoint,
    ...(storeBucketName !== null && { storeBucketName }),
  };
}
