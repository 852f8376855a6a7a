import { serviceKind } from "../../../provider/driver/service/endpoints";
import { secretKind } from "../../../provider/kubernetes/object";
import { CertificateAuthority } from "../../support/certificate-authority";
import { FakeKubelet } from "../../support/fake-kubelet";
import type { Cluster } from "./cluster";
import type { DatabaseServer } from "./database-server";
import type { ObjectStore } from "./object-store";

/** Snapshots leave this namespace's objects out, so each sandbox has its own. */
const namespace = "kube-public";

/** Puts the store and the database server behind Services, with their administrators' Secrets. */
export async function startServices(
  cluster: Cluster,
  { server: store }: ObjectStore,
  { environment: postgres }: DatabaseServer,
): Promise<FakeKubelet> {
  const client = await cluster.client();
  const kubelet = await FakeKubelet.start(client);
  const { cert } = new CertificateAuthority();
  for (const [name, port, localPort, username, password] of [
    ["minio", 9000, new URL(store.endpoint).port, store.accessKeyId, store.secretAccessKey],
    ["postgres", 5432, postgres["PGPORT"], postgres["PGUSER"], postgres["PGPASSWORD"]],
  ] as const) {
    const [metadata, labels] = [{ namespace, name }, { app: name }];
    await client.create(serviceKind, {
      metadata,
      spec: { selector: labels, ports: [{ name: "api", port }] },
    });
    await client.create(secretKind, { metadata, stringData: { username, password, "ca.crt": cert } });
    await kubelet.addPod({ ...metadata, labels, ports: { [port]: Number(localPort) } });
  }
  return kubelet;
}
