import type * as pulumi from "@pulumi/pulumi";
import { DynamicResource, type DeepInput } from "../../pulumi/resource";
import type { KubernetesTarget } from "../../kubernetes/target";

export interface CustomResourceDefinitionsArgs {
  kubernetes: DeepInput<KubernetesTarget>;
  /** API model, for example `objectstorage.k8s.io/v1alpha1`. */
  model: string;
  /** `<organization>/<project>/<stack>`, annotated on created CRDs. */
  owner: string;
  /**
   * Deletes the CRDs that this resource created when it is deleted. Fails while custom resources of these kinds
   * exist. The value from the last `up` applies.
   *
   * @default false
   */
  removeCrds?: pulumi.Input<boolean> | undefined;
  /** The CRDs belong to the cluster's controller and are not read. Only the cluster UID and stack ID are recorded. */
  external?: boolean;
  /** The id of a lost state whose objects this stack adopts. @default the recorded id, or a random one */
  givenStackId?: pulumi.Input<string> | undefined;
  /** UID of `kube-system` in the cluster that the program confirms. @default the recorded one */
  clusterUid?: pulumi.Input<string> | undefined;
  /** Name of a Deployment that must not run, since it would act on the same objects. */
  conflictingDeployment?: string | undefined;
}

/**
 * Creates the missing CRDs of an API model, uses existing ones unchanged, and retains them on
 * destroy. @pulumi/kubernetes would overwrite an existing CRD and later delete it with all its objects.
 */
export class CustomResourceDefinitions extends DynamicResource {
  /** UID of the `kube-system` namespace, or `null` without permission to read it. */
  declare readonly clusterUid: pulumi.Output<string | null>;
  /**
   * Annotated on the stack's objects. It is stored before the first one is written, so an interrupted run
   * recognizes them.
   */
  declare readonly stackId: pulumi.Output<string>;
  /** Names of the CRDs that this resource created. */
  declare readonly created: pulumi.Output<string[]>;

  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/kubernetes:CustomResourceDefinitions";

  constructor(name: string, args: CustomResourceDefinitionsArgs, opts?: pulumi.CustomResourceOptions) {
    const outputs = { created: undefined, clusterUid: undefined, stackId: undefined };
    const props = { ...outputs, ...args, removeCrds: args.removeCrds ?? false };
    const file = "kubernetes/custom-resource-definitions";
    super("cosi/kubernetes", "CustomResourceDefinitions", file, name, props, opts);
  }
}
