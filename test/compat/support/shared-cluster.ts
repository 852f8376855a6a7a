import { Cluster } from "./cluster";

/** The API server creates some of these after it is ready. */
const systemKeys = /\/kube-system\/|^\/registry\/namespaces\/kube-/;

let shared: { readonly cluster: Cluster; readonly initialKeys: ReadonlySet<string> } | undefined;

// Registered on the root suite at import time, so it runs after the last test.
after(() => shared?.cluster.stop());

/**
 * Returns this process's API server, without the objects that its previous user left. It has one user at a time, and
 * is replaced if `issuesTokens` changes.
 */
export async function sharedCluster(issuesTokens: boolean): Promise<Cluster> {
  if (shared !== undefined && issuesTokens === (shared.cluster.issuer !== undefined)) {
    const { cluster, initialKeys } = shared;
    for (const key of await cluster.keys())
      if (!initialKeys.has(key) && !systemKeys.test(key)) await cluster.deleteKey(key);
    return cluster;
  }
  await shared?.cluster.stop();
  shared = undefined;
  const cluster = await Cluster.start(issuesTokens);
  shared = { cluster, initialKeys: new Set(await cluster.keys()) };
  return cluster;
}
