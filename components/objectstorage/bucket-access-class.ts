import type * as pulumi from "@pulumi/pulumi";
import type { AuthenticationType } from "../../provider/contracts/contract";
import type { Mode } from "../../provider/kubernetes/mode";
import { bucketAccessClassKind } from "../../provider/models/objectstorage-v1alpha1/kinds";
import type { Suggested } from "../../provider/util/suggested";
import type { ClassDriverArgs } from "../claimed/class-driver";
import { writeAccessClass } from "../claimed/class-object";
import { ComponentResource, guardedArguments } from "../kubernetes/component-resource";
import type { ModeArgs } from "../kubernetes/controller-mode";
import type { MetadataArgs } from "../kubernetes/custom-resource";
import type { ClusterArgs } from "../kubernetes/installation";
import { classKind, type ClassVersionArgs } from "./class-version";
import { createScope } from "./installation";

/** {@link BucketAccessClassOptions} with the `driver` that direct mode requires. */
export interface BucketAccessClassArgs
  extends Omit<BucketAccessClassOptions, keyof ClassDriverArgs>, ClassDriverArgs {}

/** Arguments of a {@link BucketAccessClass}. Direct mode requires `driver`, and controller mode requires `driverName`. */
export interface BucketAccessClassOptions
  extends Partial<ClassDriverArgs>, ModeArgs, ClassVersionArgs, MetadataArgs, ClusterArgs {
  /** How workloads authenticate: `Key`, or `IAM` for service accounts. v1alpha2 also accepts its own name for `IAM`, `ServiceAccount`. */
  authenticationType: pulumi.Input<Suggested<AuthenticationType>>;
  /**
   * Parameters for the driver, sent unchanged when access is granted.
   *
   * @default none: the driver's own defaults apply
   */
  parameters?: pulumi.Input<Record<string, pulumi.Input<string>>>;
}

/**
 * A BucketAccessClass (objectstorage.k8s.io). An existing access gets a change with its next key.
 *
 * @example
 * ```ts
 * const keys = new cosi.objectstorage.BucketAccessClass("keys", { driver, authenticationType: "Key" });
 * ```
 */
export class BucketAccessClass extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:objectstorage:BucketAccessClass";

  /** Name of the object. */
  readonly className: pulumi.Output<string>;
  /** Name of the driver. */
  readonly driverName: pulumi.Output<string>;
  /** How the accesses of this class authenticate. */
  readonly authenticationType: pulumi.Output<AuthenticationType>;
  /** `undefined` for a class without parameters. */
  readonly parameters: pulumi.Output<Record<string, string> | undefined>;
  /** @internal */
  readonly mode: Mode;

  constructor(name: string, args: BucketAccessClassOptions, opts?: pulumi.ComponentResourceOptions) {
    super(BucketAccessClass.__pulumiType, name, opts);
    args = guardedArguments(this, args);
    const scope = createScope({
      component: this,
      name,
      args,
      opts,
      ignorable: ["authenticationType", "parameters"],
    });
    const written = writeAccessClass(scope, args, classKind(scope, args, bucketAccessClassKind));
    this.mode = scope.installation.mode;
    this.className = written.className;
    this.driverName = written.driverName;
    this.authenticationType = written.authenticationType;
    this.parameters = written.parameters;
    this.registerOutputs({ className: this.className, driverName: this.driverName });
  }
}
