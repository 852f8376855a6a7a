import type { SettingField } from "../../../../provider/contracts/extension/fields";
import { allowsEveryone } from "../../../../provider/contracts/extension/policy";
import { policyWarnings, websiteWarnings } from "../../../../provider/contracts/extension/store-warnings";
import type { Backend, Feature } from "../backend";
import { reasonOf } from "../store-error";
import type { StoreSettings } from "./accessors";
import { type Rule, filterOf, sameRules } from "./lifecycle-rules";

/** The parts of a lifecycle rule that not every store has. */
const RULE_FEATURES: readonly (readonly [Feature, (rule: Rule) => unknown])[] = [
  ["lifecycleTags", (rule) => filterOf(rule).Tags?.length],
  ["transitions", (rule) => rule.Transitions?.length],
  ["abortIncompleteMultipartUploadDays", (rule) => rule.AbortIncompleteMultipartUpload],
  [
    "versioning",
    (rule) =>
      rule.NoncurrentVersionExpiration ??
      rule.NoncurrentVersionTransitions ??
      rule.Expiration?.ExpiredObjectDeleteMarker,
  ],
];

/** Explains why the store is known to be unable to enforce a value. */
export function settingProblem(
  { unsupported, lifecycleDialect }: Backend,
  field: SettingField,
  wanted: StoreSettings,
): string | undefined {
  const rules = field === "lifecycleRules" ? wanted.lifecycleRules.rules : [];
  const needed = RULE_FEATURES.filter(([, isUsed]) => rules.some(isUsed)).map(([feature]) => feature);
  const origins = field === "corsRules" ? wanted.corsRules.flatMap((rule) => rule.allowedOrigins) : [];
  if (origins.some((origin) => origin !== "*" && origin.includes("*"))) needed.push("corsOriginPatterns");
  return (
    [field, ...needed].map((feature) => unsupported[feature]).find(Boolean) ??
    lifecycleDialect?.problem(rules)
  );
}

/** The limits of the store that users must know about a value that it has accepted. */
export async function settingWarnings(
  backend: Backend,
  field: SettingField,
  wanted: StoreSettings,
  previous: StoreSettings,
): Promise<string[]> {
  if (field === "website" && wanted.website && !previous.website)
    return websiteWarnings(backend.product, allowsEveryone(wanted.policy));
  if (field === "policy") return policyWarnings(backend.product, wanted.policy);
  const { rules } = previous.lifecycleRules;
  const changesExpiry =
    field === "lifecycleRules" &&
    rules.some((rule) => rule.Expiration?.Days) &&
    !sameRules(wanted.lifecycleRules.rules, rules);
  return changesExpiry ? expiryWarnings(backend) : [];
}

async function expiryWarnings(backend: Backend): Promise<string[]> {
  const limit = "this store fixes an object's expiry when it is written";
  const effect =
    "existing objects still expire under the old lifecycle rules. Upload them again to keep them longer.";
  try {
    return (await backend.expiresByTtl?.()) ? [`${limit}, so ${effect}`] : [];
  } catch (error) {
    return [`cannot check whether ${limit}: ${reasonOf(error)}. On SeaweedFS 4.18 and earlier, ${effect}`];
  }
}
