import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

const config = new pulumi.Config();
const name = "ceph-cosi";

// Anyone who can exec into or create Pods in this namespace is an administrator of the store.
const namespace = new k8s.core.v1.Namespace(name, {
  metadata: { name, labels: { "pod-security.kubernetes.io/enforce": "restricted" } },
}).metadata.name;

// An existing Secret with the Endpoint, AccessKey and SecretKey of an RGW user that may manage users and buckets.
const secretName = config.require("secretName");
const secretNamespace = config.require("secretNamespace");

/** Class parameters that point the driver at the Secret. */
export const parameters = {
  objectStoreUserSecretName: secretName,
  objectStoreUserSecretNamespace: secretNamespace,
};

type Rules = k8s.types.input.rbac.v1.PolicyRule[];

function allow(
  id: string,
  subject: k8s.types.input.rbac.v1.Subject,
  rules: { namespace: pulumi.Input<string>; namespaced: Rules; cluster: Rules },
): pulumi.Resource[] {
  const apiGroup = "rbac.authorization.k8s.io";
  const metadata = { namespace: rules.namespace };
  const role = new k8s.rbac.v1.Role(id, { metadata, rules: rules.namespaced });
  const clusterRole = new k8s.rbac.v1.ClusterRole(id, { rules: rules.cluster });
  return [
    new k8s.rbac.v1.RoleBinding(id, {
      metadata,
      subjects: [subject],
      roleRef: { apiGroup, kind: "Role", name: role.metadata.name },
    }),
    new k8s.rbac.v1.ClusterRoleBinding(id, {
      subjects: [subject],
      roleRef: { apiGroup, kind: "ClusterRole", name: clusterRole.metadata.name },
    }),
  ];
}

// The driver reads its Secret, and a Bucket object on revoke and delete.
const account = new k8s.core.v1.ServiceAccount(name, { metadata: { namespace, name } });
const driverRights = allow(
  name,
  { kind: "ServiceAccount", namespace, name },
  {
    namespace: secretNamespace,
    namespaced: [{ apiGroups: [""], resources: ["secrets"], resourceNames: [secretName], verbs: ["get"] }],
    cluster: [{ apiGroups: ["objectstorage.k8s.io"], resources: ["buckets"], verbs: ["get"] }],
  },
);

// Members of this group can call the driver. The UID of kube-system identifies the cluster.
const callerRights = allow(
  `${name}-callers`,
  { kind: "Group", name: `${name}-callers` },
  {
    namespace,
    namespaced: [
      { apiGroups: [""], resources: ["pods"], verbs: ["list"] },
      { apiGroups: [""], resources: ["pods/exec"], verbs: ["get", "create"] },
    ],
    cluster: [{ apiGroups: [""], resources: ["namespaces"], resourceNames: ["kube-system"], verbs: ["get"] }],
  },
);

const labels = { app: name };
const socketMount = { name: "socket", mountPath: "/var/lib/cosi" };
const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };

/** The driver and the relay, without COSI's sidecar. Pin both images by digest. */
export const deployment = new k8s.apps.v1.Deployment(
  name,
  {
    metadata: { namespace, name },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          serviceAccountName: account.metadata.name,
          // Only the driver gets a token.
          automountServiceAccountToken: false,
          // Both containers run as the owner of the socket.
          securityContext: {
            runAsNonRoot: true,
            runAsUser: 65532,
            fsGroup: 65532,
            seccompProfile: { type: "RuntimeDefault" },
          },
          containers: [
            {
              name: "driver",
              image: config.require("driverImage"), // from quay.io/ceph/cosi
              args: ["--driver-prefix=cosi"],
              securityContext,
              volumeMounts: [
                socketMount,
                { name: "token", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount" },
              ],
            },
            {
              name: "relay",
              image: config.require("relayImage"), // any image with socat, such as alpine/socat
              // Idles until SIGTERM. Each Pulumi run starts its own socat through exec.
              command: ["socat", "-u", "PIPE", "STDOUT"],
              securityContext,
              volumeMounts: [socketMount],
            },
          ],
          volumes: [
            { name: "socket", emptyDir: {} },
            {
              name: "token",
              projected: {
                sources: [
                  { serviceAccountToken: { path: "token" } },
                  { configMap: { name: "kube-root-ca.crt" } },
                ],
              },
            },
          ],
        },
      },
    },
  },
  { dependsOn: [...driverRights, ...callerRights] },
);
