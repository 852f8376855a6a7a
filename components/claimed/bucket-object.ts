import * as pulumi from "@pulumi/pulumi";
import type { BucketObjects } from "../../provider/lifecycle/model";
import type {
  BindingArgs,
  BindingInputs,
  BucketClassCopy,
} from "../../provider/models/claimed/binding-state";
import type { DeepInput } from "../../provider/pulumi/resource";
import { secretFlag } from "../../provider/pulumi/secret-input";
import type { BucketArgs } from "../../provider/resources/bucket/bucket";
import type { DeletionPolicy } from "../../provider/deletion/decision";
import { select } from "../../provider/util/select";
import { retainedByClass } from "../kubernetes/class-policy";
import { asInput, modelInputs, type ObjectScope } from "../kubernetes/custom-resource";
import { ignoreChangesFor, sameNames, type ArgumentPaths } from "../kubernetes/ignored-changes";
import { validateInput } from "../kubernetes/validation";
import type { ClaimObject } from "./claim-object";
import { deletionPolicy, type BucketClassValues } from "./class-object";
import type { Source } from "./source";

export interface BucketObjectReference {
  readonly name: pulumi.Output<string>;
  readonly uid: pulumi.Output<string>;
}

/** The arguments that `cosi.Bucket` and `cosi.Deployment` share. @internal */
type CoreBucketArgs = Pick<
  BucketArgs,
  "driver" | "name" | "parameters" | "deletionPolicy" | "ownDeletionPolicy" | "protectData" | "objects"
>;

/** The bucket of a direct-mode claim. */
export interface ClaimBucket<Bucket> {
  readonly bucket: Bucket;
  readonly object: BucketObjectReference;
  readonly isStatic: boolean;
  readonly driverName: pulumi.Output<string>;
  readonly claimName: pulumi.Output<string>;
  /** A resource that uses it is created after the bucket and deleted before it. */
  readonly bucketName: pulumi.Output<string>;
  /** Like `bucketName`, but a resource that uses it is also replaced when the claim or its bucket is. */
  readonly boundNamespace: pulumi.Output<string>;
}

/** The binding of a claim, which writes its Bucket object. Its ID is the object's name. */
interface Binding {
  readonly resource: pulumi.CustomResource;
  readonly claim: pulumi.Output<BindingInputs["claim"]>;
  readonly copy: pulumi.Output<BucketClassCopy>;
  /** UID of the Bucket object. */
  readonly uid: pulumi.Output<string>;
}

/** @internal */
interface BucketParts<Bucket> {
  readonly args: DeletionArgs;
  readonly source: Source<Bucket>;
  readonly claimObject: ClaimObject;
  readonly binding: Binding;
  /** The model's own arguments that `ignoreChanges` may name. The bucket has inputs of the same names. */
  readonly ignorable: readonly string[];
  /** Declares a new bucket. */
  readonly create: (
    args: CoreBucketArgs,
    bucketClass: BucketClassValues,
    opts: pulumi.CustomResourceOptions,
  ) => Bucket;
}

export interface DeletionArgs {
  readonly deletionPolicy?: pulumi.Input<string>;
  readonly protectData?: pulumi.Input<boolean>;
}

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
    secretParameters: secretFlag(parameters),
  };
}

/** The binding's input for the class's present policy. A claim with its own policy has none. */
export function inheritedPolicy(
  { deletionPolicy: own }: DeletionArgs,
  { deletionPolicy: classPolicy }: BucketClassValues,
): Pick<BindingArgs, "classPolicy"> {
  return own === undefined ? { classPolicy } : {};
}

/** The claim's own deletion policy, or else that of its class. */
export function effectivePolicy(
  scope: ObjectScope,
  { deletionPolicy: own }: DeletionArgs,
  classPolicy: pulumi.Input<string>,
): pulumi.Output<DeletionPolicy> {
  return validateInput<string, DeletionPolicy>(scope, own ?? classPolicy, deletionPolicy);
}

/** Returns the existing bucket of a static claim, or declares a new one from the binding's copy of the class. @internal */
export function claimBucket<Bucket extends pulumi.CustomResource>(
  scope: ObjectScope,
  { args, source, claimObject, binding, ignorable, create }: BucketParts<Bucket>,
): ClaimBucket<Bucket> {
  const { resource, claim, copy, uid } = binding;
  const outputs = (bucket: Bucket) => ({
    bucket,
    claimName: claimObject.claim.name,
    bucketName: pulumi.all([resource.id, bucket.id]).apply(([bucketName]) => bucketName),
    boundNamespace: pulumi.all([claimObject.namespace, bucket.id]).apply(([namespace]) => namespace),
  });
  if ("existing" in source) {
    return {
      ...outputs(source.existing),
      object: source.object,
      driverName: source.driverName,
      isStatic: true,
    };
  }
  const object = { name: resource.id, uid };
  const bucketArgs = {
    driver: source.driver,
    name: resource.id,
    parameters: copy.parameters.apply((known) => known ?? {}),
    deletionPolicy: effectivePolicy(
      scope,
      args,
      retainedByClass(source.bucketClass.deletionPolicy, copy.deletionPolicy),
    ),
    ...(args.deletionPolicy === undefined ? {} : { ownDeletionPolicy: true }),
    ...select(args, ["protectData"]),
    objects: asInput<BucketObjects>({ ...modelInputs(scope), claim, bucket: object }),
  };
  const bucket = create(bucketArgs, source.bucketClass, {
    parent: scope.component,
    dependsOn: [resource],
    ...ignoreChangesFor(scope, sameNames("deletionPolicy", "protectData", ...ignorable)),
  });
  return { ...outputs(bucket), object, driverName: copy.driverName, isStatic: false };
}
