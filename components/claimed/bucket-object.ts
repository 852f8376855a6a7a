import type * as pulumi from "@pulumi/pulumi";
import type { BucketObjects } from "../../provider/lifecycle/model";
import type { BindingInputs, BucketClassCopy } from "../../provider/models/claimed/binding-state";
import type { DeepInput } from "../../provider/pulumi/resource";
import { isSecretInput } from "../../provider/pulumi/secret-input";
import type { BucketArgs } from "../../provider/resources/bucket/bucket";
import type { DeletionPolicy } from "../../provider/resources/bucket/state";
import type { Driver } from "../../provider/resources/driver/driver";
import { asInput, modelInputs, type ObjectScope } from "../kubernetes/custom-resource";
import { sameNames, type ArgumentPaths } from "../kubernetes/ignored-changes";
import { validateInput } from "../kubernetes/validation";
import { deletionPolicy, type BucketClassValues } from "./class-object";

export interface BucketObjectReference {
  readonly name: pulumi.Output<string>;
  readonly uid: pulumi.Output<string>;
}

/** The arguments that `cosi.Bucket` and `cosi.Deployment` share. */
export type CoreBucketArgs = Pick<
  BucketArgs,
  "driver" | "name" | "parameters" | "deletionPolicy" | "ownDeletionPolicy" | "protectData" | "objects"
>;

/** The binding of a claim, which writes its Bucket object. */
export interface BoundClaim {
  readonly resource: pulumi.CustomResource;
  readonly claim: pulumi.Output<BindingInputs["claim"]>;
  readonly copy: pulumi.Output<BucketClassCopy>;
  /** UID of the Bucket object. */
  readonly uid: pulumi.Output<string>;
}

export interface DeletionArgs {
  readonly deletionPolicy?: pulumi.Input<string>;
  readonly protectData?: pulumi.Input<boolean>;
}

/** Maps `ignoreChanges` of a claim to its bucket. */
export const bucketIgnorePaths: ArgumentPaths = sameNames("deletionPolicy", "protectData");

/** Maps `ignoreChanges` of a claim to its binding. @param fields The property that holds the Bucket's spec. */
export function bindingIgnorePaths(fields: string): ArgumentPaths {
  return { ...sameNames("protectData"), deletionPolicy: [`${fields}.deletionPolicy`] };
}

/** The class values that a claim stores when its bucket is created. */
export function snapshotClass(bucketClass: BucketClassValues): DeepInput<BucketClassCopy> {
  const parameters = bucketClass.parameters.apply((known) => known ?? null);
  return {
    name: bucketClass.className,
    driverName: bucketClass.driverName,
    deletionPolicy: bucketClass.deletionPolicy,
    parameters,
    secretParameters: isSecretInput(parameters),
  };
}

/** The claim's own deletion policy, or else that of its class. */
export function effectivePolicy(
  scope: ObjectScope,
  { deletionPolicy: own }: DeletionArgs,
  classPolicy: pulumi.Input<string>,
): pulumi.Output<DeletionPolicy> {
  return validateInput<string, DeletionPolicy>(scope, own ?? classPolicy, deletionPolicy);
}

/** Returns the claim's Bucket object, whose name is the binding's ID, and the arguments of its bucket. */
export function boundBucket(
  scope: ObjectScope,
  driver: Driver,
  { resource, claim, copy, uid }: BoundClaim,
  args: DeletionArgs,
): { reference: BucketObjectReference; bucketArgs: CoreBucketArgs } {
  const { deletionPolicy: ownPolicy, protectData } = args;
  const reference = { name: resource.id, uid };
  const bucketArgs = {
    driver,
    name: resource.id,
    parameters: copy.parameters.apply((known) => known ?? {}),
    deletionPolicy: effectivePolicy(scope, args, copy.deletionPolicy),
    ...(ownPolicy === undefined ? {} : { ownDeletionPolicy: true }),
    ...(protectData === undefined ? {} : { protectData }),
    objects: asInput<BucketObjects>({
      ...modelInputs(scope),
      claim,
      bucket: reference,
    }),
  };
  return { reference, bucketArgs };
}
