import { RejectedError } from "./kubernetes-error";
import type { KubernetesTarget } from "./target";

/** The API server is not the cluster that the state records. */
export class OtherClusterError extends RejectedError {
  constructor(
    server: string,
    /** UID of `kube-system` on that server. */
    readonly found: string,
    recorded: string,
  ) {
    super(
      "ClusterChanged",
      `The API server ${server} belongs to another cluster than the stack's objects. Its namespace kube-system ` +
        `has the UID ${found}, but ${recorded} is recorded. Point kubeconfig or context at the recorded cluster. ` +
        moveAdvice(found),
    );
  }
}

/** After a failed update has replaced a provider, Pulumi takes the provider's remaining resources as unchanged. */
export const replacedProviderAdvice =
  "If this update replaced a kubernetes provider, run `pulumi up --refresh` afterwards to create its workloads there.";

/** True if the provider's `clusterIdentifier` has changed, which moves all its resources on purpose. */
export function hasNewIdentifier(
  olds: KubernetesTarget | null | undefined,
  news: KubernetesTarget | null,
): boolean {
  const [before, now] = [olds?.clusterIdentifier, news?.clusterIdentifier];
  return typeof before === "string" && typeof now === "string" && before !== now;
}

/** Explains how to confirm a move to the cluster with this UID. */
export function moveAdvice(clusterUid: string): string {
  return (
    "If you removed or reordered clusters in the program, keep their names with install({ resourceName }). " +
    `If the cluster was rebuilt, call install({ clusterUid: "${clusterUid}" }) of the API model before its first ` +
    "component and run `pulumi up --refresh`. Buckets and keys are kept. " +
    replacedProviderAdvice
  );
}

/** True if an update moves a resource to another cluster. */
export function isMoved(
  olds: { readonly kubernetes?: KubernetesTarget | null | undefined },
  news: { readonly kubernetes?: KubernetesTarget | null | undefined },
): boolean {
  const before = olds.kubernetes?.clusterUid ?? null;
  return before !== null && before !== news.kubernetes?.clusterUid;
}

/**
 * Confirmed moves, as the CRD resource records them. `read` and `delete` receive only their own state, which names the
 * former cluster until the resource is updated. An account that is revoked during a move is never updated.
 */
export class ClusterMoves {
  readonly #targets = new Map<string, KubernetesTarget>();

  record(formerClusterUids: readonly string[], target: KubernetesTarget): void {
    this.#targets.delete(keyOf(target));
    for (const clusterUid of formerClusterUids) this.#targets.set(keyOf({ ...target, clusterUid }), target);
  }

  /** Returns the target that replaces a recorded one, or the recorded one. */
  follow(target: KubernetesTarget): KubernetesTarget {
    return this.#targets.get(keyOf(target)) ?? target;
  }
}

function keyOf({ stackId, clusterUid }: KubernetesTarget): string {
  return JSON.stringify([stackId, clusterUid]);
}
