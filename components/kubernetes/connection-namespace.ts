import * as pulumi from "@pulumi/pulumi";
import { readKubeconfig } from "../../provider/kubernetes/kubeconfig";
import { selectCluster, type Cluster } from "./cluster";
import type { NamedComponent } from "./custom-resource";
import type { ClusterArgs } from "./installation";
import { namespaceInput } from "./validation";

const defaultNamespace = "default";

/** The `namespace` argument, or the connection's namespace if it is not set. */
export function namespaceArgument(
  scope: NamedComponent,
  args: ClusterArgs & { readonly namespace?: pulumi.Input<string> },
): pulumi.Output<string> {
  if (args.namespace === undefined) return connectionNamespace(selectCluster(scope, args));
  return namespaceInput(scope, "namespace", args.namespace);
}

/**
 * K02-013, K07-011: the namespace of the kubeconfig context. Without `kubeconfig` and `context`, the stack's
 * `kubernetes:namespace` takes precedence. An unreadable kubeconfig is reported later, by the first connection.
 */
function connectionNamespace({ kubeconfig, context }: Cluster): pulumi.Output<string> {
  const config = new pulumi.Config("kubernetes");
  const configured = config.get("namespace");
  if (kubeconfig === undefined && context === undefined && configured !== undefined) {
    return pulumi.output(configured);
  }
  const namespace = pulumi.all([kubeconfig, context]).apply(([ownFile, ownContext]) => {
    const file = ownFile ?? config.get("kubeconfig");
    return namespaceOf(file, ownContext ?? (ownFile === undefined ? config.get("context") : undefined));
  });
  // The kubeconfig is secret, but the namespace is not.
  return pulumi.unsecret(namespace);
}

async function namespaceOf(kubeconfig: string | undefined, context: string | undefined): Promise<string> {
  try {
    return (await readKubeconfig(kubeconfig, context)).namespace ?? defaultNamespace;
  } catch {
    return defaultNamespace;
  }
}
