import type * as pulumi from "@pulumi/pulumi";
import type { Mode } from "../../provider/kubernetes/mode";
import { namesProblem } from "../../provider/pulumi/inputs/arguments";
import { typeOfResource } from "../../provider/pulumi/inputs/value-kinds";
import { parentUrn } from "../../provider/pulumi/resource";
import { select } from "../../provider/util/select";
import type { ModeArgs } from "./controller-mode";
import type { MetadataArgs, NamedComponent, ObjectScope } from "./custom-resource";
import { ignoredArguments } from "./ignored-changes";
import type { ClusterArgs, Installations } from "./installation";
import { userProvider } from "./providers";
import { InvalidArgumentError, validateNow } from "./validation";

/** The parameters of a module's `createScope`. */
export type ScopeArgs = [
  component: pulumi.ComponentResource,
  logicalName: string,
  args: ClusterArgs & MetadataArgs & ModeArgs,
  opts: pulumi.ComponentResourceOptions | undefined,
  /** The arguments that `ignoreChanges` may name, in addition to labels and annotations. */
  ignorable: readonly string[],
  /** The mode of the component's class or claim. Called after the argument types are validated. */
  inheritedMode?: () => Mode | undefined,
];

/** Validates a component's argument names and options, and returns the settings that its objects share. */
export function componentScope(
  installations: Installations,
  [component, logicalName, args, opts, ignorable, inheritedMode]: ScopeArgs,
): ObjectScope {
  const [className = ""] = /\w+$/.exec(typeOfResource(component) ?? "") ?? [];
  const problem = namesProblem(installations.described[className], args);
  if (problem !== undefined) throw new InvalidArgumentError(component, logicalName, problem);
  const ignored = validateNow({ component, logicalName }, () =>
    ignoredArguments(opts, [...ignorable, "annotations", "labels"]),
  );
  const provider = kubernetesProvider({ component, logicalName }, args);
  // This can register resources, so it follows the validation.
  const shared = installations.of(args, args.mode ?? inheritedMode?.());
  const isOwn = provider !== undefined && provider !== opts?.parent?.getProvider(customResourceType);
  return {
    component,
    logicalName,
    resource: relativeUrn(component),
    ignored,
    objectName: args.name ?? logicalName,
    hasDefaultName: (args.name ?? undefined) === undefined,
    metadata: select(args, ["labels", "annotations"]),
    installation: shared,
    provider: isOwn ? userProvider(provider) : shared.provider,
  };
}

/** The provider of the component or a parent. @throws InvalidArgumentError if the arguments do not name its cluster. */
export function kubernetesProvider(
  { component, logicalName }: NamedComponent,
  { kubeconfig, context }: ClusterArgs,
): pulumi.ProviderResource | undefined {
  const provider = component.getProvider(customResourceType);
  if (provider === undefined || kubeconfig !== undefined || context !== undefined) return provider;
  throw new InvalidArgumentError(
    component,
    logicalName,
    "a kubernetes provider is set on this component or a parent, but kubeconfig and context are missing. " +
      "Status, finalizers and Secrets could be written to another cluster. Set kubeconfig or context to the provider's cluster.",
  );
}

/** Providers are looked up by package, so any Kubernetes type works. */
const customResourceType = "kubernetes:apiextensions.k8s.io:CustomResource";

/** Known in previews too: a component has its URN as soon as it is registered. */
export async function relativeUrn(component: pulumi.ComponentResource): Promise<string> {
  const urn = (await parentUrn({ parent: component })) ?? "";
  return urn.split("::").slice(2).join("::").replace("pulumi:pulumi:Stack$", "");
}
