import { randomBytes } from "node:crypto";

/** Creates a namespace with a unique name, without Pulumi's Kubernetes plugin. */
export async function createNamespace(
  kubeconfig: string,
): Promise<{ name: string; remove: () => Promise<void> }> {
  const { CoreV1Api, KubeConfig, V1Namespace } = await import("@kubernetes/client-node");
  const config = new KubeConfig();
  config.loadFromFile(kubeconfig);
  const api = config.makeApiClient(CoreV1Api);
  const name = `shop-${randomBytes(4).toString("hex")}`;
  await api.createNamespace({ body: Object.assign(new V1Namespace(), { metadata: { name } }) });
  return {
    name,
    remove: async () => {
      await api.deleteNamespace({ name });
    },
  };
}
