import type { EnforcementLevel, Policies, PolicyPackConfig } from "@pulumi/policy";

const builtInSettings = ["enforcementLevel"];
const levels = ["advisory", "mandatory", "remediate", "disabled"];

type Configurable = Pick<Policies[number], "name" | "configSchema">;

/** Rejects unknown rules, settings and levels, so that a typo cannot silently disable a rule. */
export function validateConfig(config: PolicyPackConfig, policies: readonly Configurable[]): void {
  for (const [name, setting] of Object.entries(config)) {
    const policy = policies.find((each) => each.name === name);
    if (policy === undefined && name !== "all") {
      throw new Error(
        `Unknown rule ${JSON.stringify(name)} in config. Use one of: ` +
          ["all", ...policies.map((each) => each.name)].join(", "),
      );
    }
    const level = typeof setting === "string" ? setting : setting.enforcementLevel;
    if (level !== undefined && !levels.includes(level)) {
      throw new Error(
        `Invalid enforcementLevel ${JSON.stringify(level)} for ${name}. Use one of: ${levels.join(", ")}`,
      );
    }
    if (policy !== undefined && typeof setting !== "string") validateRuleConfig(policy, setting);
  }
}

/** Rejects unknown settings. A rule without a schema accepts any. */
export function validateRuleConfig(
  { name, configSchema }: Configurable,
  settings: Readonly<Record<string, unknown>>,
): void {
  if (configSchema === undefined) return;
  const known = [...builtInSettings, ...Object.keys(configSchema.properties)];
  const wrong = Object.keys(settings).find((key) => !known.includes(key));
  if (wrong === undefined) return;
  throw new Error(`Unknown setting ${JSON.stringify(wrong)} for ${name}. Use one of: ${known.join(", ")}`);
}

type Setting = PolicyPackConfig[string];

/**
 * Adds the enforcement level to each rule's settings. @pulumi/policy 1.21 would otherwise downgrade every configured
 * rule to "advisory".
 *
 * @param level The pack's level, for rules without their own.
 */
export function withLevels(
  config: PolicyPackConfig,
  policies: Policies,
  level: EnforcementLevel = "advisory",
): PolicyPackConfig {
  const ofAll = levelOf(config["all"]);
  const levelled = Object.entries(config).map(([name, setting]): [string, Setting] => {
    const own = policies.find((policy) => policy.name === name)?.enforcementLevel;
    if (typeof setting === "string") return [name, setting];
    return [name, { ...setting, enforcementLevel: setting.enforcementLevel ?? ofAll ?? own ?? level }];
  });
  return Object.fromEntries(levelled);
}

function levelOf(setting: Setting | undefined): EnforcementLevel | undefined {
  return typeof setting === "string" ? setting : setting?.enforcementLevel;
}
