import { describe, type InspectedResource } from "../resources/inspected-resource";
import { isGiven, textAt } from "../resources/properties";
import { resourcePolicy } from "../rule";
import {
  namespaceAt,
  namespaceProblem,
  namespacesDefaults,
  namespacesSettings,
  type NamespacesConfig,
} from "./namespaces";
import { hasTrait } from "../../provider/contracts/traits";

/** Restricts the namespaces that credentials are written to. */
export const credentialsInNamedNamespaces = resourcePolicy<NamespacesConfig>({
  name: "cosi-credentials-in-named-namespaces",
  description: "Secrets with credentials, and ServiceAccounts with access, must be in an allowed namespace.",
  severity: "high",
  remediationSteps: "Move the access to a namespace that matches `namespaces` and not `deniedNamespaces`.",
  defaults: namespacesDefaults,
  settings: namespacesSettings,
  validate: (resource, config) => {
    const field = namespaceField(resource);
    if (field === undefined) return undefined;
    const problem = namespaceProblem(namespaceAt(resource.properties, field), config);
    return problem === undefined ? [] : [`${describe(resource)}: ${problem}`];
  },
});

/** The path of the namespace whose workloads get access. */
function namespaceField({ fields, properties }: InspectedResource): string | undefined {
  const account = fields.serviceAccount?.find((path) => isGiven(properties, path));
  // That model is frozen, and its programs have always passed.
  const contract = textAt(properties, "driver.contract") ?? textAt(properties, "bucket.driver.contract");
  if (account !== undefined && !hasTrait({ contract }, "namesTerms")) return `${account}.namespace`;
  const hasSecret = fields.secretRequires?.some((path) => isGiven(properties, path)) ?? true;
  return hasSecret ? fields.secretNamespace?.[0] : undefined;
}
