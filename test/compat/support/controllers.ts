import { fieldAt } from "../../../provider/kubernetes/fields";
import { customResourceDefinitionKind } from "../../../provider/kubernetes/object";
import { FakeRookProvisioner } from "../../support/models/controller-mode/fake-rook-provisioner";
import { StandInController } from "../../support/models/controller-mode/stand-in-controller";
import { StandInOperator } from "../../support/models/controller-mode/stand-in-operator";
import { Installation } from "../../support/models/controller-mode/v1alpha2/installation";
import { startStoreDriver } from "../../support/stores/store-driver";
import type { Cluster } from "./cluster";
import type { ObjectStore } from "./object-store";

export type Controllers = Awaited<ReturnType<typeof startControllers>>;

/** Starts the stand-ins for the version of COSI whose CRDs the cluster has, and with v1alpha1 also the one for Rook. */
export async function startControllers(cluster: Cluster, { server, environment }: ObjectStore) {
  const { kubeconfig } = cluster.plane;
  const driver = await startStoreDriver(server, { env: environment });
  const client = await cluster.client();
  const operator = new StandInOperator(client, new FakeRookProvisioner(server, driver));
  const controller = new StandInController(client, driver, operator);
  const v1alpha2 = new Installation({
    client,
    kubeconfig,
    driverName: (await driver.client.getInfo()).name,
    driverEndpoint: driver.endpoint,
    folder: server.folder,
  });
  const claims = await client.get(customResourceDefinitionKind, {
    name: "bucketclaims.objectstorage.k8s.io",
  });
  const [version] = fieldAt(claims, "spec", "versions") as [{ name: string }];
  if (version.name === "v1alpha2") await v1alpha2.start();
  else {
    await operator.resume();
    await controller.start(kubeconfig);
  }
  return {
    controller,
    v1alpha2,
    async stop() {
      await controller.setBehavior("stuck");
      await v1alpha2.stop();
      await driver.stop();
    },
  };
}
