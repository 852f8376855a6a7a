import { startLoadNode, type LoadNode } from "../../../../tools/load/load-node";
import { requireNode } from "../../../../tools/local/node/node";
import type { LocalStore } from "../../../../tools/local/store-access";
import { skipIfUnavailable } from "../../stores/start-or-skip";
import { TokenIssuer } from "../../stores/token-issuer";

/** A cluster with one node, and a MinIO that trusts its ServiceAccounts. */
export interface PodCluster {
  readonly issuer: TokenIssuer;
  readonly store: LocalStore;
  readonly node: LoadNode;
}

/** Starts the cluster before the tests of a suite, or skips them. @returns a function that returns it. */
export function usePodCluster(
  otherStores: () => Pick<LocalStore, "endpoint">[] = () => [],
): () => PodCluster {
  const cleanups: (() => unknown)[] = [];
  let cluster: PodCluster;
  before(async function () {
    await skipIfUnavailable(this, "a node", requireNode());
    const issuer = await TokenIssuer.start(true, { workloads: true });
    cleanups.unshift(issuer.plane.stop);
    const store = await skipIfUnavailable(this, "minio", issuer.startStore("minio"));
    cleanups.unshift(store.stop);
    const node = await startLoadNode(issuer.plane, store, otherStores());
    cleanups.unshift(node.stop);
    cluster = { issuer, store, node };
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });
  return () => cluster;
}
