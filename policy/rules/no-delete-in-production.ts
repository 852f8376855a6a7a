import { matchesAny } from "../globs";
import { deletionPolicies, describePolicy } from "../resources/deletion";
import { describe, type InspectedResource } from "../resources/inspected-resource";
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
}

const defaults: NoDeleteInProductionConfig = {
  productionStacks: ["prod", "prod-*", "*-prod", "production", "production-*", "*-production"],
  productionTags: { environment: "production" },
};

/** Forbids the deletion policy `Delete` in production stacks. */
export const noDeleteInProduction = resourcePolicy<NoDeleteInProductionConfig>({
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
  },
  validate: (resource, config) => {
    const reason = productionReason(resource, config);
    const settings = deletionPolicies(resource);
    if (reason === undefined || settings === undefined) return undefined;
    return settings
      .filter(({ policy }) => policy === "Delete")
      .map(
        (setting) =>
          `${describe(resource)}: ${describePolicy(setting)} in production stack ${resource.stack} (${reason}). Set ${setting.field} to "Retain".`,
      );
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
