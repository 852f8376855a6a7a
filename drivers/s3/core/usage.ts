// Reads how full a bucket is.
import type { BucketQuotas } from "../../../gen/extension.v1/pulumicosi/extension/v1/reach";
import { type Quota, type QuotaField, quotaFields } from "../../../provider/contracts/extension/quota";
import type { Backend } from "./backend";
import { whyUnchecked } from "./extras";
import { type SharedRead, unshared } from "./shared-read";

/** As the store reports them. A limit that is negative or no number means none. */
export type ReportedUsage = Readonly<Record<QuotaField, { readonly used: unknown; readonly limit: unknown }>>;

export interface Usage {
  readonly quotas: Quota[];
  /** Absent if the store has not reported it. */
  readonly bytes: number | undefined;
}

type Source = Pick<Backend, "reach" | "unsupported" | "getQuota">;

/** @param needsSize Also asks for the size of a bucket without a quota, where that takes another request. */
export async function readUsage(
  backend: Source,
  bucket: string,
  { shared = unshared, needsSize = false }: { shared?: SharedRead; needsSize?: boolean } = {},
): Promise<Usage> {
  const { usageOf, sizes } = backend.reach;
  if (usageOf !== undefined) return toUsage(await usageOf(bucket, shared));
  if (backend.unsupported.maxSize !== undefined) return { quotas: [], bytes: undefined };
  const { maxSize } = await shared(`quota ${bucket}`, () => backend.getQuota(bucket));
  const limit = typeof maxSize === "number" && maxSize > 0 ? maxSize : undefined;
  const isAsked = sizes !== undefined && (needsSize || limit !== undefined);
  // The sizes need a permission of their own. Without them, the limit is still worth showing.
  const used = isAsked ? (await shared("sizes", sizes).catch(() => undefined))?.get(bucket) : undefined;
  return toUsage({ maxSize: { limit, used }, maxObjects: { limit: undefined, used: undefined } });
}

function toUsage(reported: ReportedUsage): Usage {
  const usedOf = (field: QuotaField) => {
    const { used } = reported[field];
    return typeof used === "number" ? used : undefined;
  };
  const quotas = quotaFields.flatMap((field) => {
    const { limit } = reported[field];
    return typeof limit === "number" && limit >= 0 ? { field, limit, used: usedOf(field) } : [];
  });
  return { quotas, bytes: usedOf("maxSize") };
}

/** Reports a failure in the result. */
export async function quotasOf(backend: Source, bucket: string): Promise<BucketQuotas> {
  try {
    return { limits: (await readUsage(backend, bucket)).quotas, unchecked: undefined };
  } catch (error) {
    return { limits: [], unchecked: whyNoQuota(error) };
  }
}

export function whyNoQuota(error: unknown): ReturnType<typeof whyUnchecked> {
  return whyUnchecked(
    { subject: "quotas", permission: "admin:GetBucketQuota on MinIO, or s3:GetBucketQuota on SeaweedFS" },
    error,
  );
}
