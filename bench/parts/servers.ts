import { Cluster } from "../../test/support/kubernetes/cluster";
import type { Parts } from "../measure/step";
import { ApiReader } from "./api-reader";
import { DriverProcess } from "./driver-process";

/** Runs an action against a new API server and a new driver. */
export async function withServers<Result>(action: (parts: Parts) => Promise<Result>): Promise<Result> {
  const cluster = await Cluster.start({ controllerManager: false });
  const driver = await DriverProcess.start();
  try {
    await cluster.installDefinitions();
    await cluster.createNamespace("bench");
    const { kubeconfig } = cluster.plane;
    return await action({ kubeconfig, api: new ApiReader(kubeconfig), driver });
  } finally {
    await driver.stop();
    await cluster.stop();
  }
}
