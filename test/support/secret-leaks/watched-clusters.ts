import { secretKind } from "../../../provider/kubernetes/object";
import { isRecord } from "../../../provider/util/values";
import type { Cluster } from "../kubernetes/cluster";

/** The sensitive keys of a Secret. The others hold addresses and names. */
const secretKeys = /access_?key|secret|token|password|privatekey|database_?url/i;

/** Running clusters, by kubeconfig. */
const clusters = new Map<string, Cluster>();

/** Searches the cluster's objects for leaks after every command that uses its kubeconfig. */
export function watchCluster(cluster: Cluster): void {
  clusters.set(cluster.plane.kubeconfig, cluster);
}

export function forgetCluster(cluster: Cluster): void {
  clusters.delete(cluster.plane.kubeconfig);
}

/** A cluster's non-secret text and its Secret values. */
export interface ClusterTexts {
  readonly open: Readonly<Record<string, string>>;
  readonly hidden: readonly string[];
}

/** @returns `undefined` unless a test started the kubeconfig's cluster. */
export async function textsOfCluster(kubeconfig: string | undefined): Promise<ClusterTexts | undefined> {
  const cluster = kubeconfig === undefined ? undefined : clusters.get(kubeconfig);
  if (cluster === undefined) return undefined;
  const secrets = await cluster.client.list(secretKind);
  const metadata = secrets.map((secret) => secret.metadata);
  return {
    open: {
      ...(await cluster.textOfAllButSecrets()),
      "metadata of Secrets": JSON.stringify(metadata),
    },
    hidden: secrets.flatMap((secret) =>
      Object.entries((secret["data"] ?? {}) as Readonly<Record<string, string>>).flatMap(([key, value]) =>
        hiddenIn(key, Buffer.from(value, "base64").toString()),
      ),
    ),
  };
}

function hiddenIn(key: string, text: string): string[] {
  try {
    const value: unknown = JSON.parse(text);
    if (isRecord(value))
      return Object.entries(value).flatMap(([inner, entry]) => hiddenInValue(inner, entry));
  } catch {
    // Not JSON.
  }
  return hiddenInValue(key, text);
}

function hiddenInValue(key: string, value: unknown): string[] {
  if (isRecord(value)) return Object.entries(value).flatMap(([inner, entry]) => hiddenInValue(inner, entry));
  return typeof value === "string" && secretKeys.test(key) ? [value] : [];
}
