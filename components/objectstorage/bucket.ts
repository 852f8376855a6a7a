import type * as pulumi from "@pulumi/pulumi";
import type { BucketSettings } from "../../provider/contracts/extension/settings";
import { reservation } from "../../provider/pulumi/inputs/limits";
import { select } from "../../provider/util/select";
import type { Mode } from "../../provider/kubernetes/mode";
import { api } from "../../provider/models/objectstorage-v1alpha1/api";
import { bucketClassKind } from "../../provider/models/objectstorage-v1alpha1/kinds";
import { Bucket as DriverBucket } from "../../provider/resources/bucket/bucket";
import type { DeletionPolicy } from "../../provider/deletion/decision";
import type { ApiProtocol } from "../../provider/models/objectstorage-v1alpha1/protocols";
import type { Driver } from "../../provider/resources/driver/driver";
import type { Suggested } from "../../provider/util/suggested";
import { rejectWithSource, requireDriver, resolveStaticClass, type StaticSource } from "../claimed/source";
import { requireRetain, writeStatic } from "../claimed/static-object";
import { ComponentResource, guardedArguments } from "../kubernetes/component-resource";
import { rejectInMode, requireSameMode, type ModeArgs } from "../kubernetes/controller-mode";
import type { MetadataArgs } from "../kubernetes/custom-resource";
import { ignoreChangesFor, sameNames } from "../kubernetes/ignored-changes";
import type { ClusterArgs } from "../kubernetes/installation";
import { direct, publishThroughUrn } from "../kubernetes/public-outputs";
import {
  requireExactlyOne,
  requiredInput,
  validateInput,
  validateNow,
  type Normalised,
} from "../kubernetes/validation";
import type { BucketClass } from "./bucket-class";
import { createScope } from "./installation";
import { claimProtocols } from "./protocols";

/** The claim that a static Bucket is reserved for. */
export interface BucketClaimReference {
  namespace: pulumi.Input<string>;
  name: pulumi.Input<string>;
}

/** Arguments of a static {@link Bucket}. */
export interface BucketArgs extends MetadataArgs, ClusterArgs, ModeArgs {
  /**
   * Provides the driver, and the parameters that grants may need.
   *
   * @default none
   */
  bucketClass?: BucketClass;
  /**
   * Name of a BucketClass in the cluster, instead of `bucketClass`.
   *
   * @default none
   */
  bucketClassName?: pulumi.Input<string>;
  /**
   * The driver to call. Required with `bucketClassName` in direct mode.
   *
   * @default none
   */
  driver?: Driver;
  /** ID of the bucket in the backend. */
  existingBucketId: pulumi.Input<string>;
  /** Protocols that the bucket must support: `S3`, `Azure` or `GCP`. */
  protocols: pulumi.Input<pulumi.Input<Suggested<ApiProtocol>>[]>;
  /**
   * Reserves the Bucket for one claim.
   *
   * @default the first claim that binds it
   */
  bucketClaim?: BucketClaimReference;
  /**
   * Parameters for the driver.
   *
   * @default those of the class
   */
  parameters?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /**
   * Versioning, lifecycle rules and other settings to apply to the existing bucket.
   *
   * @default no setting is managed
   */
  settings?: pulumi.Input<BucketSettings>;
  /**
   * Rejects `settings` that weaken the bucket's existing object lock or drop a `Deny` statement of its policy, and
   * those that expire, lock or publish the objects of another stack's bucket.
   *
   * @default true
   */
  protectData?: pulumi.Input<boolean>;
  /**
   * Must be `Retain`. An existing bucket is never deleted.
   *
   * @default "Retain"
   */
  deletionPolicy?: pulumi.Input<Suggested<DeletionPolicy>>;
}

/**
 * A static Bucket (objectstorage.k8s.io/v1alpha1), which represents an existing bucket. The bucket is never created
 * or deleted.
 *
 * @example
 * ```ts
 * const archive = new cosi.objectstorage.Bucket("archive", {
 *   bucketClass: gold, existingBucketId: "archive-2019", protocols: ["S3"],
 *   bucketClaim: { namespace: "shop", name: "archive" },
 * });
 * ```
 */
export class Bucket extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:objectstorage:Bucket";

  /** Name of the object. */
  readonly bucketName: pulumi.Output<string>;
  /** ID in the backend. */
  readonly bucketId: pulumi.Output<string>;
  /** @internal */
  readonly mode: Mode;
  /** Direct mode only. @internal */
  readonly source: StaticSource<DriverBucket> | undefined;

  constructor(name: string, args: BucketArgs, opts?: pulumi.ComponentResourceOptions) {
    super(Bucket.__pulumiType, name, opts);
    args = guardedArguments(this, args, { existingBucketId: undefined, bucketClaim: reservation });
    const scope = createScope({
      component: this,
      name,
      args,
      opts,
      ignorable: ["parameters", "protectData", "settings"],
      inheritedMode: () => args.bucketClass?.mode,
    });
    this.mode = scope.installation.mode;
    validateNow(scope, () => {
      rejectWithSource(args, requireExactlyOne(args, "bucketClass", "bucketClassName"), []);
      requireSameMode(this.mode, "bucketClass", args.bucketClass);
      if (this.mode === "controller") rejectInMode("controller", args, ["driver", "protectData", "settings"]);
    });
    const driver =
      this.mode === "direct"
        ? requireDriver(scope, args.bucketClass?.driver ?? args.driver, "bucketClassName")
        : undefined;
    const existingBucketId = requiredInput(scope, "existingBucketId", direct(args.existingBucketId));
    const policy = requireRetain(scope, args.deletionPolicy, "existingBucketId");
    const checked = validateInput<string[], Normalised<string[]>>(scope, args.protocols, claimProtocols);

    const bucketClass = resolveStaticClass(scope, {
      api,
      classKind: bucketClassKind,
      driver,
      bucketClass: args.bucketClass,
      className: args.bucketClassName,
    });
    const { object, reference, bucketArgs } = writeStatic(scope, {
      api,
      args,
      bucketClass,
      spec: {
        bucketClassName: bucketClass.className,
        bucketClaim: args.bucketClaim ?? {},
        protocols: checked.apply(({ value }) => value),
        deletionPolicy: policy,
        existingBucketID: existingBucketId,
      },
      warnings: checked.apply(({ warnings }) => warnings),
    });
    const publish = publishThroughUrn(this);
    this.bucketName = publish(reference.name);
    const { driverName } = bucketClass;
    const existing =
      driver &&
      new DriverBucket(
        name,
        {
          ...bucketArgs,
          ...(args.settings && { settings: args.settings }),
          ...select(args, ["protectData"]),
          driver,
          existingBucketId,
          bucketClassName: bucketClass.className,
        },
        {
          parent: this,
          dependsOn: [object],
          ...ignoreChangesFor(scope, sameNames("parameters", "protectData", "settings")),
        },
      );
    this.source = driver &&
      existing && {
        resource: this,
        driver,
        driverName,
        object: reference,
        existing,
        existingId: existingBucketId,
      };
    this.bucketId = publish(existing?.bucketId ?? existingBucketId);
    this.registerOutputs({ bucketName: this.bucketName, bucketId: this.bucketId });
  }
}
