import { describe } from "../resources/inspected-resource";
import { isGiven } from "../resources/properties";
import { resourcePolicy } from "../rule";
import {
  namespaceAt,
  namespaceProblem,
  namespacesDefaults,
  namespacesSettings,
  type NamespacesConfig,
} from "./namespaces";

/** Restricts the namespaces that credentials are written to. */
export const credentialsInNamedNamespaces = resourcePolicy<NamespacesConfig>({
  name: "cosi-credentials-in-named-namespaces",
  description: "Secrets with credentials must be in an allowed namespace.",
  severity: "high",
  remediationSteps: "Move the access to a namespace that matches `namespaces` and not `deniedNamespaces`.",
  defaults: namespacesDefaults,
  settings: namespacesSettings,
  validate: (resource, config) => {
    const { fields, properties } = resource;
    const field = fields.secretNamespace?.[0];
    const hasSecret = fields.secretRequires?.some((path) => isGiven(properties, path)) ?? true;
    if (field === undefined || !hasSecret) return undefined;
    const problem = namespaceProblem(namespaceAt(properties, field), config);
    return problem === undefined ? [] : [`${describe(resource)}: ${problem}`];
  },
});
