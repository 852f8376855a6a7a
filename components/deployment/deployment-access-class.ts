import type * as pulumi from "@pulumi/pulumi";
import type { AuthenticationType } from "../../provider/contracts/contract";
import type { Suggested } from "../../provider/util/suggested";
import type { ClassDriverArgs } from "../claimed/class-driver";
import { writeAccessClass } from "../claimed/class-object";
import { ComponentResource, guardedArguments } from "../kubernetes/component-resource";
import type { MetadataArgs } from "../kubernetes/custom-resource";
import type { ClusterArgs } from "../kubernetes/installation";
import { createScope } from "./installation";

/** Arguments of an access class. */
export interface DeploymentAccessClassArgs extends ClassDriverArgs, MetadataArgs, ClusterArgs {
  /** How workloads authenticate: `Key`, or `IAM` for service accounts. */
  authenticationType: pulumi.Input<Suggested<AuthenticationType>>;
  /**
   * Parameters for the driver, sent unchanged when access is granted.
   *
   * @default none: the driver's own defaults apply
   */
  parameters?: pulumi.Input<Record<string, pulumi.Input<string>>>;
}

/**
 * A DeploymentAccessClass (platform.plural.sh/v1alpha1). An existing access gets a change with its next login.
 *
 * @example
 * ```ts
 * const login = new cosi.deployment.DeploymentAccessClass("login", { driver: postgres, authenticationType: "Key" });
 * ```
 */
export class DeploymentAccessClass extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:deployment:DeploymentAccessClass";

  /** Name of the object. */
  readonly className: pulumi.Output<string>;
  /** Name of the driver. */
  readonly driverName: pulumi.Output<string>;
  /** How the accesses of this class authenticate. */
  readonly authenticationType: pulumi.Output<AuthenticationType>;
  /** `undefined` for a class without parameters. */
  readonly parameters: pulumi.Output<Record<string, string> | undefined>;

  constructor(name: string, args: DeploymentAccessClassArgs, opts?: pulumi.ComponentResourceOptions) {
    super(DeploymentAccessClass.__pulumiType, name, opts);
    args = guardedArguments(this, args);
    const scope = createScope({
      component: this,
      name,
      args,
      opts,
      ignorable: ["authenticationType", "parameters"],
    });
    const kind = scope.kinds.deploymentAccessClass;
    const written = writeAccessClass(scope, args, { kind, resourceType: "cosi.Deployment" });
    this.className = written.className;
    this.driverName = written.driverName;
    this.authenticationType = written.authenticationType;
    this.parameters = written.parameters;
    this.registerOutputs({ className: this.className, driverName: this.driverName });
  }
}
