import { namespaceKind, secretKind } from "../../../../provider/kubernetes/object";
import { cluster, newNamespace } from "../../kubernetes/shared-cluster";
import { installCrds202007, kinds } from "./crds";
import { RecordedWorkflow, type WorkflowParts } from "../recorded-workflow";
import { Timeline } from "../timeline";
import { StoringController } from "./storing-controller";

/** RPC names in the timeline. */
const rpcNames = {
  create: "CreateBucket",
  delete: "DeleteBucket",
  grant: "GrantBucketAccess",
  revoke: "RevokeBucketAccess",
} as const;

/**
 * A fixture for the 2020-07-08 proposal: a real API server without a controller, a test namespace, a
 * provisioner namespace, a fake driver, and a combined timeline.
 */
export class Workflow202007 extends RecordedWorkflow<StoringController> {
  private constructor(
    parts: WorkflowParts<StoringController>,
    /** `<namespace>/<name>` of the driver. */
    readonly provisioner: string,
  ) {
    super(parts, rpcNames);
  }

  static async start(): Promise<Workflow202007> {
    const kube = await cluster();
    await installCrds202007(kube);
    const namespace = await newNamespace(kube);
    const provisionerNamespace = await newNamespace(kube);
    const driver = await new StoringController().start();
    const path = kube.target.kubeconfig ?? "";
    const timeline = await Timeline.start(kube.client, path, namespace, [
      { kind: kinds.bucketRequest, namespaced: true },
      { kind: kinds.bucket, namespaced: false },
      { kind: kinds.bucketAccessRequest, namespaced: true },
      { kind: kinds.bucketAccess, namespaced: false },
      { kind: secretKind, namespaced: true },
    ]);
    await timeline.whenWatchable();
    const provisioner = `${provisionerNamespace}/rgw.example.com`;
    const parts = { cluster: kube, namespace, driver, timeline, kubeconfigPath: path };
    return new Workflow202007(parts, provisioner);
  }

  /**
   * A program preamble that declares `driver` and the classes `gold` and `keys`. Classes are cluster-scoped,
   * so their object names include the namespace.
   *
   * @param gold BucketClass arguments other than driver, name and protocol.
   * @param keys BucketAccessClass arguments.
   */
  programHead(gold = 'releasePolicy: "Delete"', keys = ""): string {
    return `
import * as cosi from "pulumi-cosi";
import { cosi20200708 as july } from "pulumi-cosi";
const namespace = ${JSON.stringify(this.namespace)};
const driver = new cosi.Driver("store", {
  endpoint: ${JSON.stringify(this.driver.fake.endpoint)}, contract: "cosi-2020-07", driverName: ${JSON.stringify(this.provisioner)},
  connectTimeoutSeconds: 10, firstRetryDelayMilliseconds: 20,
});
const gold = new july.BucketClass("gold", { driver, name: "gold-" + namespace, protocol: "s3", ${gold} });
const keys = new july.BucketAccessClass("keys", { driver, name: "keys-" + namespace, protocol: "s3", ${keys} });
`;
  }

  async uidOfNamespace(name: string): Promise<string> {
    return (await this.cluster.client.get(namespaceKind, { name }))?.metadata.uid ?? "";
  }
}
