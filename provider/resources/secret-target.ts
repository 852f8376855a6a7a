// Checks the cluster and the namespace to which an app component writes its Secret. The bucket and the key are created
// before the Secret, so their creates run these checks too, and a wrong cluster leaves nothing behind in the store.
import type { KubernetesClient } from "../kubernetes/client";
import { hasNewIdentifier, secretMoveAdvice } from "../kubernetes/cluster-move";
import { RejectedError } from "../kubernetes/kubernetes-error";
import { requireNamespace } from "../kubernetes/missing-namespace";
import { describe, secretKind } from "../kubernetes/object";
import { settingsOf, type KubernetesTarget, type SecretTarget } from "../kubernetes/target";
import type { WorkloadSecret } from "../run/access-records";
import type { RunContext } from "../run/context";
import type { DriverResource } from "../run/resource-id";
import type { StoredSecret } from "../run/stack-state";
import type { History } from "../run/steps";
import { withCode } from "../util/errors";
import { belowStack, splitUrn } from "../util/type-token";

/**
 * The cluster in which a Secret belongs. `like` is another component's Secret from which that was inferred. A string is
 * the reason why the cluster is unknown. `undefined` means that the state gives no expectation, so any cluster is
 * accepted.
 */
type ExpectedCluster = { readonly clusterUid: string; readonly like?: StoredSecret } | string | undefined;

/**
 * The cluster of an app component's Secret. This run knows it only if it has checked the component's bucket or access,
 * or has deleted the Secret.
 */
export function secretClusterOf(ctx: RunContext, component: string): KubernetesTarget | undefined {
  const child = ctx.steps
    .all<DriverResource>()
    .find(
      ({ stored, inputs, options }) => options.__secretTarget && (stored ?? inputs)?.parent === component,
    );
  return child?.options.__secretTarget ?? ctx.accesses.secretOf(component).cluster;
}

/** Checks the cluster and the namespace of an app component's Secret, before the driver creates anything. */
export async function requireSecretTarget(ctx: RunContext, history: History<DriverResource>): Promise<void> {
  const { __secretTarget: target } = history.options;
  if (target === undefined) return;
  await requireNamespace(ctx.log, await connectToTarget(ctx, history, target), target.namespace);
}

async function connectToTarget(
  ctx: RunContext,
  { inputs }: History<DriverResource>,
  target: SecretTarget,
): Promise<KubernetesClient> {
  const client = await ctx.clusters.connect(target);
  ctx.state.sampleUrn ??= inputs?.parent;
  await requireStacksCluster(
    ctx,
    client,
    belowStack(inputs?.parent ?? ""),
    target,
    target.confirmedClusterUid,
  );
  return client;
}

/**
 * The update of an access precedes that of its Secret. With new cluster settings, it could look for the Pods of a waiting
 * key in another cluster, find none, and revoke the key.
 *
 * @param noted The Secret as the last update of the access knew it.
 */
export async function requireSameCluster(
  ctx: RunContext,
  history: History<DriverResource>,
  noted: WorkloadSecret | undefined,
): Promise<void> {
  const { __secretTarget: target } = history.options;
  if (target !== undefined && settingsOf(target) !== settingsOf(noted?.kubernetes ?? {}))
    await connectToTarget(ctx, history, target);
}

/**
 * Keeps a key from being written to the wrong cluster. The same `kubeconfig` and `context` can lead to another cluster
 * in another shell. So a component with a Secret in the state must reach that Secret's cluster, and a new component
 * must reach the cluster of the stack's other Secrets that have the same settings. If the state cannot tell, this only
 * warns.
 *
 * @param confirmed The component's `clusterUid`, which takes precedence over the state.
 */
export async function requireStacksCluster(
  ctx: RunContext,
  client: KubernetesClient,
  component: string,
  target: KubernetesTarget,
  confirmed?: string | null,
): Promise<void> {
  const [, name] = splitUrn(component);
  const expected: ExpectedCluster =
    typeof confirmed === "string"
      ? { clusterUid: confirmed }
      : await clusterInState(ctx, client, component, target);
  if (expected === undefined) return;
  if (typeof expected === "string" || client.clusterUid === null) {
    const reason = typeof expected === "string" ? expected : "its namespace kube-system may not be read";
    const text = `Its key is written to ${client.server} without a check that this is the stack's cluster, because ${reason}.`;
    ctx.log.warn("Secret", name, withCode("ClusterChanged", text), text);
  } else if (expected.clusterUid !== client.clusterUid) {
    const like = expected.like === undefined ? "" : `, like ${describe(secretKind, expected.like)},`;
    throw otherClusterError(`The Secret of ${name}${like}`, client, expected.clusterUid);
  }
}

async function clusterInState(
  ctx: RunContext,
  client: KubernetesClient,
  component: string,
  target: KubernetesTarget,
): Promise<ExpectedCluster> {
  const all = (await ctx.state.read())?.secrets();
  if (all === undefined) return ctx.state.failure;
  // A changed `clusterIdentifier` says that the user is moving to another cluster on purpose. Secrets that were written
  // under the old identifier therefore do not show where this one belongs.
  const staying = all.filter((secret) =>
    secret.target === undefined ? !target.clusterIdentifier : !hasNewIdentifier(secret.target, target),
  );
  const own = staying.find((secret) => ctx.state.isOfComponent(secret, component));
  if (own !== undefined) return own.clusterUid === null ? undefined : { clusterUid: own.clusterUid };
  const others = staying.filter((secret) => secret.settings === settingsOf(target));
  const [like] = others.filter(({ clusterUid }) => clusterUid !== null);
  if (others.length === 0) {
    const mayDisagree = (secret: StoredSecret) =>
      secret.settings === undefined &&
      (secret.clusterUid === null || secret.clusterUid !== client.clusterUid);
    return typeof target.kubeconfig === "string" && staying.some(mayDisagree)
      ? "the state has only the encrypted kubeconfig of older Secrets. `pulumi refresh` makes it comparable"
      : undefined;
  }
  if (!like?.clusterUid) return "no Secret has recorded its cluster";
  return others.every(({ clusterUid }) => (clusterUid ?? like.clusterUid) === like.clusterUid)
    ? { clusterUid: like.clusterUid, like }
    : "the Secrets with these cluster settings are in several clusters";
}

export function otherClusterError(
  subject: string,
  client: KubernetesClient,
  expected: string,
): RejectedError {
  return new RejectedError(
    "ClusterChanged",
    `${subject} belongs in the cluster ${expected}, but the API server ${client.server} is the ` +
      `cluster ${client.clusterUid ?? ""}. ${secretMoveAdvice(client.clusterUid ?? undefined)}`,
  );
}
