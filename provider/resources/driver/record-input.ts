import type * as pulumi from "@pulumi/pulumi";
import type { Driver } from "./driver";

/** The outputs that a bucket or deployment declares for {@link bucketRecordInput}. */
export const recordOutputs = { __store: undefined, __ownership: undefined };

/**
 * Passes a bucket's record to its access, because `--target` can hide the bucket from the provider. Another Driver may
 * reach the store under another address, so it gets no record.
 */
export function bucketRecordInput(
  bucket: { driverResource(): Driver },
  driver: Driver,
): pulumi.Inputs | undefined {
  if (!("__store" in bucket) || bucket.driverResource() !== driver) return undefined;
  const outputs: Partial<Record<keyof typeof recordOutputs, unknown>> & object = bucket;
  return { store: outputs.__store, ownership: outputs.__ownership };
}
