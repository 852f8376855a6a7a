import * as k8s from "@pulumi/kubernetes";
import type * as pulumi from "@pulumi/pulumi";

/** One PostgreSQL server without TLS, behind a ClusterIP Service. */
export function deployPostgres(image: string, password: pulumi.Input<string>, provider: k8s.Provider) {
  const name = "postgres";
  const labels = { app: name };
  // Deleting the namespace would delete the volume claim, and with it the retained data.
  const namespace = new k8s.core.v1.Namespace(
    "databases",
    { metadata: { name: "databases" } },
    { provider, retainOnDelete: true },
  ).metadata.name;
  const metadata = { namespace, name };

  // The image reads the password only at its first start. Run ALTER ROLE before you change it here.
  const secretName = new k8s.core.v1.Secret(
    name,
    { metadata: { namespace }, stringData: { POSTGRES_USER: "postgres", POSTGRES_PASSWORD: password } },
    { provider },
  ).metadata.name;

  const container = {
    name,
    image,
    env: [
      { name: "PGDATA", value: "/data/postgres" },
      // By default, the image asks for no password on loopback, where a port forward arrives.
      { name: "POSTGRES_INITDB_ARGS", value: "--auth-host=scram-sha-256" },
    ],
    envFrom: [{ secretRef: { name: secretName } }],
    readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 2 },
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const server = new k8s.apps.v1.StatefulSet(
    name,
    {
      metadata,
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
    { metadata, spec: { selector: labels, ports: [{ port: 5432 }] } },
    { provider },
  ).metadata.name;

  return { namespace, secretName, serviceName, server };
}
