import { customResourceDefinitionsProvider as definitions } from "../../providers";
import { cluster, newNamespace } from "../../kubernetes/shared-cluster";
import { owner } from "../objectstorage/objects";
import { secretKind, type KubernetesObject } from "../../../../provider/kubernetes/object";
import { defaultGroup, kindsOf, modelNameOf } from "../../../../provider/models/deployment/kinds";
import { contractsUnderTest } from "../../contracts-under-test";
import { FakeDriver } from "../../fake-driver";
import { RecordedWorkflow } from "../recorded-workflow";
import { StoringDriver } from "../objectstorage/storing-driver";
import { Timeline } from "../timeline";

/** The kinds of platform.plural.sh/v1alpha1. */
export const kinds = kindsOf(defaultGroup);

/** RPC names in the timeline. */
const rpcNames = {
  create: "DriverCreateDeployment",
  delete: "DriverDeleteDeployment",
  grant: "DriverGrantDeploymentAccess",
  revoke: "DriverRevokeDeploymentAccess",
} as const;

export interface ClassOptions {
  readonly deletionPolicy?: "Delete" | "Retain";
  readonly parameters?: Readonly<Record<string, string>>;
  readonly accessParameters?: Readonly<Record<string, string>>;
}

/** A fixture for deployments: a stateful fake driver, a test namespace, and a combined timeline. */
export class DeploymentWorkflow extends RecordedWorkflow<StoringDriver> {
  static async start(): Promise<DeploymentWorkflow> {
    const kube = await cluster();
    await definitions.create({ kubernetes: kube.target, model: modelNameOf(defaultGroup), owner });
    const namespace = await newNamespace(kube);
    const fake = new FakeDriver(contractsUnderTest.deployment.onWire);
    const driver = await new StoringDriver("db.example.com", fake).start();
    const kubeconfigPath = kube.target.kubeconfig ?? "";
    const timeline = await Timeline.start(kube.client, kubeconfigPath, namespace, [
      { kind: kinds.deploymentRequest, namespaced: true },
      { kind: kinds.deployment, namespaced: false },
      { kind: kinds.deploymentAccess, namespaced: true },
      { kind: secretKind, namespaced: true },
    ]);
    await timeline.whenWatchable();
    return new DeploymentWorkflow({ cluster: kube, namespace, driver, timeline, kubeconfigPath }, rpcNames);
  }

  /**
   * A program preamble that declares `driver` and the classes `gold` and `keys`, named after the namespace.
   */
  programHead({
    deletionPolicy = "Delete",
    parameters = {},
    accessParameters = {},
  }: ClassOptions = {}): string {
    const { namespace, driver } = this;
    return `
import * as cosi from "pulumi-cosi";
const { Deployment, DeploymentAccess, DeploymentAccessClass, DeploymentClass, DeploymentRequest } = cosi.deployment;
const namespace = ${JSON.stringify(namespace)};
const driver = new cosi.Driver("db", {
  contract: "deployment.v1alpha1", endpoint: ${JSON.stringify(driver.fake.endpoint)},
  connectTimeoutSeconds: 10, firstRetryDelayMilliseconds: 20,
});
const gold = new DeploymentClass("gold", {
  driver, name: "gold-" + namespace, deletionPolicy: ${JSON.stringify(deletionPolicy)},
  parameters: ${JSON.stringify(parameters)},
});
const keys = new DeploymentAccessClass("keys", {
  driver, name: "keys-" + namespace, authenticationType: "Key", parameters: ${JSON.stringify(accessParameters)},
});
`;
  }

  /** The Deployment object that a request of the namespace names. */
  async deploymentOf(request: string): Promise<KubernetesObject> {
    const { client } = this.cluster;
    const found = await client.get(kinds.deploymentRequest, { namespace: this.namespace, name: request });
    const { deploymentName = "" } = (found?.["status"] ?? {}) as { deploymentName?: string };
    const deployment = await client.get(kinds.deployment, { name: deploymentName });
    if (deployment === undefined) throw new Error(`the request ${request} has no Deployment`);
    return deployment;
  }
}
