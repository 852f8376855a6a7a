import type { KubernetesObject } from "../../kubernetes/object";
import { readRecord, readString } from "../../util/values";
import type { ClaimedApi } from "./claimed-api";

type StatusFields = Pick<ClaimedApi, "fields">;

export interface BucketStatus {
  ready: boolean;
  bucketId: string;
}

export interface ClaimStatus {
  ready: boolean;
  bucketName: string;
}

export interface AccessStatus {
  accessGranted: boolean;
  accountId: string;
}

export function bucketStatus({ fields }: StatusFields, bucket: KubernetesObject): BucketStatus {
  const status = readRecord(bucket["status"]);
  return { ready: status[fields.ready] === true, bucketId: readString(status[fields.bucketId]) };
}

export function claimStatus({ fields }: StatusFields, claim: KubernetesObject): ClaimStatus {
  const status = readRecord(claim["status"]);
  return { ready: status[fields.ready] === true, bucketName: readString(status[fields.bucketName]) };
}

export function claimStatusFields(
  { fields }: StatusFields,
  { bucketName, ready }: ClaimStatus,
): Record<string, unknown> {
  return { [fields.bucketName]: bucketName, [fields.ready]: ready };
}

export function accessStatus(access: KubernetesObject): AccessStatus {
  const status = readRecord(access["status"]);
  return { accessGranted: status["accessGranted"] === true, accountId: readString(status["accountID"]) };
}
