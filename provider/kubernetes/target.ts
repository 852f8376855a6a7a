import { isUnknown, secretOutput, withoutNulls } from "../util/values";

/**
 * The API server that a dynamic resource talks to. Fields that are absent are filled in at call time, by
 * {@link resolveTarget}. It is part of each resource's inputs, because `destroy` runs no program.
 */
export interface KubernetesTarget {
  /**
   * Text of a kubeconfig, or the path of one.
   *
   * @default the stack's `kubernetes:kubeconfig`, else `KUBECONFIG`, `~/.kube/config`, or the Pod's service account
   */
  kubeconfig?: string | null | undefined;
  /**
   * Context of the kubeconfig.
   *
   * @default the stack's `kubernetes:context` if the kubeconfig is the stack's too, else the current context
   */
  context?: string | null | undefined;
  /** UID of the Namespace `kube-system` that was recorded: a server with another one is refused. */
  clusterUid?: string | null | undefined;
  /** Random id that this stack recorded for itself there: value of the annotation `pulumi-cosi/stack-id`. */
  stackId?: string | null | undefined;
}

/**
 * The target of a resource that is in the state already, for its `check`. When the resource that recorded the
 * cluster is updated, Pulumi does not know the UID and the stack's id in the preview; they are then what they were.
 */
export function keepTarget<T extends KubernetesTarget | null | undefined>(
  olds: KubernetesTarget | null | undefined,
  news: T,
): T {
  if (!news) return news;
  const { clusterUid = null, stackId = null } = olds ?? {};
  return {
    ...news,
    ...(isUnknown(news.clusterUid) && clusterUid !== null ? { clusterUid } : {}),
    ...(isUnknown(news.stackId) && stackId !== null ? { stackId } : {}),
  };
}

/** A target as an output: the text of a kubeconfig holds credentials. */
export function targetOutput(target: KubernetesTarget | null | undefined): KubernetesTarget | null {
  if (target === null || target === undefined) return null;
  const { kubeconfig, ...rest } = withoutNulls(target);
  return kubeconfig === undefined ? rest : { kubeconfig: secretOutput(kubeconfig), ...rest };
}
