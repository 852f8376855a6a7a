import * as fs from "node:fs";
import { namespaceKind } from "../../../../provider/kubernetes/object";
import { startLocalPostgres } from "../../../../tools/local/postgres";
import { driverEnvironment } from "../../../../tools/local/store-access";
import { CertificateAuthority } from "../../certificate-authority";
import { Cluster } from "../../kubernetes/cluster";
import { startControllerEnvironment } from "../../models/controller-mode/environment";
import { s3Request } from "../../sequences/stores/s3-request";

async function settingsOf(cluster: Cluster) {
  const { kubeconfig } = cluster.plane;
  const config = JSON.parse(fs.readFileSync(kubeconfig, "utf8")) as Record<string, unknown>;
  const { metadata } = await cluster.get(namespaceKind, "kube-system");
  return { kubeconfig, context: config["current-context"], uid: metadata.uid };
}

/** Starts the servers of `program.ts`. Direct mode gets its own cluster, because the controller acts on every claim. */
export async function startServers(stops: (() => Promise<unknown>)[]) {
  const controlled = await startControllerEnvironment({ storeName: "minio" });
  stops.unshift(() => controlled.stop());
  const postgres = await startLocalPostgres();
  stops.unshift(() => postgres.stop());
  const cluster = await Cluster.start({ controllerManager: false });
  stops.unshift(() => cluster.stop());
  await cluster.client.create(namespaceKind, { metadata: { name: "stores" } });
  const { store } = controlled;
  for (const bucket of ["archive", "adopted"]) await s3Request(store, "PUT", `/${bucket}`);
  const GIVEN = JSON.stringify({
    direct: await settingsOf(cluster),
    controlled: await settingsOf(controlled.cluster),
    caBundles: [new CertificateAuthority().cert, new CertificateAuthority().cert],
  });
  const variables = { ...cluster.variables, ...driverEnvironment(store), ...postgres.environment, GIVEN };
  return { cluster, store, variables };
}
