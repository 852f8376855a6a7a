import { secretKind } from "../../../../provider/kubernetes/object";
import { cluster, newNamespace } from "../../kubernetes/shared-cluster";
import { group, installCrds202002, kinds } from "./crds";
import { RecordedWorkflow, type WorkflowParts } from "../recorded-workflow";
import { Timeline } from "../timeline";
import { provisioner } from "../../cosi-2020-02";
import { StoringHandler } from "./storing-handler";

/** RPC names in the timeline. */
const rpcNames = {
  create: "CreateBucket",
  delete: "DeleteBucket",
  grant: "GrantBucketAccess",
  revoke: "RevokeBucketAccess",
} as const;

/**
 * A fixture for the 2020-02-27 proposal: a real API server without a controller, a test namespace, a
 * namespace for source Secrets, a fake driver, and a combined timeline.
 */
export class Workflow202002 extends RecordedWorkflow<StoringHandler> {
  private constructor(
    parts: WorkflowParts<StoringHandler>,
    /** The namespace of the source Secrets, which users do not read. */
    readonly sourceNamespace: string,
  ) {
    super(parts, rpcNames);
  }

  static async start(): Promise<Workflow202002> {
    const kube = await cluster();
    await installCrds202002(kube);
    const namespace = await newNamespace(kube);
    const sourceNamespace = await newNamespace(kube);
    const driver = await new StoringHandler().start();
    const path = kube.target.kubeconfig ?? "";
    const timeline = await Timeline.start(kube.client, path, namespace, [
      { kind: kinds.bucket, namespaced: true },
      { kind: kinds.bucketContent, namespaced: false },
      { kind: secretKind, namespaced: false },
    ]);
    await timeline.whenWatchable();
    const parts = { cluster: kube, namespace, driver, timeline, kubeconfigPath: path };
    return new Workflow202002(parts, sourceNamespace);
  }

  /** A program preamble that sets the test API group and declares `driver` and `namespace`. */
  programHead(): string {
    return `
import * as cosi from "pulumi-cosi";
import { cosi20200227 as february } from "pulumi-cosi";
const namespace = ${JSON.stringify(this.namespace)};
february.install({ group: ${JSON.stringify(group)}, sourceSecretNamespace: ${JSON.stringify(this.sourceNamespace)} });
const driver = new cosi.Driver("store", {
  endpoint: ${JSON.stringify(this.driver.fake.endpoint)}, contract: "cosi-2020-02", driverName: ${JSON.stringify(provisioner)},
  connectTimeoutSeconds: 10, firstRetryDelayMilliseconds: 20,
});
`;
  }
}
