/** A protocol for accessing a bucket. */
export type CredentialProtocol = "S3" | "Azure" | "GCS";

/** The credentials of a bucket access. */
export interface Credentials {
  protocol: CredentialProtocol;
  /** S3: access key. */
  accessKeyId: string | null;
  /** S3: secret key. */
  accessSecretKey: string | null;
  /** S3: URL of the store, or `null` if unknown. */
  endpoint: string | null;
  /** S3: region, or `null` if unknown. */
  region: string | null;
  /** Azure: shared access signature. */
  accessToken: string | null;
  /** Azure: expiry of the token in RFC 3339 format, or `null` if unknown. */
  expiry: string | null;
}
