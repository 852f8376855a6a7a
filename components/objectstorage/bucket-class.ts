import type * as pulumi from "@pulumi/pulumi";
import type { Mode } from "../../provider/kubernetes/mode";
import type { DeletionPolicy } from "../../provider/deletion/decision";
import type { Driver } from "../../provider/resources/driver/driver";
import { bucketClassKind } from "../../provider/models/objectstorage-v1alpha1/kinds";
import type { Suggested } from "../../provider/util/suggested";
import type { ClassDriverArgs } from "../claimed/class-driver";
import { writeBucketClass } from "../claimed/class-object";
import { ComponentResource, guardedArguments } from "../kubernetes/component-resource";
import type { ModeArgs } from "../kubernetes/controller-mode";
import type { MetadataArgs } from "../kubernetes/custom-resource";
import type { ClusterArgs } from "../kubernetes/installation";
import { classKind, type ClassVersionArgs } from "./class-version";
import { createScope } from "./installation";

/** {@link BucketClassOptions} with the `driver` that direct mode requires. */
export interface BucketClassArgs extends Omit<BucketClassOptions, keyof ClassDriverArgs>, ClassDriverArgs {}

/** Arguments of a {@link BucketClass}. Direct mode requires `driver`, and controller mode requires `driverName`. */
export interface BucketClassOptions
  extends Partial<ClassDriverArgs>, ModeArgs, ClassVersionArgs, MetadataArgs, ClusterArgs {
  /**
   * Whether deleting a claim deletes its bucket: `Retain` or `Delete`.
   *
   * @default "Retain"
   */
  deletionPolicy?: pulumi.Input<Suggested<DeletionPolicy>>;
  /**
   * Parameters for the driver, sent unchanged when a bucket is created.
   *
   * @default none: the driver's own defaults apply
   */
  parameters?: pulumi.Input<Record<string, pulumi.Input<string>>>;
}

/**
 * A BucketClass (objectstorage.k8s.io). Existing buckets keep the values they were created with, except that
 * in direct mode `Retain` reaches the claims without a policy of their own.
 *
 * @example
 * ```ts
 * const gold = new cosi.objectstorage.BucketClass("gold", { driver, deletionPolicy: "Delete" });
 * ```
 */
export class BucketClass extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:objectstorage:BucketClass";

  /** Name of the object. */
  readonly className: pulumi.Output<string>;
  /** Name of the driver. */
  readonly driverName: pulumi.Output<string>;
  /** The deletion policy that new buckets of this class get. */
  readonly deletionPolicy: pulumi.Output<DeletionPolicy>;
  /** `undefined` for a class without parameters. */
  readonly parameters: pulumi.Output<Record<string, string> | undefined>;
  /** @internal */
  readonly driver: Driver | undefined;
  /** @internal */
  readonly mode: Mode;

  constructor(name: string, args: BucketClassOptions, opts?: pulumi.ComponentResourceOptions) {
    super(BucketClass.__pulumiType, name, opts);
    args = guardedArguments(this, args);
    const scope = createScope({
      component: this,
      name,
      args,
      opts,
      ignorable: ["deletionPolicy", "parameters"],
    });
    const written = writeBucketClass(scope, args, classKind(scope, args, bucketClassKind));
    this.driver = args.driver;
    this.mode = scope.installation.mode;
    this.className = written.className;
    this.driverName = written.driverName;
    this.deletionPolicy = written.deletionPolicy;
    this.parameters = written.parameters;
    this.registerOutputs({ className: this.className, driverName: this.driverName });
  }
}
