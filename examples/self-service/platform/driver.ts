import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { cosiVersion } from "./cosi-version";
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
const write = ["update", "patch"];
/** What the sidecar of each version needs in the whole cluster, and in the namespace of each team. */
const sidecar = {
  v1alpha1: {
    args: [`--driver-addr=unix://${socket}`],
    inCluster: [
      rule(cosiGroup, ["buckets", "bucketaccesses"], ["list", "watch"]),
      rule(cosiGroup, ["buckets", "bucketclasses", "bucketaccessclasses"], ["get"]),
      rule(cosiGroup, ["buckets", "buckets/status"], ["update"]),
      rule("", ["events"], ["create", "patch"]),
    ],
    inTeam: [
      rule(cosiGroup, ["bucketclaims"], ["get", "update"]),
      rule(cosiGroup, ["bucketaccesses"], ["update", "delete"]),
      rule(cosiGroup, ["bucketclaims/status", "bucketaccesses/status"], ["update"]),
      rule("", ["secrets"], ["get", "create", "update", "delete"]),
    ],
  },
  v1alpha2: {
    // It finds the socket at its default path. Nothing probes it, so it opens no port.
    args: ["--health-probe-bind-address=0"],
    inCluster: [
      rule(cosiGroup, ["buckets", "bucketaccesses"], ["get", "list", "watch"]),
      rule(cosiGroup, ["buckets", "buckets/status"], write),
      // This sidecar caches every Secret of the cluster, and cannot be limited to namespaces. Without this rule, it
      // grants no key.
      rule("", ["secrets"], ["list", "watch"]),
    ],
    inTeam: [
      rule(cosiGroup, ["bucketaccesses", "bucketaccesses/status"], write),
      // Some clusters require this of whoever makes an access the owner of a Secret.
      rule(cosiGroup, ["bucketaccesses/finalizers"], ["update"]),
      rule("", ["secrets"], ["get", "create", ...write, "delete"]),
    ],
  },
}[cosiVersion];

const rights = [
  allow("cosi-sidecar", { account, rules: sidecar.inCluster }),
  allow("cosi-lease", {
    account,
    namespace,
    rules: [rule("coordination.k8s.io", ["leases"], ["get", "create", "update"])],
  }),
];

/** Lets the sidecar serve a team. Never make this Role cluster-wide: the sidecar could then change every Secret. */
export function serveTeam(team: string, teamNamespace: pulumi.Input<string>): pulumi.Resource {
  // The sidecar needs this Role to revoke the keys of a team that has left. remove-team.sh deletes it afterwards.
  return allow(
    `cosi-sidecar-${team}`,
    { account, namespace: teamNamespace, rules: sidecar.inTeam },
    { retainOnDelete: true },
  );
}

const variables = {
  ...storeVariables,
  // The driver serves any caller, so it listens only on a socket inside its Pod.
  COSI_ENDPOINT: `unix://${socket}`,
  S3_DRIVER_NAME: driverName,
  // Keeps the Secret's key valid when the sidecar of v1alpha1 repeats a grant.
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
              args: sidecar.args,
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
