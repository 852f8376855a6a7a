/*
 * The @pulumi/kubernetes providers that write the components' objects.
 *
 * After a killed run or a lost state, an object of the stack exists but Pulumi plans to create it. From 4.29 on that
 * fails unless the provider has `upsertExistingObjects`. The option is safe for the components' objects, because a
 * NameGuard has already rejected any foreign object. It is not safe for the program's other resources, so it is set
 * only on providers that this package creates. Pulumi replaces nothing when a resource moves to a provider with the
 * same connection settings.
 */
import * as k8s from "@pulumi/kubernetes";
import { getVersion } from "@pulumi/kubernetes/utilities";
import * as pulumi from "@pulumi/pulumi";
import { isKubeconfigText, resolveTarget } from "../../provider/kubernetes/kubeconfig";
import { derive } from "../../provider/pulumi/derive";
import { packageRun } from "../../provider/pulumi/sdk-workarounds";
import { nonEmpty } from "../../provider/util/values";
import type { Cluster } from "./cluster";

const upsert = { upsertExistingObjects: "true" };

/** Older versions always upsert, and the option would only cause a diff. */
function needsUpsertOption(): boolean {
  const [major = 0, minor = 0] = getVersion().split(".").map(Number);
  return major > 4 || minor >= 29;
}

/** Marks a kubeconfig as secret unless it is known to be a path. */
export function protectKubeconfig(kubeconfig: Cluster["kubeconfig"]): Cluster["kubeconfig"] {
  if (kubeconfig === undefined) return undefined;
  const isPath = typeof kubeconfig === "string" && !isKubeconfigText(kubeconfig);
  return isPath ? kubeconfig : pulumi.secret(kubeconfig);
}

/**
 * The provider for components that select a cluster. `clusterIdentifier` makes a new address or certificate
 * authority an update instead of a replacement.
 *
 * @param crds Rejects a connection to another cluster before the provider can use it.
 */
export function clusterProvider(
  name: string,
  cluster: Cluster,
  crds: pulumi.Resource,
): pulumi.ProviderResource {
  const { kubeconfig, context, deleteUnreachable } = withStackSettings(cluster);
  return createProvider(name, { dependsOn: crds }, (defaults) => ({
    ...defaults,
    clusterIdentifier: "pulumi-cosi",
    context,
    ...(deleteUnreachable === undefined ? {} : { deleteUnreachable }),
    // Overrides the default even when undefined: the SDK would store this machine's KUBECONFIG in the state.
    kubeconfig: withoutEmptySecret(kubeconfig),
    ...(needsUpsertOption() ? upsert : {}),
  }));
}

/** A secret without a value is sent as `null`, which the plugin takes for an empty kubeconfig instead of an unset one. */
function withoutEmptySecret(kubeconfig: Cluster["kubeconfig"]): Cluster["kubeconfig"] {
  if (!pulumi.Output.isInstance(kubeconfig)) return kubeconfig;
  const given = pulumi.output(kubeconfig);
  return pulumi
    .unsecret(given)
    .apply((value) => (typeof value === "string" ? given : pulumi.output(undefined)));
}

/** The dynamic providers replace an unset or empty setting with the stack's, so the custom resources must too. */
function withStackSettings(cluster: Cluster): Cluster {
  const config = new pulumi.Config("kubernetes");
  const stack = { kubeconfig: nonEmpty(config.get("kubeconfig")), context: nonEmpty(config.get("context")) };
  if ((stack.kubeconfig ?? stack.context) === undefined) return cluster;
  const context = derive([cluster.context], ([own]) =>
    nonEmpty(own) === undefined && stack.context !== undefined
      ? pulumi.unsecret(
          derive([cluster.kubeconfig], ([kubeconfig]) => resolveTarget({ kubeconfig }, stack).context),
        )
      : own,
  );
  const kubeconfig = pulumi
    .output(cluster.kubeconfig)
    .apply((own) => pulumi.output(nonEmpty(own) ?? protectKubeconfig(stack.kubeconfig)));
  return { ...cluster, kubeconfig, context };
}

/** The provider for components that use the stack's `kubernetes:` settings; `undefined` for the default provider. */
export function stackProvider(name: string, crds: pulumi.Resource): pulumi.ProviderResource | undefined {
  if (!needsUpsertOption()) return undefined;
  const config = new pulumi.Config("kubernetes");
  return upsertingCopy(name, { dependsOn: crds }, (key) => {
    const value = config.get(key);
    return key === "kubeconfig" ? protectKubeconfig(value) : value;
  });
}

/** Components of all API models share one copy of a user's provider. */
const copies = new WeakMap<pulumi.ProviderResource, pulumi.ProviderResource>();

/** The provider for a component that was given `provider`: that provider, or an upserting copy of it. */
export function userProvider(provider: pulumi.ProviderResource): pulumi.ProviderResource {
  // The SDK exposes every setting that the provider's version supports as an output.
  if (!Object.hasOwn(provider, "upsertExistingObjects")) return provider;
  const copy = copies.get(provider) ?? sharedCopyOf(provider);
  copies.set(provider, copy);
  return copy;
}

/** By run and by the URN of the user's provider. */
const copiesInPackage = new Map<string, pulumi.ProviderResource>();

/** Each call of a component package gets another object for the same provider. Only its URN, an output, identifies it. */
function sharedCopyOf(provider: pulumi.ProviderResource): pulumi.ProviderResource {
  const run = packageRun();
  if (run === undefined) return copyOf(provider);
  return new DeferredProvider(
    provider.urn.apply((urn) => {
      return copiesInPackage.getOrInsertComputed(`${run} ${urn}`, () => copyOf(provider));
    }),
  );
}

/** Stands for a provider that is not known yet, and registers nothing. */
class DeferredProvider extends pulumi.ProviderResource {
  constructor(target: pulumi.Output<pulumi.ProviderResource>) {
    super("kubernetes", "", {}, {}, true);
    Object.assign(this, { urn: target.apply(({ urn }) => urn), id: target.apply(({ id }) => id) });
  }
}

function copyOf(provider: pulumi.ProviderResource): pulumi.ProviderResource {
  // In a preview the output of an unset setting is unknown, and an unknown `context` would replace every object.
  const setKeys = provider.urn.apply(async (urn) => {
    const { state } = (await pulumi.runtime.invoke("pulumi:pulumi:getResource", { urn })) as {
      state?: object;
    };
    return Object.keys(state ?? {});
  });
  return upsertingCopy(pulumi.resourceName(provider), { parent: provider, protect: false }, (key) =>
    setKeys.apply((keys): unknown => (keys.includes(key) ? Reflect.get(provider, key) : undefined)),
  );
}

function upsertingCopy(
  name: string,
  opts: pulumi.ResourceOptions,
  setting: (key: string) => unknown,
): pulumi.ProviderResource {
  return createProvider(`${name}-upsert`, opts, (defaults) => ({
    ...Object.fromEntries(Object.keys(defaults).map((key) => [key, setting(key)])),
    ...upsert,
  }));
}

/** @param inputs Maps the SDK's defaults, which have a key for every setting, to the inputs that the plugin receives. */
function createProvider(
  name: string,
  options: pulumi.ResourceOptions,
  inputs: (defaults: pulumi.Inputs) => pulumi.Inputs,
): pulumi.ProviderResource {
  const setInputs: pulumi.ResourceTransformation = ({ props, opts }) => ({ props: inputs(props), opts });
  return new k8s.Provider(name, {}, { ...options, transformations: [setInputs] });
}
