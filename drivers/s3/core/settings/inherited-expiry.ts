import { BucketSettings } from "../../../../gen/extension.v1/pulumicosi/extension/v1/extension";
import { DriverError } from "../../../common/driver-error";
import type { Backend } from "../backend";
import { isRejection, kindOf, rejectionReason } from "../store-error";
import { fromWireSettings } from "./accessors";
import { applySettings, read } from "./pipeline";

/**
 * Removes the expiry that a new bucket has inherited from a deleted bucket of the same name, as it does on SeaweedFS
 * 4.18. Call it only for a bucket whose create is not complete, and before its declared rules are written.
 *
 * @throws DriverError `invalid-argument` if the store does not remove it.
 */
export async function removeInheritedExpiry(backend: Backend, Bucket: string): Promise<void> {
  if (backend.mayInheritExpiry !== true) return;
  const wanted = fromWireSettings(BucketSettings.create());
  await backend.buckets.withClient(Bucket, async (s3) => {
    const bucket = { s3, backend, Bucket };
    const stored = await read(bucket, "lifecycleRules", wanted).catch((error: unknown) => {
      // On SeaweedFS, every key that can create a bucket can also read its rules. So this is another store.
      const isRefused = isRejection(error) || rejectionReason(error) !== undefined;
      if (!isRefused || kindOf(error) === "not-found") throw error;
      return wanted;
    });
    if (!stored.lifecycleRules.rules.some((rule) => rule.Expiration?.Days)) return;
    // The warnings are about objects that were written under the old rules, and a new bucket has none.
    await applySettings(bucket, {
      fields: ["lifecycleRules"],
      wanted,
      invalid: (_field, reason) => kept(reason),
    });
  });
}

function kept(reason: string): DriverError {
  return new DriverError(
    "invalid-argument",
    `it has the expiry of a deleted bucket with the same name, which could not be removed: ${reason}; choose another name`,
  );
}
