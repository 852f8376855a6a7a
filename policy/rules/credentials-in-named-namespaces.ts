import { secretNamespace } from "../resources/credentials-place";
import { describe } from "../resources/inspected-resource";
import { resourcePolicy } from "../rule";
import {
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
    const place = secretNamespace(resource);
    if (place === undefined) return undefined;
    const problem = namespaceProblem(place, config);
    return problem === undefined ? [] : [`${describe(resource)}: ${problem}`];
  },
});
