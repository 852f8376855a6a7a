import {
  PolicyPack,
  type EnforcementLevel,
  type Policies,
  type PolicyPackArgs,
  type PolicyPackConfig,
} from "@pulumi/policy";
import { validateConfig, withLevels } from "./config";
import type { CommonConfig } from "./rule";
import { allowedDrivers, type AllowedDriversConfig } from "./rules/allowed-drivers";
import { brownfieldNeedsRetain } from "./rules/brownfield-needs-retain";
import { copiedCredentialsInNamedNamespaces } from "./rules/copied-credentials-in-named-namespaces";
import { credentialsInNamedNamespaces } from "./rules/credentials-in-named-namespaces";
import { keyRights, type KeyRightsConfig } from "./rules/key-rights";
import { maxBucketsPerAccess, type MaxBucketsPerAccessConfig } from "./rules/max-buckets-per-access";
import type { NamespacesConfig } from "./rules/namespaces";
import { noAnonymousWrite, type NoAnonymousWriteConfig } from "./rules/no-anonymous-write";
import { noDeleteInProduction, type NoDeleteInProductionConfig } from "./rules/no-delete-in-production";

/** All rules of this package, for use in your own `PolicyPack`. */
export const policies: Policies = [
  noDeleteInProduction,
  noAnonymousWrite,
  brownfieldNeedsRetain,
  credentialsInNamedNamespaces,
  copiedCredentialsInNamedNamespaces,
  allowedDrivers,
  maxBucketsPerAccess,
  keyRights,
];

/** How a rule is configured: an enforcement level, or settings with or without one. */
export type RuleSettings<Config extends object> =
  | EnforcementLevel
  | ({ readonly enforcementLevel?: EnforcementLevel } & Partial<Config & CommonConfig>);

/** Settings by rule name. Omitted settings have their defaults. */
export interface CosiPolicyConfig {
  readonly "cosi-no-delete-in-production"?: RuleSettings<NoDeleteInProductionConfig>;
  readonly "cosi-no-anonymous-write"?: RuleSettings<NoAnonymousWriteConfig>;
  readonly "cosi-brownfield-needs-retain"?: RuleSettings<object>;
  readonly "cosi-credentials-in-named-namespaces"?: RuleSettings<NamespacesConfig>;
  readonly "cosi-copied-credentials-in-named-namespaces"?: RuleSettings<NamespacesConfig>;
  readonly "cosi-allowed-drivers"?: RuleSettings<AllowedDriversConfig>;
  readonly "cosi-max-buckets-per-access"?: RuleSettings<MaxBucketsPerAccessConfig>;
  readonly "cosi-key-rights"?: RuleSettings<KeyRightsConfig>;
}

/** Options of {@link cosiPolicyPack}. */
export interface CosiPolicyPackOptions extends Omit<PolicyPackArgs, "policies"> {
  /**
   * Settings of the rules. A file given with `--policy-pack-config` takes precedence over them.
   *
   * @default the default of each rule
   */
  readonly config?: CosiPolicyConfig & PolicyPackConfig;
  /**
   * Your own additional rules.
   *
   * @default none
   */
  readonly policies?: Policies;
  /**
   * Enforcement level of the rules.
   *
   * @default "mandatory": the preview, or the update, fails
   */
  readonly enforcementLevel?: EnforcementLevel;
}

/**
 * Creates a policy pack with the rules of this package. Call it once, in the pack's entry point.
 *
 * @throws Error if `config` names an unknown rule or setting.
 * @example
 * ```ts
 * import { cosiPolicyPack } from "pulumi-cosi/policy";
 *
 * cosiPolicyPack("storage", { config: { "cosi-allowed-drivers": { drivers: ["cosi.example.com"] } } });
 * ```
 */
export function cosiPolicyPack(name = "cosi", options: CosiPolicyPackOptions = {}): PolicyPack {
  const { config = {}, policies: others = [], enforcementLevel, ...args } = options;
  const level = enforcementLevel === undefined ? {} : { enforcementLevel };
  const all = [...policies.map((rule) => ({ ...rule, ...level })), ...others];
  validateConfig(config, all);
  return new PolicyPack(
    name,
    { ...args, ...level, policies: all },
    withLevels(config, all, enforcementLevel),
  );
}
