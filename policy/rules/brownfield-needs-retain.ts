import { noOwner } from "../../provider/contracts/metadata";
import { deletionPolicies, describePolicy } from "../resources/deletion";
import { describe } from "../resources/inspected-resource";
import { isGiven, textAt } from "../resources/properties";
import { resourcePolicy } from "../rule";

/** Requires `Retain` for existing buckets and deployments, and rejects taking one from another owner. */
export const brownfieldNeedsRetain = resourcePolicy<object>({
  name: "cosi-brownfield-needs-retain",
  description: "Existing buckets and deployments must be retained.",
  severity: "critical",
  remediationSteps:
    'Set the policy (deletionPolicy, releasePolicy or reclaimPolicy) to "Retain". Use a separate class for new buckets.',
  defaults: {},
  settings: {},
  validate: (resource) => {
    const { fields, properties } = resource;
    const path = fields.existing?.find((existing) => isGiven(properties, existing));
    const settings = deletionPolicies(resource);
    if (path === undefined || settings === undefined) return undefined;
    const id = textAt(properties, path);
    const existing = `${path}${id === undefined ? "" : ` ${JSON.stringify(id)}`}`;
    const deletions = settings
      .filter(({ policy }) => policy !== undefined && policy !== "Retain")
      .map(
        (setting) =>
          `${describe(resource)}: ${describePolicy(setting)}, but ${existing} refers to existing data. Set ${setting.field} to "Retain".`,
      );
    if (!isGiven(properties, "takeOwnershipFrom") || textAt(properties, "takeOwnershipFrom") === noOwner)
      return deletions;
    return [
      ...deletions,
      `${describe(resource)}: takeOwnershipFrom takes ${existing} from another owner. Use ${path} alone, or add the resource to the rule's except list.`,
    ];
  },
});
