import type { Settings } from "../../../contracts/extension/settings";
import { split } from "../../../util/select";
import { isRecord, sameValue } from "../../../util/values";
import type { BucketInputs } from "../state";

const ruleDefaults: Readonly<Record<string, unknown>> = { enabled: true, prefix: "", tags: {} };

/** The inputs for `diff`. They have the stored settings if the program has only added or removed a default. */
export function ignoringWrittenDefaults(olds: BucketInputs, news: BucketInputs): BucketInputs {
  if (!sameValue(withoutDefaults(olds.settings), withoutDefaults(news.settings))) return news;
  const inputs = { ...news };
  if (olds.settings === undefined) delete inputs.settings;
  else inputs.settings = olds.settings;
  return inputs;
}

/** In a preview, any part can be unknown. */
function withoutDefaults(settings: Settings | null | undefined): unknown {
  if (!Array.isArray(settings?.lifecycleRules)) return settings ?? {};
  const lifecycleRules = settings.lifecycleRules.map((rule) =>
    isRecord(rule) ? split(rule, (key, value) => sameValue(value, ruleDefaults[key]))[1] : rule,
  );
  return { ...settings, lifecycleRules };
}
