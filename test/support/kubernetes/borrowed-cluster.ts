import { TestCluster } from "../sequences/stores/test-cluster";
import { Etcd } from "./etcd";

interface Loan {
  readonly cluster: TestCluster;
  /** Deletes everything that the borrower created, CRDs included, and lets the next suite have the server. */
  readonly release: () => Promise<void>;
}

const idle: Loan[] = [];

// Registered on the root suite at import time, so it runs after the last test.
after(async () => {
  for (const { cluster } of idle.splice(0)) await cluster.issuer.plane.stop();
});

/** Returns an API server for one suite alone. It starts one only if no earlier suite of this process has released one. */
export async function borrowCluster(): Promise<Loan> {
  const released = idle.pop();
  if (released !== undefined) return released;
  const cluster = await TestCluster.start();
  const empty = await new Etcd(cluster.issuer.plane).checkpoint();
  const loan: Loan = { cluster, release: () => empty().finally(() => idle.push(loan)) };
  return loan;
}
