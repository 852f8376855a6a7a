import { requireNamespace } from "../kubernetes/missing-namespace";
import type { KubernetesTarget } from "../kubernetes/target";
import type { RunContext } from "../run/context";
import type { DriverResource } from "../run/resource-id";
import type { History } from "../run/steps";

/** The cluster of an app component's Secret, if this run has checked a child of it or deleted the Secret. */
export function secretClusterOf(ctx: RunContext, component: string): KubernetesTarget | undefined {
  const child = ctx.steps
    .all<DriverResource>()
    .find(
      ({ stored, inputs, options }) => options.__secretTarget && (stored ?? inputs)?.parent === component,
    );
  return child?.options.__secretTarget ?? ctx.accesses.secretOf(component).cluster;
}

/** Connects to the cluster of an app component's Secret and finds its namespace, before the driver creates anything. */
export async function requireSecretNamespace(ctx: RunContext, { options }: History): Promise<void> {
  const { __secretTarget: target } = options;
  if (target !== undefined)
    await requireNamespace(ctx.log, await ctx.clusters.connect(target), target.namespace);
}
