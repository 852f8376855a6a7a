// The lifecycle rules that the program last declared for a bucket. A refresh replaces those in `settings` with the store's.
import type { Settings } from "../../../contracts/extension/settings";
import {
  guardFilters,
  rulesOfParameters,
  rulesOfSettings,
  type FilteredRule,
} from "../../../lifecycle/lost-filters";
import type { Options } from "../../../run/steps";
import { containsUnknown, isUnknown, sameValue, secretOutput } from "../../../util/values";
import type { BucketInputs, BucketOutputs } from "../state";

/** True if `ignoreChanges` makes Pulumi take the lifecycle rules, or their filters, from the state. */
export function ignoresFilters(ignoreChanges: readonly string[] = []): boolean {
  return ignoreChanges.some((path) =>
    /^(\*|settings(\.\*|\.lifecycleRules(\[[\d*]+\](\.(prefix|tags|objectSize\w+))?)?)?)$/.test(path),
  );
}

/** For a refresh: keeps the declared rules if they have drifted. They are stored as a secret, because they can be one. */
export function withDeclaredRules(refreshed: BucketOutputs, olds: BucketOutputs): BucketOutputs {
  const rules = olds.settings?.lifecycleRules ?? null;
  const hasDrifted = !sameValue(rules, refreshed.settings?.lifecycleRules);
  const declared = olds.__declaredRules ?? (hasDrifted ? JSON.stringify(rules) : undefined);
  return declared === undefined ? refreshed : { ...refreshed, __declaredRules: secretOutput(declared) };
}

/** Applies {@link guardFilters} to a bucket that `diff` does not replace. */
export function guardDeclaredFilters(olds: BucketOutputs, news: BucketInputs, options: Options): void {
  // With one of these unknown, the update may still replace the bucket.
  const identity = [news.name, news.existingBucketId, news.parametersChange ?? news.parameters];
  if (containsUnknown(identity) || isUnknown(news.settings)) return;
  const declared =
    olds.__declaredRules === undefined || options.__ignoresFilters === true
      ? olds.settings?.lifecycleRules
      : (JSON.parse(olds.__declaredRules) as Settings["lifecycleRules"]);
  guardFilters(olds.name, rulesOf(olds, declared), rulesOf(news, news.settings?.lifecycleRules));
}

/** The setting overrides the parameter, and an adopted bucket gets no parameters. */
function rulesOf(bucket: BucketInputs, rules: Settings["lifecycleRules"]): FilteredRule[] {
  if (rules) return rulesOfSettings(rules, bucket.secretSettings === true);
  return bucket.existingBucketId === undefined ? rulesOfParameters(bucket.parameters) : [];
}
