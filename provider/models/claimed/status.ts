import type { KubernetesObject } from "../../kubernetes/object";
import { isRecord } from "../../util/values";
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
  const status = statusOf(bucket);
  return { ready: status[fields.ready] === true, bucketId: textOf(status[fields.bucketId]) };
}

export function claimStatus({ fields }: StatusFields, claim: KubernetesObject): ClaimStatus {
  const status = statusOf(claim);
  return { ready: status[fields.ready] === true, bucketName: textOf(status[fields.bucketName]) };
}

export function claimStatusFields(
  { fields }: StatusFields,
  { bucketName, ready }: ClaimStatus,
): Record<string, unknown> {
  return { [fields.bucketName]: bucketName, [fields.ready]: ready };
}

export function accessStatus(access: KubernetesObject): AccessStatus {
  const status = statusOf(access);
  return { accessGranted: status["accessGranted"] === true, accountId: textOf(status["accountID"]) };
}

function statusOf(object: KubernetesObject): Record<string, unknown> {
  return isRecord(object["status"]) ? object["status"] : {};
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : "";
}
