import type {
  PolicyConfigSchema,
  ResourceValidationArgs,
  ResourceValidationPolicy,
  Severity,
  StackValidationPolicy,
} from "@pulumi/policy";
import { resourceTypes } from "../provider/models/descriptors";
import { validateRuleConfig } from "./config";
import { matchesAny } from "./globs";
import {
  inspectResource,
  type InspectedResource,
  type ValidatedResource,
} from "./resources/inspected-resource";
import { valueAt } from "./resources/properties";

/** Settings common to all rules. */
export interface CommonConfig {
  /**
   * Logical names of resources to exempt. `*` is a wildcard.
   *
   * @default none
   */
  readonly except: readonly string[];
}

export interface RuleDescription<Config extends object> {
  readonly name: string;
  readonly description: string;
  readonly severity: Severity;
  readonly remediationSteps: string;
  readonly defaults: Config;
  /** JSON schemas of the rule's own settings. */
  readonly settings: Readonly<Record<keyof Config & string, PolicyConfigSchema["properties"][string]>>;
}

export interface Rule<Config extends object> extends RuleDescription<Config> {
  /** Returns one message per violation, or `undefined` if the rule does not apply. */
  readonly validate: (resource: InspectedResource, config: Config) => readonly string[] | undefined;
  /** Checks the outputs of a provisioned controller-mode claim. Only stack validation has access to outputs. */
  readonly validateControlled?: (claim: InspectedResource, config: Config) => readonly string[] | undefined;
}

export type RuleArgs = ValidatedResource & Pick<ResourceValidationArgs, "getConfig" | "notApplicable">;

/** Schema of a setting that is a list of strings. */
export function stringListSetting(description: string, defaults: readonly string[]) {
  return { type: "array", items: { type: "string" }, description, default: [...defaults] } as const;
}

/** Creates a resource policy that is mandatory by default. */
export function resourcePolicy<Config extends object>(rule: Rule<Config>): ResourceValidationPolicy {
  return {
    ...policyOf(rule),
    ...(rule.validateControlled && controlledValidation(rule)),
    validateResource: (args: RuleArgs, reportViolation) => {
      const config = configOf(rule, args);
      const resource = inspectResource(args);
      if (matchesAny(resource.name, config.except))
        return args.notApplicable("the resource is listed in `except`");
      const violations = rule.validate(resource, config);
      if (violations === undefined) return args.notApplicable("the rule does not apply to this resource");
      for (const violation of violations) reportViolation(violation);
    },
  };
}

function controlledValidation<Config extends object>(
  rule: Rule<Config>,
): Pick<StackValidationPolicy, "validateStack"> {
  return {
    validateStack: (args, reportViolation) => {
      const config = configOf(rule, args);
      for (const resource of args.resources) {
        const { controlled, manages } = resourceTypes.get(resource.type) ?? {};
        if (controlled === undefined || manages !== "data" || valueAt(resource.props, "ready") !== true)
          continue;
        if (matchesAny(resource.name, config.except)) continue;
        const claim = inspectResource({ ...resource, stackTags: args.stackTags });
        for (const violation of rule.validateControlled?.(claim, config) ?? [])
          reportViolation(violation, resource.urn);
      }
    },
  };
}

/** The metadata shared by resource and stack policies. */
export function policyOf<Config extends object>(rule: RuleDescription<Config>) {
  const { name, description, severity, remediationSteps, settings } = rule;
  const except = stringListSetting("Logical names of resources to exempt; * is a wildcard", []);
  const configSchema = { properties: { ...settings, except } };
  return { name, description, severity, remediationSteps, enforcementLevel, configSchema };
}

const enforcementLevel = "mandatory" as const;

/** Returns a rule's settings with defaults applied. @throws Error for an unknown setting. */
export function configOf<Config extends object>(
  rule: RuleDescription<Config>,
  { getConfig }: Pick<ResourceValidationArgs, "getConfig">,
): Config & CommonConfig {
  const given = getConfig<Partial<Config & CommonConfig>>();
  // Settings from --policy-pack-config are only visible here.
  validateRuleConfig(policyOf(rule), given);
  return { except: [], ...rule.defaults, ...given };
}
