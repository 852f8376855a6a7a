import type { AccessMode } from "../../contracts/contract";
import type { ApiProtocol, ReleasePolicy } from "../cosi-proposals/protocols";

/** How a bucket is provisioned. Source: COSI proposal of 2020-02-27, Determining Case from BucketClass. */
export type BucketCase = "greenfield" | "brownfield" | "static";

export interface SecretReference {
  readonly namespace: string;
  readonly name: string;
}

/** The class as it was when the Bucket was created. Stored in the state. */
export interface BucketClassCopy {
  readonly name: string;
  /** `null` for a static class without one. */
  readonly provisioner: string | null;
  readonly supportedProtocols: readonly string[];
  readonly accessMode: AccessMode;
  readonly releasePolicy: ReleasePolicy;
  /** `null` if absent or empty. */
  readonly bucketIdentifier: Record<string, string> | null;
  readonly secretRef: SecretReference | null;
  readonly parameters: Record<string, string>;
  /** The program marked a parameter as secret. */
  readonly secretParameters?: boolean | null;
}

/** Phases of a Bucket. Source: COSI proposal of 2020-02-27, Bucket, `phase`. */
export type BucketPhase = "Pending" | "Bound";

/** Source: COSI proposal of 2020-02-27, BucketContent, `phase`. `Ready` appears only in its workflows. */
export type ContentPhase = "Ready" | "Bound" | "Released" | "Failed" | "Retrying";

/** Fields of each block of a BucketContent. Source: COSI proposal of 2020-02-27, BucketContent. */
export const protocolFields: Readonly<Record<ApiProtocol, readonly string[]>> = {
  azureBlob: ["storageAccountName", "accountKey", "containerName"],
  s3: ["endpoint", "accessKeyId", "bucketName", "region", "signatureVersion", "userName"],
  gcs: ["bucketName", "privateKeyName", "projectId", "serviceAccount"],
};

/** The BucketContent field for each protocol. */
export const protocolBlocks: Readonly<Record<ApiProtocol, string>> = {
  azureBlob: "protocolAzureBlob",
  s3: "protocolS3",
  gcs: "protocolGcs",
};

/** K02-056: the keys of `bucketIdentifier` that map to gRPC request fields. */
export const identifierFields: Readonly<Record<ApiProtocol, readonly string[]>> = {
  azureBlob: ["containerName", "storageAccountName"],
  s3: ["bucketName", "region", "endpoint", "accessKeyId", "userName", "signatureVersion"],
  gcs: ["bucketName", "projectId", "serviceAccount"],
};

/** `undefined` for a `secretRef` without an identifier, which the proposal does not define. */
export function caseOf(hasIdentifier: boolean, hasSecretRef: boolean): BucketCase | undefined {
  if (hasIdentifier) return hasSecretRef ? "static" : "brownfield";
  return hasSecretRef ? undefined : "greenfield";
}

export function caseOfClass({ bucketIdentifier, secretRef }: BucketClassCopy): BucketCase | undefined {
  return caseOf(bucketIdentifier !== null, secretRef !== null);
}

/** K02-056: the class parameters, plus the identifier keys that have no request field. */
export function driverParameters(
  { bucketIdentifier, parameters }: Pick<BucketClassCopy, "bucketIdentifier" | "parameters">,
  protocol: ApiProtocol,
): Record<string, string> {
  const own = Object.entries(bucketIdentifier ?? {}).filter(
    ([key]) => !identifierFields[protocol].includes(key),
  );
  return { ...parameters, ...Object.fromEntries(own) };
}
