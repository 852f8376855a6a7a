import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

export const cosiGroup = "objectstorage.k8s.io";

export function rule(apiGroup: string, resources: string[], verbs: string[]) {
  return { apiGroups: [apiGroup], resources, verbs };
}

interface Rights {
  account: k8s.core.v1.ServiceAccount;
  /** Without it, the rules apply to the whole cluster. */
  namespace?: pulumi.Input<string>;
  rules: k8s.types.input.rbac.v1.PolicyRule[];
}

/** Declares a role and binds it to a ServiceAccount. Returns the binding. `opts` applies to both. */
export function allow(
  name: string,
  { account, namespace, rules }: Rights,
  opts?: pulumi.CustomResourceOptions,
): pulumi.Resource {
  const { ClusterRole, ClusterRoleBinding, Role, RoleBinding } = k8s.rbac.v1;
  const binding = (kind: string, role: k8s.rbac.v1.Role | k8s.rbac.v1.ClusterRole) => ({
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind, name: role.metadata.name },
    subjects: [
      { kind: "ServiceAccount", namespace: account.metadata.namespace, name: account.metadata.name },
    ],
  });
  if (namespace === undefined)
    return new ClusterRoleBinding(name, binding("ClusterRole", new ClusterRole(name, { rules }, opts)), opts);
  const metadata = { namespace };
  const role = new Role(name, { metadata, rules }, opts);
  return new RoleBinding(name, { metadata, ...binding("Role", role) }, opts);
}
