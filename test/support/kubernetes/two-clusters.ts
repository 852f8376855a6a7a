import { readFileSync } from "node:fs";
import { serviceKind } from "../../../provider/driver/service/endpoints";
import { secretKind } from "../../../provider/kubernetes/object";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { FakeKubelet } from "../fake-kubelet";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../models/controller-mode/environment";
import { skipIfUnavailable } from "../stores/start-or-skip";

export interface Site extends ControllerEnvironment {
  readonly kubelet: FakeKubelet;
  /** The path of the administrator's kubeconfig. */
  readonly file: string;
  readonly parsed: Record<"clusters" | "users", object[]>;
}

export type TwoClusters = Record<"east" | "west", Site>;

const metadata = { namespace: "storage", name: "store" };

/** These inputs of a Driver are valid in both clusters, and lead to another store in each. */
export const inCluster = {
  service: { ...metadata, port: 9000 },
  credentialsFromSecret: { ...metadata, accessKeyIdKey: "user", secretAccessKeyKey: "password" },
};

/** Gives a suite two API servers. Each has a stand-in controller, and its own MinIO behind a fake kubelet. */
export function useTwoClusters(): () => TwoClusters {
  const stops: (() => Promise<void>)[] = [];
  let clusters: TwoClusters;

  async function start(): Promise<Site> {
    const environment = await startControllerEnvironment({ storeName: "minio" });
    stops.unshift(() => environment.stop());
    const { cluster, client, store } = environment;
    const kubelet = await FakeKubelet.start(client);
    stops.unshift(() => kubelet.stop());
    await cluster.createNamespace(metadata.namespace);
    const labels = { app: "store" };
    await client.create(serviceKind, { metadata, spec: { selector: labels, ports: [{ port: 9000 }] } });
    await client.create(secretKind, {
      metadata,
      stringData: { user: store.accessKeyId, password: store.secretAccessKey },
    });
    await kubelet.addPod({ ...metadata, labels, ports: { 9000: Number(new URL(store.endpoint).port) } });
    const file = cluster.plane.kubeconfig;
    return {
      ...environment,
      kubelet,
      file,
      parsed: JSON.parse(readFileSync(file, "utf8")) as Site["parsed"],
    };
  }

  before(async function () {
    // A cluster that the user supplies is only one.
    if (process.env["PULUMI_COSI_TEST_KUBECONFIG"]) this.skip();
    await skipIfUnavailable(this, "socat", provideTool("socat"));
    clusters = { east: await skipIfUnavailable(this, "minio", start()), west: await start() };
  });
  after(async () => {
    for (const stop of stops) await stop();
  });
  return () => clusters;
}
