import type { SettingField } from "../../../../provider/contracts/extension/fields";
import { losesDeny } from "../../../../provider/contracts/extension/policy";
import { OwnerGuard } from "../../../common/calls/owner-guard";
import type { OpenBucket, StoreSettings } from "./accessors";
import { type Rule, sameRules } from "./lifecycle-rules";

type IsHarmful = (wanted: StoreSettings, stored: StoreSettings) => boolean;

/** The changes that can lose, lock or publish objects. Each is asked only about a value that differs. */
const HARMFUL: Partial<Record<SettingField, IsHarmful>> = {
  versioning: (wanted) => !wanted.versioning,
  objectLock: () => true,
  lifecycleRules: (wanted, stored) =>
    wanted.lifecycleRules.rules.some(
      (rule) => deletesObjects(rule) && !stored.lifecycleRules.rules.some((old) => isAsLate(rule, old)),
    ),
  website: (wanted) => wanted.website !== undefined,
  policy: (wanted, stored) => wanted.policy !== "" || losesDeny(stored.policy, wanted.policy),
};

/**
 * Explains why a change is rejected on a bucket that the caller created in an earlier call, if no record shows that it
 * is still the same bucket (DATA-011). A caller that has adopted the bucket expects no owner, and may change it.
 */
export function unverifiedProblem(
  { backend, Bucket }: OpenBucket,
  field: SettingField,
  wanted: StoreSettings,
  stored: StoreSettings,
): string | undefined {
  if (backend.recordsAreOptional !== true || !OwnerGuard.current().isUnverified(Bucket)) return undefined;
  if (HARMFUL[field]?.(wanted, stored) !== true) return undefined;
  return (
    "this change can lose, lock or publish objects, and no ownership record shows that the bucket is still the one " +
    `that was created; to confirm that it is yours, adopt it with existingBucketId "${Bucket}"`
  );
}

function deletesObjects({ Status, Expiration, NoncurrentVersionExpiration }: Rule): boolean {
  return (
    Status === "Enabled" &&
    (Expiration?.Days ?? Expiration?.Date ?? NoncurrentVersionExpiration) !== undefined
  );
}

/** True if the rule is the stored one, with the same or a later expiry. */
function isAsLate(rule: Rule, stored: Rule): boolean {
  const [days, storedDays] = [rule.Expiration?.Days, stored.Expiration?.Days];
  const isLater = days !== undefined && storedDays !== undefined && days > storedDays;
  return sameRules([isLater ? { ...rule, Expiration: { Days: storedDays } } : rule], [stored]);
}
