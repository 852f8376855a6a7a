import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import { fieldAt, listAt } from "../../../../provider/kubernetes/fields";
import { podKind } from "../../../../provider/kubernetes/object";
import { until } from "../../../../tools/load/traffic";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import type { PodCluster } from "./pod-cluster";

const image = "localhost/reloader:1";

/** Runs the real Reloader for one namespace. It listens on all interfaces, so it needs the network namespace of a Pod. */
export async function startReloader(
  { node, issuer }: PodCluster,
  client: KubernetesClient,
  namespace: string,
): Promise<void> {
  const { path } = await provideTool("reloader");
  await node.addImage({ name: image, command: [path], env: { KUBERNETES_NAMESPACE: namespace } });
  const metadata = { namespace, name: "reloader" };
  await issuer.send("POST", `/api/v1/namespaces/${namespace}/serviceaccounts`, { metadata });
  await issuer.send("POST", `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}/rolebindings`, {
    metadata,
    roleRef: { kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "ServiceAccount", ...metadata }],
  });
  const readinessProbe = { httpGet: { path: "/metrics", port: 9090 }, periodSeconds: 1 };
  await client.create(podKind, {
    metadata,
    spec: { serviceAccountName: metadata.name, containers: [{ name: "reloader", image, readinessProbe }] },
  });
  await until("Reloader", async () => {
    const [status] = listAt(await client.get(podKind, metadata), "status", "containerStatuses");
    return fieldAt(status, "ready") === true;
  });
}
