import { setTimeout as sleep } from "node:timers/promises";
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import {
  configMapKind,
  customResourceDefinitionKind,
  namespaceKind,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../provider/kubernetes/object";
import { startLocalControlPlane, type LocalControlPlane } from "../../../tools/local/control-plane";
import { Etcd } from "../../support/kubernetes/etcd";
import { ctx } from "../../support/run";
import { TokenIssuer } from "../../support/stores/token-issuer";

/** Kubernetes objects by etcd key. */
export type ClusterSnapshot = Readonly<Record<string, KubernetesObject>>;

const builtInKinds: readonly KubernetesKind[] = [
  namespaceKind,
  secretKind,
  configMapKind,
  { apiVersion: "v1", kind: "ServiceAccount", plural: "serviceaccounts" },
  { apiVersion: "apps/v1", kind: "Deployment", plural: "deployments" },
  { apiVersion: "storage.k8s.io/v1", kind: "StorageClass", plural: "storageclasses" },
  ...["Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding"].map((kind) => ({
    apiVersion: "rbac.authorization.k8s.io/v1",
    kind,
    plural: `${kind.toLowerCase()}s`,
  })),
];

/** An API server whose objects can be saved and restored. */
export class Cluster {
  private constructor(
    readonly plane: LocalControlPlane,
    readonly issuer?: TokenIssuer,
  ) {}

  /** @param issuesTokens Whether a store can use the server as an OpenID provider. */
  static async start(issuesTokens = false): Promise<Cluster> {
    if (issuesTokens) {
      const issuer = await TokenIssuer.start();
      return new Cluster(issuer.plane, issuer);
    }
    return new Cluster(await startLocalControlPlane({ controllerManager: false }));
  }

  client(): Promise<KubernetesClient> {
    return ctx.clusters.connect({ kubeconfig: this.plane.kubeconfig });
  }

  async capture(): Promise<ClusterSnapshot> {
    const client = await this.client();
    const customKinds = (await client.list(customResourceDefinitionKind)).map(definedKind);
    const snapshot: Record<string, KubernetesObject> = {};
    for (const type of [...builtInKinds, customResourceDefinitionKind, ...customKinds]) {
      const { apiVersion, kind, plural } = type;
      const group = builtInKinds.includes(type) ? undefined : apiVersion.split("/")[0];
      for (const object of await client.list(type)) {
        const metadata = { ...object.metadata };
        if (metadata.namespace?.startsWith("kube-") || metadata.labels?.["kubernetes.io/bootstrapping"])
          continue;
        delete metadata.resourceVersion;
        const key = ["/registry", group, plural, metadata.namespace, metadata.name].filter(Boolean).join("/");
        snapshot[key] = { ...object, apiVersion, kind, metadata };
      }
    }
    return snapshot;
  }

  /**
   * Writes the objects to etcd, as restoring a backup does. The API would assign new UIDs, but states, bucket names and
   * request hashes depend on the recorded ones.
   */
  async restore(snapshot: ClusterSnapshot): Promise<void> {
    for (const [key, object] of Object.entries(snapshot)) await new Etcd(this.plane).put(key, object);
    for (let attempt = 1; ; attempt++) {
      const served = await this.capture();
      const missing = Object.keys(snapshot).filter((key) => !(key in served));
      if (missing.length === 0) return;
      if (attempt === 100) throw new Error(`The API server does not serve ${missing.join(", ")}`);
      await sleep(200);
    }
  }

  stop(): Promise<void> {
    return this.plane.stop();
  }
}

function definedKind({ spec }: KubernetesObject): KubernetesKind {
  const { group, names, versions } = spec as {
    group: string;
    names: { kind: string; plural: string };
    versions: { name: string; storage: boolean }[];
  };
  const version = versions.find(({ storage }) => storage)?.name ?? "";
  return { apiVersion: `${group}/${version}`, kind: names.kind, plural: names.plural };
}
