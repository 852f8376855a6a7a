// The Secret that the sidecar of v1alpha1 writes.
import { readExpiry } from "../../contracts/credentials/reader";
import { fieldAt, stringAt } from "../../kubernetes/fields";
import { CosiError } from "../../util/errors";
import type { Provisioned } from "./state";

/** OS1-084. The sidecar writes `protocols: [""]` for an access without a protocol, so the credentials decide. */
export function parseBucketInfo(secret: string, json = ""): Provisioned {
  let spec: unknown;
  try {
    spec = fieldAt(JSON.parse(json), "spec");
  } catch {
    // The parser's message can quote credentials, so it is replaced by the error below.
  }
  const authenticationType = stringAt(spec, "authenticationType")?.toUpperCase() === "IAM" ? "IAM" : "Key";
  const credentials = {
    protocol: (fieldAt(spec, "secretAzure") ?? null) === null ? "S3" : "Azure",
    accessKeyId: stringAt(spec, "secretS3", "accessKeyID"),
    accessSecretKey: stringAt(spec, "secretS3", "accessSecretKey"),
    endpoint: stringAt(spec, "secretS3", "endpoint"),
    region: stringAt(spec, "secretS3", "region"),
    accessToken: stringAt(spec, "secretAzure", "accessToken"),
    expiry: readExpiry(stringAt(spec, "secretAzure", "expiryTimeStamp") ?? ""),
  } as const;
  const hasKey = credentials.accessKeyId !== null && credentials.accessSecretKey !== null;
  if (authenticationType === "Key" && !hasKey && credentials.accessToken === null) {
    throw new CosiError(
      "UnusableCredentials",
      `Secret ${secret} has no BucketInfo with S3 or Azure credentials. Check the driver and its sidecar, then replace the access.`,
    );
  }
  return { authenticationType, credentials, endpoint: credentials.endpoint };
}
