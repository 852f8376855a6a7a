import type * as pulumi from "@pulumi/pulumi";
import type { DeletionPolicy } from "../../provider/deletion/decision";
import type { Driver } from "../../provider/resources/driver/driver";
import type { Suggested } from "../../provider/util/suggested";
import type { ClassDriverArgs } from "../claimed/class-driver";
import { writeBucketClass } from "../claimed/class-object";
import { ComponentResource, guardedArguments } from "../kubernetes/component-resource";
import type { MetadataArgs } from "../kubernetes/custom-resource";
import type { ClusterArgs } from "../kubernetes/installation";
import { createScope } from "./installation";

/** Arguments of a {@link DeploymentClass}. */
export interface DeploymentClassArgs extends ClassDriverArgs, MetadataArgs, ClusterArgs {
  /**
   * Whether deleting a request deletes its deployment: `Retain` or `Delete`.
   *
   * @default "Retain"
   */
  deletionPolicy?: pulumi.Input<Suggested<DeletionPolicy>>;
  /**
   * Parameters for the driver, sent unchanged when a deployment is created.
   *
   * @default none: the driver's own defaults apply
   */
  parameters?: pulumi.Input<Record<string, pulumi.Input<string>>>;
}

/**
 * A DeploymentClass (platform.plural.sh/v1alpha1). Existing deployments keep the values they were created with, except
 * that `Retain` reaches the requests without a policy of their own.
 *
 * @example
 * ```ts
 * const small = new cosi.deployment.DeploymentClass("small", { driver: postgres, deletionPolicy: "Delete" });
 * ```
 */
export class DeploymentClass extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:deployment:DeploymentClass";

  /** Name of the object. */
  readonly className: pulumi.Output<string>;
  /** Name of the driver. */
  readonly driverName: pulumi.Output<string>;
  /** The deletion policy that new deployments of this class get. */
  readonly deletionPolicy: pulumi.Output<DeletionPolicy>;
  /** `undefined` for a class without parameters. */
  readonly parameters: pulumi.Output<Record<string, string> | undefined>;
  /** @internal */
  readonly driver: Driver;

  constructor(name: string, args: DeploymentClassArgs, opts?: pulumi.ComponentResourceOptions) {
    super(DeploymentClass.__pulumiType, name, opts);
    args = guardedArguments(this, args);
    const scope = createScope({
      component: this,
      name,
      args,
      opts,
      ignorable: ["deletionPolicy", "parameters"],
    });
    const kind = scope.kinds.deploymentClass;
    const written = writeBucketClass(scope, args, { kind, resourceType: "cosi.Deployment" });
    this.driver = args.driver;
    this.className = written.className;
    this.driverName = written.driverName;
    this.deletionPolicy = written.deletionPolicy;
    this.parameters = written.parameters;
    this.registerOutputs({ className: this.className, driverName: this.driverName });
  }
}
