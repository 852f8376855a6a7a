import { deletesData, observedPolicy } from "../../provider/util/deletion-decision";
import { matchesAny } from "../globs";
import { deletionPolicies, describePolicy, expiryFields, mayDelete } from "../resources/deletion";
import { describe, type InspectedResource } from "../resources/inspected-resource";
import { itemPaths, read, textAt, valueAt } from "../resources/properties";
import { resourcePolicy, stringListSetting } from "../rule";

/** Settings of `cosi-no-delete-in-production`. */
export interface NoDeleteInProductionConfig {
  /**
   * Names of production stacks. `*` is a wildcard.
   *
   * @default `prod` and `production`, alone or as a prefix or suffix with a dash
   */
  readonly productionStacks: readonly string[];
  /**
   * Stack tags that identify production. One match is enough.
   *
   * @default environment: production
   */
  readonly productionTags: Readonly<Record<string, string>>;
  /**
   * Shortest expiry that `settings.lifecycleRules` may have in production.
   *
   * @default 30
   */
  readonly minExpirationDays?: number;
}

const defaults: Required<NoDeleteInProductionConfig> = {
  productionStacks: ["prod", "prod-*", "*-prod", "production", "production-*", "*-production"],
  productionTags: { environment: "production" },
  minExpirationDays: 30,
};

/** Forbids the deletion policy `Delete`, `settings.emptyOnDelete` and short expiry in production stacks. */
export const noDeleteInProduction = resourcePolicy<Required<NoDeleteInProductionConfig>>({
  name: "cosi-no-delete-in-production",
  description: "Buckets, deployments and classes in production stacks must retain their data.",
  severity: "critical",
  remediationSteps:
    'Set the policy (deletionPolicy, releasePolicy or reclaimPolicy) to "Retain", which is the default of this package. ' +
    "To delete production data on purpose, add the resource to `except` temporarily.",
  defaults,
  settings: {
    productionStacks: stringListSetting(
      "Names of production stacks; * is a wildcard",
      defaults.productionStacks,
    ),
    productionTags: {
      type: "object",
      additionalProperties: { type: "string" },
      description: "Stack tags that identify production; one match is enough",
      default: defaults.productionTags,
    },
    minExpirationDays: {
      type: "integer",
      minimum: 0,
      description: "Shortest expiry of a lifecycle rule in production, in days",
      default: defaults.minExpirationDays,
    },
  },
  validate: (resource, config) => {
    const reason = productionReason(resource, config);
    const settings = deletionPolicies(resource);
    if (reason === undefined || settings === undefined) return undefined;
    const problems = settings
      .filter((setting) => mayDelete(resource, setting))
      .map((setting) => [describePolicy(setting), `Set ${setting.field} to "Retain"`] as const);
    return [...problems, ...riskySettings(resource, config.minExpirationDays)].map(
      ([problem, remedy]) =>
        `${describe(resource)}: ${problem} in production stack ${resource.stack} (${reason}). ${remedy}.`,
    );
  },
  validateControlled: (claim, config) => {
    const reason = productionReason(claim, config);
    const policy = textAt(claim.properties, "deletionPolicy");
    const adopted = valueAt(claim.properties, "adopted") === true;
    if (reason === undefined || !deletesData({ state: observedPolicy(policy), adopted, byController: true }))
      return [];
    const problem = policy === undefined ? 'cannot be read and counts as "Delete"' : `is "${policy}"`;
    return [
      `${describe(claim)}: its bucket's policy ${problem} in production stack ${claim.stack} (${reason}). ` +
        'Set "Retain" on the bucket\'s object, allow the stack to read it and run pulumi refresh, or add the claim to "except".',
    ];
  },
});

/** Why a stack counts as production, or `undefined` if it does not. */
function productionReason(
  { stack, stackTags }: InspectedResource,
  { productionStacks, productionTags }: NoDeleteInProductionConfig,
): string | undefined {
  if (matchesAny(stack, productionStacks)) return "matched by name";
  const tag = Object.entries(productionTags).find(([name, value]) => stackTags.get(name) === value);
  return tag === undefined ? undefined : `matched by tag ${tag.join(": ")}`;
}

/** Settings that delete objects. A policy only sees the new inputs, so expiry is compared with a minimum. */
function riskySettings(
  { fields, properties }: InspectedResource,
  minDays: number,
): [problem: string, remedy: string][] {
  const found: [string, string][] = [];
  for (const settings of fields.settings ?? []) {
    if (valueAt(properties, `${settings}.emptyOnDelete`) === true)
      found.push([`${settings}.emptyOnDelete is true`, "Set it to false"]);
    for (const rule of itemPaths(properties, `${settings}.lifecycleRules`)) {
      const enabled = read(properties, `${rule}.enabled`);
      if (enabled.is === "unknown" || (enabled.is === "known" && enabled.value === false)) continue;
      for (const field of expiryFields) {
        const days = valueAt(properties, `${rule}.${field}`);
        if (typeof days === "number" && days < minDays) {
          found.push([
            `${rule}.${field} is below ${minDays}`,
            "Use a longer expiry, or lower minExpirationDays",
          ]);
        }
      }
    }
  }
  return found;
}
