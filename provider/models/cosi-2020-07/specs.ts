import type { AnonymousAccess, PolicyActions } from "../../contracts/contract";
import type { ApiProtocol, ReleasePolicy } from "../cosi-proposals/protocols";

/** The proposal has two names for some anonymous access modes. */
const accessModes: ReadonlyMap<string, AnonymousAccess> = new Map([
  ["private", "private"],
  ["ro", "ro"],
  ["wo", "wo"],
  ["rw", "rw"],
  ["publicRead", "ro"],
  ["publicReadWrite", "rw"],
]);

export const accessModeNames: readonly string[] = [...accessModes.keys()];

export function readAccessMode(text: unknown): AnonymousAccess | undefined {
  return typeof text === "string" ? accessModes.get(text) : undefined;
}

/** A namespace from which requests may bind to a Bucket. */
export interface PermittedNamespace {
  readonly name: string;
  /** @default read from the live Namespace when the object is written */
  readonly uid?: string | null;
}

/** Connection details: the member of `spec.protocol` that `protocolSignature` selects. */
export type ProtocolFields = Readonly<Record<string, string>>;

/** Fields of each member of `spec.protocol`. Source: COSI proposal of 2020-07-08, Bucket, `protocol`. */
export const protocolFields: Readonly<Record<ApiProtocol, readonly string[]>> = {
  azureBlob: ["containerName", "storageAccount"],
  s3: ["endpoint", "bucketName", "region", "signatureVersion"],
  gcs: ["bucketName", "privateKeyName", "projectId", "serviceAccount"],
};

/** The class as it was when the Bucket was created. Stored in the state. */
export interface BucketClassCopy {
  readonly name: string;
  readonly provisioner: string;
  readonly protocol: ApiProtocol;
  readonly releasePolicy: ReleasePolicy;
  readonly anonymousAccessMode: AnonymousAccess;
  readonly additionalPermittedNamespaces: readonly PermittedNamespace[];
  readonly parameters: Record<string, string>;
  /** The program marked a parameter as secret. */
  readonly secretParameters?: boolean | null;
}

/** The class as it was when access was granted. Stored in the state. */
export interface AccessClassCopy {
  readonly name: string;
  readonly provisioner: string;
  readonly protocol: ApiProtocol;
  readonly policyActions: PolicyActions | null;
  readonly parameters: Record<string, string>;
  readonly secretParameters?: boolean | null;
}

/** Source: COSI proposal of 2020-07-08, BucketRequest, `phase`. The last four are additions of this package. */
export type RequestPhase =
  | "Creating"
  | "Bound"
  | "Deleting"
  | "Deleted"
  | "ErrBucketClassDoesNotSupportProtocol"
  | "ErrBucketDeletionInProgress"
  | "ErrBucketNotFound"
  | "ErrBucketClassNotFound"
  | "ErrBucketDoesNotSupportProtocol"
  | "ErrNamespaceNotPermitted";

/** Phases of a Bucket. Source: COSI proposal of 2020-07-08, Bucket, `phase`. */
export type BucketPhase = "Creating" | "Bound" | "Deleting" | "Deleted" | "Released";

/** `Failed` is an addition of this package. */
export type AccessRequestPhase = "Pending" | "Bound" | "Deleting" | "Failed";

/** Phases of a BucketAccess. Source: COSI proposal of 2020-07-08, BucketAccess, `phase`. */
export type AccessPhase = "Bound" | "Released" | "Failed" | "Retrying";

export type Phase = RequestPhase | BucketPhase | AccessRequestPhase | AccessPhase;
