import { cluster, newNamespace, type Cluster } from "../../kubernetes/shared-cluster";
import { installDefinitions } from "./objects";
import { RecordedWorkflow } from "../recorded-workflow";
import { StoringDriver } from "./storing-driver";
import { Timeline } from "../timeline";

/** RPC names in the timeline. */
const rpcNames = {
  create: "DriverCreateBucket",
  delete: "DriverDeleteBucket",
  grant: "DriverGrantBucketAccess",
  revoke: "DriverRevokeBucketAccess",
} as const;

/** Options for a program's classes. */
export interface ProgramOptions {
  readonly deletionPolicy?: "Delete" | "Retain";
  readonly parameters?: Readonly<Record<string, string>>;
  readonly accessParameters?: Readonly<Record<string, string>>;
}

/** A fixture for objectstorage.k8s.io/v1alpha1. */
export class Workflow extends RecordedWorkflow<StoringDriver> {
  /**
   * @param own A dedicated cluster. The caller installs its CRDs and stops it. Defaults to the shared
   * cluster, with CRDs installed.
   */
  static async start(own?: Cluster): Promise<Workflow> {
    const kube = own ?? (await cluster());
    if (own === undefined) await installDefinitions(kube);
    const namespace = await newNamespace(kube);
    const driver = await new StoringDriver().start();
    const path = kube.target.kubeconfig ?? "";
    const timeline = await Timeline.start(kube.client, path, namespace);
    if (own === undefined) await timeline.whenWatchable();
    return new Workflow({ cluster: kube, namespace, driver, timeline, kubeconfigPath: path }, rpcNames);
  }

  /**
   * A program preamble that declares `driver` and the classes `gold` and `keys`. Classes are cluster-scoped,
   * so their object names include the namespace.
   */
  programHead({
    deletionPolicy = "Delete",
    parameters = {},
    accessParameters = {},
  }: ProgramOptions = {}): string {
    const { namespace, driver } = this;
    return `
import * as cosi from "pulumi-cosi";
const namespace = ${JSON.stringify(namespace)};
const driver = new cosi.Driver("store", {
  endpoint: ${JSON.stringify(driver.fake.endpoint)}, connectTimeoutSeconds: 10, firstRetryDelayMilliseconds: 20,
});
const gold = new cosi.objectstorage.BucketClass("gold", {
  driver, name: "gold-" + namespace, deletionPolicy: ${JSON.stringify(deletionPolicy)},
  parameters: ${JSON.stringify(parameters)},
});
const keys = new cosi.objectstorage.BucketAccessClass("keys", {
  driver, name: "keys-" + namespace, authenticationType: "Key", parameters: ${JSON.stringify(accessParameters)},
});
`;
  }
}
