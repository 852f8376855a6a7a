// Decides which cluster a component writes to.
import * as pulumi from "@pulumi/pulumi";
import { resolveTarget, serverOf } from "../../provider/kubernetes/kubeconfig";
import { declareConflict } from "../../provider/pulumi/cluster-conflict";
import {
  hasSettings,
  isDefaultProviderDisabled,
  kubernetesProviderOf,
  providerCluster,
  providerConnection,
  providerSetting,
} from "../../provider/pulumi/provider-cluster";
import { parentUrn } from "../../provider/pulumi/resource";
import { valueWithoutDependencies } from "../../provider/pulumi/sdk-workarounds";
import { errorDetail } from "../../provider/util/errors";
import { select } from "../../provider/util/select";
import { nonEmpty, sameValue } from "../../provider/util/values";
import type { NamedComponent } from "./custom-resource";
import { InvalidArgumentError } from "./validation";

/** The connection of a component, from its arguments or its provider. */
export interface Cluster {
  readonly kubeconfig?: pulumi.Input<string | undefined>;
  readonly context?: pulumi.Input<string | undefined>;
  /** Set if the connection is that of a provider. */
  readonly providerName?: string;
  readonly clusterIdentifier?: pulumi.Output<string | undefined>;
  readonly deleteUnreachable?: pulumi.Output<string | undefined>;
}

/** The cluster of an access's bucket. */
export interface InheritedCluster {
  readonly cluster: Cluster;
  /** The bucket's claim is there, so the access cannot be elsewhere. */
  readonly isRequired: boolean;
}

/** True if the cluster comes from the stack's settings or the environment. */
export function isDefaultCluster({ kubeconfig, context }: Cluster): boolean {
  return kubeconfig === undefined && context === undefined;
}

/** @returns `undefined` if the provider's settings cannot be read. */
export function clusterOfProvider(provider: pulumi.ProviderResource, subject: string): Cluster | undefined {
  const connection = providerCluster(provider, subject);
  return (
    connection && {
      ...connection,
      providerName: pulumi.resourceName(provider),
      clusterIdentifier: providerSetting(provider, "clusterIdentifier"),
      deleteUnreachable: providerSetting(provider, "deleteUnreachable"),
    }
  );
}

/**
 * A `context` alone, and the arguments of an access's bucket, take precedence over the provider, because existing
 * Secrets are there. For a new component they must lead to the provider's cluster.
 */
export function selectCluster(named: NamedComponent, args: Cluster, bucket?: InheritedCluster): Cluster {
  const { component, logicalName } = named;
  const own = select(args, ["kubeconfig", "context"]);
  if (own.kubeconfig !== undefined) return own;
  const inherited = own.context === undefined ? bucket : undefined;
  const given: Cluster = inherited?.cluster ?? own;
  const provider = kubernetesProviderOf({ parent: component });
  if (provider === undefined) {
    if (isDefaultCluster(given) && isDefaultProviderDisabled())
      report(named, Promise.resolve(missingProvider));
    return given;
  }
  const isFromArguments = !isDefaultCluster(given) && given.providerName === undefined;
  if (!hasSettings(provider) && isFromArguments) return given;
  if (hasSettings(provider) && (isFromArguments || inherited?.isRequired === true)) {
    report(named, conflictWith(provider, given, inherited));
    return given;
  }
  const cluster = clusterOfProvider(provider, `${component.constructor.name} ${logicalName}`);
  if (cluster === undefined) throw new InvalidArgumentError(component, logicalName, unusableProvider);
  return cluster;
}

export const unusableProvider =
  "a kubernetes provider is set on this component or a parent, but kubeconfig and context are missing. " +
  "Status, finalizers and Secrets could be written to another cluster. Set kubeconfig or context to the provider's cluster.";

const missingProvider =
  "It has no kubernetes provider, and pulumi:disable-default-providers forbids the default one. " +
  "Set the provider option, or kubeconfig.";

function report({ component, logicalName: name }: NamedComponent, found: Promise<string | undefined>): void {
  const conflict = Promise.all([found, parentUrn({ parent: component })]).then(([problem, urn]) =>
    problem === undefined ? undefined : { kind: component.constructor.name, name, urn, problem },
  );
  declareConflict(component, conflict);
}

/** Compares API servers by their kubeconfigs, and contacts neither. Unknown settings are compared in the update. */
async function conflictWith(
  provider: pulumi.ProviderResource,
  given: Cluster,
  bucket: InheritedCluster | undefined,
): Promise<string | undefined> {
  const config = new pulumi.Config("kubernetes");
  const stack = { kubeconfig: nonEmpty(config.get("kubeconfig")), context: nonEmpty(config.get("context")) };
  const [used, expected] = await Promise.all(
    [given, providerConnection(provider)].map((cluster) =>
      valueWithoutDependencies(pulumi.output(cluster).apply((known) => resolveTarget(known, stack))),
    ),
  );
  if (used === undefined || expected === undefined) return undefined;
  const context = bucket === undefined ? used.context : expected.context;
  if (sameValue(used, { ...expected, context })) return undefined;
  const [source, fix] = describeSource(bucket);
  const name = `the kubernetes provider ${pulumi.resourceName(provider)}`;
  try {
    const server = await serverOf(used.kubeconfig, used.context);
    // The provider's kubeconfig may have another name for the context.
    const other = await serverOf(expected.kubeconfig, context).catch(() =>
      serverOf(expected.kubeconfig, expected.context),
    );
    return server === other
      ? undefined
      : `${source} leads to ${server}, but ${name} leads to ${other}. ${fix}`;
  } catch (error) {
    // The update may write the file first.
    if (pulumi.runtime.isDryRun()) return undefined;
    return `${source} cannot be compared with ${name}. ${fix} Cause: ${errorDetail(error)}`;
  }
}

function describeSource(bucket: InheritedCluster | undefined): [source: string, fix: string] {
  if (bucket === undefined)
    return ["Its context in the default kubeconfig", "Move context to the provider, or also set kubeconfig."];
  const fix = bucket.isRequired
    ? "The access must be in the cluster of the claim, so give it a provider for that cluster."
    : "Set kubeconfig on the access, or give the bucket a provider instead of kubeconfig and context.";
  return ["The kubeconfig of its bucket", fix];
}
