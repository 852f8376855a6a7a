import type {
  PolicyResource,
  ReportViolation,
  StackValidationArgs,
  StackValidationPolicy,
} from "@pulumi/policy";
import { matchesAny } from "../globs";
import { hasAccount, type LinkedResource } from "../resources/accounts";
import { describe } from "../resources/inspected-resource";
import { configOf, policyOf, type RuleDescription } from "../rule";
import {
  namespaceAt,
  namespaceProblem,
  namespacesDefaults,
  namespacesSettings,
  type NamespacesConfig,
  type SecretNamespace,
} from "./namespaces";

const rule: RuleDescription<NamespacesConfig> = {
  name: "cosi-copied-credentials-in-named-namespaces",
  description: "Secrets with copied credentials must be in an allowed namespace.",
  severity: "high",
  remediationSteps: "Move the Secret to a namespace that matches `namespaces` and not `deniedNamespaces`.",
  defaults: namespacesDefaults,
  settings: namespacesSettings,
};

export type CopyingResource = LinkedResource & Pick<PolicyResource, "urn">;

export type CopiedCredentialsArgs = Pick<StackValidationArgs, "getConfig"> & {
  readonly resources: readonly CopyingResource[];
};

export function validateCopies(args: CopiedCredentialsArgs, reportViolation: ReportViolation): void {
  const config = configOf(rule, args);
  for (const resource of args.resources) {
    if (matchesAny(resource.name, config.except)) continue;
    const problem = copyProblem(resource, config);
    if (problem !== undefined) reportViolation(problem, resource.urn);
  }
}

/**
 * Restricts the namespaces of `@pulumi/kubernetes` Secrets that contain an access's credentials. This rule needs the
 * whole resource graph, so it runs at the end of a preview.
 */
export const copiedCredentialsInNamedNamespaces: StackValidationPolicy = {
  ...policyOf(rule),
  validateStack: validateCopies,
};

const secretType = /^kubernetes:core\/v1:Secret(Patch)?$/;

function copyProblem(resource: CopyingResource, config: NamespacesConfig): string | undefined {
  if (!secretType.test(resource.type)) return undefined;
  const { data = [], stringData = [] } = resource.propertyDependencies;
  const account = [...data, ...stringData].find(hasAccount);
  if (account === undefined) return undefined;
  const namespace = namespaceAt(resource.props, "metadata.namespace");
  const problem = unknownProblem(namespace) ?? namespaceProblem(namespace, config);
  return problem === undefined
    ? undefined
    : `${describe(resource)} (credentials of ${describe(account)}): ${problem}`;
}

/** During an update, stack policies run after the Secret has been written, which is too late. */
function unknownProblem({ field, namespace, isMissing }: SecretNamespace): string | undefined {
  if (isMissing || namespace !== undefined) return undefined;
  return `${field} is not known in the preview. Use a known value, or add the Secret to "except".`;
}
