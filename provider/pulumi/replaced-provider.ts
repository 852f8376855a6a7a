/*
 * Without a `clusterIdentifier`, a new address or certificate authority replaces a Kubernetes provider. Pulumi then
 * creates its namespaces "again" in the same cluster, and deletes the old ones, which are the same objects.
 */
import * as pulumi from "@pulumi/pulumi";
import { stringAt } from "../kubernetes/fields";
import type { RunContext } from "../run/context";
import { withCode } from "../util/errors";
import { isUnknown } from "../util/values";
import { kubernetesProviderOf } from "./provider-cluster";
import { valueWithoutDependencies } from "./sdk-workarounds";

/** The URN of a provider that the previewed update creates or replaces. Only `check` receives it. */
const input = "__newProvider";

/** The input for a resource that writes to a namespace. A preview does not know the ID of a provider that it replaces. */
export function newProviderInput(parent: pulumi.Resource | undefined, props: pulumi.Inputs): pulumi.Inputs {
  const writesObject = parent !== undefined && "kubernetes" in props && "namespace" in props;
  const provider = writesObject && pulumi.runtime.isDryRun() ? kubernetesProviderOf({ parent }) : undefined;
  if (provider === undefined) return {};
  const parts = Promise.all([provider.id, provider.urn].map(valueWithoutDependencies));
  return { [input]: parts.then(([id, urn]) => (id === undefined || isUnknown(id) ? urn : undefined)) };
}

/** Removes the input from `news`, and warns if that provider manages the namespace of an existing resource. */
export async function warnOfDeletedNamespace(ctx: RunContext, olds: object, news: object): Promise<void> {
  const [provider, namespace] = [stringAt(news, input), stringAt(olds, "namespace")];
  Reflect.deleteProperty(news, input);
  if (provider === null || namespace === null) return;
  ctx.state.sampleUrn ??= provider;
  const state = await ctx.state.read();
  if (state?.providerDeletesNamespace(provider, namespace) === false) return;
  const condition = state === undefined ? `, if it manages the namespace (${ctx.state.failure})` : "";
  const text =
    `This update replaces the kubernetes provider ${provider.split("::").slice(3).join("::")}. That deletes the ` +
    `namespace and everything in it, including Secrets and volume claims${condition}. If the cluster is still the ` +
    "same, restore the provider's settings, apply a clusterIdentifier to it in a separate update, and then change them.";
  ctx.log.warn("namespace", namespace, withCode("ProviderReplaced", text));
}
