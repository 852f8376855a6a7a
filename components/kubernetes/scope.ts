import type * as pulumi from "@pulumi/pulumi";
import { parentUrn } from "../../provider/pulumi/resource";
import { namesProblem } from "../../provider/pulumi/inputs/arguments";
import type { DescribedArguments } from "../../provider/pulumi/inputs/described";
import { typeOfResource } from "../../provider/pulumi/inputs/value-kinds";
import type { MetadataArgs, ObjectScope } from "./custom-resource";
import type { ClusterArgs, Installation } from "./installation";
import { ignoredArguments } from "./ignored-changes";
import { userProvider } from "./providers";
import { validateNow, InvalidArgumentError } from "./validation";

/**
 * Validates a component's argument names and options, and returns the settings that its objects share.
 *
 * @param described The argument types of the module's components, by class name.
 * @param ignorable The arguments that `ignoreChanges` may name, in addition to labels and annotations.
 * @param installation Called only after validation, because it can register resources.
 */
export function componentScope(
  component: pulumi.ComponentResource,
  described: DescribedArguments,
  logicalName: string,
  args: ClusterArgs & Pick<MetadataArgs, "name">,
  opts: pulumi.ComponentResourceOptions | undefined,
  ignorable: readonly string[],
  installation: () => Installation,
): ObjectScope {
  const [className = ""] = /\w+$/.exec(typeOfResource(component) ?? "") ?? [];
  const problem = namesProblem(described[className], args);
  if (problem !== undefined) throw new InvalidArgumentError(component, logicalName, problem);
  const ignored = validateNow({ component, logicalName }, () => ignoredArguments(opts, ignorable));
  const provider = component.getProvider(customResourceType);
  if (provider !== undefined && args.kubeconfig === undefined && args.context === undefined) {
    throw new InvalidArgumentError(
      component,
      logicalName,
      "a kubernetes provider is set on this component or a parent, but kubeconfig and context are missing. " +
        "Status, finalizers and Secrets could be written to another cluster. Set kubeconfig or context to the provider's cluster.",
    );
  }
  const shared = installation();
  const isOwn = provider !== undefined && provider !== opts?.parent?.getProvider(customResourceType);
  return {
    component,
    logicalName,
    resource: relativeUrn(component),
    ignored,
    hasDefaultName: (args.name ?? undefined) === undefined,
    installation: shared,
    provider: isOwn ? userProvider(provider) : shared.provider,
  };
}

/** Providers are looked up by package, so any Kubernetes type works. */
const customResourceType = "kubernetes:apiextensions.k8s.io:CustomResource";

/** Known in previews too: a component has its URN as soon as it is registered. */
async function relativeUrn(component: pulumi.ComponentResource): Promise<string> {
  const urn = (await parentUrn({ parent: component })) ?? "";
  return urn.split("::").slice(2).join("::").replace("pulumi:pulumi:Stack$", "");
}
