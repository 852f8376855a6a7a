import { Etcd } from "../../support/kubernetes/etcd";
import { Cluster } from "./cluster";

let shared: { readonly cluster: Cluster; readonly empty: () => Promise<void> } | undefined;

// Registered on the root suite at import time, so it runs after the last test.
after(() => shared?.cluster.stop());

/**
 * Returns this process's API server, without the objects that its previous user left. It has one user at a time, and
 * is replaced if `issuesTokens` changes.
 */
export async function sharedCluster(issuesTokens: boolean): Promise<Cluster> {
  if (shared !== undefined && issuesTokens === (shared.cluster.issuer !== undefined)) {
    await shared.empty();
    return shared.cluster;
  }
  await shared?.cluster.stop();
  shared = undefined;
  const cluster = await Cluster.start(issuesTokens);
  shared = { cluster, empty: await new Etcd(cluster.plane).checkpoint() };
  return cluster;
}
