import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { allow, cosiGroup, rule } from "./rbac";
import { driverName, storeCredentials, storeVariables } from "./store";

const config = new pulumi.Config();
const name = "cosi-driver";
const socket = "/var/lib/cosi/cosi.sock";

// Anyone who can read Secrets, or create or exec into Pods, in this namespace is an administrator of the store.
const namespace = new k8s.core.v1.Namespace(name, {
  metadata: { name, labels: { "pod-security.kubernetes.io/enforce": "restricted" } },
}).metadata.name;

// New credentials replace this Secret, which restarts the driver.
const secret = new k8s.core.v1.Secret(name, { metadata: { namespace }, stringData: storeCredentials });

const account = new k8s.core.v1.ServiceAccount(name, { metadata: { namespace, name: "sidecar" } });
const rights = [
  allow("cosi-sidecar", {
    account,
    rules: [
      rule(cosiGroup, ["buckets", "bucketaccesses"], ["list", "watch"]),
      rule(cosiGroup, ["buckets", "bucketclasses", "bucketaccessclasses"], ["get"]),
      rule(cosiGroup, ["buckets", "buckets/status"], ["update"]),
      rule("", ["events"], ["create", "patch"]),
    ],
  }),
  allow("cosi-lease", {
    account,
    namespace,
    rules: [rule("coordination.k8s.io", ["leases"], ["get", "create", "update"])],
  }),
];

/** Lets the sidecar serve a team. Never make this Role cluster-wide: the sidecar could then read every Secret. */
export function serveTeam(team: string, teamNamespace: pulumi.Input<string>): pulumi.Resource {
  const rules = [
    rule(cosiGroup, ["bucketclaims"], ["get", "update"]),
    rule(cosiGroup, ["bucketaccesses"], ["update", "delete"]),
    rule(cosiGroup, ["bucketclaims/status", "bucketaccesses/status"], ["update"]),
    rule("", ["secrets"], ["get", "create", "update", "delete"]),
  ];
  // The sidecar needs this Role to revoke the keys of a team that has left. remove-team.sh deletes it afterwards.
  return allow(
    `cosi-sidecar-${team}`,
    { account, namespace: teamNamespace, rules },
    { retainOnDelete: true },
  );
}

const variables = {
  ...storeVariables,
  // The driver serves any caller, so it listens only on a socket inside its Pod.
  COSI_ENDPOINT: `unix://${socket}`,
  S3_DRIVER_NAME: driverName,
  // Keeps the Secret's key valid when the sidecar repeats a grant.
  S3_DRIVER_SIDECAR: "true",
};
const labels = { app: name };
const socketMount = { name: "socket", mountPath: "/var/lib/cosi" };
const securityContext = {
  readOnlyRootFilesystem: true,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"] },
};

new k8s.apps.v1.Deployment(
  name,
  {
    metadata: { namespace, name },
    spec: {
      // Two drivers must not manage the same bucket at the same time.
      strategy: { type: "Recreate" },
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          serviceAccountName: account.metadata.name,
          // Only the sidecar gets a token.
          automountServiceAccountToken: false,
          securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
          containers: [
            {
              name: "driver",
              image: config.require("driverImage"),
              env: Object.entries(variables).map(([key, value]) => ({ name: key, value })),
              envFrom: [{ secretRef: { name: secret.metadata.name } }],
              startupProbe: {
                exec: { command: ["test", "-S", socket] },
                periodSeconds: 2,
                timeoutSeconds: 5,
                failureThreshold: 60,
              },
              resources: { requests: { memory: "256Mi" } },
              securityContext,
              volumeMounts: [socketMount],
            },
            {
              name: "sidecar",
              image: config.require("sidecarImage"),
              args: [`--driver-addr=${variables.COSI_ENDPOINT}`],
              env: [{ name: "POD_NAMESPACE", value: namespace }],
              // The user of the driver's image, who owns the socket.
              securityContext: { ...securityContext, runAsUser: 65532 },
              volumeMounts: [
                socketMount,
                { name: "token", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount" },
              ],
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
  { dependsOn: rights },
);
