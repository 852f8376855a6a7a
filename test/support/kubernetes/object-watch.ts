import { isRecord } from "../../../provider/util/values";
import type { KubernetesKind, KubernetesObject } from "../../../provider/kubernetes/object";

/** One event of a watch. */
export interface WatchEvent {
  readonly type: "ADDED" | "MODIFIED" | "DELETED";
  readonly kind: string;
  readonly object: KubernetesObject;
  /** The API server revision. All kinds share one counter, so it orders events. */
  readonly revision: number;
}

/** What to watch. */
export interface WatchRequest {
  /** Path of a kubeconfig. */
  readonly kubeconfig: string;
  readonly kind: KubernetesKind;
  /** @default all namespaces */
  readonly namespace?: string;
  /** Only events after this revision are returned. */
  readonly since: number;
}

/**
 * Replays a kind's watch events from a revision up to the present.
 *
 * @throws Error if the revision has been compacted or the watch fails.
 */
export async function watchSince(request: WatchRequest): Promise<WatchEvent[]> {
  const { KubeConfig, Watch } = await import("@kubernetes/client-node");
  const config = new KubeConfig();
  config.loadFromFile(request.kubeconfig);
  const watch = new Watch(config);
  const { kind, since } = request;
  const events: WatchEvent[] = [];
  await new Promise<void>((resolve, reject) => {
    const take = (type: string, object: unknown): void => {
      if (isEventType(type) && isKubernetesObject(object)) {
        const revision = Number(object.metadata.resourceVersion);
        events.push({ type, kind: kind.kind, object, revision });
      } else reject(new Error(`the watch of ${kind.kind} said ${type}: ${JSON.stringify(object)}`));
    };
    const ended = (error: unknown): void => {
      if (error instanceof Error && error.name !== "AbortError") reject(error);
      else resolve();
    };
    // The server sends all past events first, and closes the watch after this timeout.
    const query = { resourceVersion: String(since), timeoutSeconds: "1" };
    watch.watch(pathOf(request), query, take, ended).catch(reject);
  });
  return events;
}

function pathOf({ kind: { apiVersion, plural }, namespace }: WatchRequest): string {
  const root = apiVersion.includes("/") ? "apis" : "api";
  const scope = namespace === undefined ? "" : `/namespaces/${namespace}`;
  return `/${root}/${apiVersion}${scope}/${plural}`;
}

function isEventType(type: string): type is WatchEvent["type"] {
  return type === "ADDED" || type === "MODIFIED" || type === "DELETED";
}

function isKubernetesObject(value: unknown): value is KubernetesObject {
  return isRecord(value) && isRecord(value["metadata"]) && typeof value["metadata"]["name"] === "string";
}
