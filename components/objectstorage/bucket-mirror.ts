import * as pulumi from "@pulumi/pulumi";
import type { BucketObjects } from "../../provider/lifecycle/model";
import { bucketKind } from "../../provider/models/objectstorage-v1alpha1/kinds";
import type { BucketArgs as DriverBucketArgs } from "../../provider/resources/bucket/bucket";
import type { Driver } from "../../provider/resources/driver/driver";
import { select } from "../../provider/util/select";
import type { ApiProtocol } from "../../provider/models/objectstorage-v1alpha1/protocols";
import type { Suggested } from "../../provider/util/suggested";
import { ComponentResource } from "../kubernetes/component-resource";
import {
  asInput,
  customResource,
  guardName,
  modelInputs,
  uidOf,
  type MetadataArgs,
} from "../kubernetes/custom-resource";
import type { ClusterArgs } from "../kubernetes/installation";
import { requireArgs, validateInput, type Normalised } from "../kubernetes/validation";
import { createScope } from "./installation";
import { claimProtocols } from "./protocols";

/** A Bucket object for a driver to look up. */
export interface BucketMirrorArgs extends MetadataArgs, ClusterArgs {
  driver: Driver;
  /**
   * Name of the object, which must equal the bucket ID. It is also the name of a new bucket. A change replaces the
   * object and the bucket.
   *
   * @default the component's name in the program; renaming the component with an alias does not change it
   */
  name?: pulumi.Input<string>;
  /**
   * Parameters that the driver reads from the object on delete and revoke. A new bucket is created with them. A
   * change replaces the object and the bucket.
   *
   * @default none
   */
  parameters?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /**
   * Name of a BucketClass, for a driver that reads it.
   *
   * @default ""
   */
  bucketClassName?: pulumi.Input<string>;
  /**
   * Protocols that the bucket must support: `S3`, `Azure` or `GCP`.
   *
   * @default ["S3"]
   */
  protocols?: pulumi.Input<pulumi.Input<Suggested<ApiProtocol>>[]>;
}

/** Arguments that a bucket shares with its mirror. */
type MirroredArgs = Required<Pick<DriverBucketArgs, "driver" | "parameters">> & {
  /** @internal */
  objects: NonNullable<DriverBucketArgs["objects"]>;
};

/**
 * A Bucket object (objectstorage.k8s.io/v1alpha1) for a `cosi.Bucket`, which has no claim. On delete and revoke,
 * some drivers (Ceph, Scality, HPE, IBM) read the Bucket object named after the bucket ID and fail without it.
 * Claims need no mirror, nor does a static `objectstorage.Bucket` whose `name` equals its `existingBucketId`.
 *
 * Pass {@link greenfield} or {@link brownfield} to the bucket. The object is then created before the bucket and
 * deleted after it, and a finalizer protects it in between. It has `existingBucketID` and the policy `Retain`, so a
 * COSI sidecar never creates or deletes a bucket for it.
 *
 * @example
 * ```ts
 * const mirror = new cosi.objectstorage.BucketMirror("photos", {
 *   driver, name: "photos-prod", parameters: { objectStoreUserSecretName: "admin", objectStoreUserSecretNamespace: "ceph" },
 * });
 * const photos = new cosi.Bucket("photos", { ...mirror.greenfield, deletionPolicy: "Delete" });
 * ```
 * @example A bucket that exists
 * ```ts
 * const mirror = new cosi.objectstorage.BucketMirror("archive", { driver, name: "company-archive" });
 * const archive = new cosi.Bucket("archive", mirror.brownfield);
 * ```
 */
export class BucketMirror extends ComponentResource {
  /** @internal */
  static readonly __pulumiType = "cosi:objectstorage:BucketMirror";

  /** Name of the object, which is the bucket's id. */
  readonly bucketName: pulumi.Output<string>;
  /** Arguments for a new `cosi.Bucket`. */
  readonly greenfield: MirroredArgs & Required<Pick<DriverBucketArgs, "name">>;
  /** Arguments for a `cosi.Bucket` that adopts an existing bucket and never deletes it. */
  readonly brownfield: MirroredArgs & Required<Pick<DriverBucketArgs, "existingBucketId">>;

  constructor(name: string, args: BucketMirrorArgs, opts?: pulumi.ComponentResourceOptions) {
    super(BucketMirror.__pulumiType, name, opts);
    const scope = createScope({
      component: this,
      name,
      args,
      opts,
      ignorable: ["bucketClassName", "protocols"],
      inheritedMode: () => "direct",
    });
    requireArgs(scope, args, "driver");
    const { driver } = args;
    const protocols = validateInput<string[], Normalised<string[]>>(
      scope,
      args.protocols ?? ["S3"],
      claimProtocols,
    );
    const guard = guardName(scope, bucketKind, {
      warnings: protocols.apply(({ warnings }) => warnings),
      remembered: { driverName: driver.driverName },
    });
    this.bucketName = guard.name;
    const parameters = select(args, ["parameters"]);
    const object = customResource(scope, guard, {
      fields: {
        spec: {
          driverName: guard.remembered["driverName"],
          bucketClassName: args.bucketClassName ?? "",
          bucketClaim: {},
          protocols: protocols.apply(({ value }) => value),
          deletionPolicy: "Retain",
          existingBucketID: this.bucketName,
          ...parameters,
        },
      },
      // The driver must still see the old parameters when it deletes the old bucket.
      immutable: { name: this.bucketName, ...parameters },
    });
    const mirrored = {
      driver,
      parameters: args.parameters ?? {},
      objects: asInput<BucketObjects>({
        ...modelInputs(scope),
        claim: null,
        bucket: { name: this.bucketName, uid: uidOf(object) },
      }),
    };
    // Pulumi follows property dependencies to find the resources to replace along with the object.
    const bucketId = pulumi.all([this.bucketName, object.urn]).apply(([known]) => known);
    this.greenfield = { ...mirrored, name: bucketId };
    this.brownfield = { ...mirrored, existingBucketId: bucketId };
    this.registerOutputs({ bucketName: this.bucketName });
  }
}
