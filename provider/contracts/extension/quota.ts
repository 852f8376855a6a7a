// Compares and describes the quotas of a bucket, for the update and for the commands.
import { readRecord } from "../../util/values";
import { bytesOf } from "../s3-parameters/quota-limit";
import { settingTable } from "./setting-table";

export const quotaFields = ["maxSize", "maxObjects"] as const;
export type QuotaField = (typeof quotaFields)[number];

/** One limit of a bucket, in bytes or objects. */
export interface Quota {
  readonly field: QuotaField;
  readonly limit: number;
  /** Absent if the store has not reported it. */
  readonly used?: number | undefined;
}

export function isQuotaField(field: string): field is QuotaField {
  return quotaFields.some((one) => one === field);
}

/** A store rejects the upload that would cross a limit, so the use of a full bucket stays below it. */
export function isNearlyFull({ limit, used }: Quota): boolean {
  return used !== undefined && used >= limit * 0.95;
}

/** The limit in a setting or a parameter. As in the program, 0 means none. `undefined` if it cannot be read. */
export function limitIn(value: unknown): number | undefined {
  if (typeof value === "number") return value;
  const limit = typeof value === "string" ? bytesOf(value) : undefined;
  return limit === undefined ? undefined : Number(limit);
}

/** The strictest limit of the two parameters that can set it. 0 means none. `undefined` if one cannot be read. */
export function limitOfParameters(field: QuotaField, parameters: unknown): number | undefined {
  const keys = [field, settingTable[field].parameter ?? field];
  const limits = keys.map((key) => limitIn(readRecord(parameters)[key] ?? 0));
  if (!limits.every((limit) => limit !== undefined)) return undefined;
  return limits.some(Boolean) ? Math.min(...limits.filter(Boolean)) : 0;
}

/** Such as `10Gi → 1Gi`. `undefined` unless the limit is new or lower. For both values, 0 means no limit. */
export function tightening(field: QuotaField, before: number, after: number): string | undefined {
  // Ceph rounds a size up to whole KiB.
  const rounded = (limit: number) => (field === "maxSize" ? Math.ceil(limit / 1024) : limit);
  if (after === 0 || (before !== 0 && rounded(after) >= rounded(before))) return undefined;
  return `${before === 0 ? "no limit" : limitText({ field, limit: before })} → ${limitText({ field, limit: after })}`;
}

/** Such as `10Gi` or `100 objects`. */
export function limitText({ field, limit }: Quota): string {
  if (field === "maxObjects") return `${limit} ${limit === 1 ? "object" : "objects"}`;
  const decimal = ["k", "M", "G", "T", "P"];
  const power = decimal.findLastIndex((_, index) => limit % 1000 ** (index + 1) === 0) + 1;
  const isBinary = power === 0 || limit % 1024 ** power === 0;
  return isBinary ? sizeText(limit) : `${limit / 1000 ** power}${decimal[power - 1] ?? ""}`;
}

/** Such as `97% of 10Gi`, or only the limit if the use is unknown. */
export function quotaText(quota: Quota): string {
  const { limit, used } = quota;
  if (used === undefined) return limitText(quota);
  return `${limit === 0 ? 100 : Math.floor((used * 100) / limit)}% of ${limitText(quota)}`;
}

/** In the units of a Kubernetes quantity, as a quota is written. */
export function sizeText(bytes: number): string {
  const units = ["Ki", "Mi", "Gi", "Ti", "Pi"];
  const index = units.findLastIndex((_, power) => bytes >= 1024 ** (power + 1));
  return index < 0
    ? String(bytes)
    : `${Number((bytes / 1024 ** (index + 1)).toFixed(1))}${units[index] ?? ""}`;
}
