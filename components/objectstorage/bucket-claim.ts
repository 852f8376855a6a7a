import * as pulumi from "@pulumi/pulumi";
import { Bucket as DriverBucket } from "../../provider/resources/bucket/bucket";
import type { BucketInfo } from "../../provider/contracts/contract";
import type { BucketNameFormat } from "../../provider/models/objectstorage-v1alpha1/bucket-name";
import { ClaimBinding } from "../../provider/models/objectstorage-v1alpha1/claim-binding";
import { bucketClaimKind } from "../../provider/models/objectstorage-v1alpha1/kinds";
import {
  bindingIgnorePaths,
  bucketIgnorePaths,
  snapshotClass,
  boundBucket,
  effectivePolicy,
  type BucketObjectReference,
} from "../claimed/bucket-object";
import { bindingOutputs, validateSource, writeClaim } from "../claimed/claim-object";
import { ComponentResource } from "../kubernetes/component-resource";
import type { MetadataArgs } from "../kubernetes/custom-resource";
import { ignoreChangesFor } from "../kubernetes/ignored-changes";
import type { ClusterArgs } from "../kubernetes/installation";
import {
  type Normalised,
  requireValue,
  validateInput,
  validateNow,
  ProblemError,
} from "../kubernetes/validation";
import type { Bucket } from "./bucket";
import type { BucketClass } from "./bucket-class";
import { createScope } from "./installation";
import { claimProtocols } from "./protocols";
import type { BucketSettings } from "../../provider/contracts/extension/settings";
import { claimSettings } from "../claimed/claim-settings";

/** A claim for a new or an existing bucket. */
export interface BucketClaimArgs extends MetadataArgs, ClusterArgs {
  namespace: pulumi.Input<string>;
  /**
   * The class to create the bucket from.
   *
   * @default none
   */
  bucketClass?: BucketClass;
  /**
   * A static Bucket to bind, instead of a class.
   *
   * @default none
   */
  existingBucket?: Bucket;
  /** Protocols that the bucket must support: `S3`, `Azure` or `GCP`. */
  protocols: pulumi.Input<pulumi.Input<string>[]>;
  /**
   * Whether deleting the claim deletes the bucket: `Retain` or `Delete`. Overrides the class and changes in place,
   * without a driver call. Not allowed for an existing bucket, which is always retained.
   *
   * @default the policy that the class had when the bucket was created
   */
  deletionPolicy?: pulumi.Input<string>;
  /**
   * Rejects a replacement that would delete the bucket. To allow one, first apply `false` in a separate update.
   *
   * @default true
   */
  protectData?: pulumi.Input<boolean>;
  /**
   * Versioning, lifecycle rules and other settings that change in place. They cannot override a parameter of the
   * class. With `existingBucket`, set them on the Bucket.
   *
   * @default no setting is managed
   */
  settings?: pulumi.Input<BucketSettings>;
  /**
   * Name format of the Bucket: `bucket-<claim UID>` (`v0.2.2`) or `<class name><claim UID>` (`v0.2.0`). An existing
   * Bucket keeps its name.
   *
   * @default "v0.2.2"
   */
  bucketNameFormat?: BucketNameFormat;
}

/**
 * A BucketClaim (objectstorage.k8s.io/v1alpha1) and its Bucket. Changing the class, protocols, name or namespace
 * replaces the claim, the bucket and their accesses.
 *
 * @example
 * ```ts
 * const photos = new cosi.objectstorage.BucketClaim("photos", {
 *   namespace: "shop", bucketClass: gold, protocols: ["S3"],
 * });
 * ```
 */
export class BucketClaim extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:objectstorage:BucketClaim";

  readonly namespace: pulumi.Output<string>;
  /** Name of the object. */
  readonly claimName: pulumi.Output<string>;
  /** Name of the Bucket object. */
  readonly bucketName: pulumi.Output<string>;
  /** ID of the bucket in the backend. */
  readonly bucketId: pulumi.Output<string>;
  /** Protocol details of the bucket, if the driver returns them. */
  readonly bucketInfo: pulumi.Output<BucketInfo | null>;
  /** @internal */
  readonly protocols: pulumi.Output<string[]>;
  /** @internal */
  readonly boundNamespace: pulumi.Output<string>;
  /** @internal */
  readonly bucket: DriverBucket;
  /** @internal */
  readonly object: BucketObjectReference;
  /** @internal */
  readonly driverName: pulumi.Output<string>;
  /** @internal */
  readonly isStatic: boolean;

  constructor(name: string, args: BucketClaimArgs, opts?: pulumi.ComponentResourceOptions) {
    super(BucketClaim.__pulumiType, name, opts);
    const scope = createScope(this, name, args, opts, ["deletionPolicy", "protectData", "settings"]);
    const source = validateNow(scope, () =>
      validateSource({ bucketClass: "bucketClass", existing: "existingBucket" }, argumentsOf(args)),
    );
    this.isStatic = "existing" in source;
    this.namespace = validateInput<string, string>(scope, args.namespace, (namespace) =>
      requireValue("namespace", namespace),
    );
    const checked = validateInput<string[], Normalised<string[]>>(scope, args.protocols, claimProtocols);
    this.protocols = checked.apply(({ value }) => value);

    const claimObject = writeClaim(scope, {
      kind: bucketClaimKind,
      namespace: this.namespace,
      name: pulumi.output(args.name ?? name),
      args,
      spec: {
        ...("existing" in source
          ? { existingBucketName: source.existing.bucketName }
          : { bucketClassName: source.bucketClass.className }),
        protocols: this.protocols,
      },
      warnings: checked.apply((known) => known.warnings),
      conflictingSidecar: ("existing" in source ? source.existing : source).bucketClass.driver.driverName,
      programPolicy: args.deletionPolicy ?? args.bucketClass?.deletionPolicy,
      source: "existing" in source ? source.existing : source.bucketClass,
    });
    this.claimName = claimObject.claim.name;
    const binding = new ClaimBinding(
      name,
      {
        kubernetes: scope.installation.target,
        owner: scope.installation.owner,
        resource: scope.resource,
        claim: claimObject.claim,
        bucketNameFormat: args.bucketNameFormat,
        protectData: args.protectData,
        ...("existing" in source
          ? { existingBucketName: source.existing.bucketName }
          : {
              bucketClass: snapshotClass(source.bucketClass),
              bucketFields: {
                deletionPolicy: effectivePolicy(scope, args, source.bucketClass.deletionPolicy),
                protocols: this.protocols,
              },
            }),
      },
      {
        parent: this,
        dependsOn: [claimObject.object],
        ...ignoreChangesFor(scope, bindingIgnorePaths("bucketFields")),
      },
    );
    if ("existing" in source) {
      this.bucket = source.existing.bucket;
      this.object = source.existing.object;
      this.driverName = source.existing.bucketClass.driverName;
    } else {
      const { claim, bucketClass: copy, bucketUid: uid } = binding;
      const bound = { resource: binding, claim, copy, uid };
      const { reference, bucketArgs } = boundBucket(scope, source.bucketClass.driver, bound, args);
      this.bucket = new DriverBucket(
        name,
        {
          ...bucketArgs,
          ...claimSettings(scope, args.settings, () => source.bucketClass.parameters),
          bucketClassName: source.bucketClass.className,
        },
        {
          parent: this,
          dependsOn: [binding],
          ...ignoreChangesFor(scope, { ...bucketIgnorePaths, settings: ["settings"] }),
        },
      );
      this.object = reference;
      this.driverName = binding.bucketClass.driverName;
    }
    const bound = bindingOutputs(claimObject, binding, this.bucket);
    this.bucketName = bound.bucketName;
    this.boundNamespace = bound.boundNamespace;
    this.bucketId = this.bucket.bucketId;
    this.bucketInfo = this.bucket.bucketInfo;
    this.registerOutputs({
      bucketName: this.bucketName,
      bucketId: this.bucketId,
    });
  }
}

function argumentsOf({ bucketClass, existingBucket, deletionPolicy, settings }: BucketClaimArgs) {
  if (existingBucket !== undefined && settings !== undefined) {
    throw new ProblemError("settings cannot be combined with existingBucket. Set them on the Bucket.");
  }
  return { bucketClass, existing: existingBucket, deletionPolicy };
}
