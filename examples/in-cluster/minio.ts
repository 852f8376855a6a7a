import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

/** One MinIO server behind a ClusterIP Service. */
export function deployMinio(image: string, rootPassword: pulumi.Input<string>, provider: k8s.Provider) {
  const name = "minio";
  const labels = { app: name };
  // Deleting the namespace would delete the volume claim, and with it the retained data.
  const namespace = new k8s.core.v1.Namespace(
    "storage",
    { metadata: { name: "storage" } },
    { provider, retainOnDelete: true },
  ).metadata.name;

  // A new password gives the Secret a new name, which restarts the server.
  const secretName = new k8s.core.v1.Secret(
    name,
    { metadata: { namespace }, stringData: { MINIO_ROOT_USER: "root", MINIO_ROOT_PASSWORD: rootPassword } },
    { provider },
  ).metadata.name;

  const container = {
    name,
    image,
    args: ["server", "/data"],
    envFrom: [{ secretRef: { name: secretName } }],
    ports: [{ name: "s3", containerPort: 9000 }],
    readinessProbe: {
      httpGet: { path: "/minio/health/cluster", port: "s3" },
      periodSeconds: 2,
      timeoutSeconds: 5,
    },
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const server = new k8s.apps.v1.StatefulSet(
    name,
    {
      metadata: { namespace, name },
      spec: {
        serviceName: name,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [container] } },
        volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
      },
    },
    { provider },
  );

  const serviceName = new k8s.core.v1.Service(
    name,
    {
      metadata: { namespace, name },
      spec: { selector: labels, ports: [{ name: "s3", port: 9000, targetPort: "s3" }] },
    },
    { provider },
  ).metadata.name;

  return { namespace, secretName, serviceName, server };
}
