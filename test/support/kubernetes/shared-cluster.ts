import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { namespaceKind, type ObjectMetadata } from "../../../provider/kubernetes/object";
import type { KubernetesTarget } from "../../../provider/kubernetes/target";
import { startControlPlane } from "../../../tools/local/control-plane";
import type { ControlPlane } from "../../../tools/local/control-plane-access";
import { ctx } from "../run";

/** A real API server without a controller manager, shared by all test files of a run. */
export interface Cluster {
  readonly target: KubernetesTarget;
  readonly client: KubernetesClient;
  readonly server: string;
  /** Text of the administrator's kubeconfig. */
  readonly kubeconfig: string;
}

/** Id of the stack that the tests write as. */
export const stackId = "5f0e7a52-6a0f-4f6e-9a59-0d8b5b8d3c11";

let plane: Promise<ControlPlane> | undefined;
let namespaces = 0;

// Registered on the root suite at import time, so it runs after the last test.
after(async () => {
  await (await plane)?.stop();
});

/** Returns the cluster, starting it on first use. */
export async function cluster(): Promise<Cluster> {
  plane ??= startControlPlane({ controllerManager: false });
  const { kubeconfig, server } = await plane;
  const target = { kubeconfig, stackId };
  return {
    target,
    client: await ctx.clusters.connect(target),
    server,
    kubeconfig: await readFile(kubeconfig, "utf8"),
  };
}

/** Creates an empty namespace. */
export async function newNamespace({ client }: Cluster): Promise<string> {
  namespaces += 1;
  const metadata: ObjectMetadata = { name: `test-${process.pid}-${namespaces}` };
  await client.create(namespaceKind, { metadata });
  return metadata.name;
}

/** The kubeconfig for a user with no permissions. */
export function asNobody({ kubeconfig }: Cluster): string {
  const config = JSON.parse(kubeconfig) as { users: { user: object }[] };
  const users = config.users.map((entry) => ({ ...entry, user: { ...entry.user, as: "nobody" } }));
  return JSON.stringify({ ...config, users });
}

/** Adds RBAC rules for the user of {@link asNobody}. They take effect a moment later. */
export async function allowNobody({ client }: Cluster, namespace: string, rules: readonly object[]) {
  const apiVersion = "rbac.authorization.k8s.io/v1";
  const metadata = { namespace, name: randomUUID() };
  await client.create({ apiVersion, kind: "Role", plural: "roles" }, { metadata, rules });
  await client.create(
    { apiVersion, kind: "RoleBinding", plural: "rolebindings" },
    {
      metadata,
      roleRef: { kind: "Role", name: metadata.name },
      subjects: [{ kind: "User", name: "nobody" }],
    },
  );
}
