import { customResourceDefinitionsProvider as definitions } from "../../providers";
import { configMapKind, secretKind } from "../../../../provider/kubernetes/object";
import {
  modelName,
  objectBucketClaimKind,
  objectBucketKind,
} from "../../../../provider/models/objectbucket/kinds";
import { cluster, newNamespace, type Cluster } from "../../kubernetes/shared-cluster";
import { owner } from "../objectstorage/objects";
import { RecordedWorkflow } from "../recorded-workflow";
import { StoringDriver } from "../objectstorage/storing-driver";
import { Timeline } from "../timeline";

/** RPC names in the timeline. */
const rpcNames = {
  create: "DriverCreateBucket",
  delete: "DriverDeleteBucket",
  grant: "DriverGrantBucketAccess",
  revoke: "DriverRevokeBucketAccess",
} as const;

/** Installs the two CRDs, once per cluster. */
export async function installObjectBuckets({ target }: Cluster): Promise<void> {
  await definitions.create({ kubernetes: target, model: modelName, owner });
}

/** A fixture for object bucket claims, with a fake cosi.v1alpha1 driver. */
export class ClaimWorkflow extends RecordedWorkflow<StoringDriver> {
  /**
   * @param own A dedicated cluster whose CRDs the test manages. Defaults to the shared cluster, with CRDs
   * installed.
   */
  static async start(own?: Cluster, driverName?: string): Promise<ClaimWorkflow> {
    const kube = own ?? (await cluster());
    if (own === undefined) await installObjectBuckets(kube);
    const namespace = await newNamespace(kube);
    const driver = await new StoringDriver(driverName).start();
    const path = kube.target.kubeconfig ?? "";
    const timeline = await Timeline.start(kube.client, path, namespace, [
      { kind: objectBucketClaimKind, namespaced: true },
      { kind: objectBucketKind, namespaced: false },
      { kind: secretKind, namespaced: true },
      { kind: configMapKind, namespaced: true },
    ]);
    await timeline.whenWatchable();
    return new ClaimWorkflow({ cluster: kube, namespace, driver, timeline, kubeconfigPath: path }, rpcNames);
  }

  /** A program preamble that declares `namespace` and `driver`. */
  programHead(): string {
    return `
import * as cosi from "pulumi-cosi";
import { objectbucket } from "pulumi-cosi";
const namespace = ${JSON.stringify(this.namespace)};
const driver = new cosi.Driver("store", {
  endpoint: ${JSON.stringify(this.driver.fake.endpoint)}, connectTimeoutSeconds: 10, firstRetryDelayMilliseconds: 20,
});
`;
  }
}
