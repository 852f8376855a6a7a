import { startFaultProxy } from "../../test/drivers/s3/support/fault-proxy";
import { Cluster } from "../../test/support/kubernetes/cluster";
import { startLocalStore } from "../../tools/local/store";
import { requestsSoFar } from "../measure/api-requests";
import { ApiReader } from "./api-reader";

export type RealServers = Awaited<ReturnType<typeof startRealServers>>;

/** Starts an API server with the namespace `bench`, and MinIO behind a proxy that counts its requests. */
export async function startRealServers() {
  await using stops = new AsyncDisposableStack();
  const store = stops.adopt(await startLocalStore("minio"), (one) => one.stop());
  const proxy = stops.adopt(await startFaultProxy(store.endpoint), (one) => one.stop());
  const cluster = stops.adopt(await Cluster.start({ controllerManager: false }), (one) => one.stop());
  await cluster.createNamespace("bench");
  const api = new ApiReader(cluster.plane.kubeconfig);
  let storeRequests = 0;
  proxy.actionFor = () => {
    storeRequests++;
    return "pass";
  };
  const started = stops.move();
  return {
    store,
    /** The code that declares `driver`, a bundled driver for the store. */
    driver: `const driver = new cosi.Driver("driver", { s3: { endpoint: "${proxy.endpoint}", credentialsFromEnv: "STORE" } });`,
    variables: {
      ...cluster.variables,
      STORE_ACCESS_KEY_ID: store.accessKeyId,
      STORE_SECRET_ACCESS_KEY: store.secretAccessKey,
    },

    /** Runs an action, and adds the numbers of requests that both servers have received meanwhile. */
    async counting<Result extends object>(action: () => Promise<Result>) {
      const total = async () => Object.values(await requestsSoFar(api)).reduce((sum, count) => sum + count);
      const before = { api: await total(), store: storeRequests };
      const result = await action();
      return {
        ...result,
        apiRequests: (await total()) - before.api,
        storeRequests: storeRequests - before.store,
      };
    },

    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}
